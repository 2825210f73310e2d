package io.tributary.cli.options;

import io.tributary.client.predict.AskedModel;
import io.tributary.common.model.BaseModel;
import io.tributary.common.usage.Require;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Overrules how a reasoning model was trained, for the commands that generate answers. */
@NullMarked
public final class ThinkOption {
  @Option(
      names = "--think",
      negatable = true,
      description =
          "Reasoning models: write a think block first. Default: only if it was trained to.")
  private @Nullable Boolean think;

  public AskedModel appliedTo(AskedModel model) {
    boolean reasons =
        Optional.ofNullable(model.description().config().base())
            .map(BaseModel::chatFormat)
            .filter(format -> format.reasoning() || format.thinking() != null)
            .isPresent();
    Require.that(
        !Boolean.TRUE.equals(think) || reasons,
        "this model's chat format has no think block: leave out --think");
    return model.thinking(think);
  }
}
