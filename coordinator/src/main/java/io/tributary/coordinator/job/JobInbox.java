package io.tributary.coordinator.job;

import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.LogRequest;
import io.tributary.common.wire.v1.OpenAnswer;
import io.tributary.common.wire.v1.TaskKey;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives all that a job's sites do: they come, go, decline and send messages. It tells the open
 * phase, and answers other messages from the ledger. Confined to the owner's thread.
 */
@NullMarked
public final class JobInbox {
  private static final Logger LOG = LoggerFactory.getLogger(JobInbox.class);

  /** A site that waits for an answer sends no more than these; of others the rest is ignored. */
  static final int MAX_HELD = 4;

  private final JobContext context;
  private final LedgerAnswers answers;
  private final TaskMessages messages;
  private final AwaitedSites sites;
  private final Supplier<Optional<Phase>> open;
  private final BooleanSupplier isDone;

  /** Whether what sites ask can be answered: it is known which tasks are open, if any. */
  private boolean isAnswering;

  private Optional<ScoreOpening> scores = Optional.empty();

  /** The entry of the head, sent to every site and read once for all: it never changes. */
  private Optional<Envelope> newestEntry = Optional.empty();

  /**
   * What sites say while the ledger and spools are still being read: answered then, a site with an
   * update in its outbox would hear that its round is over. Also that site's upload offer, which it
   * makes once per connection, until this job sees the site: consent or another job can delay that.
   */
  private final Map<SiteName, Queue<Envelope>> held = new HashMap<>();

  JobInbox(
      JobContext context,
      LedgerAnswers answers,
      TaskMessages messages,
      AwaitedSites sites,
      Supplier<Optional<Phase>> open,
      BooleanSupplier isDone) {
    this.context = context;
    this.answers = answers;
    this.messages = messages;
    this.sites = sites;
    this.open = open;
    this.isDone = isDone;
  }

  /** Answers or holds the messages that come from now on. Those that are held stay so. */
  void setAnswering(boolean answering) {
    isAnswering = answering;
  }

  /** Answers from now on, beginning with what was held. */
  void release() {
    isAnswering = true;
    List.copyOf(held.keySet()).forEach(this::release);
  }

  private void release(SiteName site) {
    Optional.ofNullable(held.remove(site))
        .ifPresent(queue -> queue.forEach(message -> received(site, message)));
  }

  private void hold(SiteName site, Envelope message) {
    Queue<Envelope> queue = held.computeIfAbsent(site, key -> new ArrayDeque<>());
    if (!message.hasTaskProgress() && queue.size() < MAX_HELD) {
      queue.add(message);
    }
  }

  /** Sends a new head's log entry to every connected site, and returns it. */
  Optional<Envelope> announce(ModelReference head) {
    newestEntry = answers.entries(context.runId(), head.round(), 1);
    sites.connected().forEach(this::sendNewestEntry);
    return newestEntry;
  }

  private void sendNewestEntry(SiteName site) {
    newestEntry.ifPresent(entry -> context.gateway().send(site, entry));
  }

  /** A site's connection has opened or closed: what it said on an earlier one is not answered. */
  public void connectionChanged(SiteName site) {
    held.remove(site);
  }

  /** The job sees a site. */
  public void siteConnected(SiteName site) {
    sites.arrived(site);
    messages.connected(site);
    open.get().ifPresent(phase -> phase.connected(site));
    messages.deliverMissed(site);
    if (!isDone.getAsBoolean()) {
      sendNewestEntry(site);
    }
    sites.beginIfMembersAreHere();
    release(site);
  }

  /** The job does not see a site any more. */
  public void siteDisconnected(SiteName site) {
    sites.left(site);
    open.get().ifPresent(phase -> phase.disconnected(site));
  }

  /** A site may take no part any more; whether it is connected is told apart from that. */
  public void siteEjected(SiteName site) {
    open.get().ifPresent(phase -> phase.ejected(site));
  }

  /** A site has declined the whole job; its open task ends at once. */
  public void declined(SiteName site, String why) {
    sites.declined(site, why);
    open.get().ifPresent(phase -> phase.declined(site, why));
  }

  /**
   * A site waits for its steward, its data or the end of its quiet hours. That costs no attempt.
   */
  public void postponed(SiteName site) {
    open.get().ifPresent(phase -> phase.postponed(site));
  }

  /** Lets a round that waits for sites ask one again whose task has failed. */
  public void askAgain(SiteName site) {
    if (sites.connected().contains(site) && sites.onlyWaits()) {
      roundDriver().ifPresent(driver -> driver.connected(site));
    }
  }

  /** A site connected, whichever job it works for: openings are no tasks. */
  public void memberConnected(SiteName site) {
    roundDriver().flatMap(RoundDriver::opening).ifPresent(opening -> opening.connected(site));
    scores.ifPresent(total -> total.memberConnected(site));
  }

  /** A member answered; an answer that is not needed any more is ignored. */
  public void memberAnswered(SiteName site, OpenAnswer answer) {
    roundDriver().ifPresent(driver -> driver.memberAnswered(site, answer));
    scores.ifPresent(total -> total.memberAnswered(site, answer));
  }

  /** Hands what members say to the job's closing total from now on. */
  void closesWith(ScoreOpening total) {
    scores = Optional.of(total);
  }

  /** Chunks of an update have arrived. */
  public void uploadAdvanced(SiteName site, TaskId task, long doneBytes, long totalBytes) {
    if (open.get().orElse(null) instanceof RoundDriver driver && driver.owns(task)) {
      driver.uploadAdvanced(site, task, doneBytes, totalBytes);
    }
  }

  private Optional<RoundDriver> roundDriver() {
    return open.get().filter(RoundDriver.class::isInstance).map(RoundDriver.class::cast);
  }

  /** A site sent a message. */
  public void received(SiteName site, Envelope message) {
    if (!isAnswering) {
      hold(site, message);
      return;
    }
    try {
      if (message.hasLogRequest()) {
        sendEntries(site, message.getLogRequest());
        return;
      }
      TaskId task = taskOf(message);
      Phase phase = open.get().filter(candidate -> candidate.owns(task)).orElse(null);
      if (message.hasUploadOffer()
          && phase instanceof RoundDriver driver
          && driver.isOpen(site, task)
          && !sites.connected().contains(site)) {
        hold(site, message);
      } else if (phase != null) {
        phase.received(site, task, message);
      } else if (message.hasTaskProgress()) {
        messages.answerOnce(site, task);
      } else {
        messages.answerAgain(site, task);
      }
    } catch (ProtocolException e) {
      LOG.warn("site={} broke the protocol: {}", site, e.getMessage());
      context.gateway().refuse(site, e.code(), e.getMessage());
    }
  }

  private void sendEntries(SiteName site, LogRequest request) {
    if (request.getRunId().equals(context.runId()) && request.getFromSequence() >= 0) {
      answers
          .entries(context.runId(), request.getFromSequence(), LedgerAnswers.MAX_ENTRIES)
          .ifPresent(entries -> context.gateway().send(site, entries));
    }
  }

  /**
   * The task that a site's message is about.
   *
   * @throws ProtocolException when it is no message that sites send about tasks
   */
  public static TaskId taskOf(Envelope message) {
    TaskKey key =
        switch (message.getMessageCase()) {
          case TASK_ANSWER -> message.getTaskAnswer().getKey();
          case TASK_PROGRESS -> message.getTaskProgress().getKey();
          case UPLOAD_OFFER -> message.getUploadOffer().getKey();
          case UPLOAD_COMMIT -> message.getUploadCommit().getKey();
          case EVALUATION_REPORT -> message.getEvaluationReport().getKey();
          default ->
              throw new ProtocolException(
                  "a coordinator takes no " + message.getMessageCase() + " from a site");
        };
    return TaskId.fromProto(key);
  }
}
