package io.tributary.training;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.jspecify.annotations.NullMarked;

@NullMarked
class RankedPairsTest {
  private static final int ROWS = 30;

  private static List<RankedPairs.Row> drawn(Random random) {
    double share = random.nextDouble();
    return IntStream.range(0, ROWS)
        .mapToObj(any -> new RankedPairs.Row(random.nextInt(8) / 8.0, random.nextDouble() < share))
        .toList();
  }

  private static int[][] inRecordsOf(int size) {
    return IntStream.range(0, ROWS / size)
        .mapToObj(i -> IntStream.range(i * size, (i + 1) * size).toArray())
        .toArray(int[][]::new);
  }

  @Property(seed = "1", tries = 200)
  void theyAreThoseOfMannAndWhitney(@ForAll long seed) {
    List<RankedPairs.Row> rows = drawn(new Random(seed));
    double right = 0;
    double all = 0;
    for (RankedPairs.Row one : rows) {
      for (RankedPairs.Row other : rows) {
        if (one.positive() && !other.positive()) {
          right += (1 + Math.signum(one.probability() - other.probability())) / 2;
          all++;
        }
      }
    }

    RankedPairs pairs = RankedPairs.of(inRecordsOf(1), rows::get);

    assertThat(pairs.right()).isCloseTo(right / ROWS, within(1e-12));
    assertThat(pairs.wrong()).isCloseTo((all - right) / ROWS, within(1e-12));
  }

  @Property(seed = "1", tries = 500)
  void oneRecordChangesBothByAtMostOne(@ForAll long seed) {
    Random random = new Random(seed);
    List<RankedPairs.Row> rows = drawn(random);
    int size = List.of(1, 3, 10).get(random.nextInt(3));
    RankedPairs.Row nothing = new RankedPairs.Row(Double.NaN, false);

    RankedPairs with = RankedPairs.of(inRecordsOf(size), rows::get);
    RankedPairs without =
        RankedPairs.of(inRecordsOf(size), row -> row < size ? nothing : rows.get(row));

    assertThat(Math.abs(with.right() - without.right()) + Math.abs(with.wrong() - without.wrong()))
        .isLessThanOrEqualTo(1 + 1e-12);
  }
}
