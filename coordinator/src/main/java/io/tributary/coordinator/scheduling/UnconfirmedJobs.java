package io.tributary.coordinator.scheduling;

import io.tributary.common.config.OneLine;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.ledger.AnswerRow;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.ModelRow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds back the unfinished jobs of a backup until a site has shown that it knows no more than the
 * backup. Otherwise the first start could sign a log entry that the lost coordinator has signed
 * already: it needs no site to begin a job, or to publish a round whose updates it has.
 *
 * <p>A backup has an empty file {@code restore/unconfirmed/RUN} for each such job. Confined to the
 * owner's thread.
 */
public final class UnconfirmedJobs {
  private static final Logger LOG = LoggerFactory.getLogger(UnconfirmedJobs.class);

  private final Path home;
  private final Ledger ledger;
  private final Set<SiteName> early = new HashSet<>(); // connected before the jobs were started
  private boolean started;
  private final Set<String> held = new HashSet<>();

  public UnconfirmedJobs(Path home, Ledger ledger) {
    this.home = home;
    this.ledger = ledger;
  }

  /** Marks the unfinished jobs in a backup. */
  public void markAll() throws IOException {
    for (JobRow job : ledger.jobs(JobState.LIVE, Integer.MAX_VALUE)) {
      DurableFiles.createOwnerOnlyDirectories(mark(job).getParent());
      DurableFiles.writeOwnerOnly(mark(job), new byte[0]);
    }
  }

  /** At a start, puts the marked jobs back into the queue. */
  public void holdBack() {
    for (JobRow job : ledger.jobs(JobState.LIVE, Integer.MAX_VALUE)) {
      if (Files.exists(mark(job))) {
        held.add(job.runId());
        if (!job.state().isPaused()) {
          List<String> sites = witnesses(job);
          String reason =
              "restored from a backup: it goes on when %s has connected and confirmed the backup, or by `tributary job resume`"
                  .formatted(
                      sites.isEmpty()
                          ? "a site"
                          : OneLine.of("one of " + String.join(", ", sites)));
          ledger.setJobState(job.runId(), JobState.QUEUED, reason);
          LOG.info("job={} {}", job.name(), reason);
        }
      }
    }
    started = true;
    early.forEach(this::confirmBy);
  }

  public boolean holds(JobRow job) {
    return held.contains(job.runId());
  }

  /** A site has shown nothing that the ledger lacks. Returns whether that frees a job. */
  public boolean confirmBy(SiteName site) {
    if (!started) {
      early.add(site);
    }
    int before = held.size();
    for (String runId : List.copyOf(held)) {
      JobRow job = ledger.job(runId).orElseThrow();
      List<String> sites = witnesses(job);
      if (sites.isEmpty() || sites.contains(site.value())) {
        release(job);
      }
    }
    return held.size() < before;
  }

  /** Lets a job go on, if it was held back. */
  public void release(JobRow job) {
    if (!held.remove(job.runId())) {
      return;
    }
    if (job.state() == JobState.QUEUED) {
      ledger.setJobState(job.runId(), JobState.QUEUED, "");
    }
    try {
      Files.deleteIfExists(mark(job));
    } catch (IOException e) {
      LOG.warn("job={} will wait for a site at the next start too: {}", job.name(), OneLine.of(e));
    }
  }

  /**
   * The sites of its newest round, or else those that have accepted it, or else those that it
   * names. If there are none, any site will do.
   */
  private List<String> witnesses(JobRow job) {
    int round = ledger.head(job.runId()).map(ModelRow::round).orElse(0);
    return ledger
        .attempt(job.runId(), round + 1)
        .or(() -> ledger.attempt(job.runId(), round))
        .map(attempt -> attempt.tasks().stream().map(task -> task.site().value()).toList())
        .orElseGet(() -> {
          List<String> accepted =
              ledger.answers(job.runId()).stream()
                  .filter(answer -> answer.kind() == AnswerRow.Kind.ACCEPTED)
                  .map(answer -> answer.site().value())
                  .toList();
          return accepted.isEmpty() ? job.spec().namedSites() : accepted;
        });
  }

  private Path mark(JobRow job) {
    return home.resolve("restore/unconfirmed").resolve(job.runId());
  }
}
