package io.tributary.client.train.data;

import io.tributary.client.data.site.SiteTable;
import io.tributary.client.data.tables.TableReading;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TableConfig;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** Finds the categories and classes that are common at a site, and that a job does not list. */
@NullMarked
public final class CommonValues {
  private static final int MAX_VALUES = 200;

  private CommonValues() {}

  /**
   * Returns the sorted values that at least so many persons have, by the job's column. It is empty
   * unless the job is a table's model or trees. The values are exact, so the caller decides whether
   * they may leave the site.
   */
  public static SortedMap<String, List<String>> of(JobSpec job, SiteTable data, int leastPersons) {
    SortedMap<String, List<String>> common = new TreeMap<>();
    try {
      reading(job, data)
          .map(read -> read.commonUnlisted(data.rows().toArray(), Math.max(1, leastPersons)))
          .orElse(Map.of())
          .forEach((column, values) ->
              common.put(column, values.stream().limit(MAX_VALUES).sorted().toList()));
      return common;
    } catch (UserErrorException toldByTheCheck) {
      return new TreeMap<>();
    }
  }

  /** Reads a table for a job whose plan may add values; empty for any other job, and for images. */
  public static Optional<TableReading> reading(JobSpec job, SiteTable data) {
    if (data.images().isPresent()) {
      return Optional.empty();
    } else if (job.method().isAnalysis()) {
      return job.analysis().trees() == null
          ? Optional.empty()
          : Optional.of(data.columns(job.analysis()).reading());
    }
    return job.modelConfig() instanceof TableConfig model && model.image() == null
        ? Optional.of(new TableReading(data.table(), data.rows(), model))
        : Optional.empty();
  }
}
