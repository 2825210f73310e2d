package io.tributary.cli.options;

import io.tributary.client.predict.AskedModel;
import io.tributary.common.usage.Require;
import io.tributary.training.decode.DecodingEngines;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Option;

/** Trades a language model's exact answers for speed, in the commands that generate them. */
@NullMarked
public final class Int8Option {
  @Option(
      names = "--int8",
      description =
          "Language models on a CPU: generate with the base's weights in 8 bits. One answer at a time comes sooner, but some answers change.")
  private boolean int8;

  public AskedModel appliedTo(AskedModel model) {
    Require.that(
        !int8 || DecodingEngines.canRound(model.description().config()),
        "--int8 needs a language model with a frozen base, on the built-in engine and a CPU with AVX2 or NEON: leave it out");
    return int8 ? model.inInt8() : model;
  }
}
