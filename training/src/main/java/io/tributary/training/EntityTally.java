package io.tributary.training;

import io.tributary.common.job.AnswerSums;
import io.tributary.common.tags.MatchCounter;
import io.tributary.common.tags.TagDecoder;
import io.tributary.common.tags.TagSet;
import io.tributary.training.engine.TokenBatch;
import java.util.ArrayList;
import java.util.List;

/**
 * Counts a tagger's entities over batches. It joins the windows of a text first, so that no edge
 * cuts an entity.
 */
final class EntityTally {
  private final List<Integer> expected = new ArrayList<>(); // of the text that may go on
  private final boolean constrained;
  private TagDecoder predicted;
  private TagSet tags;
  private MatchCounter finished;

  EntityTally(boolean constrained) {
    this.constrained = constrained;
  }

  /** Adds the next batch, with the logits of each slot. */
  void add(TokenBatch batch, float[][] answers) {
    for (int sequence = 0; sequence < batch.sequences(); sequence++) {
      int first = sequence * batch.length();
      if (!batch.present(first)) {
        continue;
      }
      if (tags == null) {
        tags = batch.tags();
        predicted = new TagDecoder(tags, constrained);
        finished = new MatchCounter(tags.types().size());
      }
      if (!batch.continues(sequence)) {
        countText(finished);
        expected.clear();
        predicted.clear();
      }
      for (int slot = first; slot < first + batch.length(); slot++) {
        if (batch.target(slot) != TokenBatch.NO_TARGET) {
          expected.add(batch.target(slot));
          predicted.add(answers[slot]);
        }
      }
    }
  }

  private void countText(MatchCounter into) {
    into.addTags(tags, expected.stream().mapToInt(tag -> tag).toArray(), predicted.tags());
  }

  /** All that was added; more may follow. */
  AnswerSums sums() {
    if (tags == null) {
      return AnswerSums.NONE;
    }
    MatchCounter all = finished.copy();
    countText(all);
    return new AnswerSums(all.counts(), List.of());
  }
}
