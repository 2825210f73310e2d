package io.tributary.common.scores;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How often a class occurred, beside the probability that the model gave it. A figure that the
 * examples do not tell is absent.
 *
 * @param of the second of two classes; absent for more and for labels, whose probabilities are
 *     pooled
 * @param groups ascending. Of two classes they have about equal sizes, so that a rare outcome has
 *     several; of more, equal widths
 * @param slope of a logistic regression of the outcome on the log-odds. Below 1, the probabilities
 *     are too extreme
 * @param slopeInterval Wald's, of two classes only
 * @param intercept of that regression with the slope held at 1. Below 0, the probabilities are too
 *     high. Absent for more than two classes
 * @param interceptInterval Wald's, of two classes only
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record Calibration(
    @Nullable String of,
    List<Group> groups,
    @Nullable Double slope,
    @Nullable Interval slopeInterval,
    @Nullable Double intercept,
    @Nullable Interval interceptInterval) {
  /** So many probabilities with this mean, and the share of them that came true. */
  public record Group(long count, double predicted, double observed) {}
}
