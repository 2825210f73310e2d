package io.tributary.client.consent;

import io.tributary.client.config.QuietHours;
import io.tributary.client.config.SiteDatasets;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.JobExaminer.Finding;
import io.tributary.client.consent.JobExaminer.Kind;
import io.tributary.client.data.files.FileChanges;
import io.tributary.client.home.RepeatQuestions;
import io.tributary.client.terms.RecentKeys;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ShownState;
import io.tributary.common.receipts.StatementBodies;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.CheckAnswer;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.JobNews;
import io.tributary.common.wire.v1.LogEntries;
import io.tributary.common.wire.v1.Verdict;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A site's answer to each job: whether it could run here, what the steward says, and the quiet
 * hours. It tells the coordinator, so that no round fails for it, and holds whether or not the
 * coordinator listens. On the agent's thread.
 */
public final class SiteConsent {
  private static final Logger LOG = LoggerFactory.getLogger(SiteConsent.class);

  /** How soon a decision is noticed. */
  public static final long LOOK_MILLIS = 200;

  /** How an answer begins that passes on a person's refusal. */
  public static final String STEWARD_REFUSES = "its steward refuses";

  private static final int MAX_RUNS = RecentKeys.MAX_KEYS;
  private static final long MAX_JOB_BYTES = 64 << 20;

  /** Why a site takes a job's tasks now, or does not. */
  public record Answer(Verdict verdict, String reason, boolean nearRepeat) {
    public Answer(Verdict verdict, String reason) {
      this(verdict, reason, false);
    }

    public boolean agrees() {
      return verdict == Verdict.VERDICT_AGREES;
    }
  }

  private final SiteDatasets datasets;
  private final Predicate<JobSpec> hasBudget;
  private final JobPolicies policies;
  private final JobExaminer examiner;
  private final ApprovalFiles approvals; // null in a simulation, like the next two
  private final RepeatQuestions questions;
  private final LabelFiles labels;
  private final Audit audit;
  private final Clock clock;
  private final boolean asked;

  // Of the connection of the moment.
  private final Map<String, AnnouncedRun> runs = new LinkedHashMap<>();
  private final Set<String> unfinished = RecentKeys.set();

  private final Map<String, ShownState> ended = RecentKeys.map(); // the state, by run
  private final Set<String> resumable = RecentKeys.set();
  private final Set<String> declined = RecentKeys.set();

  /** The home is null in a simulation, whose policy needs none. */
  public SiteConsent(
      SiteDatasets datasets,
      Predicate<JobSpec> hasBudget,
      JobExaminer examiner,
      Path home,
      Audit audit,
      Clock clock) {
    this.hasBudget = hasBudget;
    this.datasets = datasets;
    this.policies = new JobPolicies(datasets, home);
    this.examiner = examiner;
    this.approvals = home == null ? null : new ApprovalFiles(home, audit);
    this.questions = home == null ? null : new RepeatQuestions(home, audit);
    this.labels = home == null ? null : new LabelFiles(home, audit);
    this.audit = audit;
    this.clock = clock;
    this.asked =
        datasets.hasSteward()
            || datasets.policies().anyMatch(policy -> policy.quietHours() != null);
  }

  /** Whether a steward or the time of day has a say. */
  public boolean isAsked() {
    return asked;
  }

  public void disconnected() {
    runs.clear();
    unfinished.clear();
  }

  /** The runs that the coordinator means to go on with by itself. */
  public List<String> unfinishedRuns() {
    return List.copyOf(unfinished);
  }

  public void heard(JobNews news) {
    runs.remove(news.getRunId());
    if (!TaskId.isRunId(news.getRunId())
        || news.getJobDigest().size() != Digest.BYTES
        || runs.size() >= MAX_RUNS
        || runs.values().stream().mapToLong(run -> run.json.length).sum() > MAX_JOB_BYTES) {
      throw new ProtocolException(
          "job news need a run's id and a digest, of at most %d running jobs with %d bytes in all"
              .formatted(MAX_RUNS, MAX_JOB_BYTES));
    }
    ShownState state = ShownState.of(news.getState());
    if (state.isAtRest()) {
      unfinished.remove(news.getRunId());
    } else {
      unfinished.add(news.getRunId());
      ended.remove(news.getRunId());
      resumable.remove(news.getRunId());
    }
    if (!news.getJobJson().isEmpty()) {
      AnnouncedRun run = new AnnouncedRun(news);
      decide(run);
      runs.put(run.id, run);
      forgetDraftsOf(run.digest);
    } else if (state.isEnded()) {
      reportEnd(news.getRunId(), state, "");
      forget(Digest.of(news.getJobDigest().toByteArray()));
    }
  }

  /** A job that ended while this site was away needs no steward any more. */
  public void logged(LogEntries log) {
    try {
      if (log.getEnded() && log.getEntriesCount() > 0) {
        forget(StatementBodies.entry(log.getEntries(0).getBody()).jobDigest());
      }
    } catch (StatementException e) {
      LOG.warn("an ended job stays among those that wait: {}", OneLine.of(e));
    }
  }

  private void forget(Digest job) {
    try {
      if (approvals != null) {
        Stream.of(RepeatQuestions.Kind.values())
            .forEach(kind -> questions.withdraw(job.hex(), kind));
        approvals.forgetUnread(job.hex());
      }
    } catch (IOException | UserErrorException e) {
      LOG.warn("an ended job stays among those that wait: {}", OneLine.of(e));
    }
  }

  private void forgetDraftsOf(Digest job) {
    try {
      if (approvals != null) {
        approvals.forgetDraftsOf(job.hex());
      }
    } catch (IOException | UserErrorException e) {
      LOG.warn("drafts stay among the jobs that wait: {}", OneLine.of(e));
    }
  }

  /**
   * The coordinator has taken leave of a run. If it may be resumed, its final end is reported too.
   */
  public void ended(String run, ShownState state, String reason, boolean mayResume) {
    if (!TaskId.isRunId(run)) {
      return;
    }
    AnnouncedRun over = runs.remove(run);
    if (over != null && !mayResume) {
      forget(over.digest);
    }
    unfinished.remove(run);
    if (mayResume) {
      resumable.add(run);
    } else if (resumable.remove(run)) {
      ended.remove(run);
    }
    reportEnd(run, state, reason);
  }

  /** Calls a person once, however often the end is told. */
  private void reportEnd(String run, ShownState state, String reason) {
    ShownState before = ended.put(run, state);
    if (before == null || (before != state && resumable.remove(run))) {
      audit.event(
          state.toString(),
          TaskId.jobNameOf(run),
          "Job "
              + TaskId.jobNameOf(run)
              + ": "
              + state
              + (reason.isEmpty() ? "" : " (" + reason + ")"));
    }
  }

  /** Examines a job, and lays it before the steward unless its keys alone rule it out. */
  private void decide(AnnouncedRun run) {
    Finding finding;
    try {
      if (run.job == null) {
        run.job = read(run.digest, run.json);
        new OfferNotes(audit).examined(run, run.job);
        run.files =
            datasets.sourceFor(run.job).map(source -> new FileChanges(source, clock)).orElse(null);
      }
      finding = examiner.examine(run.id, run.digest, run.job);
      if (finding.kind() == Kind.FITS || finding.kind() == Kind.UNFIT_RECORDS) {
        findLabels(run.digest, run.job, finding.declines());
        askSteward(run.job, run.digest, run.json, run.submittedBy);
      }
      if (approvals != null && !finding.declines() && !needsApproval(run.digest)) {
        approvals.take(run.digest.hex(), run.json, run.submittedBy);
      }
      askAboutLostSite(run);
    } catch (UserErrorException | IllegalArgumentException | ArithmeticException e) {
      finding = new Finding(Kind.UNFIT, OneLine.of(e));
    } catch (IOException e) {
      finding = new Finding(Kind.POSTPONED, notKept(e));
    }
    found(run, finding);
  }

  /** The lost site is the one at risk, so a person is asked whatever this site requires. */
  private void askAboutLostSite(AnnouncedRun run) {
    if (questions == null) {
      return;
    }
    String digest = run.digest.hex();
    if (run.lostSite.isEmpty()) {
      questions.withdraw(digest, RepeatQuestions.Kind.LOST_SITE);
    } else {
      String sentence = RepeatQuestions.aboutSites(List.of(run.lostSite));
      run.goesOn =
          questions.ask(digest, TaskId.jobNameOf(run.id), RepeatQuestions.Kind.LOST_SITE, sentence);
    }
  }

  /** A private job leaves records with other labels out, so it fits in spite of them. */
  private void findLabels(Digest digest, JobSpec job, boolean declines) {
    SitePolicy policy = datasets.policyFor(job);
    try {
      if (labels != null && (needsApproval(digest) || Boolean.TRUE.equals(policy.sendLabels()))) {
        labels.found(
            digest.hex(),
            job.name(),
            declines || job.protectsRecords() ? examiner.unknownLabels(job) : Map.of(),
            policy,
            job.protectsRecords() || hasBudget.test(job));
      }
    } catch (UserErrorException e) { // the answer to the job must not depend on the labels
      LOG.warn("job={} the labels that it lacks are not kept: {}", job.name(), e.getMessage());
    }
  }

  /**
   * Returns the labels that may leave for a job which this site's records rule out. Such a job may
   * never be queued, so the refusal is their only way.
   */
  public Set<String> labelsToSend(byte[] json, JobSpec job) {
    if (labels == null || examiner.objection(job).isPresent()) {
      return Set.of();
    }
    Digest digest = Digest.sha256(json);
    findLabels(digest, job, /* declines= */ true);
    return labels.sent(digest.hex());
  }

  /** Records what this site has answered to a plan. */
  public void checked(JobSpec job, byte[] json, CheckAnswer answer) {
    new OfferNotes(audit).checked(job, Digest.sha256(json), answer);
  }

  /** Takes what a task has shown. Returns false if the coordinator has not asked about its run. */
  public boolean found(String id, Supplier<Finding> finding) {
    AnnouncedRun run = runs.get(id);
    if (run != null) {
      found(run, finding.get());
      if (run.finding().kind() == Kind.UNFIT_RECORDS) {
        findLabels(run.digest, run.job, /* declines= */ true);
      }
    }
    return run != null;
  }

  private void found(AnnouncedRun run, Finding finding) {
    boolean first = finding.declines() && declined.add(run.id);
    if (first) {
      audit.note("site", "declined-job", "run", run.id, "round", examiner.publishedRounds(run.id));
    }
    if (finding.kind() == Kind.NOT_ASKED) {
      LOG.info("run={} is declined: {}", run.id, finding.reason());
    } else if (finding.declines() && !finding.equals(run.finding())) {
      String reason = OneLine.of(finding.reason());
      LOG.warn("run={} is declined: {}", run.id, reason);
      if (first) {
        audit.event(
            "declined",
            TaskId.jobNameOf(run.id),
            "Job " + TaskId.jobNameOf(run.id) + " is declined: " + reason);
      }
    } else if (finding.kind() == Kind.FITS && run.finding().declines()) {
      LOG.info("run={} can run at this site now", run.id);
    }
    run.found(finding, clock.millis());
  }

  /** Examines the jobs again whose obstacle may be gone, and returns whether there may be news. */
  public boolean lookAgain() {
    boolean looked = false;
    for (AnnouncedRun run : runs.values()) {
      if (run.isDue(clock.millis())) {
        decide(run);
        looked = true;
      }
    }
    return looked || (approvals != null && !runs.isEmpty());
  }

  /** Why the site's budget has declined a whole job, if it has. */
  public Optional<String> refusalByBudget() {
    return runs.values().stream()
        .map(AnnouncedRun::finding)
        .filter(finding -> finding.kind() == Kind.OVER_BUDGET)
        .map(Finding::reason)
        .findFirst();
  }

  private JobSpec read(Digest digest, byte[] json) {
    JobSpec job = JobSpec.fromJson(json);
    policies.note(digest, job);
    return job;
  }

  private void askSteward(JobSpec job, Digest digest, byte[] json, String submittedBy)
      throws IOException {
    if (!needsApproval(digest)) {
      return;
    }
    approvals.ask(job, digest.hex(), json, submittedBy);
    if (approvals.decision(digest.hex()).isEmpty()) {
      LOG.warn(
          "job={} waits for this site's steward: `tributary client explain {} --config FILE`",
          job.name(),
          job.name());
    }
  }

  private static String notKept(IOException cause) {
    LOG.error("a job cannot be kept for the steward: {}", cause.toString());
    return "this site cannot keep the job for its steward";
  }

  public JobPolicies policies() {
    return policies;
  }

  private boolean needsApproval(Digest job) {
    return datasets.hasSteward() && policies.of(job).approval() == SitePolicy.Approval.STEWARD;
  }

  /** What a person has decided, or has yet to. */
  public Answer approval(Digest job) {
    Answer decided = decision(job, () -> approvals.decision(job.hex()));
    return questions == null || !decided.agrees()
        ? decided
        : questions
            .open(job.hex(), RepeatQuestions.Kind.REPEAT)
            .map(why ->
                new Answer(
                    Verdict.VERDICT_WAITS,
                    "it waits for `tributary client approve`, because " + why,
                    true))
            .orElse(decided);
  }

  /** A refusal holds at every site, but only a steward's approval is awaited. */
  private Answer decision(Digest job, Supplier<Optional<ApprovalFiles.Decision>> decision) {
    return (approvals == null ? Optional.<ApprovalFiles.Decision>empty() : decision.get())
        .map(made ->
            new Answer(
                made.approved() ? Verdict.VERDICT_AGREES : Verdict.VERDICT_REFUSES,
                (made.approved() ? "its steward has approved" : STEWARD_REFUSES)
                    + (made.reason() == null ? "" : ": " + made.reason())))
        .orElseGet(() ->
            needsApproval(job)
                ? new Answer(Verdict.VERDICT_WAITS, "its steward has not decided yet")
                : new Answer(Verdict.VERDICT_AGREES, ""));
  }

  private Answer answer(AnnouncedRun run, boolean busy) {
    String reason = run.finding().reason();
    return switch (run.finding().kind()) {
      case FITS -> permission(run.job, approval(run.digest), busy);
      case READING, POSTPONED -> new Answer(Verdict.VERDICT_RESTS, reason);
      // Even a bare decline would tell of the records, so it waits for the steward too.
      case UNFIT_RECORDS ->
          approval(run.digest).agrees()
              ? new Answer(Verdict.VERDICT_REFUSES, reason)
              : approval(run.digest);
      case NOT_ASKED, UNFIT, OVER_BUDGET, USED_UP -> new Answer(Verdict.VERDICT_REFUSES, reason);
    };
  }

  private Answer permission(JobSpec job, Answer answer, boolean busy) {
    return QuietHours.quietAt(datasets.policyFor(job).quietHours(), clock.instant())
        .filter(any -> answer.agrees() && !busy)
        .map(hours -> new Answer(Verdict.VERDICT_RESTS, "quiet hours, " + hours))
        .orElse(answer);
  }

  /** Why nothing is done for these very bytes now, if so. */
  public Optional<String> objection(byte[] json) {
    return objection(json, /* asksSteward= */ true).map(Answer::reason);
  }

  /** The same for a job that may still change, which the steward should not see yet. */
  public Optional<Answer> objection(byte[] json, boolean asksSteward) {
    if (approvals == null && !isAsked()) {
      return Optional.empty();
    }
    Digest digest = Digest.sha256(json);
    if (!isAsked()) {
      return Optional.of(decision(digest, () -> approvals.decision(digest.hex())))
          .filter(answer -> !answer.agrees());
    }
    try {
      JobSpec job = read(digest, json);
      Answer approval = decision(digest, () -> approvals.decision(job, digest.hex()));
      Optional<String> objection = examiner.objection(job);
      if (objection.isPresent()) {
        return objection.map(why -> new Answer(Verdict.VERDICT_REFUSES, why));
      }
      if (asksSteward) {
        askSteward(job, digest, json, "");
      }
      return Optional.of(permission(job, approval, false)).filter(answer -> !answer.agrees());
    } catch (UserErrorException | IllegalArgumentException | ArithmeticException e) {
      return Optional.of(new Answer(Verdict.VERDICT_REFUSES, OneLine.of(e)));
    } catch (IOException e) {
      return Optional.of(new Answer(Verdict.VERDICT_REFUSES, notKept(e)));
    }
  }

  /** Tells what has changed. Quiet hours wait for the task at hand, if a run has one. */
  public void tell(String busyRun, Consumer<Envelope> send) {
    runs.forEach((id, run) -> {
      Answer now = answer(run, id.equals(busyRun));
      // The coordinator holds a new job for a first answer, but would start without a site that
      // rests.
      boolean later = run.told == null && run.finding().kind() == Kind.READING;
      boolean waited = !run.lostSite.isEmpty() && !run.goesOn;
      if (waited) {
        askAboutLostSite(run);
      }
      if (!later && (!now.equals(run.told) || (waited && run.goesOn))) {
        run.told = now;
        Envelope.Builder consent =
            ClientMessages.consent(id, now.verdict(), now.reason()).toBuilder();
        consent
            .getConsentBuilder()
            .setNearRepeat(now.nearRepeat())
            .setGoesOnWithout(run.goesOn ? run.lostSite : "");
        send.accept(consent.build());
      }
    });
  }

  /**
   * Whether the coordinator was told that this site is away for a run: then it repeats its offer
   * later.
   */
  public boolean isAwayFor(String id) {
    AnnouncedRun run = runs.get(id);
    // While a first answer waits for the data, the coordinator goes by the one before the restart.
    return run != null
        && (run.told == null ? run.finding().kind() != Kind.READING : !run.told.agrees());
  }
}
