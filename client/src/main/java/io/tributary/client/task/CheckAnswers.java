package io.tributary.client.task;

import io.tributary.client.analysis.ReleaseGate;
import io.tributary.client.analysis.ReleasePolicy;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.config.SiteTraining;
import io.tributary.client.consent.JobExaminer;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.client.consent.SiteConsent;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.storage.MemoryStorage;
import io.tributary.client.task.DataChecks.Checked;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.data.Conversations;
import io.tributary.client.train.data.Datasets;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.job.SiteValues;
import io.tributary.common.program.Disclosure;
import io.tributary.common.program.Trait;
import io.tributary.common.stated.FittedRounds;
import io.tributary.common.stated.TunedDefaults;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.SiteCheck;
import io.tributary.common.wire.v1.CheckAnswer;
import io.tributary.common.wire.v1.ColumnValues;
import io.tributary.common.wire.v1.ConversationFit;
import io.tributary.common.wire.v1.Obstacle;
import io.tributary.common.wire.v1.Permission;
import io.tributary.common.wire.v1.Verdict;
import java.util.Optional;
import java.util.function.Supplier;

/** Tells a planner what a real or a simulated site makes of one job. */
public record CheckAnswers(JobSpec job, SitePolicy policy, Supplier<Optional<SiteData>> data) {

  /** Returns the answer of a new site with this policy, whose steward approves. */
  public static CheckAnswer simulated(
      SiteName site, JobSpec job, SitePolicy policy, SiteData data, boolean wantsValues) {
    ModelTrainer trainer = new ModelTrainer(null, data).withLeastCell(policy.leastCell());
    SiteTraining training = SiteTraining.AS_THE_JOB_SAYS;
    Checked checked =
        job.protectsRecords()
            ? DataChecks.checkedPrivately(
                null, 0, job, policy, training, trainer, new MemoryStorage(null).account(site))
            : DataChecks.checkedPlainly(null, job, policy, training, trainer, ReleaseGate.NONE);
    CheckAnswer.Builder answer =
        new CheckAnswers(
                job,
                policy,
                () ->
                    Optional.of(data)
                        .filter(any ->
                            !job.protectsRecords()
                                && PolicyChecks.objectionToModel(policy, job).isEmpty()))
            .of(checked, wantsValues, ReleaseGate.NONE);
    // Whoever simulates has the data, and may hear what a real site keeps to itself.
    DataFindings.coarseRows(job, data, policy.leastCell())
        .ifPresent(rows -> answer.addAllMergedColumns(rows.mergedCategories()));
    return answer.build();
  }

  CheckAnswer.Builder of(Checked checked, boolean wantsValues, ReleaseGate gate) {
    CheckAnswer.Builder answer = answer(checked.check(), checked.obstacle(ofPolicy()), true);
    if (wantsValues
        && PolicyChecks.givesStatistics(policy)
        && SiteValues.mayEnter(job)
        && (checked.kind() == JobExaminer.Kind.FITS
            || checked.kind() == JobExaminer.Kind.UNFIT_RECORDS)) {
      table()
          .ifPresent(own ->
              gate.commonValues(job, policy, own)
                  .forEach((column, values) ->
                      answer.putCommonValues(
                          column, ColumnValues.newBuilder().addAllValues(values).build())));
    }
    return answer;
  }

  private Optional<SiteTable> table() {
    return data.get().filter(SiteTable.class::isInstance).map(SiteTable.class::cast);
  }

  /** Before a steward has approved, the size leaves only if the policy says so. */
  CheckAnswer.Builder of(SiteConsent.Answer objection) {
    Verdict verdict = objection.verdict();
    CheckAnswer.Builder answer =
        answer(
            new SiteCheck(null, objection.reason()),
            verdict == Verdict.VERDICT_REFUSES ? ofPolicy() : Obstacle.OBSTACLE_PASSING,
            verdict == Verdict.VERDICT_RESTS || Boolean.TRUE.equals(policy.statistics()));
    return verdict == Verdict.VERDICT_WAITS
        ? answer.setLacking(Permission.PERMISSION_OF_STEWARD)
        : answer;
  }

  private Obstacle ofPolicy() {
    return PolicyChecks.exceedsALimit(policy, job)
        ? Obstacle.OBSTACLE_LIMIT
        : Obstacle.OBSTACLE_OTHER;
  }

  private CheckAnswer.Builder answer(SiteCheck check, Obstacle obstacle, boolean mayRead) {
    boolean describes = mayRead && PolicyChecks.givesStatistics(policy);
    CheckAnswer.Builder answer =
        ClientMessages.checked(0, check, obstacle).getCheckAnswer().toBuilder();
    if (Trait.EXACT_TABLE_MODEL.holdsFor(job) || job.masksUpdates()) {
      answer.setLeastCell(policy.leastCell());
    }
    boolean accepts = check.refusal() == null;
    if (!accepts) {
      answer.setLacking(Permission.PERMISSION_NONE);
    } else if (describes && !job.masksUpdates() && Trait.EXACT_TABLE_MODEL.holdsFor(job)) {
      data.get()
          .flatMap(own -> DataFindings.coarseRows(job, own, policy.leastCell()))
          .ifPresent(rows -> answer.addAllMergedColumns(rows.widelyMerged()));
    }
    if (accepts && describes && job.data().features() != null && !job.protectsRecords()) {
      table()
          .map(own -> own.examples(job, toldByTheCheck -> {}))
          .ifPresent(examples -> answer.addAllDroppingColumns(examples.droppingColumns()));
    }
    if (mayRead
        && ReleasePolicy.tellsSize(policy)
        && (accepts || obstacle != Obstacle.OBSTACLE_OTHER)
        && TunedDefaults.followsData(job)) {
      data.get().ifPresent(own -> answer.mergeFrom(size(job, own)));
    }
    if (accepts) {
      conversations(job, policy, data).ifPresent(answer::setConversations);
    }
    return answer;
  }

  /** Returns how a site's conversations fit a job that it accepts, if there is anything to say. */
  static Optional<ConversationFit> conversations(
      JobSpec job, SitePolicy policy, Supplier<Optional<SiteData>> data) {
    return ReleasePolicy.hidesContents(policy)
        ? Optional.empty()
        : conversations(job, PolicyChecks.givesStatistics(policy), data);
  }

  private static Optional<ConversationFit> conversations(
      JobSpec job, boolean givesStatistics, Supplier<Optional<SiteData>> data) {
    if (!Disclosure.describesConversations(job)) {
      return Optional.empty();
    }
    return data.get()
        .flatMap(Conversations::of)
        .map(own -> own.fit(job, givesStatistics))
        .filter(fit -> !fit.equals(ConversationFit.getDefaultInstance()));
  }

  /** Returns the whole answer of a simulated site without a policy. */
  public static CheckAnswer withoutPolicy(JobSpec job, SiteData data) {
    CheckAnswer.Builder answer = size(job, data).toBuilder();
    try {
      conversations(job, true, () -> Optional.of(data)).ifPresent(answer::setConversations);
      if (job.method() == Method.JOINT_STEPS) {
        answer.setUsableRows(Datasets.atSite(job, data).count());
      }
    } catch (UserErrorException | TaskRefusedException toldElsewhere) {
      // The first task gives the reason.
    }
    return answer.build();
  }

  /** Returns what decides a job's rounds. */
  private static CheckAnswer size(JobSpec job, SiteData data) {
    CheckAnswer.Builder answer = CheckAnswer.newBuilder();
    try {
      long examples = Datasets.atSite(job, data).roughExamples();
      // A site that says this also gives its exact count of usable records.
      answer.setRoughExamples(
          job.method() != Method.BALANCED_ROUNDS
              ? FittedRounds.rounded(examples)
              : Long.highestOneBit(Math.max(1, examples - 1)) * 2);

    } catch (TaskRefusedException toldElsewhere) {
      // The check or the first task gives the reason.
    }
    return answer.build();
  }
}
