package io.tributary.client.train;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.job.DataRules;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.RoundRules;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.tls.SiteName;
import io.tributary.training.TrainingEngine;
import io.tributary.training.engine.ComputeThreads;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** One engine for many sites: with the real engine, on a model of a few thousand parameters. */
final class SharedEngineTest {
  private static final JobSpec JOB =
      JobSpec.builder()
          .name("tiny")
          .seed(3L)
          .rounds(4)
          .objective(Objective.LANGUAGE_MODEL)
          .model(
              ModelSpec.builder()
                  .vocabularySize(256)
                  .width(8)
                  .layers(1)
                  .heads(2)
                  .feedForwardWidth(16)
                  .contextLength(8)
                  .build())
          .data(DataRules.DEFAULT)
          .local(LocalTraining.builder().learningRate(0.01).batchSize(4).steps(6).build())
          .round(new RoundRules(1, null, null, null, null, null, null, null))
          .update(UpdateRules.DEFAULT)
          .build();
  private static final SiteName NORTH = new SiteName("north");
  private static final SiteName SOUTH = new SiteName("south");
  private static final SiteData SHORT = text("to be or not to be, it is. ", 30);
  private static final SiteData LONG = text("a rose by any other name would smell. ", 80);

  private static SiteData text(String words, int times) {
    return SiteTexts.ofText(words.repeat(times).getBytes(StandardCharsets.UTF_8));
  }

  private static float[] weights() {
    return InitialWeights.create(JOB.model().config().layout(), 9);
  }

  private static LocalUpdate train(
      TrainingEngine engine, SiteName site, SiteData text, float[] base) {
    return new ModelTrainer(engine, text)
        .train(new TrainingTask(JOB, 1, site, base), NoControl.NONE);
  }

  private static LocalEvaluation evaluate(TrainingEngine engine, SiteData text) {
    return new ModelTrainer(engine, text)
        .evaluate(new EvaluationTask(JOB, 1, weights()), NoControl.NONE);
  }

  @Test
  void whatAnEngineDidBeforeChangesNothing() {
    LocalUpdate alone;
    LocalEvaluation judgedAlone;
    try (TrainingEngine fresh = new TrainingEngine()) {
      alone = train(fresh, SOUTH, LONG, weights());
      judgedAlone = evaluate(fresh, LONG);
    }
    try (TrainingEngine shared = new TrainingEngine()) {
      LocalUpdate other = train(shared, NORTH, SHORT, weights());
      LocalEvaluation unusedOther = evaluate(shared, SHORT);
      LocalUpdate after = train(shared, SOUTH, LONG, weights());
      assertThat(after.delta()).isEqualTo(alone.delta()).isNotEqualTo(other.delta());
      assertThat(after.exampleCount()).isEqualTo(alone.exampleCount());
      assertThat(after.metrics()).isEqualTo(alone.metrics());
      assertThat(evaluate(shared, LONG)).isEqualTo(judgedAlone);
    }
  }

  @Test
  void aNeighbourWithAnotherNumberOfThreadsChangesNothing() {
    try (TrainingEngine one = new TrainingEngine(1, 1);
        TrainingEngine two = new TrainingEngine(2, 1)) {
      float[] withOne = train(one, NORTH, LONG, weights()).delta();
      assertThat(ComputeThreads.count()).isEqualTo(1);
      float[] withTwo = train(two, NORTH, LONG, weights()).delta();
      assertThat(ComputeThreads.count()).isEqualTo(2);
      assertThat(train(one, NORTH, LONG, weights()).delta()).isEqualTo(withOne);
      assertThat(ComputeThreads.count()).isEqualTo(1);
      assertThat(train(two, NORTH, LONG, weights()).delta()).isEqualTo(withTwo);
    }
  }

  @Test
  void theTasksWeightsStayAsTheyAre() {
    float[] base = weights();
    try (TrainingEngine engine = new TrainingEngine()) {
      LocalUpdate update = train(engine, NORTH, SHORT, base);
      assertThat(update.delta()).isNotEqualTo(new float[update.delta().length]);
      assertThat(base).isEqualTo(weights());
    }
  }

  private enum NoControl implements TaskControl {
    NONE;

    @Override
    public void progress(long done, long total) {}

    @Override
    public void checkNotCancelled() {}
  }
}
