package io.tributary.common.scores;

import com.fasterxml.jackson.annotation.JsonInclude;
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
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Double brier,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Double averagePrecision,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable List<Threshold> thresholds) {}
