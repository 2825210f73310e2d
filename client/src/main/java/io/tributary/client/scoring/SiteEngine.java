package io.tributary.client.scoring;

import io.tributary.client.SiteConfig;
import io.tributary.client.config.ComputeChoices;
import io.tributary.client.home.SiteHome;
import io.tributary.client.process.PretrainedEngines;
import io.tributary.client.process.TorchTrainer;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.training.TrainingEngine;
import io.tributary.training.engine.Precision;
import java.io.IOException;
import java.util.function.Function;

/** Computes outside a task as the site's client would: on its engine, back end and threads. */
public final class SiteEngine {
  private SiteEngine() {}

  /** Does some work with a model that the site has trained. */
  public static <T> T with(SiteConfig site, ModelConfig model, Function<TrainingEngine, T> work)
      throws IOException {
    Precision precision = ComputeChoices.precision(site.training().precision());
    int threads = SiteHome.threads(site.homePath(), site.training());
    try (ScratchDirectory scratch = ScratchDirectory.create("compare");
        TrainingEngine engine = new TrainingEngine(threads, 1, precision);
        LocalTrainer chosen =
            TorchTrainer.choose(site.engine(), new ModelTrainer(engine), threads, scratch.path());
        PretrainedEngines engines =
            new PretrainedEngines(
                site.engine(),
                chosen,
                threads,
                precision,
                ComputeChoices.backend(site.training().backend()))) {
      if (model instanceof TransformerConfig pretrained && pretrained.base() != null) {
        engines.need(pretrained).require(1);
      }
      engine.computeWith(engines);
      return work.apply(engine);
    } catch (TaskRefusedException e) {
      throw UserErrorException.refused("this site cannot run the job now: " + e.getMessage(), e);
    }
  }
}
