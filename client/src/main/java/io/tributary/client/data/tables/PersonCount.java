package io.tributary.client.data.tables;

import io.tributary.common.analysis.Verdict;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Counts the persons behind some rows, up to the least cell. */
@NullMarked
public final class PersonCount {
  private final int leastCell;
  private final Set<Long> named = new HashSet<>();
  private int rows;
  private int runs;
  private long last;
  private boolean enoughInAll;

  public PersonCount(int leastCell) {
    this.leastCell = leastCell;
  }

  public static PersonCount[] forCells(int cells, int leastCell) {
    return Stream.generate(() -> new PersonCount(leastCell))
        .limit(cells)
        .toArray(PersonCount[]::new);
  }

  /**
   * Adds a row. One of person 0 names nobody, and may belong to somebody who is counted already.
   */
  public void add(long person) {
    rows++;
    runs += person != 0 && person != last ? 1 : 0;
    last = person;
    if (person != 0 && named.size() < leastCell) {
      named.add(person);
    }
  }

  public void addAll(PersonCount other) {
    rows += other.rows;
    enoughInAll |= other.enoughInAll;
    named.addAll(other.named);
  }

  /** Notes that all sites together have enough persons. */
  public void hasEnoughInAll() {
    enoughInAll = true;
  }

  public boolean isNew(long person) {
    return person != 0 && !named.contains(person);
  }

  public int rows() {
    return rows;
  }

  public int persons() {
    if (enoughInAll) {
      return leastCell;
    }
    return rows == 0 ? 0 : Math.max(1, Math.min(leastCell, named.size()));
  }

  /** Counts beyond the least cell too. Each person's rows must have come together. */
  public int allPersons() {
    return rows == 0 ? 0 : Math.max(1, runs);
  }

  public boolean isSmall() {
    return Verdict.isSmall(persons(), leastCell);
  }

  public boolean isEnough() {
    return persons() == leastCell;
  }
}
