package io.tributary.client.train.data;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.Records;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.PrivateData;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.usage.Require;
import io.tributary.training.TrainingEngine;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.Examples;
import io.tributary.training.examples.RareTokens;
import io.tributary.training.examples.RecordExamples;
import io.tributary.training.scoring.Bootstrap;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Data that a model reads as sequences: of tokens, or of an image's patches. */
abstract class SequenceData extends Dataset {
  private static final Logger LOG = LoggerFactory.getLogger(SequenceData.class);

  final TextModelConfig model;

  SequenceData(JobSpec job, SiteData data) {
    super(job, data);
    this.model = job.model().textConfig();
  }

  /** Returns the training and validation examples of a job without DP-SGD. */
  abstract ExampleSource examples();

  /** Returns the examples of each record by itself. This refuses for nothing that one holds. */
  abstract RecordExamples byRecord();

  /** Returns what DP-SGD protects: persons, or else single records. */
  abstract Records privateRecords();

  /** Returns the records to score as a test set, and warns of what is cut or left out. */
  abstract List<int[]> testRecords(String name, Consumer<String> warnings);

  /** Gives a language model's training texts, as {@link RareTokens.Records} does. */
  void forEachTrainingText(ObjLongConsumer<TokenBatch> action) {}

  /** Refuses a job that this site's set-up rules out, whatever its records hold. */
  void requireSetUp() {}

  /** Whether examples are windows of a running text, and so are scored in passages. */
  boolean isRunningText() {
    return false;
  }

  /** Does work for a task, where an {@link IllegalArgumentException} is a reason to refuse. */
  final <T> T orRefuse(Supplier<T> work) {
    try {
      requireSetUp();
      return work.get();
    } catch (IllegalArgumentException e) {
      throw new TaskRefusedException(e.getMessage(), e);
    }
  }

  @Override
  public final Split.OfSequences split() {
    Misfits misfits = orRefuse(this::misfits);
    if (misfits.refusal().isPresent()) {
      LOG.warn("job={} {}", job.name(), misfits.explanation().orElseThrow());
      throw new TaskRefusedException("at this site " + misfits.refusal().orElseThrow());
    }
    return new Split.OfSequences(orRefuse(this::examples), this::forEachTrainingText);
  }

  @Override
  public ScoringSet validationSet() {
    return ScoringSet.OfSequences.of(
        model, split().examples().heldOut(), recordPersons(), unit(), isRunningText());
  }

  @Override
  final int[] usableRecords() {
    return IntStream.of(ScoringSet.flat(orRefuse(() -> testRecords("this site's data", _ -> {}))))
        .sorted()
        .toArray();
  }

  @Override
  final IntStream validationRecords() {
    Examples heldOut = split().examples().heldOut();
    return IntStream.range(0, heldOut.count()).map(heldOut::record).distinct();
  }

  @Override
  public final PrivateData privateData(TrainingEngine engine) {
    RecordExamples examples = orRefuse(this::byRecord);
    return new PrivateData(
        privateRecords(),
        List.of(),
        () -> privateFindings(count(), examples::isUsable),
        (weights, work) -> work.accept(engine.use(job).byRecord(weights, examples)));
  }

  @Override
  public final ScoringSet usable(int[][] side) {
    RecordExamples examples = orRefuse(this::byRecord);
    return new ScoringSet.OfSequences(
        model, examples, filter(side, examples::isUsable), unit(), false);
  }

  @Override
  public final ScoringSet testSet(String name, Consumer<String> warnings) {
    Require.checked(this::misfits).requireNone(name);
    Consumer<String> warn =
        warning -> warnings.accept(OneLine.of(name + ": " + warning, Integer.MAX_VALUE));
    List<int[]> records = Require.checked(() -> testRecords(name, warn));
    return new ScoringSet.OfSequences(
        model,
        byRecord(),
        records,
        unit(),
        isRunningText() && !recordPersons().repeat() && records.size() < Bootstrap.MIN_RECORDS);
  }

  /** Warns of a classifier's classes that only one side of the split has. */
  final List<DataProblem> oneSidedClasses() {
    if (job.objective() != Objective.CLASSIFICATION) {
      return List.of();
    }
    try {
      ExampleSource split = orRefuse(this::examples);
      return oneSidedClasses(labels(split.training(0, 0)), labels(split.heldOut()));
    } catch (TaskRefusedException thereIsNoSplit) {
      return List.of();
    }
  }

  private IntStream labels(Examples examples) {
    TokenBatch one = TokenBatch.of(model, 1);
    return IntStream.range(0, examples.count())
        .map(index -> {
          one.clear();
          examples.fill(index, one, 0);
          return one.target(0);
        });
  }
}
