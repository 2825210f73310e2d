package io.tributary.cli.evaluate;

import io.tributary.client.answers.Question;
import io.tributary.client.predict.AskedModel;
import io.tributary.client.predict.GenerationPredictor;
import io.tributary.client.predict.Prediction;
import io.tributary.common.config.OneLine;
import io.tributary.common.page.Sheet;
import io.tributary.training.scoring.ScoringProgress;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** What a chat model answers to a few questions of the test set, before and after training. */
final class SampleAnswers {
  private static final int QUESTIONS = 3;
  private static final int MAX_TOKENS = 100;
  private static final int SHOWN_CHARACTERS = 600;

  /** The components are keys of the JSON. */
  record Sample(String question, String expected, @Nullable String before, String after) {
    String text() {
      return new Sheet(
              List.of(
                  new Sheet.Facts(
                      "Question: " + OneLine.of(question, SHOWN_CHARACTERS),
                      Sheet.facts(
                          "expected",
                          OneLine.of(expected, SHOWN_CHARACTERS),
                          "before",
                          before,
                          "after",
                          after))))
          .terminal();
    }
  }

  private SampleAnswers() {}

  /** Asks questions that are spread evenly over these. */
  static List<Sample> of(
      AskedModel model, @Nullable AskedModel before, List<Question> all, ScoringProgress progress) {
    int count = Math.min(QUESTIONS, all.size());
    List<Question> asked =
        IntStream.range(0, count).mapToObj(i -> all.get(i * all.size() / count)).toList();
    progress.at("answering question", 0, count);
    List<String> old = before == null ? null : answers(before, asked);
    List<String> now = answers(model, asked);
    return IntStream.range(0, count)
        .mapToObj(i ->
            new Sample(
                asked.get(i).text(),
                asked.get(i).expected(),
                old == null ? null : old.get(i),
                now.get(i)))
        .toList();
  }

  private static List<String> answers(AskedModel model, List<Question> asked) {
    try (GenerationPredictor predictor =
        new GenerationPredictor(
            model,
            true,
            model.thinks() ? GenerationPredictor.MAX_TOKENS_WITH_THOUGHT : MAX_TOKENS)) {
      return predictor.answerAll(asked.stream().map(Question::messages).toList()).stream()
          .map(reply ->
              reply.prediction() instanceof Prediction.Generation written
                  ? Question.shown(reply.message())
                      + (GenerationPredictor.isCutOff(written) ? " [cut off]" : "")
                  : "[" + reply.prediction().note() + "]")
          .toList();
    }
  }
}
