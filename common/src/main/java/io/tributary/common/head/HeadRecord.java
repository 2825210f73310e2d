package io.tributary.common.head;

import java.util.List;

/**
 * What a head reads of one protected record: a vector for each of its texts, images or tagged
 * words.
 *
 * @param rows how many texts or images it has
 * @param weight of its classes, at most 1
 */
public record HeadRecord(List<float[]> vectors, List<float[]> targets, int rows, double weight) {
  public static final HeadRecord EMPTY = new HeadRecord(List.of(), List.of(), 1, 1);

  /** Joins the rows of one person. */
  public static HeadRecord join(List<HeadRecord> rows) {
    return rows.size() == 1
        ? rows.get(0)
        : new HeadRecord(
            rows.stream().flatMap(row -> row.vectors.stream()).toList(),
            rows.stream().flatMap(row -> row.targets.stream()).toList(),
            rows.size(),
            rows.stream().mapToDouble(HeadRecord::weight).average().orElse(1));
  }
}
