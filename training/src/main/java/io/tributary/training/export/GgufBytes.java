package io.tributary.training.export;

import io.tributary.training.tokens.ByteTokenizer;
import io.tributary.training.tokens.ByteVocabulary;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The vocabulary of a model that reads bytes: a byte-level BPE in which no merge applies.
 *
 * <p>llama.cpp needs an end token that is not text, and our byte 0xC1 is text to it. So token 256
 * is added, and is to it what 0xC1 is to us: it has 0xC1's rows of embedding and output, and wins
 * exactly where 0xC1 would. 0xC1 itself, which occurs in no UTF-8, gets the mean of all other
 * bytes' output rows: its logit is their mean, and a mean is never above the largest.
 */
final class GgufBytes implements GgufVocabulary {
  private static final int TOKENS = ByteVocabulary.SIZE + 1;

  @Override
  public void describe(GgufHeader header) {
    List<String> tokens = new ArrayList<>();
    for (int value = 0; value < ByteVocabulary.SIZE; value++) {
      tokens.add(ByteVocabulary.token(value));
    }
    tokens.add("<|end|>");
    List<Integer> types = new ArrayList<>(Collections.nCopies(ByteVocabulary.SIZE, NORMAL_TOKEN));
    types.add(CONTROL_TOKEN);
    int end = TOKENS - 1;
    header
        .text("tokenizer.ggml.model", "gpt2")
        .text("tokenizer.ggml.pre", "gpt-2")
        .texts("tokenizer.ggml.tokens", tokens)
        .numbers("tokenizer.ggml.token_type", types)
        .texts("tokenizer.ggml.merges", NO_MERGES)
        .number("tokenizer.ggml.bos_token_id", end)
        .number("tokenizer.ggml.eos_token_id", end)
        .flag("tokenizer.ggml.add_bos_token", false)
        .flag("tokenizer.ggml.add_eos_token", false)
        .flag("tokenizer.ggml.add_space_prefix", false);
  }

  @Override
  public List<ExportTensor> fitted(List<ExportTensor> tensors) {
    List<ExportTensor> all = new ArrayList<>(tensors);
    boolean tied = !all.get(all.size() - 1).name().equals(GgufTensors.OUTPUT);
    ExportTensor head = tied ? all.get(0) : all.remove(all.size() - 1);
    all.set(0, withEnd(all.get(0)));
    all.add(output(head));
    return all;
  }

  private static ExportTensor withEnd(ExportTensor bytes) {
    return new ExportTensor(
        bytes.name(),
        List.of(TOKENS, bytes.columns()),
        (row, into) -> bytes.source().read(row == TOKENS - 1 ? ByteTokenizer.END : row, into));
  }

  private static ExportTensor output(ExportTensor head) {
    float[] mean = mean(head);
    ExportTensor rows = withEnd(head);
    return new ExportTensor(
        GgufTensors.OUTPUT,
        rows.shape(),
        (row, into) -> {
          if (row == ByteTokenizer.END) {
            System.arraycopy(mean, 0, into, 0, mean.length);
          } else {
            rows.source().read(row, into);
          }
        });
  }

  /** The mean of all rows but the end's. */
  private static float[] mean(ExportTensor head) {
    double[] sums = new double[head.columns()];
    float[] values = new float[head.columns()];
    for (int row = 0; row < head.rows(); row++) {
      if (row != ByteTokenizer.END) {
        head.source().read(row, values);
        for (int i = 0; i < sums.length; i++) {
          sums[i] += values[i];
        }
      }
    }
    for (int i = 0; i < sums.length; i++) {
      values[i] = (float) (sums[i] / (head.rows() - 1));
    }
    return values;
  }
}
