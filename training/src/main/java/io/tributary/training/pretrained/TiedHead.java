package io.tributary.training.pretrained;

import io.tributary.training.mapping.Gpt2Tensors;
import io.tributary.training.mapping.LlamaTensors;
import java.util.Arrays;

/**
 * Makes a checkpoint that says "tied" true to its tensors: it may hold a different head all the
 * same, or hold the tied matrix only as the head.
 */
final class TiedHead {
  private static final String KEY = "tie_word_embeddings";
  private static final String HEAD = LlamaTensors.HEAD;
  private static final int PIECE = 1 << 16;

  private TiedHead() {}

  static void settle(HuggingFaceConfig config, TensorFile file) {
    boolean gpt2 = config.text("model_type").equals("gpt2");
    if (!file.tensors().containsKey(HEAD) || !config.flag(KEY, gpt2)) {
      return;
    }
    String embedding =
        !gpt2
            ? "model.embed_tokens.weight"
            : (file.tensors().containsKey("wpe.weight") ? "" : Gpt2Tensors.PREFIX) + "wte.weight";
    if (!file.tensors().containsKey(embedding)) {
      file.rename(HEAD, embedding);
    } else if (!equalsHead(file, embedding)) {
      config.keys().put(KEY, false);
    }
  }

  private static boolean equalsHead(TensorFile file, String embedding) {
    long size = file.require(HEAD, file.shape(embedding).orElseThrow()).size();
    float[] one = new float[PIECE];
    float[] other = new float[PIECE];
    for (long at = 0; at < size && Arrays.equals(one, other); at += PIECE) {
      file.readValues(HEAD, at, one, (int) Math.min(PIECE, size - at));
      file.readValues(embedding, at, other, (int) Math.min(PIECE, size - at));
    }
    return Arrays.equals(one, other);
  }
}
