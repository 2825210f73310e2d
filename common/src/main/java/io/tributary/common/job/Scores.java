package io.tributary.common.job;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Arrays;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * How good a model is, beside the answer that needs no model. Component names are keys of JSON
 * output; what does not apply is absent.
 *
 * @param balancedAccuracy mean recall of the classes that occur
 * @param macroF1 mean F1 of all classes; 0 for one that does not occur
 * @param auc of more than two classes the mean of each against the rest; absent if one class only
 *     occurs, or if the scores lie too close together to tell it
 * @param majority the most frequent class
 * @param majorityAccuracy of always answering that
 * @param onlyAnswer the class that the model gave to every example, if it did
 * @param rmse in the label's unit
 * @param meanRmse of always answering the mean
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
    Double meanRmse) {
  /** The heads of the {@link #cells} of classes, or of numbers. */
  public static String heads(boolean classes) {
    return classes
        ? row("accuracy", "majority", "balanced", "macro-F1", "AUC")
        : row("RMSE", "of mean", "R^2");
  }

  /** The heads for a job; empty if it is evaluated by its loss alone. */
  public static String heads(Objective objective) {
    boolean classes = objective == Objective.CLASSIFICATION;
    return classes || objective == Objective.REGRESSION ? heads(classes) : "";
  }

  /** Cells of a table for people; empty for null. */
  public static String cells(Scores of) {
    if (of == null) {
      return "";
    }
    return of.rmse == null
        ? row(of.accuracy, of.majorityAccuracy, of.balancedAccuracy, of.macroF1, of.auc)
        : row(of.rmse, of.meanRmse, of.r2);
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

  /** All of it in one line for people. */
  public String sentence() {
    if (rmse != null) {
      return "RMSE %s on %s examples, %s than answering their mean (%s); R^2 %s"
          .formatted(
              shown(rmse),
              examples,
              rmse < meanRmse ? "better" : "no better",
              shown(meanRmse),
              shown(r2));
    }
    if (majority == null) {
      return "accuracy " + shown(accuracy) + " on " + examples + " tokens";
    }
    return "%s: %s than the majority (%s); accuracy %s, balanced accuracy %s, macro-F1 %s, AUC %s"
        .formatted(
            onlyAnswer == null
                ? "right for " + Math.round(accuracy * examples) + " of " + examples
                : "predicts " + onlyAnswer + " for all " + examples,
            accuracy > majorityAccuracy ? "better" : "no better",
            shown(majorityAccuracy),
            shown(accuracy),
            shown(balancedAccuracy),
            shown(macroF1),
            shown(auc));
  }
}
