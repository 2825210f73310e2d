package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SkewsTest {
  /** Ten classes of 600 rows; a row's class is its number by 600. */
  private static final List<List<Integer>> CLASSES =
      IntStream.range(0, 10)
          .mapToObj(c -> IntStream.range(600 * c, 600 * c + 600).boxed().toList())
          .toList();

  private static List<List<Integer>> deal(String partition, int sites, long seed) {
    return new Skews<>(CLASSES, sites, seed).deal(Partition.parse(partition)).orElseThrow();
  }

  private static Map<Integer, Long> classes(List<Integer> rows) {
    return rows.stream().collect(Collectors.groupingBy(row -> row / 600, Collectors.counting()));
  }

  @Test
  void everyRowGoesToOneSiteByTheSeedAlone() {
    for (String partition :
        List.of("shards:3", "labels:4", "quantity:0.1", "label-dirichlet:0.5")) {
      assertThat(Partition.parse(partition)).hasToString(partition);
      for (int sites : new int[] {3, 17}) {
        List<List<Integer>> dealt = deal(partition, sites, 1);
        assertThat(dealt)
            .hasSize(sites)
            .allMatch(own -> own.size() >= 10)
            .isEqualTo(deal(partition, sites, 1))
            .isNotEqualTo(deal(partition, sites, 2));
        assertThat(dealt.stream().flatMap(List::stream).sorted().toList())
            .isEqualTo(IntStream.range(0, 6_000).boxed().toList());
      }
    }
  }

  @Test
  void aSiteHasTwoWholeShardsOfTheSortedRows() {
    assertThat(deal("shards:2", 100, 1))
        .allSatisfy(own ->
            assertThat(
                    own.stream()
                        .collect(Collectors.groupingBy(row -> row / 30, Collectors.counting()))
                        .values())
                .containsExactly(30L, 30L));
  }

  @Test
  void aSiteHasKLabelsAndTheSitesOfALabelHaveEqualParts() {
    List<Map<Integer, Long>> sites =
        deal("labels:2", 10, 1).stream().map(SkewsTest::classes).toList();
    assertThat(sites).allMatch(own -> own.size() == 2);
    for (int label : IntStream.range(0, 10).toArray()) {
      var parts =
          sites.stream()
              .filter(own -> own.containsKey(label))
              .mapToLong(own -> own.get(label))
              .summaryStatistics();
      assertThat(parts.getMax() - parts.getMin()).isBetween(0L, 1L);
    }
  }

  /** One share of Dirichlet(a, …, a) over n has the variance (n − 1) / (n² (n a + 1)). */
  @Test
  void drawnSharesHaveTheVarianceOfTheirDirichlet() {
    DoubleSummaryStatistics sizes = new DoubleSummaryStatistics();
    DoubleSummaryStatistics firstClass = new DoubleSummaryStatistics();
    for (int seed = 0; seed < 100; seed++) {
      deal("quantity:0.5", 10, seed)
          .forEach(own -> sizes.accept(Math.pow((own.size() - 10) / 5_900.0 - 0.1, 2)));
      deal("label-dirichlet:2", 10, seed)
          .forEach(own ->
              firstClass.accept(Math.pow(classes(own).getOrDefault(0, 0L) / 600.0 - 0.1, 2)));
    }
    assertThat(sizes.getAverage()).isCloseTo(9.0 / 600, within(0.002));
    assertThat(firstClass.getAverage()).isCloseTo(9.0 / 2_100, within(0.0006));
  }

  @Test
  void whatCannotBeDealtIsRefusedWithItsBound() {
    assertThatThrownBy(() -> deal("labels:2", 3, 1)).hasMessageContaining("K must be 4 to 10");
    assertThatThrownBy(() -> deal("labels:11", 3, 1)).hasMessageContaining("K must be 4 to 10");
    assertThatThrownBy(() -> deal("shards:100", 61, 1)).hasMessageContaining("needs 6100 shards");
    assertThatThrownBy(() -> deal("label-dirichlet:0.001", 50, 1)).hasMessageContaining("raise A");
    assertThatThrownBy(() -> Partition.parse("shards:1.5"))
        .hasMessageContaining("not a whole number");
    assertThatThrownBy(
            () -> Partition.parse("noise:1").deal(List.of(SourceText.of("a", "text")), 1, 1))
        .hasMessageContaining("texts have none");
  }
}
