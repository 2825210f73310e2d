package io.tributary.coordinator.views;

import io.tributary.common.program.Trait;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.job.JobMasks;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.AnswerRow;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.round.Attendance;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Who takes part in a job, by the ledger.
 *
 * @param taking the sites that have accepted; once the job has ended, those that contributed
 * @param missing the other sites that the job was for, each with the reason
 */
public record JobSites(List<String> taking, SortedMap<String, String> missing) {
  public static JobSites of(Ledger ledger, JobRow job) {
    // A job that has ended before any work was done blames no site that had accepted it.
    boolean ended =
        job.state() == JobState.COMPLETED
            || (job.state().isEnded() && !ledger.contributors(job.runId()).isEmpty());
    SortedSet<String> taking = new TreeSet<>();
    SortedMap<String, String> missing = new TreeMap<>();
    for (AnswerRow answer : ledger.answers(job.runId())) {
      String site = answer.site().value();
      switch (answer.kind()) {
        case NONE ->
            missing.put(
                site,
                job.state().isEnded()
                    ? "it was not connected, or never answered"
                    : "no answer yet");
        case DECLINED, UNDECIDED, RESTING -> missing.put(site, answer.reason());
        case ACCEPTED -> {
          if (ended) {
            missing.put(
                site,
                cameAfterMasks(ledger, job, answer.site())
                    ? "it came after the first masked total, so the fit left it out, and only a later job can take it"
                    : "it accepted, but was away, late or not drawn in every round");
          } else {
            taking.add(site);
          }
        }
      }
    }
    if (ended) {
      ledger.contributors(job.runId()).forEach(site -> taking.add(site.value()));
    }
    if (ended && job.spec().rounds() == 0) { // its one evaluation is all its work
      for (RoundRecord record : JobViews.records(ledger, job)) {
        for (RoundRecord.SiteLoss site : record.heldOut().sites()) {
          if (site.counts()) {
            taking.add(site.site());
          } else {
            missing.put(site.site(), Objects.toString(site.reason(), site.state()));
          }
        }
      }
    }
    missing.keySet().removeAll(taking);
    return new JobSites(List.copyOf(taking), missing);
  }

  /** Says which sites of an ended job took no part, if there are any. */
  public Optional<String> absence() {
    return missing.isEmpty()
        ? Optional.empty()
        : Optional.of("Took no part: " + Attendance.listed(missing));
  }

  private static boolean cameAfterMasks(Ledger ledger, JobRow job, SiteName site) {
    return JobMasks.members(ledger, job).filter(members -> members.row(site).isEmpty()).isPresent()
        && Trait.SINGLE_PASS.holdsFor(job.spec())
        && Trait.POOLED_HEAD.holdsFor(job.spec());
  }
}
