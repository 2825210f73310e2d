package io.tributary.coordinator.job;

import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.LogRequest;
import io.tributary.common.wire.v1.TaskKey;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Hands the sites' messages to a job's open phase, and answers the others from the ledger. */
@NullMarked
public final class JobInbox {
  private static final Logger LOG = LoggerFactory.getLogger(JobInbox.class);

  /** A site that waits for an answer sends no more than these; of others the rest is ignored. */
  static final int MAX_HELD = 4;

  private final JobContext context;
  private final LedgerAnswers answers;
  private final TaskMessages messages;
  private final Supplier<Optional<Phase>> open;

  /** Whether what sites ask can be answered: it is known which tasks are open, if any. */
  boolean isAnswering;

  /**
   * What sites say while the ledger and spools are still being read: answered then, a site with an
   * update in its outbox would hear that its round is over.
   */
  private final Map<SiteName, Queue<Envelope>> held = new HashMap<>();

  JobInbox(
      JobContext context,
      LedgerAnswers answers,
      TaskMessages messages,
      Supplier<Optional<Phase>> open) {
    this.context = context;
    this.answers = answers;
    this.messages = messages;
    this.open = open;
  }

  /** Answers from now on, beginning with what was held. */
  void release() {
    isAnswering = true;
    Map<SiteName, Queue<Envelope>> released = new HashMap<>(held);
    held.clear();
    released.forEach((site, queue) -> queue.forEach(message -> received(site, message)));
  }

  /** Drops what a site said on a connection that is gone. */
  void forget(SiteName site) {
    held.remove(site);
  }

  void received(SiteName site, Envelope message) {
    if (!isAnswering) {
      Queue<Envelope> queue = held.computeIfAbsent(site, key -> new ArrayDeque<>());
      if (!message.hasTaskProgress() && queue.size() < MAX_HELD) {
        queue.add(message);
      }
      return;
    }
    try {
      if (message.hasLogRequest()) {
        sendEntries(site, message.getLogRequest());
        return;
      }
      TaskId task = taskOf(message);
      Phase phase = open.get().filter(candidate -> candidate.owns(task)).orElse(null);
      if (phase != null) {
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
