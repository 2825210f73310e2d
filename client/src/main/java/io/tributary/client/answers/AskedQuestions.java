package io.tributary.client.answers;

import io.tributary.client.predict.AskedModel;
import io.tributary.client.predict.GenerationPredictor;
import io.tributary.training.decode.GenerationSettings;
import io.tributary.training.scoring.ScoringProgress;
import io.tributary.training.tokens.TextTokenizer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * The questions of a test set that models are asked.
 *
 * @param total of the test set
 * @param maxTokens of an answer
 */
public record AskedQuestions(List<Question> questions, int total, int maxTokens) {
  /**
   * By default, the expected answers have about so many tokens in all, which takes minutes on a
   * CPU.
   */
  public static final int TOKENS = 20_000;

  /**
   * Draws conversations, whose questions stay together since they share their beginning.
   *
   * @param most questions; null for as many as {@link #TOKENS} allows
   */
  public static AskedQuestions draw(
      AskedModel model, List<List<Question>> conversations, @Nullable Integer most) {
    List<List<Question>> shuffled = new ArrayList<>(conversations);
    Collections.shuffle(shuffled, new Random(0));
    List<Question> all = shuffled.stream().flatMap(List::stream).toList();
    IntSummaryStatistics lengths = new IntSummaryStatistics();
    try (TextTokenizer words = model.openTokenizer()) {
      for (int i = 0;
          i < all.size() && (most == null ? lengths.getSum() < TOKENS : i < most);
          i++) {
        lengths.accept(words.encode(all.get(i).expected()).length + 1);
      }
    }
    List<Question> asked = all.subList(0, (int) lengths.getCount());
    // A needless call may be longer than every expected answer, and must still be counted.
    int least = asked.stream().anyMatch(Question::hasTools) ? GenerationPredictor.MAX_TOKENS : 1;
    return new AskedQuestions(
        asked,
        all.size(),
        Math.min(GenerationSettings.MAX_LENGTH, Math.max(least, 2 * lengths.getMax())));
  }

  public AskedQuestions withTools() {
    return new AskedQuestions(
        questions.stream().filter(Question::hasTools).toList(), total, maxTokens);
  }

  public List<Answered> ask(AskedModel model, ScoringProgress progress) {
    try (GenerationPredictor predictor = new GenerationPredictor(model, true, maxTokens)) {
      return ask(predictor, progress);
    }
  }

  public List<Answered> ask(GenerationPredictor predictor, ScoringProgress progress) {
    List<Answered> answers = new ArrayList<>();
    progress.at("generating answer", 0, questions.size());
    List<GenerationPredictor.Reply> replies =
        predictor.answerAll(
            questions.stream().map(Question::messages).toList(),
            done -> progress.at("generating answer", done, questions.size()));
    replies.forEach(reply -> answers.add(new Answered(questions.get(answers.size()), reply)));
    return answers;
  }
}
