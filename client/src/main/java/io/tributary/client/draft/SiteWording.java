package io.tributary.client.draft;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.tables.SiteWords;
import io.tributary.client.data.tables.Table;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * A column's cells after the site's entry in {@code data.columns}, as far as a draft needs them.
 */
final class SiteWording {
  private final Table table;
  private final int column;
  private final DataSource.Column entry;
  private final SiteWords site;
  private final IntFunction<String> texts;

  SiteWording(Table table, int column, String jobName) {
    this.table = table;
    this.column = column;
    entry = table.source().column(jobName, false);
    site = new SiteWords(entry, Vocabulary.ofValues(List.of()));
    texts = table.texts(column);
  }

  /** A row's number in the job's unit, or NaN. */
  double number(int row) {
    String cell = texts.apply(row);
    String word = site.renamed(cell);
    if (site.isMissing(word)) {
      return Double.NaN;
    }
    return (word.equals(cell) ? table.number(row, column) : table.number(word)) * entry.factor()
        + entry.offset();
  }

  /** A row's cell in the job's words. */
  String word(int row) {
    return site.renamed(texts.apply(row));
  }

  /** How many cells are neither numbers nor missing. */
  long words() {
    return IntStream.range(0, table.rows())
        .filter(row -> Double.isNaN(number(row)) && !site.isMissing(site.renamed(texts.apply(row))))
        .count();
  }

  /** How often each of the job's words occurs. */
  Map<String, Long> spellings() {
    Map<String, Long> counts = new LinkedHashMap<>();
    table
        .columns()
        .get(column)
        .spellings()
        .forEach((cell, count) -> counts.merge(site.renamed(cell), count, Long::sum));
    counts.keySet().removeIf(site::isMissing);
    return counts;
  }
}
