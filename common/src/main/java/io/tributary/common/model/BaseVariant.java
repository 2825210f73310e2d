package io.tributary.common.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.config.Checks;

/**
 * Where a base model's family departs from the blocks that a job can choose for a new model.
 *
 * @param inputBias whether queries, keys and values have biases although nothing else has (Qwen2)
 * @param queryKeyNorm whether each head of queries and keys passes an RMSNorm (Qwen3, Gemma 3)
 * @param headWidth null for width ÷ heads
 * @param rotaryBands Llama 3's scaling of rotary positions, or null
 * @param paddingPosition RoBERTa's padding token, which is also the row of its position; the other
 *     tokens count from the next row. Null where they count from 0
 * @param reluPooler whether the pooler ends in ReLU (DistilBERT), and not in tanh
 * @param camembert true for CamemBERT, which computes as RoBERTa does; else null
 * @param modernBert null in other families
 * @param decoder null but for Gemma 3, Mistral, SmolLM3 and Granite
 */
public record BaseVariant(
    boolean inputBias,
    boolean queryKeyNorm,
    Integer headWidth,
    RotaryBands rotaryBands,
    Integer paddingPosition,
    boolean reluPooler,
    Boolean camembert,
    ModernBert modernBert,
    Decoder decoder) {
  /**
   * What ModernBERT adds (Warner et al., 2024).
   *
   * @param globalEvery every so many layers, from the first, attend to all tokens
   * @param localRadius how far a token sees to each side in the other layers
   * @param meanPooling whether its classifier reads the mean of the tokens, and not the first
   * @param siluHead whether its head has SiLU, and not GELU. Null for a checkpoint that the
   *     built-in engine of release 0.3.0 reads, which has GELU
   */
  public record ModernBert(
      int globalEvery,
      int localRadius,
      double localRotaryBase,
      boolean meanPooling,
      @JsonInclude(JsonInclude.Include.NON_NULL) Boolean siluHead) {

    /** Checks the sizes. */
    public ModernBert {
      Checks.atLeast("model.base.variant.modern-bert.global-every", globalEvery, 1);
      Checks.range(
          "model.base.variant.modern-bert.local-radius",
          localRadius,
          0,
          TransformerConfig.MAX_SIZE);
      Checks.range("model.base.variant.modern-bert.local-rotary-base", localRotaryBase, 1, 1e12);
    }
  }

  /**
   * What a relative of Llama changes in its decoder. A null changes nothing.
   *
   * @param type the {@code model_type} of its {@code config.json}
   * @param window how many tokens a token sees in a local layer, itself included
   * @param globalEvery the last of every so many layers has no window
   * @param localRotaryBase of the layers with a window, which then scale no positions
   * @param unrotatedEvery the last of every so many layers has no rotary positions
   * @param attentionScale multiplies the scores, in place of 1 ÷ √(head width)
   * @param embeddingScale multiplies the tokens' embeddings
   * @param residualScale multiplies what each sublayer adds to the residual stream
   * @param logitDivisor divides a language model's logits
   */
  public record Decoder(
      String type,
      Integer window,
      Integer globalEvery,
      Double localRotaryBase,
      Integer unrotatedEvery,
      Double attentionScale,
      Double embeddingScale,
      Double residualScale,
      Double logitDivisor) {
    /** Checks every value. */
    public Decoder {
      Checks.required("model.base.variant.decoder.type", type);
      requirePositive("window", window);
      requirePositive("global-every", globalEvery);
      requirePositive("local-rotary-base", localRotaryBase);
      requirePositive("unrotated-every", unrotatedEvery);
      requirePositive("attention-scale", attentionScale);
      requirePositive("embedding-scale", embeddingScale);
      requirePositive("residual-scale", residualScale);
      requirePositive("logit-divisor", logitDivisor);
    }

    private static void requirePositive(String key, Number value) {
      if (value != null) {
        Checks.range("model.base.variant.decoder." + key, value.doubleValue(), 1e-12, 1e12);
      }
    }
  }

  /** That of BERT, GPT-2 and Llama 2. */
  public static final BaseVariant PLAIN =
      new BaseVariant(false, false, null, null, null, false, null, null, null);

  /** Checks the sizes. */
  public BaseVariant {
    if (headWidth != null) {
      Checks.range("model.base.variant.head-width", headWidth, 1, TransformerConfig.MAX_SIZE);
    }
    if (paddingPosition != null) {
      Checks.range(
          "model.base.variant.padding-position", paddingPosition, 0, TransformerConfig.MAX_SIZE);
    }
  }

  /** Whether a layer attends only to nearby tokens. */
  public boolean attendsLocally(int layer) {
    if (decoder != null && decoder.window() != null) {
      return decoder.globalEvery() == null || (layer + 1) % decoder.globalEvery() != 0;
    }
    return modernBert != null && layer % modernBert.globalEvery() != 0;
  }

  /**
   * Whether each sublayer's output has a norm too, gains are stored less 1, and GeGLU takes the
   * GELU by tanh.
   */
  public boolean hasGemmaBlocks() {
    return decoder != null && decoder.type().equals("gemma3_text");
  }

  /** The row of the position embedding that belongs to a text's first token. */
  public int firstPosition() {
    return paddingPosition == null ? 0 : paddingPosition + 1;
  }
}
