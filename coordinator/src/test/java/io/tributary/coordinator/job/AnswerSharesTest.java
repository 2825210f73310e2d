package io.tributary.coordinator.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.tributary.common.job.AnswerSums;
import io.tributary.common.scores.RightAnswers;
import io.tributary.coordinator.round.HeldOutLoss;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AnswerSharesTest {
  /** Takes the right answers and all answers of each site in turn. */
  private static AnswerShares of(int... counts) {
    List<RoundRecord.SiteLoss> sites =
        IntStream.range(0, counts.length / 2)
            .mapToObj(i ->
                new RoundRecord.SiteLoss(
                    "s" + i,
                    "reported",
                    null,
                    1.0,
                    999L,
                    null,
                    new RightAnswers(counts[2 * i], counts[2 * i + 1], null)))
            .toList();
    RightAnswers all =
        sites.stream()
            .map(RoundRecord.SiteLoss::rightAnswers)
            .reduce(RightAnswers::plus)
            .orElseThrow();
    return AnswerShares.of(
            new RoundRecord.HeldOut(1.0, 1, 1, "", sites, null, null, null, null, all))
        .orElseThrow();
  }

  @Test
  void aSmallSiteWithoutARightAnswerIsNamedWithADoubt() {
    assertThat(of(8, 20, 1, 5, 0, 3).warnings())
        .singleElement()
        .asString()
        .contains("may fail", ": s2 0.000 (0 of 3).");
  }

  @Test
  void aSiteWithoutACountWithholdsTheShareOfAllSites() {
    RightAnswers all = new RightAnswers(29, 29, null);
    List<RoundRecord.SiteLoss> sites =
        List.of(
            new RoundRecord.SiteLoss("new", "reported", null, 0.1, 999L, null, all),
            new RoundRecord.SiteLoss("old", "reported", null, 3.0, 999L, null, null));
    assertThat(
            AnswerShares.of(
                    new RoundRecord.HeldOut(1.0, 1, 1, "", sites, null, null, null, null, all))
                .orElseThrow()
                .pooled())
        .isEqualTo("unknown, without a count from old");
  }

  @Test
  void aLargeFailedSiteHidesNoOther() {
    assertThat(of(0, 900, 0, 30, 18, 20).warnings())
        .singleElement()
        .asString()
        .contains("The model fails", ": s0 0.000 (0 of 900), s1 0.000 (0 of 30).");
  }

  @Test
  void noSiteIsNamedForProseOrAmongItsLikeOrAlone() {
    assertThat(JobNote.appended(null, of(0, 50, 0, 20).notes()))
        .contains("usual for free text")
        .doesNotContain("warning");
    assertThat(of(2, 50, 0, 20).warnings()).isEmpty();
    assertThat(of(30, 50, 8, 20).warnings()).isEmpty();
    assertThat(of(1, 50).warnings()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"3, 2", "-1, 2", "0, -1", "0, 10"})
  void countsThatNineTokensCannotGiveAreRefused(long right, long total) {
    assertThatIllegalArgumentException()
        .isThrownBy(() ->
            new HeldOutLoss(
                1,
                9,
                AnswerSums.NONE,
                null,
                null,
                new RightAnswers(right, total, null),
                null,
                null));
  }
}
