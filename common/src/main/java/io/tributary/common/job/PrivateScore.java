package io.tributary.common.job;

import io.tributary.common.model.TableConfig;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/**
 * The one score that a private job reports of its last model. Each record adds a share from 0 to 1
 * to it.
 */
@NullMarked
public enum PrivateScore {
  ACCURACY,
  CAPPED_RMSE,
  CAPPED_LOSS;

  /**
   * The default under a noisy head, whose validation records choose nothing and only give this
   * score.
   */
  public static final double HELD_OUT_SHARE = 0.05;

  /** In the label's scaled units. */
  private static final double MAX_ERROR = 2;

  public static PrivateScore of(JobSpec job) {
    return job.model().external() != null
        ? CAPPED_LOSS
        : switch (job.objective()) {
          case CLASSIFICATION, MULTI_LABEL, TOKEN_CLASSIFICATION -> ACCURACY;
          case REGRESSION -> CAPPED_RMSE;
          default -> CAPPED_LOSS;
        };
  }

  /** Returns the cap of a record's loss: twice that of a model that knows nothing. */
  public static double maxLoss(JobSpec job) {
    List<String> classes = job.data().classNames();
    return 2
        * (isLanguage(job)
            ? Math.log(job.model().textConfig().vocabularySize())
            : classes == null || classes.size() < 2 ? 1 : Math.log(classes.size()));
  }

  /**
   * Returns the loss of a head that finds all classes equally likely. It is the same for any
   * record.
   */
  public static double lossOfGuess(JobSpec job) {
    return Math.log(job.objective() == Objective.MULTI_LABEL ? 2 : job.data().classNames().size());
  }

  public static boolean isLanguage(JobSpec job) {
    return job.objective() == Objective.LANGUAGE_MODEL || job.objective().hidesTokens();
  }

  /** Returns a row's share. A row without a finite loss gets the worst. */
  public double share(double loss, double accuracy, double maxLoss) {
    double share =
        switch (this) {
          case ACCURACY -> accuracy;
          case CAPPED_RMSE -> loss / (MAX_ERROR * MAX_ERROR);
          case CAPPED_LOSS -> loss / maxLoss;
        };
    return Double.isFinite(loss + share)
        ? Math.max(0, Math.min(1, share))
        : this == ACCURACY ? 0 : 1;
  }

  /** Returns the score for a mean share. */
  public double value(JobSpec job, double share) {
    return switch (this) {
      case ACCURACY -> share;
      case CAPPED_RMSE ->
          MAX_ERROR
              * Math.sqrt(share)
              * (job.modelConfig() instanceof TableConfig table
                  ? table.label().column().spread()
                  : job.model().head().spread());
      case CAPPED_LOSS -> share * maxLoss(job);
    };
  }

  /** Names it for people. */
  public String title(JobSpec job) {
    return switch (this) {
      case ACCURACY ->
          job.objective() == Objective.TOKEN_CLASSIFICATION
              ? "accuracy on a text's words"
              : job.objective() == Objective.MULTI_LABEL
                  ? "share with all labels right at a threshold of 0.5"
                  : "accuracy";
      case CAPPED_RMSE ->
          String.format(Locale.ROOT, "RMSE with errors capped at %.3f", value(job, 1));
      case CAPPED_LOSS -> "capped loss";
    };
  }
}
