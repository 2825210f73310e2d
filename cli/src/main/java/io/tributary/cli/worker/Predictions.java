package io.tributary.cli.worker;

import io.tributary.client.data.cells.LabelCells;
import io.tributary.client.predict.AskedModel;
import io.tributary.client.predict.GenerationPredictor;
import io.tributary.client.predict.Prediction;
import io.tributary.client.predict.Predictor;
import io.tributary.client.predict.TextPair;
import io.tributary.client.predict.TrainedModel;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.Word;
import io.tributary.coordinator.workbench.Order;
import io.tributary.coordinator.workbench.Trial;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/** Answers one row, text or image that somebody tries on the page. */
final class Predictions {
  /** By this, outputs.js tells the text so far from other progress. */
  private static final String WRITING = "Writing: ";

  private Predictions() {}

  /** A language model's progress is its text so far. */
  static TrialAnswer of(Order.Try order, Consumer<String> progress) {
    if (order.kind() == Trial.Kind.CHAT || order.kind() == Trial.Kind.CONTINUATION) {
      return shown(generate(order, progress));
    }
    TrainedModel model = TrainedModel.open(Path.of(order.models()));
    List<String> values = List.copyOf(order.values().values());
    return switch (order.kind()) {
      case ROW -> answer(model.rowPredictor(Prediction.class), order.values());
      case IMAGE ->
          answer(model.imagePredictor(Prediction.class), Base64.getDecoder().decode(values.get(0)));
      default ->
          values.size() == 2
              ? answer(
                  model.pairPredictor(Prediction.class), new TextPair(values.get(0), values.get(1)))
              : answer(model.textPredictor(Prediction.class), values.get(0));
    };
  }

  private static <I> TrialAnswer answer(Predictor<I, Prediction> predictor, I input) {
    try (predictor) {
      return shown(predictor.predict(input));
    }
  }

  private static Prediction generate(Order.Try order, Consumer<String> progress) {
    StringBuilder written = new StringBuilder(WRITING);
    try (var predictor =
        new GenerationPredictor(
            AskedModel.at(Path.of(order.models())), order.kind() == Trial.Kind.CHAT)) {
      return predictor.generate(
          order.history().stream().map(turn -> Map.entry(turn.question(), turn.answer())).toList(),
          Objects.requireNonNull(order.values().get(Trial.TEXT)),
          piece -> progress.accept(written.append(piece).toString()));
    }
  }

  private static TrialAnswer shown(Prediction prediction) {
    String note = prediction.note();
    if (prediction instanceof Prediction.Classification one) {
      return new TrialAnswer(one.label(), scores(one.probabilities()), note);
    } else if (prediction instanceof Prediction.MultiLabel several) {
      return new TrialAnswer(
          several.labels().isEmpty() ? "no label" : LabelCells.join(several.labels()),
          scores(several.probabilities()),
          note);
    } else if (prediction instanceof Prediction.Regression number) {
      return new TrialAnswer(Word.of(number.value()), List.of(), note);
    } else if (prediction instanceof Prediction.Generation generated) {
      return new TrialAnswer(generated.text(), List.of(), note);
    } else if (prediction instanceof Prediction.Entities all) {
      List<TrialAnswer.Score> found =
          all.entities().stream()
              .map(each ->
                  new TrialAnswer.Score(
                      each.text() + " (" + each.label() + ")", each.probability()))
              .toList();
      return new TrialAnswer(
          found.size() + (found.size() == 1 ? " entity" : " entities"), found, note);
    }
    throw UserErrorException.usage("the model has no answer: " + note);
  }

  private static List<TrialAnswer.Score> scores(Map<String, Double> probabilities) {
    return probabilities.entrySet().stream()
        .map(each -> new TrialAnswer.Score(each.getKey(), each.getValue()))
        .sorted(Comparator.comparingDouble(TrialAnswer.Score::probability).reversed())
        .toList();
  }
}
