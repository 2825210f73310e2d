package io.tributary.common.history;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.job.JobClasses;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The classes that a job had no records of, and what that means for its model.
 *
 * @param untrained the model has never had a training record of them
 * @param inherited only the model that the job continued had records of them
 * @param dropped that model had them, but the job did not list them
 * @param unscored no validation record had them
 * @param noisy whether the first two follow from noisy counts
 * @param mayForget whether the job's method lets the inherited ones fade
 * @param leastCell the job left out the classes of fewer persons; null if it did not count them
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record ClassCoverage(
    int count,
    List<String> untrained,
    List<String> inherited,
    List<String> dropped,
    List<String> unscored,
    boolean noisy,
    boolean mayForget,
    @Nullable Integer leastCell) {
  public ClassCoverage {
    untrained = List.copyOf(untrained);
    inherited = List.copyOf(inherited);
    dropped = List.copyOf(dropped);
    unscored = List.copyOf(unscored);
  }

  /**
   * Returns the sentence for a job that leaves out these classes of its start, if there are any.
   */
  public static List<String> dropping(List<String> classes) {
    return new ClassCoverage(0, List.of(), List.of(), classes, List.of(), false, false, null)
        .sentences();
  }

  /** Says what a user of the model must know; nothing if all classes were trained and scored. */
  public List<String> sentences() {
    List<String> all = new ArrayList<>();
    BiConsumer<String, List<String>> say =
        (sentence, names) -> {
          if (!names.isEmpty()) {
            all.add(
                sentence.formatted(names.size(), count) + ": " + JobClasses.listed(names) + ".");
          }
        };
    say.accept(
        noisy
            ? "The model may not have learned %d of its %d classes, whose noisy counts of training records may be zero"
            : "The model has not learned %d of its %d classes, because "
                + (leastCell == null
                    ? "it had no training record of them"
                    : "the job left out those of " + tooFew()),
        untrained);
    say.accept(
        (noisy
                ? "By its noisy counts, the job had few or no records of %d of the %d classes. "
                : leastCell == null
                    ? "The job had no training record of %d of the %d classes. "
                    : "The job left out %d of the %d classes, which had " + tooFew() + ". ")
            + (mayForget
                ? "Its head is trained by local steps, so the model may have forgotten them"
                : "The model keeps them from the earlier one")
            + (Set.copyOf(unscored).containsAll(inherited) || noisy
                ? (mayForget ? ", and" : ", but") + " the job could not check that"
                : ""),
        inherited);
    say.accept(
        "The model loses %d of the earlier model's classes, which the job does not list", dropped);
    say.accept(
        "The validation scores cover only "
            + (count - unscored.size())
            + " of the %2$d classes, and say nothing about these",
        unscored);
    return all;
  }

  private String tooFew() {
    return "fewer than " + leastCell + " persons in all sites' training sets (privacy.least-cell)";
  }
}
