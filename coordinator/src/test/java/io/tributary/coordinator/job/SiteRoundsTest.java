package io.tributary.coordinator.job;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SiteRoundsTest {
  private static RoundRecord round(int round, String state, String... names) {
    List<RoundRecord.Site> sites =
        Stream.of(names)
            .map(name -> new RoundRecord.Site(name, state, null, 1, 0, 1L, null, null))
            .toList();
    return new RoundRecord(
        "job", round, 1, "", "", "", List.of(), sites, "", "", null, 0, 0, 0, 0, null, null, null,
        null, null, null);
  }

  @Test
  void neitherTheFirstSolveNorAnAbortedAttemptCountsAsARound() {
    SiteRounds counted =
        SiteRounds.of(
            List.of(
                round(0, "folded", "a", "head"),
                round(1, "folded", "a"),
                round(2, "folded", "a", "b"),
                round(3, "folded", "a"),
                round(4, "folded", "a"),
                round(5, "durable", "b")));
    assertThat(counted.bySite()).isEqualTo(Map.of("a", 4, "b", 1, "head", 0));
    assertThat(counted.missedBy("b")).containsExactly("1", "3 to 4");
    assertThat(counted.missedBy("a")).isEmpty();
  }
}
