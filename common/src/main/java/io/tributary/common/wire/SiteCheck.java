package io.tributary.common.wire;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Whether a site could take part in a job. All names in it are the job's, and a count below {@link
 * #LEAST_COUNT} is 0 before it leaves the site.
 *
 * @param usableRows rows of a table, or training examples of other data; absent if that is not
 *     known
 * @param unknownValues columns with cells that the job cannot read, and how many
 * @param otherUnits columns of which most numbers are outside of the job's range
 * @param refusal why the site would not take part; absent if it would
 * @param unseenValues columns with cells that count as the job's value for unseen ones, and how
 *     many
 * @param filledValues columns with missing values that the job fills, and how many
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record SiteCheck(
    Long usableRows,
    List<String> missingColumns,
    Map<String, Long> unknownValues,
    List<String> otherUnits,
    String refusal,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, Long> unseenValues,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, Long> filledValues) {

  /** A smaller count could point at persons. */
  public static final int LEAST_COUNT = 10;

  /** Hides small counts. */
  public SiteCheck {
    usableRows = usableRows == null ? null : hidden(usableRows);
    missingColumns = List.copyOf(missingColumns);
    otherUnits = List.copyOf(otherUnits);
    unknownValues = hidden(unknownValues);
    unseenValues = hidden(unseenValues == null ? Map.of() : unseenValues);
    filledValues = hidden(filledValues == null ? Map.of() : filledValues);
  }

  /** An answer that says nothing of columns. */
  public SiteCheck(Long usableRows, String refusal) {
    this(usableRows, List.of(), Map.of(), List.of(), refusal, Map.of(), Map.of());
  }

  private static Map<String, Long> hidden(Map<String, Long> counts) {
    Map<String, Long> told = new TreeMap<>(counts);
    told.replaceAll((column, count) -> hidden(count));
    return Collections.unmodifiableMap(told);
  }

  private static Long hidden(long count) {
    return count < LEAST_COUNT ? 0 : count;
  }

  /** A count for people. */
  public static String shown(long count) {
    return count < LEAST_COUNT ? "below " + LEAST_COUNT : Long.toString(count);
  }
}
