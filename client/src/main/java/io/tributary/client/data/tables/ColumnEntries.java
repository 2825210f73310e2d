package io.tributary.client.data.tables;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.common.config.ClosestName;
import io.tributary.common.config.Kinds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The entries of {@code data.columns}, matched with a job's columns and a table's. A site's file
 * serves many jobs, so an entry may be unused.
 */
public final class ColumnEntries {
  private final DataSource source;
  private final DataSource withoutEntries;
  private final List<String> keys;
  private final Vocabulary entries;
  private final Vocabulary columns;

  public ColumnEntries(DataSource source, List<String> names) {
    this.source = source;
    this.withoutEntries = Kinds.with(source, "columns", null);
    this.keys = source.columns() == null ? List.of() : List.copyOf(source.columns().keySet());
    this.entries = Vocabulary.ofNames(keys);
    this.columns = Vocabulary.ofNames(names);
  }

  /** See {@link Vocabulary#indexOf}. */
  public int indexOf(String name) {
    return columns.indexOf(name);
  }

  /** How a column of a job is written here; it has a name. */
  public DataSource.Column of(String jobName, boolean isLabel) {
    int at = entries.indexOf(jobName);
    // Of a table with both t and T, the entry of one is not that of the other.
    boolean twin = at >= 0 && indexOf(jobName) >= 0 && indexOf(keys.get(at)) != indexOf(jobName);
    if (at < 0 || twin) {
      return withoutEntries.column(jobName, isLabel);
    }
    // With all its entries, the source would index them anew for each name that is spelt otherwise.
    String key = keys.get(at);
    DataSource own =
        key.equals(jobName)
            ? source
            : Kinds.with(withoutEntries, "columns", Map.of(key, source.columns().get(key)));
    return own.column(jobName, isLabel);
  }

  private boolean statesFormat(String key) {
    return source.columns().get(key).decimalComma() != null
        || source.columns().get(key).dates() != null;
  }

  /** The entries that say how numbers or dates are written, by the table's columns. */
  public Map<Integer, DataSource.Column> formats() {
    Map<Integer, DataSource.Column> formats = new HashMap<>();
    keys.stream()
        .filter(this::statesFormat)
        .forEach(key -> formats.put(indexOf(of(key, false).name()), source.columns().get(key)));
    return formats;
  }

  /**
   * By a job's names that have no entry: an unused entry of nearly that name, which is about no
   * column at all.
   */
  public Map<String, String> mistyped(List<String> jobNames) {
    List<String> bare = jobNames.stream().filter(name -> !entries.contains(name)).toList();
    Map<String, String> mistyped = new TreeMap<>();
    for (String key : unused(jobNames)) {
      String named = source.columns().get(key).name();
      if (named == null && !columns.contains(key)) {
        ClosestName.of(key, bare).ifPresent(name -> mistyped.put(name, key));
      }
    }
    return mistyped;
  }

  public static String mistyping(String jobName, String key) {
    return "data.columns has %s, which is a column of neither the job nor the table: did you mean %s? Rename or remove the entry"
        .formatted(key, jobName);
  }

  private List<String> unused(List<String> jobNames) {
    Vocabulary job = Vocabulary.ofNames(jobNames);
    return keys.stream().filter(key -> !job.contains(key)).toList();
  }

  /**
   * Warnings of the other unused entries, if their column is not there, or if the job may have
   * meant them.
   */
  public List<DataProblem> strays(List<String> jobNames) {
    Set<String> mistyped = Set.copyOf(mistyped(jobNames).values());
    List<String> bare = jobNames.stream().filter(name -> !entries.contains(name)).toList();
    Set<Integer> read =
        jobNames.stream().map(name -> indexOf(of(name, false).name())).collect(Collectors.toSet());
    List<DataProblem> warnings = new ArrayList<>();
    for (String key : unused(jobNames)) {
      String name = of(key, false).name();
      boolean there = columns.contains(name);
      if (!mistyped.contains(key)
          && (!there
              || read.contains(indexOf(name))
              || (!columns.contains(key) && ClosestName.of(key, bare).isPresent()))) {
        warnings.add(
            new DataProblem(
                DataProblem.Severity.WARNING,
                source.path(),
                null,
                "data.columns.%s has no effect: the %s has no column %s. Is it mistyped?"
                    .formatted(key, there ? "job" : "table", there ? key : name)));
      }
    }
    return warnings;
  }
}
