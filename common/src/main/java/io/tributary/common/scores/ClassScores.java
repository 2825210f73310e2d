package io.tributary.common.scores;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The components of {@code Scores} that a classifier has, with the same names and meanings. */
public record ClassScores(
    long examples,
    double accuracy,
    double balancedAccuracy,
    double macroF1,
    @Nullable Double auc,
    String majority,
    double majorityAccuracy,
    @Nullable String onlyAnswer,
    Interval accuracyInterval,
    @Nullable Interval aucInterval,
    double majorityP,
    @Nullable Calibration calibration,
    @Nullable Double brier,
    @Nullable Double averagePrecision,
    @Nullable List<Threshold> thresholds) {}
