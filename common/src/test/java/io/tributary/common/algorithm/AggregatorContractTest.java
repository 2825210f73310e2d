package io.tributary.common.algorithm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import com.sun.management.ThreadMXBean;
import io.tributary.common.wire.Digest;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What every rule must keep to. */
class AggregatorContractTest {
  private static final int WHOLE = 1 << 20;

  /** Every rule that a job can name, with parameters under which it does what only it does. */
  static List<Aggregator> rules() {
    Map<String, Object> parameters =
        Map.of(
            "trim-share",
            0.25,
            "byzantine",
            1,
            "clipping-norm",
            4.0,
            "max-iterations",
            50,
            "max-share", // both bounds bind
            0.1,
            "max-norm-ratio",
            1.0);
    return AggregationRules.names().stream()
        .map(name -> AggregationRules.of(name, parameters).rule())
        .toList();
  }

  static List<Aggregator> comparingRules() {
    return rules().stream().filter(rule -> rule.mostUpdates() == Aggregator.MOST_COMPARED).toList();
  }

  static List<Aggregator> rulesOfOneUpdate() {
    return rules().stream().filter(rule -> rule.fewestUpdates() == 1).toList();
  }

  @ParameterizedTest
  @MethodSource("rules")
  void agreesWithTheNaiveRuleOfItsPaper(Aggregator rule) {
    Random random = new Random(11);
    for (int updates = 5; updates < 25; updates++) {
      int values = 1 + random.nextInt(60);
      List<FoldInput> inputs = MemoryUpdates.random(random, updates, values);
      double[][] x =
          inputs.stream()
              .map(input -> MemoryUpdates.values(input, values))
              .toArray(double[][]::new);
      long[] weights = inputs.stream().mapToLong(FoldInput::weight).toArray();
      double[] naive = NaiveRules.aggregate(rule, x, weights);
      double[] tiled = MemoryUpdates.aggregate(rule, inputs, values, 16);
      assertThat(tiled).as("%d updates", updates).containsExactly(naive, within(1e-8));
    }
  }

  @ParameterizedTest
  @MethodSource("rules")
  void everyOrderOfTheUpdatesAndEveryTileSizeGiveTheSameBits(Aggregator rule) {
    Random random = new Random(7);
    int values = 2 * Blocks.VALUES + 77;
    List<FoldInput> inputs = new ArrayList<>(MemoryUpdates.random(random, 9, values));
    inputs.add(inputs.get(3)); // the same update twice, and once with another weight
    FoldInput twin = inputs.get(5);
    inputs.add(new FoldInput(twin.update(), twin.weight() + 1, twin.digest()));
    double[] expected = MemoryUpdates.aggregate(rule, inputs, values, WHOLE);
    for (int tileValues : new int[] {1000, Blocks.VALUES, 1}) {
      Collections.shuffle(inputs, random);
      assertThat(MemoryUpdates.aggregate(rule, inputs, values, tileValues)).isEqualTo(expected);
    }
  }

  @ParameterizedTest
  @MethodSource("rules")
  void updatesThatAgreeGiveWhatTheyAgreeOn(Aggregator rule) {
    float[] same = {0.5f, -0.125f, 1e-3f, 0};
    List<FoldInput> inputs = new ArrayList<>();
    for (int weight = 1; weight <= 7; weight++) {
      inputs.add(MemoryUpdates.input(weight, same));
    }
    assertThat(MemoryUpdates.aggregate(rule, inputs, 4, 4))
        .containsExactly(new double[] {0.5, -0.125, 1e-3f, 0}, within(1e-10));
  }

  @ParameterizedTest
  @MethodSource("rulesOfOneUpdate")
  void oneUpdateGivesItself(Aggregator rule) {
    List<FoldInput> one = List.of(MemoryUpdates.input(17, 0.3f, -2f, 1e-6f));
    assertThat(MemoryUpdates.aggregate(rule, one, 3, 2))
        .containsExactly(new double[] {0.3f, -2, 1e-6f}, within(1e-10));
  }

  @ParameterizedTest
  @MethodSource("rules")
  @Tag("slow")
  void holdsABoundedPartOfTheUpdatesHoweverManyTheyAre(Aggregator rule) {
    int values = 40_000;
    int updates = 256; // 41 MB
    List<FoldInput> inputs = IntStream.range(0, updates).mapToObj(i -> generated(i)).toList();
    // The first call also allocates for loading classes.
    var unusedWarmUp = MemoryUpdates.aggregate(rule, inputs, values, Aggregator.TILE_VALUES);
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    double[] aggregate = MemoryUpdates.aggregate(rule, inputs, values, Aggregator.TILE_VALUES);
    long allocated = threads.getCurrentThreadAllocatedBytes() - before;
    assertThat(aggregate).hasSize(values);
    assertThat(allocated).isLessThan(Aggregator.HELD_VALUES * 4L + 6_000_000);
  }

  /** An update whose values are made as they are read. */
  private static FoldInput generated(int number) {
    UpdateReader reader =
        new UpdateReader() {
          @Override
          public void read(long offsetBytes, ByteBuffer into) {
            int value = number * 7919 + (int) offsetBytes;
            while (into.hasRemaining()) {
              value = value * 1664525 + 1013904223;
              into.putFloat(value * 0x1p-31f);
            }
          }

          @Override
          public void close() {}
        };
    return new FoldInput(() -> reader, 1, Digest.sha256(new byte[] {(byte) number}));
  }

  @ParameterizedTest
  @MethodSource("comparingRules")
  void aRuleThatComparesUpdatesRefusesMoreThanItsBound(Aggregator rule) {
    assertThatThrownBy(() -> rule.tileValues(2049))
        .isInstanceOf(AggregationRefusedException.class)
        .hasMessageContaining("updates is 2049 but the rule " + rule.name() + " compares")
        .hasMessageContaining("at most 2048: lower round.cohort");
    assertThat(rule.tileValues(2048)).isPositive();
  }

  @Test
  void tilesGetShorterSoThatAllOfThemTogetherStayWithinTheBound() {
    for (int updates : new int[] {1, 2, 63, 64, 65, 100, 2048}) {
      int tileValues = Aggregator.tileOfAll(updates);
      assertThat((long) tileValues * updates).isLessThanOrEqualTo(Aggregator.HELD_VALUES);
      // A pass of whole blocks still fits.
      assertThat((long) Blocks.passValues(tileValues) * updates)
          .isLessThanOrEqualTo(Aggregator.HELD_VALUES);
    }
    assertThat(Aggregator.tileOfAll(2)).isEqualTo(Aggregator.TILE_VALUES);
  }
}
