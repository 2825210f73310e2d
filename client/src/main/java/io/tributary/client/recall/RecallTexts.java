package io.tributary.client.recall;

import io.tributary.client.data.Records;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.data.texts.TokenizedTexts;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.data.Conversations;
import io.tributary.client.train.data.Datasets;
import io.tributary.client.train.data.ScoringSet;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.stated.TextWindows;
import io.tributary.common.store.Sha256;
import io.tributary.common.usage.Require;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.Examples;
import io.tributary.training.examples.SingleTexts;
import io.tributary.training.examples.SplitExamples;
import io.tributary.training.examples.TextTokens;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.LongBinaryOperator;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The texts that a model was trained on and texts that it never saw, in pieces that fit its
 * context.
 */
public final class RecallTexts {
  /**
   * A conversation, or a text, or a part of a longer one.
   *
   * @param text its place in the data, from 0
   * @param writer puts it into an empty batch of one
   */
  record Piece(int text, Consumer<TokenBatch> writer) {}

  final TextModelConfig model;
  final List<Piece> training;
  final List<Piece> unseen;

  /** Copies count once, and the copy of a training text was seen. */
  private RecallTexts(
      JobSpec job, List<Piece> training, List<Piece> others, Consumer<String> warnings) {
    this.model = job.model().textConfig();
    Set<String> known = new HashSet<>();
    this.training = withoutCopies(training, known);
    this.unseen = withoutCopies(others, known);
    Require.that(
        !this.training.isEmpty(),
        "no training text has "
            + Repetition.MIN_TOKENS
            + " tokens to predict, so there is nothing to repeat: name other data");
    Require.that(
        !unseen.isEmpty(),
        "every text to compare with is too short, or equals a training text: name texts that the model never saw by --unseen");
    long tooShort =
        training.stream()
            .collect(
                Collectors.toMap(
                    Piece::text, piece -> example(model, piece.writer).targetCount(), Math::max))
            .values()
            .stream()
            .filter(targets -> targets < Repetition.MIN_TOKENS)
            .count();
    if (tooShort > 0) {
      warnings.accept(
          "%d training texts have fewer than %d tokens to predict, and are not tested"
              .formatted(tooShort, Repetition.MIN_TOKENS));
    }
  }

  /**
   * A site's data, divided as the job divided it.
   *
   * @param secret by which the site draws the validation set of a private job
   * @param unseen in place of the validation set
   */
  public static RecallTexts atSite(
      JobSpec job,
      SiteData data,
      Supplier<byte[]> secret,
      @Nullable SiteData unseen,
      Consumer<String> warnings) {
    List<Piece> training = new ArrayList<>();
    List<Piece> validation = new ArrayList<>();
    try (ModelTrainer trainer = new ModelTrainer(null, data)) {
      if (job.protectsRecords()) {
        Records.Split split = trainer.records(job).records().split(secret.get(), job);
        List<Piece> all = pieces(job, data, "the site's data", warnings);
        training.addAll(ofRecords(all, split.training()));
        validation.addAll(ofRecords(all, split.heldOut()));
      } else if (Conversations.of(data).isPresent()) {
        Examples trained = trainer.examples(job).training(0, 0);
        Set<String> keys =
            IntStream.range(0, trained.count())
                .mapToObj(
                    i -> key(example(job.model().textConfig(), batch -> trained.fill(i, batch, 0))))
                .collect(Collectors.toSet());
        pieces(job, data, "the site's data", warnings)
            .forEach(piece ->
                (keys.contains(key(example(job.model().textConfig(), piece.writer)))
                        ? training
                        : validation)
                    .add(piece));
      } else {
        SplitExamples split = (SplitExamples) trainer.examples(job);
        cut(job, data, split::heldOutWithin, training, validation);
      }
    } catch (TaskRefusedException e) {
      throw UserErrorException.refused(
          "the site's data cannot serve the job any more: " + e.getMessage(), e);
    }
    return new RecallTexts(
        job,
        training,
        unseen == null ? validation : pieces(job, unseen, "--unseen", warnings),
        warnings);
  }

  /** Two data sets, of which the user says that the model was trained on the first only. */
  public static RecallTexts of(
      JobSpec job, SiteData training, SiteData unseen, Consumer<String> warnings) {
    return new RecallTexts(
        job,
        pieces(job, training, "--data", warnings),
        pieces(job, unseen, "--unseen", warnings),
        warnings);
  }

  private static List<Piece> ofRecords(List<Piece> all, int[][] records) {
    BitSet texts = new BitSet();
    Stream.of(records).flatMapToInt(IntStream::of).forEach(texts::set);
    return all.stream().filter(piece -> texts.get(piece.text)).toList();
  }

  private static List<Piece> pieces(
      JobSpec job, SiteData data, String name, Consumer<String> warnings) {
    var usable = (ScoringSet.OfSequences) Datasets.of(job, data).testSet(name, warnings);
    List<Piece> all = new ArrayList<>();
    if (Conversations.of(data).isEmpty()) {
      cut(job, data, (start, end) -> 0, all, all);
    } else {
      for (int text : ScoringSet.flat(usable.records())) {
        all.add(
            new Piece(
                text,
                batch ->
                    usable.byRecord().fill(text, true, new SplittableRandom(0), batch, () -> {})));
      }
    }
    return all;
  }

  /** Plain text is held out by blocks of tokens, so a piece also ends where such a block does. */
  private static void cut(
      JobSpec job,
      SiteData data,
      LongBinaryOperator heldOutWithin,
      List<Piece> training,
      List<Piece> validation) {
    Require.that(
        job.objective() == Objective.LANGUAGE_MODEL,
        "an encoder-decoder continues no plain text, so only its conversations can be tested");
    TextModelConfig model = job.model().textConfig();
    TokenizedTexts all = ((SiteTexts) data).readBy(model).orElseThrow().forJob(job);
    SingleTexts texts = all.single(job);
    for (int text = 0; text < all.count(); text++) {
      SingleTexts.Text place = texts.text(text);
      for (long start = place.start(); start < place.end(); ) {
        long end = Math.min(place.end(), start + TextWindows.length(model) + 1);
        boolean heldOut = heldOutWithin.applyAsLong(start, start + 1) > 0;
        while (heldOutWithin.applyAsLong(start, end) != (heldOut ? end - start : 0)) {
          end--;
        }
        if (end - start > 1) {
          (heldOut ? validation : training).add(window(text, all.tokens(), start, end));
        }
        start = end;
      }
    }
  }

  private static Piece window(int text, TextTokens tokens, long start, long end) {
    return new Piece(text, batch -> batch.setWindow(0, tokens.window(start, end)));
  }

  /**
   * In a random order, where a text with many copies tends to come early: it is the likeliest to be
   * repeated.
   */
  private List<Piece> withoutCopies(List<Piece> all, Set<String> known) {
    List<Piece> kept = new ArrayList<>();
    for (int i : new CounterRandom(0, "recall").permutation(all.size())) {
      TokenBatch example = example(model, all.get(i).writer);
      if (example.targetCount() >= Repetition.MIN_TOKENS && known.add(key(example))) {
        kept.add(all.get(i));
      }
    }
    return kept;
  }

  static TokenBatch example(TextModelConfig model, Consumer<TokenBatch> writer) {
    TokenBatch batch = TokenBatch.of(model, 1);
    writer.accept(batch);
    return batch;
  }

  private static String key(TokenBatch example) {
    ByteBuffer bytes = ByteBuffer.allocate(3 * Integer.BYTES * example.rows());
    for (int row = 0; row < example.rows(); row++) {
      bytes
          .putInt(example.input(row))
          .putInt(example.target(row))
          .putInt(example.hasSource() ? example.source(row) : 0);
    }
    return Sha256.hex(bytes.array());
  }
}
