package io.tributary.common.analysis;

import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * What one rule says of some rows.
 *
 * @param rule what must hold; the coordinator may hear it
 * @param breaches where it does not, and the remedy; they stay with whoever has the rows
 */
public record Verdict(String rule, List<String> breaches) {
  /** Of a rule that has one way to be broken. */
  public static Verdict of(String rule, boolean holds, String breach) {
    return new Verdict(rule, holds ? List.of() : List.of(breach));
  }

  /** The rule that there are no rows, or enough. */
  public static Verdict ofRows(long rows, int leastCell) {
    return of(
        "at least " + leastCell + " rows are used, or none",
        !isSmall(rows, leastCell),
        "there are fewer: take columns with fewer missing values");
  }

  /** The rule that no group of a curve or of Table 1 is small. */
  public static Verdict ofGroups(List<String> groups, long[] rows, int leastCell) {
    return new Verdict(
        "each group has at least " + leastCell + " rows, or none",
        IntStream.range(0, rows.length)
            .filter(g -> isSmall(rows[g], leastCell))
            .mapToObj(g -> groups.get(g) + " has fewer: merge it with another value")
            .toList());
  }

  /** Whether a count could point at persons. */
  public static boolean isSmall(long count, int leastCell) {
    return count > 0 && count < leastCell;
  }

  /** Whether nothing breaks the rule. */
  public boolean holds() {
    return breaches.isEmpty();
  }

  /** For whoever has the rows. */
  public String sentence() {
    return holds()
        ? "holds: " + rule
        : "BROKEN: " + rule + " (" + String.join("; ", breaches) + ")";
  }

  /** Why a job with {@code cells: pooled} fails, if one of these is broken. */
  public static Optional<String> pooledFailure(List<Verdict> verdicts) {
    return verdicts.stream()
        .filter(verdict -> !verdict.holds())
        .findFirst()
        .map(broken -> "over all sites, a disclosure rule is " + broken.sentence());
  }
}
