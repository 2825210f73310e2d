package io.tributary.simulation.virtual;

import io.tributary.client.train.data.Dataset;
import io.tributary.common.random.CounterRandom;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Counts the records and the persons of a test set that the sites have too. */
@NullMarked
final class TestOverlap {
  /** Shorter lines of running text, such as headings, recur in unrelated texts. */
  private static final int MIN_LINE_LENGTH = 40;

  /** By so many standard deviations the equal rows must exceed what chance gives. */
  private static final int DEVIATIONS = 4;

  private TestOverlap() {}

  static Optional<String> ofRunningText(byte[] test, List<SourceText> sites) {
    LongStream known = sites.stream().flatMapToLong(text -> longLines(text.bytes()));
    return copies(longLines(test), known, "long lines", false);
  }

  static Optional<String> of(Dataset test, Dataset known) {
    return Stream.of(
            copies(test.identities(), known.identities(), test.unit(), test.repeatsByChance()),
            persons(test, known))
        .flatMap(Optional::stream)
        .reduce((records, persons) -> records + ", and " + persons);
  }

  private static LongStream longLines(byte[] text) {
    return new String(text, StandardCharsets.UTF_8)
        .lines()
        .map(String::strip)
        .filter(line -> line.length() >= MIN_LINE_LENGTH)
        .mapToLong(CounterRandom::streamOf);
  }

  private static long shared(long[] tested, long[] sorted) {
    return LongStream.of(tested).filter(hash -> Arrays.binarySearch(sorted, hash) >= 0).count();
  }

  private static Optional<String> persons(Dataset test, Dataset known) {
    long[] tested = test.persons().toArray();
    long[] ids = known.patientIds().sorted().distinct().toArray();
    long shared =
        Math.max(
            tested.length == 0 ? 0 : shared(tested, known.persons().sorted().toArray()),
            ids.length < 2
                ? 0
                : shared(test.patientIds().toArray(), ids)); // one is an anonymizer's
    return shared == 0
        ? Optional.empty()
        : Optional.of(
            "%d of its %d %s are of persons whom the sites have too"
                .formatted(shared, test.count(), test.unit()));
  }

  static Optional<String> copies(
      LongStream test, LongStream sites, String unit, boolean repeatByChance) {
    long[] known = sites.sorted().toArray();
    long[] tested = test.toArray();
    long shared = shared(tested, known);
    String found =
        "%d of its %d %s are also in the sites' data".formatted(shared, tested.length, unit);
    if (shared == 0) {
      return Optional.empty();
    } else if (!repeatByChance) {
      return Optional.of(found);
    }
    // A new row equals a known one about as often as a known row equals another (Good-Turing).
    // One more pair is assumed, because a small table may have none by luck.
    long repeated =
        IntStream.range(0, known.length)
            .filter(i ->
                (i > 0 && known[i - 1] == known[i])
                    || (i + 1 < known.length && known[i + 1] == known[i]))
            .count();
    double chance = (repeated + 2.0) / (known.length + 2.0);
    double expected = chance * tested.length;
    double variance = expected * (1 - chance) * (1 + 2.0 * tested.length / known.length);
    return shared <= expected + DEVIATIONS * Math.sqrt(variance)
        ? Optional.empty()
        : Optional.of(found + " (chance explains about " + Math.round(expected) + ")");
  }
}
