package io.tributary.training.examples;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Whose each record is, for a split or a partition that keeps a person's records together. Data in
 * which nobody has two records counts as data without persons.
 */
public final class RecordPersons {
  public static final RecordPersons NONE = new RecordPersons(new long[0]);

  /** The person of a record that names none. */
  static final long NOBODY = 0;

  private final long[] persons;

  private RecordPersons(long[] persons) {
    this.persons = persons;
  }

  /** Takes a number for each record that only its person's records share, or 0 for nobody. */
  public static RecordPersons of(LongStream ofRecords) {
    long[] all = ofRecords.toArray();
    long[] named = LongStream.of(all).filter(person -> person != NOBODY).sorted().toArray();
    return IntStream.range(1, named.length).anyMatch(i -> named[i - 1] == named[i])
        ? new RecordPersons(all)
        : NONE;
  }

  /** Whether some person has several records. */
  public boolean repeat() {
    return persons.length > 0;
  }

  /** Returns a record's person, or 0. */
  public long get(int record) {
    return repeat() ? persons[record] : NOBODY;
  }

  /** Returns the persons of these records, which are then numbered from 0. */
  public RecordPersons select(IntStream records) {
    return repeat() ? new RecordPersons(records.mapToLong(this::get).toArray()) : NONE;
  }

  /** Groups so many records by person, in the order of each group's first record. */
  public List<int[]> groups(int count) {
    if (!repeat()) {
      return IntStream.range(0, count).mapToObj(record -> new int[] {record}).toList();
    }
    Map<Long, IntStream.Builder> groups = new LinkedHashMap<>();
    for (int record = 0; record < count; record++) {
      long key = get(record) == NOBODY ? ~record : get(record);
      groups.computeIfAbsent(key, any -> IntStream.builder()).add(record);
    }
    return groups.values().stream().map(group -> group.build().toArray()).toList();
  }
}
