package io.tributary.training.pretrained.checkpoint;

import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.formats.TensorFile;
import java.util.Arrays;

/**
 * Makes a checkpoint that says "tied" true to its tensors: it may hold a different head all the
 * same, or hold the tied matrix only as the head.
 */
final class TiedHead {
  static final String KEY = "tie_word_embeddings";
  private static final int PIECE = 1 << 16;

  private TiedHead() {}

  public static void settle(HuggingFaceConfig config, TensorFile file, Checkpoint.Family family) {
    boolean gpt2 = family == Checkpoint.Family.GPT2;
    String head = HeadNames.of(family).vocabulary() + ".weight";
    if (!config.flag(KEY, gpt2 || Families.isEncoder(family) || LlamaRelative.tiesByDefault(config))
        || !file.tensors().containsKey(head)) {
      return;
    }
    String embedding =
        Families.prefixIn(family, file)
            + (Families.isEncoder(family)
                ? (family == Checkpoint.Family.MODERNBERT
                    ? "embeddings.tok_embeddings"
                    : "embeddings.word_embeddings")
                : gpt2 ? "wte" : "embed_tokens")
            + ".weight";
    if (!file.tensors().containsKey(embedding)) {
      file.rename(head, embedding);
    } else if (!equal(file, head, embedding)) {
      config.keys().put(KEY, false);
    }
  }

  private static boolean equal(TensorFile file, String head, String embedding) {
    long size = file.require(head, file.shape(embedding).orElseThrow()).size();
    float[] one = new float[PIECE];
    float[] other = new float[PIECE];
    for (long at = 0; at < size && Arrays.equals(one, other); at += PIECE) {
      file.readValues(head, at, one, (int) Math.min(PIECE, size - at));
      file.readValues(embedding, at, other, (int) Math.min(PIECE, size - at));
    }
    return Arrays.equals(one, other);
  }
}
