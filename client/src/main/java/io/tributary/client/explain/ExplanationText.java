package io.tributary.client.explain;

import io.tributary.client.config.MetricNames;
import io.tributary.client.explain.UpdateExplanation.Message;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.program.Disclosure;
import io.tributary.common.tags.ThresholdCounts;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** Lays an {@link UpdateExplanation} out for a terminal. */
@NullMarked
record ExplanationText(UpdateExplanation leaving) {
  static final String GRADIENT_SUM =
      "the noisy sum of a sample's clipped gradients, as a whole number of 40 bits";

  String text() {
    return details()
        + "\nDigests, for policy.jobs and policy.models:\n  digest of the job    %s\n  digest of its model  %s\n"
            .formatted(leaving.jobDigest(), leaving.modelDigest());
  }

  private String details() {
    StringBuilder out = new StringBuilder();
    line(out, "What leaves site %s for job %s", leaving.site(), leaving.job());

    if (leaving.refusal() != null) {
      line(
          out,
          "\nNothing: this site refuses the job, because %s.\nIf it did not:",
          leaving.refusal());
    }
    if (leaving.statistics() != null) {
      leaving.masks().forEach(warning -> line(out, "\n%s", warning));
      return out
          + "\nThese statistics leave, with their sums and sums of squares. They have no noise and no secure aggregation:\nepsilon does not cover them. Later jobs get the same statistics for a column, even if the table changes.\n\n"
          + leaving.statistics().text();
    }
    if (leaving.analysis() != null) {
      return out + leaving.analysis().text() + "\n" + String.join("\n  ", leaving.masks()) + "\n";
    }
    if (leaving.masks().contains(Disclosure.COMPARISON.text())) {
      return out + "\n" + String.join("\n", leaving.masks()) + "\n";
    }
    boolean onlyScores = leaving.headSums() == null && leaving.tensors().isEmpty();
    line(
        out,
        "\n%s",
        leaving.privacy() != null
            ? String.join("\n", leaving.privacy())
            : onlyScores
                ? "Not private: the counts and sums below are exact."
                : "Not private: an update can reveal the records that it was trained on.");
    line(
        out,
        "\n%s",
        onlyScores
            ? "This site trains on nothing and sends no update. It scores a finished model on all of its records."
            : String.join("\n  ", leaving.masks()));
    if (leaving.headSums() != null) {
      line(out, "\n%s", String.join("\n  ", leaving.headSums()));
      line(
          out,
          "  They are sums over %,d training %s here.",
          leaving.exampleCount(),
          leaving.privacy() == null ? "examples" : "records");
    }
    if (!leaving.tensors().isEmpty()) {
      describeUpdate(out);
    }
    if (leaving.withheld().contains(MetricNames.LOSS)) {
      line(out, "\nFor each evaluation: nothing, by policy.metrics.");
    } else if (leaving.privacy() != null) {
      line(
          out,
          "\n"
              + "For each evaluation: the sum of the losses of %,d validation records, with noise,"
              + " and that count.",
          leaving.evaluationExamples());
      if (leaving.withheld().isEmpty()) {
        line(out, "For the last model: also one score, such as its accuracy, with noise.");
      }
    } else if (leaving.headSums() == null
        || !leaving.headSums().get(0).endsWith(Disclosure.POOLED_COUNTS.text())) {
      String evaluation = "\nFor each evaluation: the sum of the losses over %,d predictions";
      line(out, evaluation, leaving.evaluationExamples());
      line(out, "on validation data (bytes, tokens, whole texts or rows), and that count.");
      if (leaving.withheld().isEmpty()) {
        out.append(scores());
      }
    }
    line(out, "\nAll messages that this site sends, with their fields:");
    for (Message message : leaving.messages()) {
      line(out, "  %s: %s", message.name(), String.join(", ", message.fields()));
    }
    if (sendsGradients()) {
      line(out, "  (while it trains, TaskProgress comes each second, and counts nothing)");
    } else if (!leaving.tensors().isEmpty()) {
      line(
          out,
          leaving.privacy() == null
              ? "  (while it trains, TaskProgress counts up to %,d steps)"
              : "  (while it trains %,d steps, TaskProgress comes each second, and counts nothing)",
          leaving.stepsPerRound());
      line(out, "  (the step count is set by: %s)", leaving.stepsOrigin());
    }
    line(out, "\nWhat never leaves:");
    leaving.staysHome().forEach(item -> line(out, "  %s", item));
    return out.toString();
  }

  private String scores() {
    return switch (leaving.objective()) {
      case CLASSIFICATION ->
          """
          It also sends, per class, the counts of examples, predictions and correct predictions,
          and histograms of the predicted probability (%d bins) and log-odds (bins of 1/64 or wider).
          """
              .formatted(AnswerSums.STEPS);
      case REGRESSION ->
          """
          It also sends the sums of labels, squared labels and squared errors.
          On texts, it adds the sums of predictions and their squares.
          """;
      case TOKEN_CLASSIFICATION ->
          """
          Named entities also send, per type, the counts of actual, predicted and correct cases,
          and the number of correct words.
          """;
      case MULTI_LABEL ->
          """
          It also sends, per label, the counts of actual, predicted and correct cases,
          and the number of correct texts, for each of %d thresholds.
          """
              .formatted(ThresholdCounts.THRESHOLDS.size());
      case LANGUAGE_MODEL, INFILLING, MASKED_LANGUAGE_MODEL ->
          """
          It also sends, with evaluate.target-accuracy: the number of correct tokens.
          On conversations, it sends the number of answers, and of those that are right in every token.
          """;
      case CUSTOM ->
          "It also sends the counts or sums of answers that this site's trainer reports.\n";
      case STATISTICS, ANALYSIS, COMPARISON -> "";
    };
  }

  private boolean sendsGradients() {
    return GRADIENT_SUM.equals(leaving.encoding());
  }

  private void describeUpdate(StringBuilder out) {
    line(
        out,
        "\nIn each round it takes part in, one update of %,d tensors:",
        leaving.tensors().size());
    int nameWidth =
        leaving.tensors().stream().mapToInt(tensor -> tensor.name().length()).max().orElse(0);
    String row = "  %-" + nameWidth + "s  %-14s %,14d bytes";
    leaving
        .tensors()
        .forEach(tensor -> line(out, row, tensor.name(), tensor.shape(), tensor.bytes()));
    String all = "  in all %,d bytes in %,d chunks of at most %,d bytes";
    line(out, all, leaving.updateBytes(), leaving.chunks(), leaving.chunkBytes());
    if (sendsGradients()) {
      line(out, "  each value: %s", GRADIENT_SUM);
    } else {
      line(out, "  each value: weight after training minus weight before, %s", leaving.encoding());
      line(out, "  this update plus the round's model gives this site's trained weights");
    }
    line(out, "\nTransformations, in order; if one fails, nothing is sent:");
    for (int i = 0; i < leaving.transformations().size(); i++) {
      line(out, "  %d. %s", i + 1, leaving.transformations().get(i));
    }
    line(out, "\nWith the update:");
    line(
        out,
        "  weight %,d, from %,d training examples here",
        leaving.weight(),
        leaving.exampleCount());
    leaving.metrics().forEach(metric -> line(out, "  metric %s, one number", metric));
  }

  @SuppressWarnings("AnnotateFormatMethod")
  private static void line(StringBuilder out, String format, Object... values) {
    out.append(String.format(Locale.ROOT, format, values)).append('\n');
  }
}
