package io.tributary.simulation.virtual;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.tables.SiteStatistics;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableColumns;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.PrivateData;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TrainingTask;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.head.HeadSums;
import io.tributary.common.head.LastLayer;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.JobSpec;
import io.tributary.training.TrainingEngine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.Map;
import java.util.Random;

/** A site that answers every kind of task with the same bits on every processor, noise apart. */
final class ScriptedTrainer implements LocalTrainer {
  private final int number;
  private final Path home;
  private final DataSource table;
  private final TrainingEngine engine;

  ScriptedTrainer(int number, Path home, TrainingEngine engine) {
    this.number = number;
    this.home = home;
    this.engine = engine;
    Random random = new Random(number);
    StringBuilder rows = new StringBuilder("x,y\n");
    for (int row = 0; row < 80 + 10 * number; row++) {
      int x = random.nextInt(2000);
      rows.append(x / 100.0).append(x + random.nextInt(4000) > 3000 ? ",1\n" : ",0\n");
    }
    try {
      table =
          DataSource.of(Files.writeString(home.resolveSibling(number + ".csv"), rows).toString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public LocalPlan plan(JobSpec job) {
    return new LocalPlan(number, 1, 1);
  }

  @Override
  public LocalUpdate train(TrainingTask task, TaskControl control) {
    float[] delta = task.job().updateLayout().trainableValues(task.weights());
    for (int i = 0; i < delta.length; i++) {
      delta[i] = (number + task.round() + i % 3) / 64f - delta[i] / 8;
    }
    return new LocalUpdate(delta, number, Map.of("training-loss", 1.0 / number));
  }

  /** The loss rises, so the best model is not the last one. */
  @Override
  public LocalEvaluation evaluate(EvaluationTask task, TaskControl control) {
    if (!task.job().asksStatistics()) {
      return new LocalEvaluation(number + task.round(), 1);
    }
    Clock recordedOn = Clock.fixed(Instant.parse("2026-12-31T12:00:00Z"), ZoneOffset.UTC);
    SiteStatistics statistics = new SiteStatistics(table, home, 5, recordedOn);
    return new LocalEvaluation(
        0, 1, AnswerSums.NONE, statistics.answer(task.job(), true, () -> {}), null);
  }

  @Override
  public boolean solvesHeads() {
    return true;
  }

  /** It has no validation records, so a solve takes few exchanges. */
  @Override
  public long[] headSums(EvaluationTask task, boolean census, TaskControl control) {
    LastLayer layer = LastLayer.of(task.job().modelConfig()).orElseThrow();
    HeadSums sums = new HeadSums(layer.shape(), census);
    Random random = new Random(number);
    for (int row = 0; row < 6 * number; row++) {
      float[] vector = new float[layer.shape().width()];
      for (int i = 0; i < vector.length; i++) {
        vector[i] = random.nextFloat();
      }
      float[] target = new float[layer.shape().outputs()];
      int label = row % Math.max(2, target.length);
      if (label < target.length) { // the two classes of a table share one output
        target[label] = 1;
        vector[label] += 1;
      }
      sums.addTraining(layer.read(task.weights()), vector, target, 1);
    }
    long[] words = sums.words();
    return Arrays.copyOf(words, words.length + 1); // with the records' fingerprint
  }

  @Override
  public PrivateData records(JobSpec job) {
    return new ModelTrainer(
            engine,
            job.model().base() == null
                ? SiteData.read(table, null)
                : UnequalReviews.texts(home.getParent(), "site-" + number, 150))
        .records(job);
  }

  @Override
  public TableColumns columns(JobSpec job) {
    return new TableColumns(Table.read(table, DataLimits.standard()), null, job.analysis());
  }
}
