package io.tributary.client.train.data;

import io.tributary.common.job.Objective;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.random.CounterRandom;
import io.tributary.training.Evaluation;
import io.tributary.training.TrainingEngine;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.Examples;
import io.tributary.training.examples.RecordExamples;
import io.tributary.training.examples.RecordPersons;
import io.tributary.training.scoring.ScoredExample;
import io.tributary.training.scoring.ScoredRecords;
import io.tributary.training.scoring.ScoringProgress;
import io.tributary.training.table.ScaledRows;
import io.tributary.training.table.TableEngine;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;

/** The records that models are scored on. A record is a list of usable rows or texts. */
public sealed interface ScoringSet {
  /** What a record is, in the plural. */
  String unit();

  ScoredRecords score(TrainingEngine engine, float[] weights, ScoringProgress progress);

  /** Returns the sums that a site would report of these records. */
  Evaluation evaluate(TrainingEngine engine, float[] weights, ScoringProgress progress);

  /** Returns these records as a training set, without a validation set. */
  Split toTrainOn();

  List<int[]> records();

  /** Each of these rows or texts as a record. The list is a view, as there may be millions. */
  static List<int[]> singly(IntStream indices) {
    int[] all = indices.toArray();
    return new AbstractList<>() {
      @Override
      public int[] get(int record) {
        return new int[] {all[record]};
      }

      @Override
      public int size() {
        return all.length;
      }
    };
  }

  /**
   * Makes a record of each person's rows or texts, because their errors are not independent.
   *
   * @param persons of the indices, by their places
   */
  static List<int[]> byPerson(IntStream indices, RecordPersons persons) {
    if (!persons.repeat()) {
      return singly(indices);
    }
    int[] all = indices.toArray();
    return persons.groups(all.length).stream()
        .map(places -> IntStream.of(places).map(place -> all[place]).toArray())
        .toList();
  }

  static int[] flat(List<int[]> records) {
    return records.stream().flatMapToInt(IntStream::of).toArray();
  }

  /** Rows of numbers or of pixels. */
  record OfRows(TableConfig model, ScaledRows rows, List<int[]> records) implements ScoringSet {
    public static OfRows all(TableConfig model, ScaledRows rows) {
      return all(model, rows, RecordPersons.NONE);
    }

    static OfRows all(TableConfig model, ScaledRows rows, RecordPersons persons) {
      return new OfRows(model, rows, byPerson(IntStream.range(0, rows.count()), persons));
    }

    @Override
    public String unit() {
      return flat(records).length > records.size()
          ? "persons"
          : model.image() == null ? "rows" : "images";
    }

    /** The rows of all records, in their order. */
    private ScaledRows chosen() {
      int[] chosen = flat(records);
      return new ScaledRows(chosen.length, (row, into) -> rows.source().read(chosen[row], into));
    }

    @Override
    public Split toTrainOn() {
      return new Split.OfRows(model, chosen(), new ScaledRows(0, rows.source()));
    }

    @Override
    public Evaluation evaluate(TrainingEngine engine, float[] weights, ScoringProgress progress) {
      try (TableEngine own = TableEngine.of(engine, model, weights)) {
        return own.evaluate(chosen(), done -> {});
      }
    }

    @Override
    public ScoredRecords score(TrainingEngine engine, float[] weights, ScoringProgress progress) {
      ScaledRows chosen = chosen();
      try (TableEngine own = TableEngine.of(engine, model, weights)) {
        List<ScoredExample> all =
            own.score(chosen, done -> progress.at("scoring example", done, chosen.count()));
        List<List<ScoredExample>> scored = new ArrayList<>();
        int first = 0;
        for (int[] record : records) {
          scored.add(List.copyOf(all.subList(first, first + record.length)));
          first += record.length;
        }
        return new ScoredRecords(Objective.of(model), scored);
      }
    }
  }

  /**
   * Sequences of tokens or of patches.
   *
   * @param kind what the data set calls its records
   * @param running whether it is running text, whose passages stand in for records
   */
  record OfSequences(
      TextModelConfig model,
      RecordExamples byRecord,
      List<int[]> records,
      String kind,
      boolean running)
      implements ScoringSet {
    /** Enough to resample, and so few that neighbouring windows stay together. */
    private static final int PASSAGES = 50;

    /** A job's validation examples. The windows of a tagged text stay one record. */
    static OfSequences of(
        TextModelConfig model,
        Examples examples,
        RecordPersons persons,
        String kind,
        boolean running) {
      TokenBatch one = TokenBatch.of(model, 1);
      IntStream.Builder firsts = IntStream.builder();
      for (int i = 0; i < examples.count(); i++) {
        one.clear();
        examples.fill(i, one, 0);
        if (!one.continues(0)) {
          firsts.add(i);
        }
      }
      int[] bounds = firsts.add(examples.count()).build().toArray();
      RecordExamples byRecord =
          (index, whole, random, batch, filled) -> {
            for (int i = bounds[index]; i < bounds[index + 1]; i++) {
              batch.clear();
              examples.fill(i, batch, 0);
              filled.run();
            }
          };
      int count = bounds.length - 1;
      RecordPersons own = persons.select(IntStream.of(bounds).limit(count).map(examples::record));
      return new OfSequences(
          model,
          byRecord,
          byPerson(IntStream.range(0, count), own),
          kind,
          running && !persons.repeat());
    }

    /** Returns the text of each example that {@link #score} has in each record. */
    public List<int[]> textsOfExamples() {
      return model.head().perToken() && !model.head().languageModel()
          ? records
          : records.stream()
              .map(record ->
                  IntStream.of(record)
                      .flatMap(text -> IntStream.range(0, windowCount(text)).map(_ -> text))
                      .toArray())
              .toList();
    }

    @Override
    public String unit() {
      return running ? "passages" : flat(records).length > records.size() ? "persons" : kind;
    }

    @Override
    public ScoredRecords score(TrainingEngine engine, float[] weights, ScoringProgress progress) {
      int windows = windowCount();
      List<List<ScoredExample>> scored = new ArrayList<>();
      engine
          .use(model)
          .scorer(weights, windows)
          .score(byRecord, flat(records), counter(progress, windows), collecting(scored));
      return recordsOf(scored);
    }

    /** Adds an empty list for each record, and returns what fills them. */
    private ObjIntConsumer<ScoredExample> collecting(List<List<ScoredExample>> scored) {
      List<List<ScoredExample>> byText = new ArrayList<>();
      for (int[] record : records) {
        List<ScoredExample> own = new ArrayList<>(record.length);
        scored.add(own);
        byText.addAll(Collections.nCopies(record.length, own));
      }
      return (example, text) -> byText.get(text).add(example);
    }

    private ScoredRecords recordsOf(List<List<ScoredExample>> scored) {
      ScoredRecords all = new ScoredRecords(Objective.of(model), scored);
      return running ? all.inPassages(PASSAGES) : all;
    }

    @Override
    public Split toTrainOn() {
      int[] chosen = flat(records);
      return new Split.OfSequences(
          new ExampleSource.Of(
              model.contextLength(),
              chosen.length,
              (seed, epoch) -> epoch(chosen, CounterRandom.deriveSeed(seed, epoch)),
              epoch(new int[0], 0),
              0));
    }

    /** As in DP-SGD, each text gives one window at a random place. */
    private Examples epoch(int[] chosen, long seed) {
      return Examples.of(
          chosen.length,
          (index, batch, sequence) -> {
            TokenBatch one = TokenBatch.of(model, 1);
            CounterRandom random = new CounterRandom(seed, index);
            byRecord.fill(
                chosen[index], false, random, one, () -> batch.setSequence(sequence, one));
          });
    }

    @Override
    public Evaluation evaluate(TrainingEngine engine, float[] weights, ScoringProgress progress) {
      return evaluateAndScore(engine, weights, progress).sums();
    }

    /** The results of {@link #evaluate} and {@link #score}. */
    public record Both(Evaluation sums, ScoredRecords scored) {}

    /** Runs the model once for both. */
    public Both evaluateAndScore(TrainingEngine engine, float[] weights, ScoringProgress progress) {
      int windows = windowCount();
      List<List<ScoredExample>> scored = new ArrayList<>();
      Evaluation sums =
          engine
              .use(model)
              .scorer(weights, windows)
              .evaluate(byRecord, flat(records), counter(progress, windows), collecting(scored));
      return new Both(sums, recordsOf(scored));
    }

    private int windowCount() {
      return windowCount(flat(records));
    }

    private int windowCount(int... texts) {
      AtomicInteger total = new AtomicInteger();
      TokenBatch one = TokenBatch.of(model, 1);
      for (int text : texts) {
        byRecord.fill(text, true, new SplittableRandom(0), one, total::incrementAndGet);
      }
      return total.get();
    }

    private static Runnable counter(ScoringProgress progress, int total) {
      AtomicLong done = new AtomicLong();
      return () -> progress.at("scoring example", done.incrementAndGet(), total);
    }
  }
}
