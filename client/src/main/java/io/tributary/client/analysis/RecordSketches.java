package io.tributary.client.analysis;

import io.tributary.client.analysis.UsedRows.RowSet;
import io.tributary.client.data.Records;
import io.tributary.client.data.images.SiteImages;
import io.tributary.client.data.tables.Sketch;
import io.tributary.client.data.texts.TextStore;
import io.tributary.common.random.CounterRandom;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.function.IntToLongFunction;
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
    Map<Long, Long> all = new HashMap<>();
    Map<String, Map<Long, Long>> classes = new HashMap<>();
    for (int record = 0; record < count; record++) {
      String label = Objects.toString(labels.apply(record), "");
      long hash =
          CounterRandom.deriveSeed(content.applyAsLong(record), CounterRandom.streamOf(label));
      all.merge(person.applyAsLong(record), hash, Long::sum);
      if (!label.isEmpty() && classes.size() <= MAX_CLASSES) {
        classes
            .computeIfAbsent(label, _ -> new HashMap<>())
            .merge(person.applyAsLong(record), hash, Long::sum);
      }
    }
    Map<String, RowSet> sets = new TreeMap<>(Map.of(unit, set(all.values())));
    if (classes.size() <= MAX_CLASSES) {
      classes.forEach((label, persons) ->
          sets.put(
              "%slabel = %s%s%s".formatted(UsedRows.WITH, label, UsedRows.IN, unit),
              set(persons.values())));
    }
    return sets;
  }

  private static RowSet set(Collection<Long> persons) {
    return set(Sketch.of(persons.stream().mapToLong(Long::longValue)));
  }
}
