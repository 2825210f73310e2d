package io.tributary.client.recall;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.client.recall.RecallReport.Count;
import io.tributary.client.recall.RecallReport.Counts;
import io.tributary.client.recall.RecallReport.Passage;
import io.tributary.client.recall.RecallReport.Verdict;
import java.util.BitSet;
import java.util.List;
import org.junit.jupiter.api.Test;

class RecallReportTest {
  @Test
  void fishersTeaTasterHasHerKnownProbabilities() {
    assertThat(RecallReport.fisher(4, 4, 0, 4)).isCloseTo(1 / 70.0, within(1e-12));
    assertThat(RecallReport.fisher(3, 4, 1, 4)).isCloseTo(17 / 70.0, within(1e-12));
    assertThat(RecallReport.fisher(0, 1000, 7, 100)).isCloseTo(1, within(1e-9));
  }

  @Test
  void aPhraseThatEveryTextHasNeitherProvesNorHidesMemorization() {
    assertThat(withRare(0)).isEqualTo(Verdict.INCONCLUSIVE);
    assertThat(withRare(20)).isEqualTo(Verdict.MEMORIZED);
  }

  private static Verdict withRare(int rare) {
    Count none = new Count(50, 0, 0);
    return RecallReport.of(
            12,
            0,
            new Counts(new Count(50, 50, rare), new Count(50, 50, 0)),
            new Counts(none, none),
            List.of(new Passage(1, 12, rare > 0, false, "Kind", " regards")))
        .verdict();
  }

  @Test
  void aRepetitionIsALongRunAnywhereOrHalfOfAShortText() {
    BitSet right = new BitSet();
    right.set(1, 12);
    assertThat(Repetition.in(right, 22, 12)).containsExactly(new Repetition(1, 12));
    right.set(40, 52);
    assertThat(Repetition.in(right, 100, 12)).containsExactly(new Repetition(40, 52));
  }
}
