package io.tributary.cli.model;

import io.tributary.client.predict.AskedModel;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelDescription;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.views.JobReader;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/** The coordinator's home around a model directory. */
@NullMarked
public final class ModelHome {
  private ModelHome() {}

  /** Returns where that home is, if the model lies in one. */
  public static Path of(AskedModel model) {
    return of(model.path());
  }

  private static Path of(Path model) {
    return model.toAbsolutePath().resolve("../../..").normalize();
  }

  /** Only the ledger knows the job, so a copy of the model outside its home has none. */
  public static Optional<JobSpec> job(AskedModel model) {
    return ask(model.path(), jobs -> jobs.spec(model.description().run()));
  }

  /** Warns if the model is only a checkpoint on the way to its job's result. */
  public static void warnIfUnfinished(Path model, ModelDescription description, PrintWriter err) {
    ask(model, jobs -> jobs.spec(description.run())).ifPresent(job -> warnIfPersonal(job, err));
    ask(model, jobs -> jobs.job(description.run()).job())
        .filter(job -> !job.state().equalsIgnoreCase(JobState.COMPLETED.name()))
        .ifPresent(job ->
            err.printf(
                Locale.ROOT,
                "warning: job %s has not completed (%s), so this is its model after round %d of %d%n",
                OneLine.of(job.job()),
                OneLine.of(job.state() + (job.reason() == null ? "" : ": " + job.reason()), 400),
                description.round(),
                job.rounds()));
  }

  public static void warnIfPersonal(JobSpec job, PrintWriter err) {
    if (job.model().personal() != null) {
      err.printf(
          "warning: job %s has model.personal, and the coordinator's model has these tensors untrained: take a site's model, under finished/ in its state directory or in a simulation's --out%n",
          job.name());
    }
  }

  private static <T> Optional<T> ask(Path model, Function<JobReader, T> question) {
    try {
      return Files.exists(CoordinatorHome.ledger(of(model)))
          ? Optional.of(question.apply(AdminClient.orHome(of(model))))
          : Optional.empty();
    } catch (UserErrorException e) {
      LoggerFactory.getLogger(ModelHome.class).debug("the model's job is not known", e);
      return Optional.empty();
    }
  }
}
