package io.tributary.training.finetune;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.engine.BatchImage;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.engine.VocabularyEnds;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * One sequence of a batch, as far as it has to be computed.
 *
 * @param asked the positions that answer, in rising order
 * @param slots of the batch, one for each of those
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record Example(TokenBatch batch, int[] tokens, int[] types, int[] asked, int[] slots) {
  /** Those that have something to answer. In a causal model each ends with its last answer. */
  static List<Example> of(TransformerConfig config, TokenBatch batch, boolean onlyTargets) {
    List<Example> all = new ArrayList<>();
    boolean perToken = config.head().perToken();
    for (int index = 0; index < batch.sequences(); index++) {
      int first = index * batch.length();
      int length =
          (int) IntStream.range(first, first + batch.length()).takeWhile(batch::present).count();
      int[] slots =
          (perToken ? IntStream.range(first, first + length) : IntStream.of(index))
              .filter(slot -> !onlyTargets || batch.target(slot) != TokenBatch.NO_TARGET)
              .toArray();
      if (length > 0 && slots.length > 0) {
        int[] asked =
            IntStream.of(slots)
                .map(slot -> perToken ? slot - first : config.causal() ? length - 1 : 0)
                .toArray();
        int end = first + (config.causal() ? asked[asked.length - 1] + 1 : length);
        all.add(
            new Example(
                batch,
                IntStream.range(first, end)
                    .map(row ->
                        VocabularyEnds.requireToken(batch.input(row), config.vocabularySize()))
                    .toArray(),
                IntStream.range(first, end).map(batch::type).toArray(),
                asked,
                slots));
      }
    }
    return all;
  }

  /** Null for a text. */
  BatchImage image() {
    return batch.slots() == batch.sequences() ? batch.image(slots[0]) : null;
  }

  /** How many tokens before its first answer are also the other's first ones. */
  int sharedWith(Example other) {
    int most = Math.min(asked[0], other.tokens.length);
    int count = 0;
    while (count < most
        && tokens[count] == other.tokens[count]
        && types[count] == other.types[count]) {
      count++;
    }
    return count;
  }
}
