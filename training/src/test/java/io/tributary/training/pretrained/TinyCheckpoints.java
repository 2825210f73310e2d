package io.tributary.training.pretrained;

import io.tributary.common.model.AttentionRules;
import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.NormRules;
import io.tributary.common.model.PositionRules;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerBuilder;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.tensor.Layout;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Tiny Hugging Face directories with random weights and a tokenizer of bytes: models for {@code
 * model.from} without a hub.
 */
public final class TinyCheckpoints {
  private TinyCheckpoints() {}

  /** Writes one of the family {@code bert}, {@code gpt2} or {@code llama}, with 160 positions. */
  public static Path write(String family, Path directory) throws IOException {
    return write(family, directory, 160);
  }

  /** The same with so many positions. */
  public static Path write(String family, Path directory, int positions) throws IOException {
    TransformerBuilder model = new TransformerConfig(256, 16, 2, 4, 24, positions).edit();
    if (family.equals("bert")) {
      model
          .stack(Stack.ENCODER)
          .norm(NormRules.Kind.LAYER_NORM, NormRules.Place.AFTER)
          .feedForward(FeedForwardRules.of(FeedForwardRules.Kind.GELU_ERF))
          .head(HeadRules.languageModel(HeadRules.Kind.MASKED_LM, true));
    } else if (family.equals("llama")) {
      model
          .position(PositionRules.Kind.ROTARY)
          .attention(AttentionRules.grouped(2))
          .norm(NormRules.Kind.RMS_NORM, NormRules.Place.BEFORE)
          .feedForward(FeedForwardRules.of(FeedForwardRules.Kind.SWIGLU))
          .biases(false)
          .head(HeadRules.languageModel(HeadRules.Kind.CAUSAL_LM, false));
    }
    TransformerConfig config = model.build();
    ModelExport.plan("tiny", config, ModelExport.Format.SAFETENSORS, WeightType.F32, directory)
        .write(shaken(config.layout(), 1), directory);
    return directory;
  }

  /** First weights with noise on all of them, so that no zero hides a mistake. */
  public static float[] shaken(Layout layout, long seed) {
    float[] weights = InitialWeights.create(layout, seed);
    CounterRandom random = new CounterRandom(seed, "noise");
    for (int i = 0; i < weights.length; i++) {
      weights[i] += (float) (0.15 * random.nextGaussian());
    }
    return weights;
  }
}
