package io.tributary.client;

import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.SiteCheck;
import io.tributary.common.wire.TaskId;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether this site takes a task on, before anything of it is stored or computed; used by
 * {@link ClientTasks}. A coordinator may be careless or hostile: everything it offers is checked.
 */
final class TaskAdmission {
  private static final Logger LOG = LoggerFactory.getLogger(TaskAdmission.class);

  /** What a run's id has after the job's name: it tells runs of one job apart. */
  private static final Pattern RUN_SUFFIX = Pattern.compile("\\.[0-9a-f]{8}");

  private final SiteSetup setup;
  private final LocalTrainer trainer;
  private final ClientStorage storage;

  TaskAdmission(SiteSetup setup, LocalTrainer trainer, ClientStorage storage) {
    this.setup = setup;
    this.trainer = trainer;
    this.storage = storage;
  }

  /**
   * Takes a task on.
   *
   * @param jobJson as it was offered
   * @throws TaskRefusedException if this site will not do it, with a reason for the coordinator
   */
  TaskOrder admit(TaskId id, byte[] jobJson, Manifest model) {
    try {
      return new TaskOrder(id, Digest.sha256(jobJson), model, terms(id, jobJson, model));
    } catch (UserErrorException e) {
      throw new TaskRefusedException(e.getMessage(), e);
    } catch (IllegalArgumentException | ArithmeticException e) {
      // A model whose sizes pass one by one but not together; the words are about the job alone,
      // for what knows of this site's data throws within guarded.
      throw new TaskRefusedException("the job does not hold together: " + e.getMessage(), e);
    }
  }

  private UpdateTerms terms(TaskId id, byte[] jobJson, Manifest model) {
    JobSpec job = JobSpec.fromJson(jobJson);
    boolean trains = id.kind() == TaskId.Kind.TRAIN;
    String run = id.runId();
    if (!run.startsWith(job.name())
        || !RUN_SUFFIX.matcher(run.substring(job.name().length())).matches()) {
      throw new TaskRefusedException(
          ("the task is of run %s but the job is named %s: a run's id is its job's name, a dot and"
                  + " 8 hexadecimal digits")
              .formatted(run, job.name()));
    }
    if (storage.hasForked(run)) {
      throw new TaskRefusedException(
          "the coordinator has signed two histories of this run: see this site's log");
    }
    if (id.round() < (trains ? 1 : 0) || id.round() > job.rounds()) {
      throw new TaskRefusedException(
          "round is " + id.round() + " but the job has rounds 1 to " + job.rounds());
    }
    setup.policy().objectionToModel(job).ifPresent(TaskAdmission::refuseFor);
    long expected = SitePolicy.modelBytes(job);
    if (model.totalBytes() != expected) {
      throw new TaskRefusedException(
          "the offered model has %s bytes but the job's layout has %s"
              .formatted(model.totalBytes(), expected));
    }
    // An evaluation is the same for every choice.
    JobSpec here = trains ? setup.training().chosen(job) : job;
    LocalPlan plan = guarded(here, () -> trainer.plan(here));
    if (trains) {
      setup.policy().objectionToSteps(plan.steps()).ifPresent(TaskAdmission::refuseFor);
    }
    return new UpdateTerms(here, plan, setup.limits());
  }

  /** Says whether this site would train a job, by the rules by which it takes a task. */
  SiteCheck check(byte[] jobJson) {
    try {
      JobSpec job = JobSpec.fromJson(jobJson);
      SiteCheck check = check(job, setup.policy(), setup.training(), trainer);
      LOG.info(
          "job={} the coordinator asks whether this site could take part: {}",
          job.name(),
          check.refusal() == null ? "yes" : OneLine.of("no, " + check.refusal()));
      return check;
    } catch (UserErrorException | IllegalArgumentException | ArithmeticException e) {
      return new SiteCheck(null, OneLine.of(e)); // of the job alone
    }
  }

  static SiteCheck check(
      JobSpec job, SitePolicy policy, SiteTraining training, LocalTrainer trainer) {
    try {
      policy.objectionToModel(job).ifPresent(TaskAdmission::refuseFor);
      JobSpec here = job.rounds() == 0 ? job : training.chosen(job);
      return guarded(
          here,
          () ->
              trainer.check(
                  here,
                  plan ->
                      policy.objectionToSteps(plan.steps()).ifPresent(TaskAdmission::refuseFor)));
    } catch (TaskRefusedException e) {
      return new SiteCheck(null, e.getMessage());
    }
  }

  private static <T> T guarded(JobSpec job, Supplier<T> planning) {
    try {
      return planning.get();
    } catch (TaskRefusedException e) {
      throw e;
    } catch (RuntimeException e) {
      // Its message may tell of this site's data: it goes to this site's log only.
      LOG.error("run={} cannot be planned on this site's data", job.name(), e);
      throw new TaskRefusedException("this site's trainer cannot plan the job", e);
    }
  }

  private static void refuseFor(String reason) {
    throw new TaskRefusedException(reason);
  }
}
