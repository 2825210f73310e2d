package io.tributary.client.scoring;

import io.tributary.client.train.TrainingTask;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.random.CounterRandom;
import io.tributary.training.TrainingEngine;
import io.tributary.training.TrainingProgress;
import io.tributary.training.TrainingResult;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.Examples;
import io.tributary.training.examples.RecordExamples;
import io.tributary.training.examples.UnitedExamples;
import io.tributary.training.table.ScaledRows;
import io.tributary.training.table.TableEngine;
import java.util.List;

/** The training records of one site, or of several that are pooled. */
sealed interface TrainingSet {
  int count();

  /** One round of plain training, with these settings in place of the job's. */
  TrainingResult train(
      TrainingEngine engine, TrainingTask task, LocalTraining local, TrainingProgress progress);

  static TrainingSet pooled(List<TrainingSet> sets) {
    return sets.get(0) instanceof OfRows
        ? new OfRows(joined(sets))
        : new OfTexts(
            new UnitedExamples(sets.stream().map(set -> ((OfTexts) set).examples).toList()));
  }

  /** Joins by halves, so that a row among thousands of sites is found in few calls. */
  private static ScaledRows joined(List<TrainingSet> sets) {
    int half = sets.size() / 2;
    return half == 0
        ? ((OfRows) sets.get(0)).rows
        : joined(sets.subList(0, half)).plus(joined(sets.subList(half, sets.size())));
  }

  record OfRows(ScaledRows rows) implements TrainingSet {
    @Override
    public int count() {
      return rows.count();
    }

    @Override
    public TrainingResult train(
        TrainingEngine engine, TrainingTask task, LocalTraining local, TrainingProgress progress) {
      try (TableEngine own =
          TableEngine.of(engine, (TableConfig) task.job().modelConfig(), task.weights())) {
        return own.train(rows, local, task.learningRate(), task.batchSeed(), progress);
      }
    }
  }

  record OfTexts(ExampleSource examples) implements TrainingSet {
    @Override
    public int count() {
      return examples.trainingCount();
    }

    @Override
    public TrainingResult train(
        TrainingEngine engine, TrainingTask task, LocalTraining local, TrainingProgress progress) {
      return engine
          .use(task.job())
          .train(
              task.weights(),
              examples,
              local,
              task.learningRate(),
              task.batchSeed(),
              progress,
              () -> {});
    }
  }

  /** A private job's training texts. As in DP-SGD, each gives one window at a random place. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Chosen(TextModelConfig model, RecordExamples texts, int[] chosen)
      implements ExampleSource {
    @Override
    public int contextLength() {
      return model.contextLength();
    }

    @Override
    public int trainingCount() {
      return chosen.length;
    }

    @Override
    public Examples training(long seed, int epoch) {
      return new Examples() {
        @Override
        public int count() {
          return chosen.length;
        }

        @Override
        public void fill(int index, TokenBatch batch, int sequence) {
          TokenBatch one = TokenBatch.of(model, 1);
          texts.fill(
              chosen[index],
              false,
              new CounterRandom(CounterRandom.deriveSeed(seed, epoch), index),
              one,
              () -> batch.setSequence(sequence, one));
        }
      };
    }

    @Override
    public Examples heldOut() {
      return new Chosen(model, texts, new int[0]).training(0, 0);
    }

    @Override
    public long heldOutTargets() {
      return 0;
    }
  }
}
