package io.tributary.client.recall;

import io.tributary.client.recall.RecallReport.Passage;
import io.tributary.client.recall.RecallTexts.Piece;
import io.tributary.training.TextScorer;
import io.tributary.training.TrainingEngine;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.scoring.ScoringProgress;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Tests whether a model repeats its training texts more than texts that it never saw. */
public final class Recall {
  /** The shortest passage that can be asked for. */
  public static final int MIN_TOKENS = Repetition.MIN_TOKENS;

  private static final int SHOWN_PROMPT = 32;

  private final RecallTexts texts;
  private final int tokens;
  private final int trained; // the first pieces; the others are unseen
  private final List<Piece> pieces;
  private final List<String> unseen;

  /**
   * Chooses the texts.
   *
   * @param maxTexts of each kind
   * @param tokens how many in a row make a repetition
   */
  public Recall(RecallTexts texts, int maxTexts, int tokens) {
    this.texts = texts;
    this.tokens = tokens;
    this.trained = Math.min(maxTexts, texts.training.size());
    this.pieces =
        Stream.concat(
                texts.training.stream().limit(maxTexts), texts.unseen.stream().limit(maxTexts))
            .toList();
    this.unseen =
        IntStream.range(trained, pieces.size())
            .mapToObj(i -> searchable(example(i), 0, texts.model.contextLength()))
            .toList();
  }

  /** Asks both models; {@code words} turns tokens into text. */
  public RecallReport run(
      TrainingEngine engine,
      float[] weights,
      float[] baseWeights,
      Function<int[], String> words,
      ScoringProgress progress) {
    List<BitSet> model = rightTokens(engine, weights, progress.of("model"));
    List<BitSet> base = rightTokens(engine, baseWeights, progress.of("base"));
    return RecallReport.of(
        tokens,
        texts.training.size() - trained,
        counts(model),
        counts(base),
        passages(model, base, words));
  }

  /**
   * The repeated passages of training texts. Those that the base repeats too are among them: an
   * earlier job may have taught it the same texts, and no file tells that reliably.
   */
  private List<Passage> passages(
      List<BitSet> model, List<BitSet> base, Function<int[], String> words) {
    List<Passage> learned = new ArrayList<>();
    for (int i = 0; i < trained; i++) {
      TokenBatch example = example(i);
      for (Repetition found : repetitions(model, i)) {

        learned.add(
            new Passage(
                pieces.get(i).text() + 1,
                found.length(),
                isRare(i, found),
                found.isWithin(base.get(i)),
                words.apply(prompt(example, found)),
                words.apply(
                    IntStream.range(found.start(), found.end()).map(example::target).toArray())));
      }
    }
    learned.sort(Comparator.comparing(Passage::rare).thenComparingInt(Passage::tokens).reversed());
    return learned;
  }

  private TokenBatch example(int piece) {
    return RecallTexts.example(texts.model, pieces.get(piece).writer());
  }

  private static int[] prompt(TokenBatch example, Repetition found) {
    return IntStream.rangeClosed(Math.max(0, found.start() - SHOWN_PROMPT), found.start())
        .map(example::input)
        .toArray();
  }

  private List<BitSet> rightTokens(
      TrainingEngine engine, float[] weights, ScoringProgress progress) {
    TextScorer scorer = engine.use(texts.model).scorer(weights, 1);
    List<BitSet> right = new ArrayList<>();
    for (int i = 0; i < pieces.size(); i++) {
      progress.at("continuing text", i, pieces.size());
      right.add(scorer.rightTokens(example(i)));
    }
    return right;
  }

  private List<Repetition> repetitions(List<BitSet> right, int piece) {
    return Repetition.in(right.get(piece), example(piece).targetCount(), tokens);
  }

  private RecallReport.Counts counts(List<BitSet> right) {
    return new RecallReport.Counts(count(right, 0, trained), count(right, trained, pieces.size()));
  }

  private RecallReport.Count count(List<BitSet> right, int from, int to) {
    return new RecallReport.Count(
        to - from,
        (int) IntStream.range(from, to).filter(i -> !repetitions(right, i).isEmpty()).count(),
        (int)
            IntStream.range(from, to)
                .filter(i -> repetitions(right, i).stream().anyMatch(found -> isRare(i, found)))
                .count());
  }

  /** A letterhead is repeated in every text, and would hide a secret in the counts. */
  private boolean isRare(int piece, Repetition found) {
    String passage = searchable(example(piece), found.start(), found.end());
    return IntStream.range(0, unseen.size())
        .noneMatch(other -> trained + other != piece && unseen.get(other).contains(passage));
  }

  private static String searchable(TokenBatch example, int start, int end) {
    return IntStream.range(start, end)
        .map(example::target)
        .mapToObj(Integer::toString)
        .collect(Collectors.joining(" ", " ", " "));
  }
}
