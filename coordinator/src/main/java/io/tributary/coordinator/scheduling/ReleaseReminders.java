package io.tributary.coordinator.scheduling;

import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.PrivateReleases;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.coordinator.views.JobViews;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Tells a site that connects what it has sent in each private job, so that it notices a spend file
 * from a backup. Confined to the owner's thread.
 */
final class ReleaseReminders {
  /** Of all messages to one site: more would overrun what a connection may queue. */
  private static final int MOST_BYTES = 2 << 20;

  private final Ledger ledger;
  private final Map<String, Run> runs = new LinkedHashMap<>();
  private int jobs; // so many of the ledger's were looked at

  /** The rounds in which one site has sent something. */
  private static final class Rounds {
    final BitSet updated = new BitSet();
    final BitSet evaluated = new BitSet();
  }

  /** What the records of a private job say so far. */
  private static final class Run {
    final Map<String, Rounds> sites = new HashMap<>();
    final Map<String, Integer> firstRounds = new HashMap<>(); // by model: each is charged once
    int records;
    boolean ended;

    Rounds of(String site) {
      return sites.computeIfAbsent(site, any -> new Rounds());
    }
  }

  ReleaseReminders(Ledger ledger) {
    this.ledger = ledger;
  }

  /** One message for each of the newest private jobs in which the site has taken part. */
  List<Envelope> of(SiteName site) {
    if (ledger.countJobs(JobState.ALL) != jobs) {
      List<JobRow> all = ledger.jobs();
      all.stream()
          .skip(jobs)
          .filter(job -> job.spec().protectsRecords())
          .forEach(job -> runs.put(job.runId(), new Run()));
      jobs = all.size();
    }
    List<Envelope> messages = new ArrayList<>();
    runs.forEach((id, run) -> {
      if (!run.ended) {
        follow(ledger.job(id).orElseThrow(), run);
      }
      Rounds sent = run.sites.get(site.value());
      if (sent != null) {
        PrivateReleases.Builder releases =
            PrivateReleases.newBuilder()
                .setFirstEntry(ledger.log(id, 0, 1).get(0))
                .setJobJson(ledger.job(id).orElseThrow().jobJson())
                .setUpdates(sent.updated.cardinality())
                .setEvaluations(sent.evaluated.cardinality())
                .setLastRound(Math.max(sent.updated.length(), sent.evaluated.length()) - 1)
                .setEnded(run.ended);
        ledger
            .upload(id, sent.updated.length() - 1, site)
            .map(UploadRow::receipt)
            .ifPresent(releases::setReceipt);
        messages.add(Envelope.newBuilder().setPrivateReleases(releases).build());
      }
    });
    int first = messages.size();
    for (long bytes = 0; first > 0 && bytes < MOST_BYTES; first--) {
      bytes += messages.get(first - 1).getSerializedSize();
    }
    return messages.subList(first, messages.size());
  }

  private void follow(JobRow job, Run run) {
    for (RoundRecord record : JobViews.records(ledger, job, run.records)) {
      run.records++;
      uploads(job, run, record.round());
      if (record.heldOut() != null) {
        int round = run.firstRounds.computeIfAbsent(record.modelDigest(), any -> record.round());
        record.heldOut().sites().stream()
            .filter(site -> site.loss() != null)
            .forEach(site -> run.of(site.site()).evaluated.set(round));
      }
    }
    int head = ledger.head(job.runId()).map(ModelRow::round).orElse(0);
    uploads(job, run, head); // these two may have no record yet
    uploads(job, run, head + 1);
    run.ended = job.state().isEnded();
  }

  private void uploads(JobRow job, Run run, int round) {
    ledger
        .uploads(job.runId(), round)
        .forEach(upload -> run.of(upload.site().value()).updated.set(round));
  }
}
