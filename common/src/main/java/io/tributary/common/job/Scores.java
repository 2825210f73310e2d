package io.tributary.common.job;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.scores.Calibration;
import io.tributary.common.scores.Interval;
import io.tributary.common.scores.RareClass;
import io.tributary.common.scores.Threshold;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * How good a model is, beside the answer that needs no model. Component names are keys of JSON
 * output; what does not apply is absent.
 *
 * @param balancedAccuracy mean recall of the classes that occur
 * @param macroF1 mean F1 of the classes that occur or are answered
 * @param auc of more than two classes the mean of each against the rest; absent if one class only
 *     occurs, or if the scores lie too close together to tell it. Of several labels the mean of
 *     those that have one, on a test set only
 * @param majority the most frequent class
 * @param majorityAccuracy of always answering that
 * @param onlyAnswer the class that the model gave to every example, if it did
 * @param rmse in the label's unit
 * @param meanRmse of always answering the mean
 * @param pearson the correlation of answers and labels, of a regression on texts
 * @param f1 micro-averaged over entities, or over the labels of a multi-label job. Accuracy is then
 *     that of words, or the share of texts with all labels right
 * @param entities how many the examples hold, which are words then
 * @param byClass of each entity type or label, and in a round's record of each class
 * @param accuracyInterval Wilson's; absent where the examples are words or tokens
 * @param aucInterval DeLong's
 * @param majorityP of McNemar's exact two-sided test against always answering the majority
 * @param calibration absent in the scores of a single site
 * @param threshold of several labels: the fitted probability above which a label is answered;
 *     absent for a half that was not fitted
 * @param brier the mean squared error of the probability of the second class; of more than two
 *     classes the sum over them
 * @param averagePrecision of the second class; of more than two the mean of each against the rest.
 *     Like the Brier score, it is absent if the sites' counts do not tell it
 * @param thresholds ascending; absent in the scores of a single site
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record Scores(
    long examples,
    Double accuracy,
    Double balancedAccuracy,
    Double macroF1,
    Double auc,
    String majority,
    Double majorityAccuracy,
    String onlyAnswer,
    Double rmse,
    Double r2,
    Double meanRmse,
    Double pearson,
    Double f1,
    Double precision,
    Double recall,
    Long entities,
    List<OfClass> byClass,
    Interval accuracyInterval,
    Interval aucInterval,
    Double majorityP,
    Calibration calibration,
    Double threshold,
    Double brier,
    Double averagePrecision,
    List<Threshold> thresholds) {
  private static final double SIGNIFICANCE = 0.05;
  private static final int SHOWN_CLASSES = 10;

  /** Enough for the 14 findings of the common chest radiograph sets. */
  private static final int SHOWN_AUCS = 20;

  /**
   * The scores of one entity type or label, which occurs {@code support} times.
   *
   * @param auc of a label on a test set; absent if all examples have the label, or none
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record OfClass(
      String name, long support, double f1, double precision, double recall, Double auc) {}

  /** The one score to watch: F1, RMSE or accuracy. */
  public Double headline() {
    return f1 != null ? f1 : rmse != null ? rmse : accuracy;
  }

  /** How to read a table of these scores. */
  public String legend() {
    if (f1 != null) {
      return "higher is better; "
          + (entities != null
              ? "F1 counts whole entities, accuracy words"
              : "F1 counts labels, accuracy the examples with all labels right");
    }
    return rmse == null
        ? "higher is better; majority: the accuracy of always giving the most frequent answer"
        : "lower RMSE and higher R^2 are better; of mean: the RMSE of always answering the mean";
  }

  /** The heads of a table of scores for classes, or for numbers. */
  public static String heads(boolean classes) {
    return classes
        ? row("accuracy", "majority", "balanced", "macro-F1", "AUC")
        : row("RMSE", "of mean", "R^2");
  }

  /** The heads for a job; empty if it is evaluated by its loss alone. */
  public static String heads(Objective objective) {
    if (objective.scoredByF1()) {
      return row("F1", "precision", "recall", "macro-F1", "accuracy");
    }
    boolean classes = objective == Objective.CLASSIFICATION;
    return classes || objective == Objective.REGRESSION ? heads(classes) : "";
  }

  private static String row(Object... cells) {
    return Arrays.stream(cells)
        .map(cell -> " %9s".formatted(shown(cell)))
        .collect(Collectors.joining());
  }

  private static String shown(Object cell) {
    return cell instanceof Double number
        ? String.format(Locale.ROOT, "%.3f", number)
        : Objects.toString(cell, "-");
  }

  /** A score with its interval, which may be null. */
  public static String shown(Double score, Interval interval) {
    return shown(score) + (interval == null ? "" : " (95% CI " + interval + ")");
  }

  /**
   * Whether the model beats the most frequent answer by more than chance, in words; null without
   * classes.
   */
  public String againstMajority() {
    if (majority == null) {
      return null;
    }
    String better = "better than the majority (" + shown(majorityAccuracy) + ")";
    if (accuracy <= majorityAccuracy) {
      return "no " + better;
    }
    // The stored scores of earlier releases have no p.
    boolean beyondChance =
        majorityP == null
            ? Interval.wilson(accuracy, (double) examples).lower() > majorityAccuracy
            : majorityP < SIGNIFICANCE;
    return (beyondChance ? better : "not significantly " + better)
        + (majorityP == null
            ? ""
            : majorityP < 0.001 ? ", p < 0.001" : ", p = " + shown(majorityP));
  }

  /**
   * Whether the model has learned anything, in words; null without classes. With a rare class it is
   * judged by its AUC, and otherwise {@link #againstMajority}.
   */
  public String verdict() {
    String byAccuracy = againstMajority();
    if (byAccuracy == null || !RareClass.beside(majorityAccuracy)) {
      return byAccuracy;
    }
    if (auc != null && aucInterval != null) {
      return RareClass.verdict(auc, aucInterval) + " by its AUC";
    }
    return byAccuracy.startsWith("better") ? byAccuracy : "not judged without an AUC";
  }

  private String aucByLabel() {
    return byClass == null || byClass.size() > SHOWN_AUCS
        ? ""
        : byClass.stream()
            .map(each -> each.name() + " " + shown(each.auc()))
            .collect(Collectors.joining(", ", ": ", ""));
  }

  /** All of it in one line for people. */
  public String sentence() {
    return sentence("; ", ", ");
  }

  /** The same with other separators: between its clauses, and before an AUC that ends a list. */
  public String sentence(String between, String beforeAuc) {
    if (f1 != null) {
      return ("F1 %s on %s" + between + "precision %s, recall %s, macro-F1 %s")
              .formatted(
                  shown(f1),
                  entities != null
                      ? entities + " entities"
                      : examples
                          + " examples"
                          + (threshold == null ? "" : " at the fitted threshold " + threshold),
                  shown(precision),
                  shown(recall),
                  shown(macroF1))
          + (byClass == null || byClass.isEmpty() || byClass.size() > SHOWN_CLASSES
              ? ""
              : byClass.stream()
                  .map(each ->
                      each.name()
                          + " "
                          + (each.support() == 0 && entities == null ? "-" : shown(each.f1())))
                  .collect(Collectors.joining(", ", " (", ")")))
          + (accuracyInterval == null
              ? ""
              : between + "accuracy " + shown(accuracy, accuracyInterval))
          + (auc == null ? "" : between + "mean AUC " + shown(auc, aucInterval) + aucByLabel());
    }
    if (rmse != null) {
      return ("RMSE %s on %s examples, %s than answering their mean (%s)" + between + "R^2 %s")
              .formatted(
                  shown(rmse),
                  examples,
                  rmse < meanRmse ? "better" : "no better",
                  shown(meanRmse),
                  shown(r2))
          + (pearson == null ? "" : ", Pearson correlation " + shown(pearson));
    }
    if (majority == null) {
      return "accuracy " + shown(accuracy) + " on " + examples + " tokens";
    }
    if (RareClass.beside(majorityAccuracy)) {
      return ("%s on %s examples with a rare class: AUC %s, average precision %s"
              + between
              + "accuracy %s where the majority has %s, balanced accuracy %s, macro-F1 %s%s")
          .formatted(
              verdict(),
              examples,
              shown(auc, aucInterval),
              shown(averagePrecision),
              shown(accuracy, accuracyInterval),
              shown(majorityAccuracy),
              shown(balancedAccuracy),
              shown(macroF1),
              onlyAnswer == null ? "" : between + "predicts " + onlyAnswer + " for all");
    }
    return ("%s: %s"
            + between
            + "accuracy %s, balanced accuracy %s, macro-F1 %s"
            + beforeAuc
            + "AUC %s")
        .formatted(
            onlyAnswer == null
                ? "right for " + Math.round(accuracy * examples) + " of " + examples
                : "predicts " + onlyAnswer + " for all " + examples,
            againstMajority(),
            shown(accuracy, accuracyInterval),
            shown(balancedAccuracy),
            shown(macroF1),
            shown(auc, aucInterval));
  }
}
