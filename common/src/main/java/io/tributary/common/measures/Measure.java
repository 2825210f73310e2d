package io.tributary.common.measures;

import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.PrivateScore;
import io.tributary.common.job.Scores;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The scores of a job, each with its names, its direction and the jobs that have it. */
@NullMarked
public enum Measure {
  LOSS("loss", Better.LOWER),
  TRAINING_LOSS("training loss", Better.LOWER),
  ANSWER_ACCURACY("answer accuracy", Better.HIGHER),
  CALL_ACCURACY("call accuracy", Better.HIGHER),
  ACCURACY("accuracy", Better.HIGHER),
  MAJORITY_ACCURACY("majority", Better.NEITHER),
  BALANCED_ACCURACY("balanced", Better.HIGHER),
  MACRO_F1("macro-F1", Better.HIGHER),
  AUC("AUC", Better.HIGHER),
  AVERAGE_PRECISION("average precision", Better.HIGHER),
  BRIER("Brier score", Better.LOWER),
  RMSE("RMSE", Better.LOWER),
  MEAN_RMSE("of mean", Better.NEITHER),
  R2("R^2", Better.HIGHER),
  PEARSON("Pearson correlation", Better.HIGHER),
  F1("F1", Better.HIGHER),
  PRECISION("precision", Better.HIGHER),
  RECALL("recall", Better.HIGHER),
  CAPPED_RMSE("capped RMSE", Better.LOWER),
  CAPPED_LOSS("capped loss", Better.LOWER);

  /** A baseline has no direction. */
  public enum Better {
    HIGHER,
    LOWER,
    NEITHER
  }

  private final String head;
  private final Better better;

  Measure(String head, Better better) {
    this.head = head;
    this.better = better;
  }

  @Nullable Measured in(Scored of) {
    return switch (this) {
      case LOSS -> Measured.of(of.loss(), null);
      case TRAINING_LOSS -> Measured.of(of.trainingLoss(), null);
      case ANSWER_ACCURACY -> Measured.of(of.answers());
      case CALL_ACCURACY -> Measured.of(of.answers() == null ? null : of.answers().calls());
      default -> of.scores() != null ? in(of.scores()) : of.noisy().get(this);
    };
  }

  private @Nullable Measured in(Scores of) {
    return switch (this) {
      case ACCURACY -> Measured.of(of.accuracy(), of.accuracyInterval());
      case MAJORITY_ACCURACY -> Measured.of(of.majorityAccuracy(), null);
      case BALANCED_ACCURACY -> Measured.of(of.balancedAccuracy(), null);
      case MACRO_F1 -> Measured.of(of.macroF1(), null);
      case AUC -> Measured.of(of.auc(), of.aucInterval());
      case AVERAGE_PRECISION -> Measured.of(of.averagePrecision(), null);
      case BRIER -> Measured.of(of.brier(), null);
      case RMSE -> Measured.of(of.rmse(), null);
      case MEAN_RMSE -> Measured.of(of.meanRmse(), null);
      case R2 -> Measured.of(of.r2(), null);
      case PEARSON -> Measured.of(of.pearson(), null);
      case F1 -> Measured.of(of.f1(), null);
      case PRECISION -> Measured.of(of.precision(), null);
      case RECALL -> Measured.of(of.recall(), null);
      default -> null;
    };
  }

  /** Returns the scores that stand beside the loss in a terminal's tables. */
  public static List<Measure> columns(JobSpec job) {
    if (isNoisy(job)) {
      return List.of();
    } else if (job.objective().scoredByF1()) {
      return List.of(F1, PRECISION, RECALL, MACRO_F1, ACCURACY);
    }
    return switch (job.objective()) {
      case CLASSIFICATION -> List.of(ACCURACY, MAJORITY_ACCURACY, BALANCED_ACCURACY, MACRO_F1, AUC);
      case REGRESSION -> List.of(RMSE, MEAN_RMSE, R2);
      default ->
          job.countsRightTokens() || (ScoreWords.countsTokens(job) && job.evaluatesOnTest())
              ? List.of(ACCURACY)
              : List.of();
    };
  }

  /** Returns the shares of a language model's whole answers, which are shown with their counts. */
  public static List<Measure> counted(JobSpec job) {
    return job.objective() == Objective.LANGUAGE_MODEL || job.objective() == Objective.INFILLING
        ? List.of(ANSWER_ACCURACY, CALL_ACCURACY)
        : List.of();
  }

  /** Returns all that a job's rounds can have. */
  public static List<Measure> of(JobSpec job) {
    if (isNoisy(job)) {
      Measure noisy = valueOf(PrivateScore.of(job).name());
      return job.objective() == Objective.CLASSIFICATION
          ? List.of(LOSS, noisy, AUC)
          : List.of(LOSS, noisy);
    }
    List<Measure> more =
        switch (job.objective()) {
          case CLASSIFICATION -> List.of(AVERAGE_PRECISION, BRIER);
          case REGRESSION -> job.readsAnnotations() ? List.of(PEARSON) : List.of();
          default -> counted(job);
        };
    return Stream.of(List.of(LOSS, TRAINING_LOSS), columns(job), more)
        .flatMap(List::stream)
        .toList();
  }

  /** Returns the one that scripts have always found beside the loss. */
  public static Measure headline(JobSpec job) {
    return job.objective().scoredByF1()
        ? F1
        : job.objective() == Objective.REGRESSION ? RMSE : ACCURACY;
  }

  /** Whether differential privacy adds noise to the job's loss, and withholds its exact scores. */
  public static boolean isNoisy(JobSpec job) {
    return job.protectsRecords() && !job.evaluatesOnTest();
  }

  /** Whether it says how good a model is, beside its losses. */
  public boolean isScore() {
    return better != Better.NEITHER && this != LOSS && this != TRAINING_LOSS;
  }

  public Better better() {
    return better;
  }

  /** Returns its name in JSON and Python, such as {@code macro_f1}. */
  public String key() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Returns its name above a column. */
  public String head(JobSpec job) {
    return this == ACCURACY && ScoreWords.countsTokens(job) ? "token accuracy" : head;
  }

  /** Returns its whole name, which says whether it has noise. */
  public String title(JobSpec job) {
    String loss = job.evaluatesOnTest() ? "test loss" : "validation loss";
    if (!isNoisy(job)) {
      return this == LOSS ? loss : head(job);
    }
    return (this == LOSS ? "capped " + loss : this == AUC ? head : PrivateScore.of(job).title(job))
        + ", with noise";
  }
}
