package io.tributary.common.scores;

/**
 * What follows from flagging the examples whose probability is at least {@code threshold}. Of more
 * than two classes, and of several labels, each example counts once for each of them.
 *
 * @param flagged the share of all examples that is flagged
 * @param ppv the positive predictive value: the share of cases among the flagged
 * @param npv the negative predictive value: the share of non-cases among the rest
 */
public record Threshold(
    double threshold,
    double flagged,
    double sensitivity,
    double specificity,
    double ppv,
    double npv) {}
