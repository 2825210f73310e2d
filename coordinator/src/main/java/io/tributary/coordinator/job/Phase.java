package io.tributary.coordinator.job;

import io.tributary.common.config.OneLine;
import io.tributary.common.time.Durations;
import io.tributary.common.time.Timeout;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.TaskAnswer;
import io.tributary.common.wire.v1.TaskProgress;
import io.tributary.common.wire.v1.TaskStage;
import io.tributary.coordinator.round.EvaluationEvent;
import io.tributary.coordinator.round.Listing;
import io.tributary.coordinator.round.PhaseState;
import io.tributary.coordinator.round.RoundEvent;
import io.tributary.coordinator.round.SiteState;
import io.tributary.coordinator.round.SiteTask;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The part of a job that is open: a training round or an evaluation. On the owner's thread. */
abstract class Phase {
  private static final Logger LOG = LoggerFactory.getLogger(Phase.class);

  /** How long a phase that was taken up in overtime watches its sites before it estimates. */
  private static final long MEASURING_MILLIS = 60_000;

  final JobContext context;
  final TaskMessages messages;

  /** What its sites are offered. */
  final ModelReference model;

  private Runnable cancelWake = () -> {};
  private Runnable cancelNotice = () -> {};

  Phase(JobContext context, TaskMessages messages, ModelReference model) {
    this.context = context;
    this.messages = messages;
    this.model = model;
  }

  /** Starts with the sites that are connected. */
  abstract void begin(SortedSet<SiteName> connected);

  /** A site may take no part any more: its open task ends, unless its update is being committed. */
  abstract void ejected(SiteName site);

  /** A site has declined the whole job, and with it its open task. */
  void declined(SiteName site, String reason) {
    SiteTask task = state().tasks().get(site);
    if (task != null && task.state().isWorking()) {
      context.activity().stopped(site, context.now());
      context.progress().forget(site);
      happened(new RoundEvent.TaskRefused(context.now(), site, task.attempt(), reason));
    }
  }

  /** A site takes no task for now. Its answer may have crossed an offer. */
  void postponed(SiteName site) {
    SiteTask task = state().tasks().get(site);
    if (task != null && task.isOpen()) {
      happened(new RoundEvent.TaskPostponed(context.now(), site, task.attempt()));
    }
  }

  /** Whether a task belongs to this phase, in any attempt. */
  abstract boolean owns(TaskId task);

  /** A message about a task of this phase. */
  abstract void received(SiteName site, TaskId task, Envelope message);

  /**
   * Puts the phase aside: its open tasks are withdrawn, nothing moves it any more, and a later
   * runner goes on from the ledger.
   *
   * @return false if it has to end by itself first, which is bounded
   */
  abstract boolean pause(String reason);

  /** The process is about to stop: tells no site; nothing moves the phase any more. */
  void suspend() {
    abandon();
  }

  /** Forgets the phase after a defect: no timer and no finished work moves it any more. */
  abstract void abandon();

  /** Where its machine stands. */
  abstract PhaseState state();

  /** What it lacks to begin, if its job fails without it. */
  Optional<JobStatus.Waiting> waiting() {
    return Optional.empty();
  }

  /** Gives an event to the phase's machine; both machines know it. */
  abstract <E extends RoundEvent & EvaluationEvent> void happened(E event);

  /** Whether something is still expected of the site's task. */
  abstract boolean isOpen(SiteName site, TaskId task);

  /** Whether the phase may give a site a task. */
  boolean admits(SiteName site) {
    return true;
  }

  /** A site connected. */
  final void connected(SiteName site) {
    if (admits(site)) {
      happened(new RoundEvent.SiteConnected(context.now(), site));
    }
  }

  /** A site's connection is gone. */
  final void disconnected(SiteName site) {
    context.activity().stopped(site, context.now());
    context.progress().forget(site);
    happened(new RoundEvent.SiteDisconnected(context.now(), site, context.extraGraceMillis()));
  }

  /** Ends the phase; it reports its end as always. */
  final void stop(String reason) {
    happened(new RoundEvent.Stopped(context.now(), reason));
  }

  /** The watch over progress finds tasks of this phase that have stalled, from now on. */
  final void watchProgress() {
    context.progress().begin(this::stalled);
    if (context.isFlexible(Timeout.STALL, context.spec().round().stallMillis())) {
      context.progress().bearWith(site -> mayBeComputing(site) && needsEveryTask());
    }
  }

  private boolean mayBeComputing(SiteName site) {
    SiteTask task = state().tasks().get(site);
    return task != null
        && !(task.state() instanceof SiteState.Offered
            || task.state() instanceof SiteState.Uploading);
  }

  /** Whether the phase would fall short if it gave up one more task. */
  abstract boolean needsEveryTask();

  /** Says for whom the phase waits after its deadline, and for how long, if it does. */
  final Optional<Listing> delay() {
    return state().inOvertime()
        ? Optional.of(SlowSites.awaited(context, model, state().tasks()))
        : Optional.empty();
  }

  /** Tells the operator if the last step has begun the overtime. */
  final void announceOvertime(PhaseState before, TaskId.Kind kind) {
    if (state().inOvertime() && !before.inOvertime()) {
      cancelNotice =
          context
              .timer()
              .schedule(
                  context.now() + (before.tasks().isEmpty() ? MEASURING_MILLIS : 0),
                  () -> delay().ifPresent(cause -> context.gateway().delayed(kind, cause.text())));
    }
  }

  private void stalled(Map<SiteName, Long> pausesMillis) {
    pausesMillis.forEach((site, millis) ->
        LOG.warn(
            "job={} site={} made no progress for {}: its task is given up",
            context.runId(),
            site,
            Durations.ofMillis(millis)));
    happened(new RoundEvent.Stalled(context.now(), pausesMillis));
  }

  /** The site takes the task or declines it. */
  final void answered(SiteName site, TaskId task, TaskAnswer answer) {
    if (!isOpen(site, task)) {
      messages.answerOnce(site, task);
    } else if (answer.hasAccepted()) {
      Optional<String> badKey =
          context
              .masks()
              .filter(any -> answer.getAccepted().hasSiteKey())
              .flatMap(masks -> masks.stated(site, answer.getAccepted().getSiteKey()));
      if (badKey.isPresent()) {
        throw new ProtocolException(badKey.get());
      }
      messages.accepted(site, task, answer, model);
      happened(new RoundEvent.TaskAccepted(context.now(), site, task.attempt()));
    } else {
      String reason = OneLine.of(answer.getRefused().getReason());
      LOG.info("task={} site={} declined: {}", task, site, reason);
      context.progress().forget(site);
      happened(new RoundEvent.TaskRefused(context.now(), site, task.attempt(), reason));
    }
  }

  /**
   * The site says how far it is; only steps of this stage count, for transfers show by themselves.
   */
  final void progressed(SiteName site, TaskId task, TaskProgress progress, TaskStage stage) {
    if (!isOpen(site, task)) {
      messages.answerOnce(site, task);
    } else if (progress.getStage() == stage) {
      context.activity().started(site, context.now());
      context.progress().worked(site, progress.getDone(), progress.getTotal());
      if (model.round() == 0
          && task.kind() == TaskId.Kind.EVALUATE
          && context.gateway().waitsForSites()) {
        context
            .forecast()
            .heard(site.value(), progress.getDone(), progress.getTotal(), context.now())
            .ifPresent(sentence -> LOG.info("job={} {}", context.runId(), sentence));
      }
      happened(
          new RoundEvent.WorkAdvanced(
              context.now(), site, task.attempt(), progress.getDone(), progress.getTotal()));
    }
  }

  /** Tells the machine the time then; replaces any earlier wish. */
  final void wakeAt(long atMillis) {
    cancelWake.run();
    cancelWake =
        context
            .timer()
            .schedule(atMillis, () -> happened(new RoundEvent.TimePassed(context.now())));
  }

  final void cancelWake() {
    cancelNotice.run();
    cancelWake.run();
  }
}
