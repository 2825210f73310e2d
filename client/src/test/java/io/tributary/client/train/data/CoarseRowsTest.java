package io.tributary.client.train.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.model.Feature;
import io.tributary.common.model.Label;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.table.Pieces;
import io.tributary.common.model.table.TableInputs;
import io.tributary.training.table.ScaledRows;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.IntToLongFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class CoarseRowsTest {
  private static final int LEAST = 10;

  // The inputs: 0 to 5 are the tails, ramps and flag of x, 6 to 9 are c, and 10 is z.
  private static final TableConfig MODEL =
      new TableConfig(
          List.of(
              Feature.builder().name("x").knots(List.of(0.0, 1.0, 2.0, 4.0)).gap("1.5").build(),
              Feature.builder().name("c").values(List.of("p", "q", "r", "o")).unseen("o").build(),
              Feature.builder().name("z").range(List.of(-1.0, 1.0)).build()),
          new Label("y", List.of("a", "b", "c"), null, null, null, null),
          List.of(),
          null,
          null);

  private static ScaledRows rows(List<float[]> rows) {
    return new ScaledRows(
        rows.size(), (row, into) -> System.arraycopy(rows.get(row), 0, into, 0, 4));
  }

  private static List<float[]> listed(ScaledRows rows) {
    List<float[]> all = new ArrayList<>();
    for (int i = 0; i < rows.count(); i++) {
      all.add(new float[4]);
      rows.source().read(i, all.get(i));
    }
    return all;
  }

  private static List<float[]> drawn(long seed) {
    Random random = new Random(seed);
    double missing = Math.pow(random.nextDouble(), 3);
    double centre = 8 * random.nextDouble() - 2;
    double skew = 1 + 8 * random.nextDouble();
    boolean whole = random.nextBoolean();
    return IntStream.range(0, 21 + random.nextInt(150))
        .mapToObj(any -> {
          double x = centre + random.nextGaussian();
          return new float[] {
            random.nextDouble() < missing ? Pieces.MISSING : (float) (whole ? Math.rint(x) : x),
            (float) Math.floor(4 * Math.pow(random.nextDouble(), skew)),
            random.nextDouble() < missing ? random.nextFloat() : 0,
            (float) Math.floor(3 * Math.pow(random.nextDouble(), skew))
          };
        })
        .toList();
  }

  @Property(seed = "1", tries = 2_000)
  void noSumOfOneColumnIsOfFewPersons(@ForAll long seed, @ForAll boolean repeated) {
    List<float[]> all = drawn(seed);
    // Three persons have all rows but the first 21.
    IntToLongFunction person = row -> 1L + (repeated && row > 20 ? row % 3 : row);
    CoarseRows coarse = new CoarseRows(MODEL, rows(all), person, LEAST);
    long[] persons =
        IntStream.range(0, all.size())
            .filter(row -> !coarse.smallClasses().get((int) all.get(row)[3]))
            .mapToLong(person)
            .toArray();
    List<float[]> rows = listed(coarse.rows());
    List<float[]> vectors = new ArrayList<>();
    for (float[] row : rows) {
      float[] vector = new float[12];
      new TableInputs(MODEL).write(row, vector);
      vector[11] = row[3];
      vectors.add(vector);
    }
    List<Predicate<float[]>> cells = new ArrayList<>();
    for (int input : new int[] {0, 4, 5, 6, 7, 8, 9, 10}) {
      cells.add(vector -> vector[input] != 0);
    }
    // Differences of sums single out the rows around a knot, once the flagged ones are taken off.
    cells.add(vector -> vector[5] == 0 && vector[1] != 1);
    cells.add(vector -> vector[5] == 0 && vector[1] != vector[2]);
    cells.add(vector -> vector[5] == 0 && vector[2] != vector[3]);
    cells.add(vector -> vector[5] == 0 && vector[3] != 0);
    IntStream.range(0, 3).forEach(label -> cells.add(vector -> vector[11] == (float) label));
    for (Predicate<float[]> cell : cells) {
      long count =
          IntStream.range(0, persons.length)
              .filter(row -> cell.test(vectors.get(row)))
              .mapToLong(row -> persons[row])
              .distinct()
              .count();
      assertThat(count == 0 || count >= LEAST)
          .as("cell %s has %s persons", cells.indexOf(cell), count)
          .isTrue();
    }
  }

  @Property(seed = "2", tries = 50)
  void aLeastCellOfOneChangesNothing(@ForAll long seed) {
    CoarseRows coarse = new CoarseRows(MODEL, rows(drawn(seed)), row -> row + 1L, 1);
    assertThat(listed(coarse.rows())).containsExactlyElementsOf(drawn(seed));
    assertThat(coarse.summary()).isEmpty();
    assertThat(coarse.refusal()).isEmpty();
  }

  @Example
  void onlyTheRareCellsChange() {
    List<float[]> rows = new ArrayList<>();
    IntStream.range(0, 90)
        .forEach(i -> rows.add(new float[] {i % 40 / 10f, i % 3 == 2 ? 1 : 0, i / 90f, i % 2}));
    rows.add(new float[] {900, 2, 0, 1});
    rows.add(new float[] {1, 1, 0, 2});
    CoarseRows coarse = new CoarseRows(MODEL, rows(rows), row -> row + 1L, LEAST);
    List<float[]> left = listed(coarse.rows());
    assertThat(left.subList(0, 90)).containsExactlyElementsOf(rows.subList(0, 90));
    assertThat(left.subList(90, left.size())).containsExactly(new float[] {4, 0, 0, 1});
    assertThat(coarse.refusal()).isEmpty();
    assertThat(coarse.summary().orElseThrow())
        .contains("leave out the 1 rows of the classes c", "merge rare values in x, c");
  }
}
