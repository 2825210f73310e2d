package io.tributary.client.draft;

import io.tributary.client.data.files.DataProblems;
import io.tributary.common.job.Requirement;
import io.tributary.common.usage.Require;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps the classes and levels of a few persons out of a draft, which goes to the coordinator.
 *
 * @param requirement of the drafting site
 * @param tell reaches only the drafter
 */
@NullMarked
public record RareValues(Requirement requirement, Consumer<String> tell) {
  private static final String IF_PUBLIC =
      "For public data, set " + Requirement.VARIABLE + "=nothing";

  /** Every figure of a draft from a few persons would tell of each. */
  void requireMany(Persons persons) {
    Require.that(
        persons.count() >= Persons.MIN_SHARING || requirement == Requirement.NOTHING,
        "the data has only %d persons, so a draft would tell of each: draft from more. %s"
            .formatted(persons.count(), IF_PUBLIC));
  }

  /**
   * Returns the values of a column that a draft lists.
   *
   * @param rare those that fewer than {@code minPersons} have
   * @param needed how many values a job must list
   */
  List<String> listed(
      String column, List<String> values, List<String> rare, int minPersons, int needed) {
    if (rare.isEmpty() || (values.size() == 2 && values.stream().allMatch(RareValues::isCode))) {
      return values;
    }
    String found =
        "%s has values of fewer than %d persons (%s)"
            .formatted(column, minPersons, DataProblems.some(rare));
    if (requirement == Requirement.NOTHING) {
      tell.accept(
          found
              + ": the draft lists them for every site to see. It leaves them out if --config names a site that requires a protection");
      return values;
    }
    String remedy =
        "Merge or rename them by data.labels or data.columns in the site's file (--config). "
            + IF_PUBLIC;
    List<String> shared = values.stream().filter(value -> !rare.contains(value)).toList();
    Require.that(shared.size() >= needed, found + ", and a job needs them. " + remedy);
    tell.accept(
        found + ": the draft leaves them out, so a site that has them may refuse. " + remedy);
    return shared;
  }

  /** Such as 1, yes or dead, which any table with two values in that column might have. */
  private static boolean isCode(String value) {
    return value.matches("[-+]?.") || ClassOrder.sign(value) != 0;
  }
}
