package io.tributary.cli.options;

import io.tributary.client.predict.AskedModel;
import io.tributary.common.model.BaseModel;
import io.tributary.common.usage.Require;
import io.tributary.training.chat.ChatFormats;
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
    BaseModel base = model.description().config().base();
    Require.that(
        !Boolean.TRUE.equals(think) || (base != null && ChatFormats.reasons(base)),
        "this model's chat format has no think block: leave out --think");
    return model.thinking(think);
  }
}
