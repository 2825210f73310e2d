package io.tributary.client.task;

import io.tributary.client.analysis.ReleaseGate;
import io.tributary.client.analysis.ReleasePolicy;
import io.tributary.client.analysis.SiteAnalysis;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.config.SiteTraining;
import io.tributary.client.config.TrainingChoices;
import io.tributary.client.consent.JobExaminer.Finding;
import io.tributary.client.consent.JobExaminer.Kind;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.client.terms.PrivateTerms;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.Outlook;
import io.tributary.client.train.PrivateData;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.wire.SiteCheck;
import io.tributary.common.wire.v1.Obstacle;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tries a job on a site's data, by the rules by which the site takes a task. */
public final class DataChecks {
  private static final Logger LOG = LoggerFactory.getLogger(DataChecks.class);

  private DataChecks() {}

  /** The answer to {@code job check}, with what it means for a run. */
  record Checked(SiteCheck check, Kind kind, @Nullable RuntimeException refusalOrNull) {
    Obstacle obstacle(Obstacle otherwise) {
      if (refusalOrNull != null && Outlook.TOO_MANY_STEPS.isThatOf(refusalOrNull)) {
        return Obstacle.OBSTACLE_LIMIT;
      } else if (refusalOrNull != null && Outlook.TOO_FEW_ROWS.isThatOf(refusalOrNull)) {
        return Obstacle.OBSTACLE_FEW_ROWS;
      }
      return kind == Kind.READING ? Obstacle.OBSTACLE_PASSING : otherwise;
    }

    boolean preparing() {
      return refusalOrNull != null && Outlook.PREPARING.isThatOf(refusalOrNull);
    }

    static Checked refused(RuntimeException refusal, Kind otherwise) {
      return new Checked(
          new SiteCheck(null, refusal.getMessage()), kindOf(refusal, otherwise), refusal);
    }

    /** A passing trouble is left to the tasks, which are tried again. */
    static Kind kindOf(RuntimeException refusal, Kind otherwise) {
      if (Outlook.PASSING.isThatOf(refusal)) {
        return Kind.FITS;
      }
      if (Outlook.READING.isThatOf(refusal) || Outlook.PREPARING.isThatOf(refusal)) {
        return Kind.READING;
      }
      if (Outlook.UNSUITED.isThatOf(refusal)) {
        return Kind.UNFIT;
      }
      return otherwise == Kind.UNFIT && isByBudget(refusal) ? Kind.OVER_BUDGET : otherwise;
    }

    Finding finding() {
      return kind == Kind.FITS ? Finding.FITS : new Finding(kind, check.refusal());
    }
  }

  /** Whether the account has refused, where nothing else of that kind can be thrown. */
  static boolean isByBudget(RuntimeException refusal) {
    Throwable cause = refusal instanceof TaskRefusedException ? refusal.getCause() : refusal;
    return cause instanceof UserErrorException error
        && error.kind() == UserErrorException.Kind.REFUSED;
  }

  public static SiteCheck check(
      JobSpec job,
      SitePolicy policy,
      SiteTraining training,
      LocalTrainer trainer,
      ReleaseGate gate) {
    return checkedPlainly(null, job, policy, training, trainer, gate).check();
  }

  /** Why the site would refuse a job, for its own eyes, or null. */
  public static @Nullable String refusal(
      JobSpec job, SitePolicy policy, SiteTraining training, LocalTrainer trainer) {
    return PolicyChecks.objectionToModel(policy, job)
        .orElseGet(() ->
            check(job, Kinds.with(policy, "statistics", true), training, trainer, ReleaseGate.NONE)
                .refusal());
  }

  static Checked checkedPlainly(
      @Nullable String run,
      JobSpec job,
      SitePolicy policy,
      SiteTraining training,
      LocalTrainer trainer,
      ReleaseGate gate) {
    try {
      PolicyChecks.objectionToModel(policy, job).ifPresent(DataChecks::refuseFor);
      JobSpec here =
          job.rounds() == 0 || job.method().isAnalysis()
              ? job
              : TrainingChoices.chosen(training, job);
      // Until the base model brings its tokenizer, an epoch is counted in bytes and seems too long.
      boolean stepsKnown =
          job.rounds() > 0
              && (job.model().base() == null
                  || here.local().epochs() == null
                  || BaseFiles.find(job.model().base()).isPresent());
      Consumer<LocalPlan> steps =
          plan ->
              PolicyChecks.objectionToSteps(policy, plan.steps() * job.passes())
                  .filter(any -> stepsKnown)
                  .ifPresent(DataChecks::refuseSteps);
      SiteCheck found =
          guarded(
              here,
              () ->
                  job.method().isAnalysis()
                      ? SiteAnalysis.check(run, job, policy, trainer, gate)
                      : gate.checkSolving(
                          run,
                          job,
                          policy,
                          discreetly(job, policy, () -> trainer.check(here, steps))));
      Kind unfit = found.missingColumns().isEmpty() ? Kind.UNFIT_RECORDS : Kind.UNFIT;
      return new Checked(
          told(job, policy, found), found.refusal() == null ? Kind.FITS : unfit, null);
    } catch (TaskRefusedException e) {
      return Checked.refused(e, Kind.UNFIT_RECORDS);
    }
  }

  /** Returns the part of a check that may leave. Two counts that differ by one tell of a person. */
  private static SiteCheck told(JobSpec job, SitePolicy policy, SiteCheck found) {
    boolean counts = PolicyChecks.givesStatistics(policy);
    boolean hides = ReleasePolicy.hidesContents(policy);
    boolean byRecords = found.refusal() != null && found.missingColumns().isEmpty();
    boolean ownCells = counts && !job.masksUpdates();
    return new SiteCheck(
        ReleasePolicy.tellsSize(policy) && !(hides && byRecords) ? found.usableRows() : null,
        found.missingColumns(),
        counts ? found.unknownValues() : Map.of(),
        hides ? List.of() : found.otherUnits(),
        hides && byRecords ? withheld(job, String.valueOf(found.refusal())) : found.refusal(),
        ownCells ? found.unseenValues() : Map.of(),
        ownCells ? found.filledValues() : Map.of());
  }

  /** Reads the records. A refusal that names no {@link Outlook} may tell what they hold. */
  static <T> T discreetly(JobSpec job, SitePolicy policy, Supplier<T> reading) {
    try {
      return reading.get();
    } catch (TaskRefusedException e) {
      if (!ReleasePolicy.hidesContents(policy)
          || Stream.of(Outlook.values()).anyMatch(outlook -> outlook.isThatOf(e))) {
        throw e;
      }
      throw new TaskRefusedException(withheld(job, String.valueOf(e.getMessage())), e);
    }
  }

  private static String withheld(JobSpec job, String reason) {
    LOG.warn("job={} {}", job.name(), reason);
    return "this site's records do not fit the job: its log says why";
  }

  public static PrivateTerms privateTerms(
      JobSpec job,
      SitePolicy policy,
      SiteTraining training,
      Supplier<PrivateData> data,
      SpendAccount account) {
    PrivateTerms terms =
        account.terms(job.rounds() == 0 ? job : TrainingChoices.chosen(training, job), data);
    PolicyChecks.objectionToSteps(policy, terms.job().local().steps())
        .ifPresent(DataChecks::refuseSteps);
    return terms;
  }

  /**
   * Answers with the number of records, missing columns and the rule that refuses: nothing of what
   * records hold.
   */
  public static SiteCheck checkPrivate(
      JobSpec job,
      SitePolicy policy,
      SiteTraining training,
      LocalTrainer trainer,
      SpendAccount account) {
    return checkedPrivately(null, 0, job, policy, training, trainer, account).check();
  }

  static Checked checkedPrivately(
      @Nullable String run,
      int roundsBehind,
      JobSpec job,
      SitePolicy policy,
      SiteTraining training,
      LocalTrainer trainer,
      SpendAccount account) {
    SiteCheck check = new SiteCheck(null, null);
    try {
      PolicyChecks.objectionToModel(policy, job).ifPresent(DataChecks::refuseFor);
      PrivateData data = records(job, trainer);
      check =
          new SiteCheck(
              (long) data.records().count(),
              data.missingColumns(),
              Map.of(),
              List.of(),
              null,
              Map.of(),
              Map.of());
      account.check(run, roundsBehind, privateTerms(job, policy, training, () -> data, account));
      return new Checked(check, Kind.FITS, null);
    } catch (TaskRefusedException | UserErrorException e) {
      // Once the records are counted, a refusal may tell their number.
      boolean tellsCount =
          check.usableRows() != null && check.missingColumns().isEmpty() && !isByBudget(e);
      return new Checked(
          Kinds.with(check, "refusal", e.getMessage()),
          Checked.kindOf(e, tellsCount ? Kind.UNFIT_RECORDS : Kind.UNFIT),
          e);
    }
  }

  static PrivateData records(JobSpec job, LocalTrainer trainer) {
    return guarded(job, () -> trainer.records(job));
  }

  static <T> T guarded(JobSpec job, Supplier<T> planning) {
    try {
      return planning.get();
    } catch (TaskRefusedException e) {
      throw e;
    } catch (RuntimeException e) {
      // Its message may tell of this site's data: it goes to this site's log only.
      LOG.error("run={} cannot be planned on this site's data", job.name(), e);
      throw new TaskRefusedException(
          "this site's trainer cannot plan the job", Outlook.PASSING.cause(e));
    }
  }

  private static void refuseFor(String reason) {
    throw new TaskRefusedException(reason);
  }

  private static void refuseSteps(String reason) {
    throw new TaskRefusedException(reason, Outlook.TOO_MANY_STEPS.cause(null));
  }
}
