package io.tributary.coordinator.scheduling;

import io.tributary.common.audit.Audit;
import io.tributary.common.config.OneLine;
import io.tributary.common.history.PlanNote;
import io.tributary.common.job.JobStudy;
import io.tributary.common.job.ShownState;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.program.Disclosure;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Caller;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Consent;
import io.tributary.common.wire.v1.ConversationFit;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.JobNews;
import io.tributary.common.wire.v1.TaskAnswer;
import io.tributary.coordinator.job.JobRunner;
import io.tributary.coordinator.ledger.AnswerRow;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.planning.ConversationNotes;
import io.tributary.coordinator.sites.ConnectedSites;
import io.tributary.coordinator.store.StoredPlans;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the sites whether they take part in one job, and acts on their answers: a site that declines
 * or postpones is hidden from the job, and loses its task. Confined to the owner's thread.
 */
final class JobConsent {
  // The log shows a logger's name, and operators know the sites' answers by this one.
  private static final Logger LOG = LoggerFactory.getLogger(ActiveJobs.class);

  private final JobRow row;
  private final StoredPlans stored;
  private final JobAnswers answers;
  private final SolveWait solveWait;
  private final JobRunner runner;
  private final ConnectedSites sites;
  private final Membership membership;
  private final Supplier<Audit> audit;
  private final ClientScheduler leases;
  private final Runnable changed;
  private final String submitter;
  private final Set<SiteName> described = new HashSet<>(); // have reported their conversations
  private boolean objected;

  JobConsent(
      JobRow row,
      StoredPlans stored,
      JobAnswers answers,
      SolveWait solveWait,
      JobRunner runner,
      ActiveJob.Shared shared,
      ClientScheduler leases,
      Runnable changed) {
    this.row = row;
    this.stored = stored;
    this.answers = answers;
    this.solveWait = solveWait;
    this.runner = runner;
    this.sites = shared.sites();
    this.membership = shared.membership();
    this.audit = shared.audit();
    this.leases = leases;
    this.changed = changed;
    this.submitter = JobStudy.asker(row.spec(), shared.ledger().submitter(row.runId()).orElse(""));
  }

  /** Returns the news of a job's state, without a question. */
  static JobNews news(JobRow row, ShownState state) {
    return JobNews.newBuilder()
        .setRunId(row.runId())
        .setState(state.toString())
        .setJobDigest(Digest.sha256(row.jobJson().toByteArray()).toProto())
        .build();
  }

  /** Adds to the news what a site is to answer. */
  JobNews asking(JobNews news) {
    return news.toBuilder()
        .setSubmittedBy(submitter)
        .setJobJson(row.jobJson())
        .setLostSite(solveWait.question())
        .build();
  }

  /** Tells the sites of a new question. Their answers to the job itself hold meanwhile. */
  void askAgain() {
    Envelope news =
        Envelope.newBuilder().setJobNews(asking(news(row, JobState.RUNNING.shown()))).build();
    sites.names().stream()
        .filter(site -> answers.of(site).kind() == AnswerRow.Kind.ACCEPTED)
        .filter(site -> membership.can(site, Caller.ANSWERS))
        .forEach(site -> sites.send(site, news));
  }

  /** Whether any site has ever declined or postponed the job when it was asked. */
  boolean hasObjection() {
    return objected;
  }

  /** Whether the site's client can run the job. */
  boolean isCapable(SiteName site) {
    return membership.version(site).objection(row.spec()).isEmpty();
  }

  /** Returns whether the site is to be asked. If so, the job does not see it until it answers. */
  boolean ask(SiteName site) {
    if (!ValidationJob.trainsAt(row.spec(), site.value())) {
      leases.withhold(row.runId(), site, true);
      return false;
    }
    Optional<String> lacking =
        sites.addressOf(site).flatMap(_ -> membership.version(site).objection(row.spec()));
    if (lacking.isPresent()) {
      LOG.warn("job={} site={} is not asked: {}", row.name(), site, lacking.get());
      take(new AnswerRow(site, AnswerRow.Kind.DECLINED, lacking.get()));
    } else if (membership.can(site, Caller.CONSENT) || membership.can(site, Caller.ANSWERS)) {
      answers.ask(site);
      changed.run();
      leases.withhold(row.runId(), site, true);
      return true;
    } else { // a simulated site answers by what it does with its next task
      AnswerRow before = answers.of(site);
      take(before.kind() == AnswerRow.Kind.ACCEPTED ? before : AnswerRow.none(site));
    }
    return false;
  }

  /** A site says whether it takes the job's tasks. If not, the job sees it as away. */
  void answered(SiteName site, Consent answer) {
    if (!answers.concerns(site) || !isCapable(site)) {
      return;
    }
    AnswerRow.Kind kind =
        switch (answer.getVerdict()) {
          case VERDICT_AGREES -> AnswerRow.Kind.ACCEPTED;
          case VERDICT_WAITS -> AnswerRow.Kind.UNDECIDED;
          case VERDICT_RESTS -> AnswerRow.Kind.RESTING;
          case VERDICT_REFUSES, VERDICT_UNSPECIFIED, UNRECOGNIZED -> AnswerRow.Kind.DECLINED;
        };
    solveWait.answered(site, answer.getGoesOnWithout());
    boolean heldTotal = answers.nearRepeats().containsKey(site.value());
    answers.waitsForRepeat(site, kind == AnswerRow.Kind.UNDECIDED && answer.getNearRepeat());
    objected |= kind != AnswerRow.Kind.ACCEPTED;
    take(
        new AnswerRow(
            site, kind, kind == AnswerRow.Kind.ACCEPTED ? "" : OneLine.of(answer.getReason())));
    if (heldTotal && kind == AnswerRow.Kind.ACCEPTED) {
      runner.inbox().memberConnected(site); // an opening asks it again
    }
  }

  /**
   * Hears a site's answer to a task before the job does. A site without {@link Caller#ANSWERS},
   * such as a simulated one, declines a job by turning down the offer of a round.
   */
  void taskAnswered(SiteName site, TaskId task, TaskAnswer answer) {
    boolean answersJob =
        !membership.version(site).capabilities().contains(Caller.ANSWERS)
            && runner.sites().awaitsAnswer(site, task);
    if (answer.hasAccepted()) {
      if (answer.getAccepted().hasConversations() && runner.sites().awaitsAnswer(site, task)) {
        noteConversations(site, answer.getAccepted().getConversations());
      }
      if (answersJob && membership.isDeployed() && answers.of(site).kind() == AnswerRow.Kind.NONE) {
        take(new AnswerRow(site, AnswerRow.Kind.ACCEPTED, ""));
      }
    } else if (task.kind() == TaskId.Kind.TRAIN) {
      if (answersJob) {
        take(
            new AnswerRow(
                site, AnswerRow.Kind.DECLINED, OneLine.of(answer.getRefused().getReason())));
      } else {
        answers.taskFailed(site);
      }
    }
  }

  private void take(AnswerRow answer) {
    if (runner.done().isDone()) {
      return;
    }
    SiteName site = answer.site();
    boolean declines = answer.kind() == AnswerRow.Kind.DECLINED;
    boolean available =
        answer.kind() == AnswerRow.Kind.ACCEPTED || answer.kind() == AnswerRow.Kind.NONE;
    if (answers.keep(answer) && !available) {
      LOG.info(
          "job={} site={} {}{}", row.name(), site, declines ? "declined: " : "", answer.reason());
      if (answer.kind() != AnswerRow.Kind.RESTING && answers.mayCallOperator(site)) {
        String event = "Job %s, site %s: %s".formatted(row.name(), site, answer.reason());
        audit.get().event(declines ? "refused" : "waits", row.name(), event);
      }
    }
    changed.run();
    leases.withhold(row.runId(), site, !available);
    if (!available) {
      leases.taskOf(site).ifPresent(task -> leases.release(row.runId(), site, task));
    }
    if (declines) {
      runner.inbox().declined(site, answer.reason());
    } else if (!available) {
      runner.inbox().postponed(site);
    }
    runner.sites().absent(site, available ? null : answer.reason());
  }

  /** A site that had no tokenizer for the plan, or came late, reports with its first task. */
  private void noteConversations(SiteName site, ConversationFit fit) {
    if (!Disclosure.describesConversations(row.spec()) || !described.add(site)) {
      return;
    }
    List<PlanNote> known = stored.notes(row);
    // A simulation has counted before its start, and may have thousands of sites.
    List<PlanNote> added =
        ConversationNotes.added(known, row.spec(), site.value(), fit).stream()
            .filter(note -> membership.isDeployed() || !note.warns())
            .toList();
    if (!added.isEmpty()) {
      stored.keepNotes(row.runId(), Stream.concat(known.stream(), added.stream()).toList());
    }
    added.stream()
        .filter(PlanNote::warns)
        .forEach(note -> LOG.warn("job={} {}", row.name(), note.text()));
  }
}
