package io.tributary.coordinator.scheduling;

import com.google.protobuf.ByteString;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.job.JobClasses;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.v1.JobRemark;
import io.tributary.common.wire.v1.Verdict;
import io.tributary.coordinator.job.RoundPlans;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.round.Attendance;
import io.tributary.coordinator.store.StoredRemarks;
import io.tributary.coordinator.views.JobHistories;
import io.tributary.coordinator.views.JobSites;
import java.nio.file.Path;
import java.time.Clock;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the withdrawals and the labels that sites send. A site repeats them on each connection.
 * Confined to the owner's thread.
 */
final class SiteRemarks {
  private static final Logger LOG = LoggerFactory.getLogger(SiteRemarks.class);

  /** A site that keeps changing its word stops costing writes and events. */
  private static final int MAX_CHANGES = 256;

  private final Ledger ledger;
  private final StoredRemarks stored;
  private final JobHistories histories;
  private final KeptModels kept;
  private final Supplier<Audit> audit;
  private final Clock clock;
  private final Map<SiteName, Integer> changes = new HashMap<>();

  SiteRemarks(Path home, Ledger ledger, Supplier<Audit> audit, Clock clock) {
    this.ledger = ledger;
    this.stored = new StoredRemarks(home);
    this.histories = new JobHistories(ledger, home);
    this.kept = new KeptModels(home, ledger);
    this.audit = audit;
    this.clock = clock;
  }

  void heard(SiteName site, List<JobRemark> remarks) {
    Map<ByteString, JobRemark> byJob = new HashMap<>();
    remarks.forEach(remark -> byJob.put(remark.getJobDigest(), remark));
    for (JobRow job : remarks.isEmpty() ? List.<JobRow>of() : ledger.jobs()) {
      JobRemark remark = byJob.get(job.jobDigest().toProto());
      try {
        if (remark != null && ValidationJob.trainsAt(job.spec(), site.value())) {
          take(site, job, remark);
        }
      } catch (UserErrorException e) {
        LOG.error(
            "job={} site={} its withdrawal or labels are not kept: {}",
            job.name(),
            site,
            e.getMessage());
      }
    }
  }

  private void take(SiteName site, JobRow job, JobRemark said) {
    StoredRemarks.Remark before =
        stored.of(job.runId()).getOrDefault(site.value(), StoredRemarks.Remark.NONE);
    String withdrawn = said.getVerdict() == Verdict.VERDICT_AGREES ? null : before.withdrawn();
    if (withdrawn == null && said.getVerdict() == Verdict.VERDICT_REFUSES && hasSent(site, job)) {
      withdrawn = clock.instant().atOffset(ZoneOffset.UTC).toLocalDate().toString();
    }
    List<String> labels = said.getLabelsList().stream().filter(JobClasses::canBeClass).toList();
    StoredRemarks.Remark now =
        new StoredRemarks.Remark(
            withdrawn,
            labels.isEmpty() ? before.labels() : labels,
            before.mixesSeeds() || said.getMixesSeeds());
    if (now.equals(before) || changes.merge(site, 1, Integer::sum) > MAX_CHANGES) {
      return;
    }
    stored.keep(job.runId(), site.value(), now);
    if (!now.labels().equals(before.labels())) {
      audit
          .get()
          .note(
              "site " + site,
              "sent-labels",
              "run",
              job.runId(),
              "site",
              site.value(),
              "labels",
              labels.size());
      audit
          .get()
          .event(
              "labels",
              job.name(),
              "Job %s lacks labels of site %s. `tributary job show %1$s` names them."
                  .formatted(job.name(), site));
    }
    if (!Objects.equals(withdrawn, before.withdrawn())) {
      tell(site, job, withdrawn != null, OneLine.of(said.getReason()));
    }
  }

  /** An update of the open round counts too, since it may still be aggregated. */
  private boolean hasSent(SiteName site, JobRow job) {
    int open = ledger.head(job.runId()).map(ModelRow::round).orElse(0) + 1;
    return ledger.contributors(job.runId()).contains(site)
        || RoundPlans.sitesOf(ledger, job, open).contains(site)
        || (job.state().isEnded() && JobSites.of(ledger, job).taking().contains(site.value()));
  }

  private void tell(SiteName site, JobRow job, boolean withdraws, String reason) {
    List<JobRow> affected =
        ledger.jobs().stream().filter(other -> holds(other, job, site)).toList();
    affected.forEach(kept::update);
    // A person who is limited to the job's study reads this line too.
    String ofStudy =
        affected.stream()
            .filter(other -> Objects.equals(other.spec().study(), job.spec().study()))
            .map(JobRow::name)
            .collect(Collectors.joining(", "));
    audit
        .get()
        .note(
            "site " + site,
            withdraws ? "withdrew" : "approved-again",
            "run",
            job.runId(),
            "site",
            site.value(),
            "reason",
            reason,
            "models",
            ofStudy);
    if (withdraws) {
      String news =
          "Site %s has withdrawn its approval of job %s. %s Its reason: %s"
              .formatted(
                  site,
                  job.name(),
                  affected.isEmpty()
                      ? "No model holds its data from that job."
                      : "Its data is in the models of "
                          + Attendance.names(affected.stream().map(JobRow::name).toList())
                          + ".",
                  reason);
      LOG.warn("{}", news);
      audit.get().event("withdrawn", job.name(), news);
    } else {
      audit
          .get()
          .event(
              "reapproved",
              job.name(),
              "Site %s has approved job %s again, which ends its withdrawal."
                  .formatted(site, job.name()));
    }
  }

  /**
   * Whether a job's model holds what a site gave to that job or an earlier one. A damaged history
   * may.
   */
  private boolean holds(JobRow later, JobRow job, SiteName site) {
    try {
      Optional<ModelHistory> history =
          later.runId().equals(job.runId())
              ? histories.current(job).map(HistoryFile::history)
              : Optional.of(histories.startOf(later));
      return history.stream()
          .flatMap(known -> known.jobs().stream())
          .filter(each -> job.runId().equals(each.run()))
          .anyMatch(each ->
              each.sites() == null
                  || each.sites().rounds() == null
                  || each.sites().rounds().containsKey(site.value()));
    } catch (UserErrorException e) {
      return true;
    }
  }
}
