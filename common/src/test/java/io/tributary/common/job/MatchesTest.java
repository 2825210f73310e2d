package io.tributary.common.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.tags.MatchCounter;
import io.tributary.common.tags.TagSet;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MatchesTest {
  private static final List<String> TAGS = TagSet.iob2(List.of("PER", "ORG", "LOC"));

  private static AnswerSums site(int[] expected, int[] predicted) {
    MatchCounter counter = new MatchCounter(3);
    counter.addTags(new TagSet(TAGS), expected, predicted);
    return new AnswerSums(counter.counts(), List.of());
  }

  @Test
  void f1IsThatOfAllEntitiesAndNoMeanOfSites() {
    Scores scores =
        site(new int[] {1, 2, 0, 1, 3}, new int[] {1, 2, 0, 2, 3})
            .plus(site(new int[] {3, 4}, new int[] {3, 3}))
            .scoresByF1(Objective.TOKEN_CLASSIFICATION, TAGS, 7);
    assertThat(scores.sentence())
        .isEqualTo(
            "F1 0.667 on 4 entities; precision 0.600, recall 0.750, macro-F1 0.700 (PER 1.000, ORG 0.400)");
    assertThat(scores.accuracy()).isEqualTo(5.0 / 7);
  }

  @Test
  void noEntityGivesZeroAndNoNaN() {
    assertThat(
            site(new int[2], new int[2]).scoresByF1(Objective.TOKEN_CLASSIFICATION, TAGS, 2).f1())
        .isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "2 1 1 0 0 0 3, true",
    "2 1 2 0 0 0 3, false",
    "3 0 0 3 0 0 0, false",
    "2 1 1 0 0 0 5, false",
    "2 1 -1 0 0 0 3, false",
    "2 1 1 3, false"
  })
  void countsMustFitFourWords(String counts, boolean possible) {
    assertThat(
            new Matches(
                    Objective.TOKEN_CLASSIFICATION,
                    TAGS.subList(0, 5),
                    Stream.of(counts.split(" ", -1)).map(Long::valueOf).toList())
                .arePossible(4))
        .isEqualTo(possible);
  }
}
