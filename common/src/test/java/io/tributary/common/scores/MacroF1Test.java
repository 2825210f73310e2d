package io.tributary.common.scores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.DataRules;
import io.tributary.common.job.Objective;
import java.util.List;
import org.junit.jupiter.api.Test;

class MacroF1Test {
  /**
   * Class a has an F1 of 0.8, b of 1, and c, which is only answered, of 0. Nobody has or answers d.
   */
  @Test
  void itCountsTheClassesThatOccurOrAreAnswered() {
    List<String> names = List.of("a", "b", "c", "d");
    AnswerSums.Counter counter = new AnswerSums.Counter(4);
    for (int[] example : new int[][] {{0, 0}, {0, 0}, {0, 2}, {1, 1}}) {
      double[] probabilities = {0.1, 0.1, 0.1, 0.1};
      probabilities[example[1]] = 0.7;
      counter.add(example[0], probabilities);
    }
    AnswerSums ofLabels =
        new AnswerSums(List.of(3L, 2L, 2L, 1L, 1L, 1L, 0L, 1L, 0L, 0L, 0L, 0L, 3L), List.of());

    assertThat(counter.sums().scores(DataRules.builder().classes(names).build(), 4).macroF1())
        .isCloseTo(0.6, within(1e-12));
    assertThat(ofLabels.scoresByF1(Objective.MULTI_LABEL, names, 4).macroF1())
        .isCloseTo(0.6, within(1e-12));
  }
}
