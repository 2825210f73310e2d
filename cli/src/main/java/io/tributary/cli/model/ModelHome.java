package io.tributary.cli.model;

import io.tributary.client.predict.internal.kinds.AskedModel;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.coordinator.JobReader;
import io.tributary.coordinator.store.CoordinatorHome;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/** The coordinator's home around a model directory. */
@NullMarked
public final class ModelHome {
  private ModelHome() {}

  /** Returns where that home is, if the model lies in one. */
  public static Path of(AskedModel model) {
    return model.path().toAbsolutePath().resolve("../../..").normalize();
  }

  /** Only the ledger knows the job, so a copy of the model outside its home has none. */
  public static Optional<JobSpec> job(AskedModel model) {
    try {
      return Files.exists(CoordinatorHome.ledger(of(model)))
          ? Optional.of(JobReader.of(of(model)).spec(model.description().run()))
          : Optional.empty();
    } catch (UserErrorException e) {
      LoggerFactory.getLogger(ModelHome.class).debug("the model's job is not known", e);
      return Optional.empty();
    }
  }
}
