package io.tributary.simulation.attack;

import io.tributary.client.agent.SharedMemory;
import io.tributary.client.data.Records;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.PrivateData;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.TrainingTask;
import io.tributary.client.train.data.ScoringSet;
import io.tributary.client.train.data.Split;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.RoundRules;
import io.tributary.common.model.Feature;
import io.tributary.common.model.TableConfig;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.tls.SiteName;
import io.tributary.simulation.virtual.SimulatedData;
import io.tributary.training.Evaluation;
import io.tributary.training.RecordModel;
import io.tributary.training.TrainingDivergedException;
import io.tributary.training.TrainingEngine;
import io.tributary.training.TrainingProgress;
import io.tributary.training.TrainingResult;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.Examples;
import io.tributary.training.examples.RecordExamples;
import io.tributary.training.examples.SingleTexts;
import io.tributary.training.examples.TextTokens;
import io.tributary.training.examples.TokenMarks;
import io.tributary.training.scoring.ScoringProgress;
import io.tributary.training.table.ScaledRows;
import io.tributary.training.table.TableEngine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Records, and the model that learns from them: rows of a table or pictures, passages of text, or
 * whole texts.
 */
public sealed interface Corpus {
  /** For people. */
  String name();

  /** Of which only model and data count. */
  JobSpec job();

  /** How many records. */
  int count();

  /** Some of the records, in that order. */
  Corpus of(int... records);

  /** Returns all records as the training set, and as the validation set too. */
  Split split();

  /** Trains on all records as a task says, without noise; the engine is the calling thread's. */
  default TrainingResult train(
      TrainingEngine engine, TrainingTask task, TrainingProgress progress) {
    return split().train(engine, task, task.job().local(), progress, () -> {});
  }

  /** Lends the model, one record at a time. */
  void byRecord(TrainingEngine engine, float[] weights, Consumer<RecordModel> work);

  /** Evaluates a model on all records. */
  default Evaluation evaluate(TrainingEngine engine, float[] weights) {
    return split().evaluate(engine, job(), weights, (done, total) -> {}, () -> {});
  }

  /** The loss of each record. */
  default double[] losses(TrainingEngine engine, float[] weights) {
    double[] losses = new double[count()];
    byRecord(
        engine,
        weights,
        model -> Arrays.setAll(losses, record -> model.loss(record, new CounterRandom(0, record))));
    return losses;
  }

  /**
   * A job of this model and data in which all sites train in every round, and nothing bounds them.
   */
  default JobSpec job(long seed, int rounds, int sites, LocalTraining local) {
    return JobSpec.builder()
        .name("attacked")
        .seed(seed)
        .rounds(rounds)
        .model(job().model())
        .data(Kinds.with(job().data(), "held-out-share", 0.5))
        .local(local)
        .round(new RoundRules(sites, null, null, null, null, null, null, null))
        .update(new UpdateRules(64.0, 256L, null))
        .aggregation(AggregationRules.UNBOUNDED)
        .build();
  }

  /**
   * A simulated site with these records: it trains on the first ones, and holds out the others.
   *
   * @param defence changes its updates
   */
  default SimulatedData.Site site(SiteName name, int training, Defence defence) {
    Corpus trained = of(IntStream.range(0, training).toArray());
    Corpus heldOut = of(IntStream.range(training, count()).toArray());
    return new SimulatedData.Site(
        training,
        engine ->
            new LocalTrainer() {
              @Override
              public LocalPlan plan(JobSpec job) {
                return new LocalPlan(
                    training, TrainingEngine.stepCount(training, job.local()), heldOut.count());
              }

              @Override
              public LocalUpdate train(TrainingTask task, TaskControl control) {
                try {
                  TrainingResult result =
                      trained.train(
                          engine, task, (step, steps, loss) -> control.progress(step, steps));
                  float[] update =
                      task.job()
                          .modelConfig()
                          .layout()
                          .trainableDelta(task.weights(), result.parameters());
                  defence.atSite(update);
                  return new LocalUpdate(update, training, metrics(task, result));
                } catch (TrainingDivergedException e) {
                  throw new TaskRefusedException("training diverged: " + e.getMessage(), e);
                } catch (IOException e) {
                  throw new UncheckedIOException(e);
                }
              }

              private Map<String, Double> metrics(TrainingTask task, TrainingResult result) {
                Map<String, Double> metrics =
                    new LinkedHashMap<>(Map.of(JobSpec.TRAINING_METRICS.get(0), result.meanLoss()));
                if (task.job().trainingMetrics().contains(JobSpec.HELD_OUT_ACCURACY)) {
                  metrics.put(
                      JobSpec.HELD_OUT_ACCURACY,
                      heldOut.evaluate(engine, task.weights()).accuracy());
                }
                return metrics;
              }

              @Override
              public LocalEvaluation evaluate(EvaluationTask task, TaskControl control) {
                return ModelTrainer.reported(task.job(), heldOut.evaluate(engine, task.weights()));
              }

              /*
               * A private site splits its records by their names: each gets one that puts it on its
               * side.
               */
              @Override
              public PrivateData records(JobSpec job) {
                long[] names = new long[count()];
                for (int record = 0, next = 1; record < names.length; next++) {
                  names[record] = next;
                  boolean trains =
                      new Records(new long[] {next}, false)
                              .split(SharedMemory.splitSecret(name), job)
                              .training()
                              .length
                          == 1;
                  record += trains == (record < training) ? 1 : 0;
                }
                return new PrivateData(
                    new Records(names, false),
                    List.of(),
                    List::of,
                    (weights, work) -> byRecord(engine, weights, work));
              }
            },
        null);
  }

  /** Rows as a model of tables reads them: scaled features, and then the label. */
  record Rows(String name, JobSpec job, List<float[]> rows) implements Corpus {
    /** The job's model. */
    public TableConfig model() {
      return (TableConfig) job.modelConfig();
    }

    @Override
    public int count() {
      return rows.size();
    }

    @Override
    public Rows of(int... records) {
      return new Rows(name, job, IntStream.of(records).mapToObj(rows::get).toList());
    }

    /** The class of a record. */
    public int label(int record) {
      return (int) rows.get(record)[rows.get(record).length - 1];
    }

    /** The share of each class. */
    public double[] shares() {
      double[] shares = new double[job.data().classNames().size()];
      IntStream.range(0, count()).forEach(record -> shares[label(record)] += 1.0 / count());
      return shares;
    }

    /** A record as the first dense layer gets it: a category is a 1 among zeros. */
    public double[] input(int record) {
      float[] row = rows.get(record);
      List<Feature> features = job.data().features();
      DoubleStream.Builder input = DoubleStream.builder();
      for (int f = 0; f < row.length - 1; f++) {
        if (f < features.size() && features.get(f).categorical()) {
          for (int value = 0; value < features.get(f).values().size(); value++) {
            input.add(value == (int) row[f] ? 1 : 0);
          }
        } else {
          input.add(row[f]);
        }
      }
      return input.build().toArray();
    }

    private ScaledRows scaled() {
      return new ScaledRows(
          count(),
          (row, into) -> System.arraycopy(rows.get(row), 0, into, 0, rows.get(row).length));
    }

    @Override
    public Split split() {
      return new Split.OfRows(model(), scaled(), scaled());
    }

    @Override
    public void byRecord(TrainingEngine engine, float[] weights, Consumer<RecordModel> work) {
      try (TableEngine own = TableEngine.of(engine, model(), weights)) {
        work.accept(own.byRecord(scaled(), null));
      }
    }
  }

  /** Passages of one window each, in which a token is a word; token 0 stands for all rare words. */
  record Passages(String name, JobSpec job, List<int[]> passages, List<String> words)
      implements Corpus {
    private static final int WORDS = 1_024;
    private static final int WINDOW = 16;
    private static final Pattern WORD = Pattern.compile("\\p{L}[\\p{L}']{0,30}");

    /** The passages of some texts, for a small language model with a row for each frequent word. */
    public static Passages of(String name, List<String> texts) {
      List<List<String>> split =
          texts.stream()
              .map(text ->
                  WORD.matcher(text.toLowerCase(Locale.ROOT))
                      .results()
                      .map(MatchResult::group)
                      .toList())
              .toList();
      Map<String, Long> counts =
          split.stream()
              .flatMap(List::stream)
              .collect(Collectors.groupingBy(word -> word, TreeMap::new, Collectors.counting()));
      List<String> words =
          Stream.concat(
                  Stream.of("?"),
                  counts.keySet().stream()
                      .sorted(Comparator.comparingLong(word -> -counts.get(word))))
              .limit(WORDS)
              .toList();
      Map<String, Integer> tokens =
          IntStream.range(0, words.size())
              .boxed()
              .collect(Collectors.toMap(words::get, token -> token));
      Map<List<String>, int[]> passages = new LinkedHashMap<>(); // each once
      for (List<String> text : split) {
        for (int at = 0; at + WINDOW < text.size(); at += WINDOW + 1) {
          passages.computeIfAbsent(
              text.subList(at, at + WINDOW + 1),
              some -> some.stream().mapToInt(word -> tokens.getOrDefault(word, 0)).toArray());
        }
      }
      JobSpec job =
          JobSpec.fromYaml(
              "{name: words, rounds: 1, local: {learning-rate: 1, steps: 1}, round: {cohort: 1}, model: {vocabulary-size: %d, width: 16, layers: 1, heads: 2, feed-forward-width: 32, context-length: %d, head: {kind: causal-lm, tied: false}}}"
                  .formatted(WORDS, WINDOW));
      return new Passages(name, job, List.copyOf(passages.values()), words);
    }

    @Override
    public int count() {
      return passages.size();
    }

    @Override
    public Passages of(int... records) {
      return new Passages(name, job, IntStream.of(records).mapToObj(passages::get).toList(), words);
    }

    /** The tokens that a model reads of these passages; the last of each it only predicts. */
    public Set<Integer> read() {
      return passages.stream()
          .flatMap(tokens -> IntStream.of(tokens).limit(WINDOW).boxed())
          .collect(Collectors.toSet());
    }

    private Examples shuffled(long seed, int epoch) {
      return Examples.of(
          new CounterRandom(seed, epoch).permutation(count()),
          (passage, batch, sequence) -> batch.setWindow(sequence, passages.get(passage)));
    }

    @Override
    public Split split() {
      return new Split.OfSequences(
          new ExampleSource.Of(
              WINDOW, count(), this::shuffled, shuffled(0, 0), (long) count() * WINDOW));
    }

    @Override
    public void byRecord(TrainingEngine engine, float[] weights, Consumer<RecordModel> work) {
      TextTokens all = TextTokens.ofIds(passages.stream().flatMapToInt(IntStream::of).toArray());
      SingleTexts texts =
          new SingleTexts(
              job,
              all,
              TokenMarks.BYTES,
              i -> new SingleTexts.Text(i * (WINDOW + 1L), (i + 1) * (WINDOW + 1L), -1));
      work.accept(engine.use(job).byRecord(weights, texts));
    }
  }

  /** A user's texts or conversations, as a pretrained model reads them. Each is one record. */
  record Texts(String name, JobSpec job, RecordExamples all, List<Integer> chosen)
      implements Corpus {
    @Override
    public int count() {
      return chosen.size();
    }

    @Override
    public Texts of(int... records) {
      return new Texts(name, job, all, IntStream.of(records).mapToObj(chosen::get).toList());
    }

    private ScoringSet.OfSequences records() {
      return new ScoringSet.OfSequences(
          job.model().textConfig(),
          all,
          ScoringSet.singly(chosen.stream().mapToInt(text -> text)),
          "texts",
          false);
    }

    /** What the model reads of each record. */
    List<int[]> tokens() {
      TokenBatch one = TokenBatch.of(job.model().textConfig(), 1);
      List<int[]> each = new ArrayList<>();
      for (int text : chosen) {
        IntStream.Builder tokens = IntStream.builder();
        all.fill(
            text,
            true,
            new CounterRandom(0, text),
            one,
            () ->
                IntStream.range(0, one.rows())
                    .filter(one::present)
                    .map(one::input)
                    .forEach(tokens));
        each.add(tokens.build().toArray());
      }
      return each;
    }

    /** It has no validation set, because texts are evaluated whole. */
    @Override
    public Split split() {
      return records().toTrainOn();
    }

    @Override
    public void byRecord(TrainingEngine engine, float[] weights, Consumer<RecordModel> work) {
      RecordExamples own =
          (index, whole, random, batch, filled) ->
              all.fill(chosen.get(index), whole, random, batch, filled);
      work.accept(engine.use(job).byRecord(weights, own));
    }

    @Override
    public Evaluation evaluate(TrainingEngine engine, float[] weights) {
      return records().evaluate(engine, weights, ScoringProgress.SILENT);
    }
  }
}
