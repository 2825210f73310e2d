package io.tributary.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.cli.progress.Counted;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.TrainingTask;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.tls.SiteName;
import io.tributary.simulation.FederationHome;
import io.tributary.training.TrainingEngine;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ComparisonTest {
  @TempDir Path directory;

  private static float[] byUpdates(JobSpec job, String site, float[] first, SiteData... data) {
    float[] weights = first;
    try (TrainingEngine engine = new TrainingEngine()) {
      for (int round = 1; round <= job.rounds(); round++) {
        TrainingTask task = new TrainingTask(job, round, new SiteName(site), weights);
        LocalUpdate update = new ModelTrainer(engine, data).train(task, new Counted().task(""));
        weights = job.modelConfig().layout().plusTrainableDelta(weights, update.delta());
      }
    }
    return weights;
  }

  @Test
  void aSiteAloneAndThePoolTrainAsASitesTrainerDoes() throws IOException {
    JobSpec job =
        JobSpec.fromYaml(
                """
                name: a
                rounds: 2
                model: {vocabulary-size: 256, width: 8, layers: 1, heads: 2, feed-forward-width: 8, context-length: 8}
                local: {optimizer: sgd, learning-rate: 0.1, batch-size: 4, steps: 3}
                round: {cohort: 3}
                """)
            .withMasks();
    Map<String, byte[]> texts = new TreeMap<>();
    List.of("east", "north", "southwest")
        .forEach(site -> texts.put(site, site.repeat(50).getBytes(StandardCharsets.UTF_8)));
    SiteData[] data = texts.values().stream().map(SiteTexts::ofText).toArray(SiteData[]::new);
    FederationHome home = FederationHome.create(directory, job, texts, 7443, Clock.systemUTC());
    float[] first = InitialWeights.create(job.modelConfig().layout(), job.seed());
    float[] east = byUpdates(job, "east", first, data[0]);
    float[] pooled = byUpdates(job.withLocal(job.local().withSteps(9)), "pooled", first, data);

    try (Comparison comparison = new Comparison(job, home, 1, new Counted())) {
      assertThat(comparison.alone("east", first)).containsExactly(east, within(1e-4f));
      assertThat(comparison.stoppedEarly("east", first, 2)).containsExactly(east, within(1e-4f));
      assertThat(comparison.pooled(first)).containsExactly(pooled, within(1e-4f));
      assertThat(comparison.unionLoss(pooled)).isLessThan(comparison.unionLoss(first));
    }
  }
}
