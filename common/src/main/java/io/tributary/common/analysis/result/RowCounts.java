package io.tributary.common.analysis.result;

import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The rows of an analysis.
 *
 * @param dropped for a missing value
 * @param missing values by column, in the job's order
 * @param usedBySite empty where sites do not tell
 */
public record RowCounts(
    long used, long dropped, Map<String, Long> missing, Map<String, Long> usedBySite) {
  /** Most bytes that a column or a site adds to these as JSON. */
  public static final int ENTRY_BYTES = 1_300;

  /** The warning that rows were left out, if any were. */
  public Optional<String> warning() {
    return dropped == 0
        ? Optional.empty()
        : Optional.of(
            "%s of %s rows are left out for missing values: %s"
                .formatted(
                    dropped,
                    used + dropped,
                    missing.entrySet().stream()
                        .filter(column -> column.getValue() > 0)
                        .map(column -> column.getKey() + " " + column.getValue())
                        .collect(Collectors.joining(", "))));
  }
}
