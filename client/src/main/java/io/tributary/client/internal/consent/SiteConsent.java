package io.tributary.client.internal.consent;

import io.tributary.client.SitePolicy;
import io.tributary.client.TaskExecutor;
import io.tributary.client.internal.home.SiteHome;
import io.tributary.client.internal.terms.TaskOrder;
import io.tributary.client.train.TaskCancelledException;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.JobNews;
import io.tributary.common.wire.v1.Verdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of a site's policy that changes with time: its steward's decisions, its quiet hours, and
 * what each job has used up. It tells the coordinator, so that no round fails for it, and holds
 * whether or not the coordinator listens. On the agent's thread, but for metered work.
 */
public final class SiteConsent {
  private static final Logger LOG = LoggerFactory.getLogger(SiteConsent.class);

  /** How soon a decision is noticed. */
  public static final long LOOK_MILLIS = 200;

  private static final int MAX_RUNS = 64;
  private static final double HOUR_MILLIS = 3_600_000;

  /** Why a site takes a job's tasks now, or does not. */
  public record Answer(Verdict verdict, String reason) {
    public boolean agrees() {
      return verdict == Verdict.VERDICT_AGREES;
    }
  }

  /** Of one job, over all its runs: {@code jobs/DIGEST.used}. */
  record Used(long updates, long millis) {}

  /** A job that the coordinator has announced on this connection. */
  private static final class Run {
    Digest job;
    Optional<String> objection;
    Answer told;
  }

  private final SitePolicy policy;
  private final Path home;
  private final ApprovalFiles approvals; // null if nobody is asked
  private final Audit audit;
  private final Clock clock;
  private final Map<String, Run> runs = new HashMap<>();
  private final Deque<String> ended = new ArrayDeque<>();

  /** The home is null in a simulation, whose policy needs none. */
  public SiteConsent(SitePolicy policy, Path home, Audit audit, Clock clock) {
    this.policy = policy;
    this.home = home;
    this.approvals =
        policy.approval() == SitePolicy.Approval.STEWARD ? new ApprovalFiles(home, audit) : null;
    this.audit = audit;
    this.clock = clock;
  }

  /** Whether the coordinator should ask before it offers. */
  public boolean isAsked() {
    return approvals != null || policy.quietHours() != null;
  }

  public void disconnected() {
    runs.clear();
  }

  public void heard(JobNews news) {
    if (!TaskId.isRunId(news.getRunId())
        || news.getJobDigest().size() != Digest.BYTES
        || runs.size() >= MAX_RUNS) {
      throw new ProtocolException(
          "job news need a run's id and a digest, of at most " + MAX_RUNS + " running jobs");
    }
    runs.remove(news.getRunId());
    if (!news.getJobJson().isEmpty()) {
      Run run = new Run();
      run.job = Digest.sha256(news.getJobJson().toByteArray());
      run.objection = receive(run.job, news.getJobJson().toByteArray());
      runs.put(news.getRunId(), run);
      forgetDraftsOf(run.job);
    } else if (Set.of("completed", "failed", "stopped").contains(news.getState())) {
      ended(news.getRunId(), news.getState(), "");
      try {
        if (approvals != null) {
          approvals.forgetUnread(Digest.of(news.getJobDigest().toByteArray()).hex());
        }
      } catch (IOException e) {
        LOG.warn("run={} stays among the jobs that wait: {}", news.getRunId(), e.toString());
      }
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

  /** Calls a person once, however often the end is told. */
  public void ended(String run, String state, String reason) {
    if (TaskId.isRunId(run) && !ended.contains(run)) {
      ended.addFirst(run);
      if (ended.size() > MAX_RUNS) {
        ended.removeLast();
      }
      String name = run.replaceFirst("\\.[^.]*$", "");
      audit.event(
          state,
          name,
          "Job " + name + ": " + state + (reason.isEmpty() ? "" : " (" + reason + ")"));
    }
  }

  /** Returns why no steward could approve a job; or else lays it before him. */
  private Optional<String> receive(Digest digest, byte[] json) {
    try {
      JobSpec job = JobSpec.fromJson(json);
      Optional<String> objection = PolicyChecks.objectionToModel(policy, job);
      if (objection.isEmpty() && approvals != null && approvals.decision(digest.hex()).isEmpty()) {
        approvals.ask(job, digest.hex(), json);
        LOG.warn(
            "job={} waits for this site's steward: `tributary client explain {} --config FILE`",
            job.name(),
            job.name());
      }
      return objection;
    } catch (UserErrorException | IllegalArgumentException | ArithmeticException e) {
      return Optional.of(OneLine.of(e));
    } catch (IOException e) {
      LOG.error("a job cannot be kept for the steward: {}", e.toString());
      return Optional.of("this site cannot keep the job for its steward");
    }
  }

  /** What the steward says. */
  public Answer approval(Digest job) {
    return approvals == null
        ? new Answer(Verdict.VERDICT_AGREES, "")
        : approvals
            .decision(job.hex())
            .map(
                made ->
                    new Answer(
                        made.approved() ? Verdict.VERDICT_AGREES : Verdict.VERDICT_REFUSES,
                        (made.approved() ? "its steward has approved" : "its steward refuses")
                            + (made.reason() == null ? "" : ": " + made.reason())))
            .orElse(new Answer(Verdict.VERDICT_WAITS, "its steward has not decided yet"));
  }

  private Answer answer(Digest job, Optional<String> objection, boolean busy) {
    Answer answer =
        objection
            .map(why -> new Answer(Verdict.VERDICT_REFUSES, why))
            .orElseGet(() -> approval(job));
    return QuietHours.quietAt(policy, clock.instant())
        .filter(any -> answer.agrees() && !busy)
        .map(hours -> new Answer(Verdict.VERDICT_RESTS, "quiet hours, " + hours))
        .orElse(answer);
  }

  /** Why nothing is done for these very bytes now, if so. */
  public Optional<String> objection(byte[] json) {
    if (!isAsked()) {
      return Optional.empty();
    }
    Digest job = Digest.sha256(json);
    return Optional.of(answer(job, receive(job, json), false))
        .filter(answer -> !answer.agrees())
        .map(Answer::reason);
  }

  /** Tells what has changed. Quiet hours wait for the task at hand, if a run has one. */
  public void tell(String busyRun, Consumer<Envelope> send) {
    runs.forEach(
        (id, run) -> {
          Answer now = answer(run.job, run.objection, id.equals(busyRun));
          if (!now.equals(run.told)) {
            run.told = now;
            send.accept(ClientMessages.consent(id, now.verdict(), now.reason()));
          }
        });
  }

  /**
   * Whether the coordinator was told that this site is away for a run: then it repeats its offer
   * later.
   */
  public boolean isAwayFor(String id) {
    return runs.containsKey(id) && !runs.get(id).told.agrees();
  }

  /**
   * Counts work against the job's bounds, which a coordinator could else pass by asking for one
   * round again and again.
   */
  public <R> TaskExecutor.Work<R> metered(TaskOrder order, TaskExecutor.Work<R> work) {
    if (policy.maxRounds() == null && policy.maxBytes() == null && policy.maxHours() == null) {
      return work;
    }
    Path file = home.resolve("jobs").resolve(order.jobDigest().hex() + ".used");
    return control -> {
      Used before = used(file);
      long updates = before.updates() + (order.id().kind() == TaskId.Kind.TRAIN ? 1 : 0);
      PolicyChecks.objectionToUpdates(policy, order.terms().job(), updates)
          .ifPresent(
              why -> {
                throw new TaskRefusedException(why);
              });
      long began = clock.millis();
      LongSupplier millis = () -> before.millis() + Math.max(0, clock.millis() - began);
      TaskControl timed =
          new TaskControl() {
            @Override
            public void progress(long done, long total) {
              control.progress(done, total);
              checkNotCancelled();
            }

            @Override
            public void checkNotCancelled() {
              control.checkNotCancelled();
              if (policy.maxHours() != null
                  && millis.getAsLong() > policy.maxHours() * HOUR_MILLIS) {
                throw new TaskCancelledException("the task");
              }
            }
          };
      R result = null;
      try {
        result = work.run(timed);
        return result;
      } catch (TaskCancelledException e) {
        control.checkNotCancelled();
        throw policy.maxHours() == null
            ? e
            : new TaskRefusedException(
                "the job has used up this site's policy.max-hours of " + policy.maxHours(), e);
      } finally {
        DurableFiles.writeOwnerOnly(
            file,
            ConfigReader.toCanonicalJson(
                new Used(result == null ? before.updates() : updates, millis.getAsLong())));
      }
    };
  }

  private static Used used(Path file) throws IOException {
    if (Files.notExists(file)) {
      DurableFiles.createOwnerOnlyDirectories(file.getParent());
      SiteHome.requireRoom(file.getParent(), "counts", "*.used");
      return new Used(0, 0);
    }
    return ConfigReader.readJson(
        BoundedFile.read(file, ConfigReader.MAX_CONFIG_BYTES), Used.class, file.toString());
  }
}
