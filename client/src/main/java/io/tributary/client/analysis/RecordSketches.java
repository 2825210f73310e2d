package io.tributary.client.analysis;

import io.tributary.client.analysis.UsedRows.RowSet;
import io.tributary.client.data.Records;
import io.tributary.client.data.images.SiteImages;
import io.tributary.client.data.tables.Sketch;
import io.tributary.client.data.texts.TextStore;
import io.tributary.common.random.CounterRandom;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Sketches records that have no columns, with one element for each person, whatever the job. */
@NullMarked
final class RecordSketches {
  /** More labels than these are numbers, or sets of classes. */
  private static final int MAX_CLASSES = 1_024;

  private RecordSketches() {}

  /** Takes conversations too. */
  static Map<String, RowSet> of(TextStore texts) {
    long[] persons = texts.persons();
    return of(
        UsedRows.TEXTS,
        texts.count(),
        text -> persons == null ? text : persons[text],
        text -> {
          CRC32C sum = new CRC32C();
          texts.pieces(text).forEach(sum::update);
          return CounterRandom.deriveSeed(
              sum.getValue(), texts.byteCount(text), texts.markup(text).spans().hashCode());
        },
        texts::label);
  }

  static Map<String, RowSet> of(SiteImages images) {
    return of(
        UsedRows.IMAGES,
        images.count(),
        image ->
            images.get(image).person() == Records.NOBODY && images.patientId(image) != 0
                ? images.patientId(image)
                : images.group(image),
        images::identity,
        images::label);
  }

  /** Takes the hash of each person's rows in a network's table. */
  static Map<String, RowSet> ofNumbers(long[] persons) {
    return Map.of(UsedRows.CELLS + "a network's table", set(Sketch.of(LongStream.of(persons))));
  }

  static RowSet ofCount(long records) {
    return set(Sketch.ofEqual(records));
  }

  private static RowSet set(Sketch values) {
    return new RowSet(values.digest(), values, values);
  }

  private static Map<String, RowSet> of(
      String unit,
      int count,
      IntToLongFunction person,
      IntToLongFunction content,
      IntFunction<@Nullable String> labels) {
    long[] hashes = new long[count];
    Map<String, IntStream.Builder> classes = new HashMap<>();
    for (int record = 0; record < count; record++) {
      String label = Objects.toString(labels.apply(record), "");
      hashes[record] =
          CounterRandom.deriveSeed(content.applyAsLong(record), CounterRandom.streamOf(label));
      if (!label.isEmpty() && classes.size() <= MAX_CLASSES) {
        classes.computeIfAbsent(label, _ -> IntStream.builder()).add(record);
      }
    }
    Map<String, RowSet> sets = new TreeMap<>();
    sets.put(unit, set(IntStream.range(0, count).toArray(), person, hashes));
    if (classes.size() <= MAX_CLASSES) {
      classes.forEach((label, records) ->
          sets.put(
              "%slabel = %s%s%s".formatted(UsedRows.WITH, label, UsedRows.IN, unit),
              set(records.build().toArray(), person, hashes)));
    }
    return sets;
  }

  private static RowSet set(int[] records, IntToLongFunction person, long[] hashes) {
    long[] persons = IntStream.of(records).mapToLong(person).sorted().distinct().toArray();
    long[] sums = new long[persons.length];
    for (int record : records) {
      sums[Arrays.binarySearch(persons, person.applyAsLong(record))] += hashes[record];
    }
    return set(Sketch.of(LongStream.of(sums)));
  }
}
