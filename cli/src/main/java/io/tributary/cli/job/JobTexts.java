package io.tributary.cli.job;

import io.tributary.cli.progress.JobLine;
import io.tributary.common.config.OneLine;
import io.tributary.common.exchange.Exchanges;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.Scores;
import io.tributary.common.job.internal.ScoreWords;
import io.tributary.common.job.internal.ShownState;
import io.tributary.common.job.internal.ValidationJob;
import io.tributary.common.page.Sheet;
import io.tributary.common.time.Durations;
import io.tributary.common.wire.SiteCheck;
import io.tributary.coordinator.JobDetails;
import io.tributary.coordinator.JobView;
import io.tributary.coordinator.internal.scheduling.Membership;
import io.tributary.coordinator.internal.views.ExternalValidation;
import io.tributary.coordinator.internal.views.JobResults;
import io.tributary.coordinator.internal.views.JobViews;
import io.tributary.coordinator.internal.views.ScoredSites;
import io.tributary.coordinator.internal.views.ShownLoss;
import io.tributary.coordinator.internal.views.SiteShares;
import io.tributary.coordinator.job.AnswerShares;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.PrivateResults;
import io.tributary.coordinator.job.RoundRecord;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Jobs as {@code tributary job} prints them for people. */
final class JobTexts {
  private static final int MOST_DROPPED = 5;

  private JobTexts() {}

  /** One job in a line. */
  static void line(PrintWriter out, JobView job) {
    out.printf(
        Locale.ROOT,
        "job %s: %s%s, %s rounds%n",
        job.job(),
        JobViews.stateName(job),
        job.reason() == null ? "" : " (" + job.reason() + ")",
        job.progress());
  }

  /** All jobs, one a line. */
  static void table(PrintWriter out, List<JobView> jobs) {
    boolean hasStudies = jobs.stream().anyMatch(job -> job.study() != null);
    String row = "%-24s %-10s %11s  %-24s " + (hasStudies ? "%-16s " : "%.0s") + "%s%n";
    out.printf(Locale.ROOT, row, "job", "state", "rounds", "since", "study", "");
    for (JobView job : jobs) {
      out.printf(
          Locale.ROOT,
          row,
          job.job(),
          JobViews.stateName(job),
          job.progress(),
          job.submittedAt(),
          job.study() == null ? "-" : job.study(),
          job.reason() == null ? "" : job.reason());
    }
  }

  /** One job in full. */
  static void details(PrintWriter out, JobDetails details, JobSpec spec) {
    JobView job = details.job();
    out.printf(
        Locale.ROOT,
        "run %s, submitted %s%s%n",
        job.runId(),
        job.submittedAt(),
        job.submittedBy() == null ? "" : " by " + job.submittedBy());
    if (JobResults.isDeleted(job)) {
      out.printf("model %s, whose files were deleted%n", job.modelDigest());
    } else if (job.modelDigest() != null) {
      out.printf("model %s in %s%n", job.modelDigest(), job.modelDirectory());
    }
    status(out, details, spec, job.modelDigest());
    missing(out, job);
  }

  /** Prints each site's rounds and its share of the weight. */
  static void contributors(PrintWriter out, JobDetails job, JobSpec spec) {
    if (job.contributors().isEmpty()) {
      return;
    }
    String row = "%-24s %11s %16s  %s%n";
    out.printf("%n%s%n", SiteShares.legend(spec));
    out.printf(row, SiteShares.heads().toArray());
    job.contributors().forEach(site -> out.printf(row, SiteShares.cells(site).toArray()));
  }

  /** Prints the scores of the sites that only validate, or why there are none. */
  static void externalValidation(PrintWriter out, JobDetails job, JobSpec spec) {
    if (spec.validationSites() == null) {
      return;
    }
    out.printf("%n%s%n", ExternalValidation.TITLE);
    JobDetails validation = job.externalValidation();
    if (validation == null) {
      out.println(ExternalValidation.whyNone(spec, job.job()));
      return;
    }
    JobSpec scoring = ValidationJob.planned(spec);
    out.println(ExternalValidation.legend(spec));
    status(out, validation, scoring, validation.job().modelDigest());
    missing(out, validation.job());
    if (scoring.protectsRecords()) {
      validation.status().history().stream()
          .findFirst()
          .ifPresent(record -> out.println(PrivateResults.remark(scoring, Optional.of(record))));
    }
  }

  /** Names the sites of a job that the coordinator has never heard of. */
  static void unknownSites(PrintWriter out, JobView job) {
    Membership.strangersOf(job).forEach((site, why) -> out.printf("warning: %s: %s%n", site, why));
  }

  /** The job's sites that take no part, or took none. */
  static void missing(PrintWriter out, JobView job) {
    // A job that has failed for lack of sites names them in its reason.
    if (job.missingSites() != null
        && !(JobViews.state(job) == ShownState.FAILED && job.waitsForSites() != null)) {
      out.printf(
          "%n%s%n",
          JobViews.state(job) == ShownState.COMPLETED
              ? "Sites that took no part:"
              : "Missing sites:");
      job.missingSites().forEach((site, why) -> out.printf("  %s: %s%n", site, OneLine.of(why)));
    }
  }

  /** The sites that an attempt lost, with their reasons. */
  private static void dropped(PrintWriter out, RoundRecord record) {
    var dropped = record.sites().stream().filter(site -> site.state().equals("dropped")).toList();
    dropped.stream()
        .limit(MOST_DROPPED)
        .forEach(site -> out.printf("      %s dropped: %s%n", site.site(), site.reason()));
    if (dropped.size() > MOST_DROPPED) {
      out.printf(
          Locale.ROOT, "      and %d more: see --output json%n", dropped.size() - MOST_DROPPED);
    }
  }

  /** Prints a job's rounds, sites and losses, and the scores of one model at every site. */
  static void status(PrintWriter out, JobDetails job, JobSpec spec, String modelDigest) {
    Objective objective = spec.objective();
    JobStatus status = job.status();
    boolean waits = JobViews.state(job.job()) == ShownState.WAITING;
    out.printf(
        Locale.ROOT,
        "job %s: %s%s, round %d of %s%d%s, %s%n",
        status.job(),
        waits ? ShownState.WAITING : status.state(),
        status.reason() == null ? "" : " (" + status.reason() + ")",
        status.round(),
        objective == Objective.ANALYSIS ? "at most " : "",
        status.rounds(),
        waits || status.phase() == null
            ? ""
            : status.headExchange() != null
                ? " (solving the head, exchange " + status.headExchange() + ")"
                : " (" + status.phase() + ")",
        Durations.ofSeconds(status.seconds()));
    if (status.waiting() != null) {
      out.printf(
          "It %s, for another %s at most.%n",
          JobLine.waits(status.waiting()),
          Durations.roughly(status.waiting().millisLeft() / 1_000));
    }
    job.notes().forEach(note -> out.println(OneLine.ofEach(note)));
    if (JobViews.state(job.job()) == ShownState.RUNNING) {
      JobLine.timeLeft(status)
          .ifPresent(time -> out.println("Its rounds end in about " + time + "."));
    }
    out.printf(Locale.ROOT, "%n%-24s %-10s %-12s %s%n", "site", "connected", "task", "");
    for (JobStatus.Site site : status.sites()) {
      out.printf(
          Locale.ROOT,
          "%-24s %-10s %-12s %s%n",
          site.site(),
          site.connected() ? "yes" : "no",
          taskState(site),
          detail(site));
    }
    if (objective == Objective.ANALYSIS) {
      return; // its rounds have no loss
    }
    RoundRecord.HeldOut first =
        status.history().isEmpty() ? null : status.history().get(0).heldOut();
    if (first != null && first.statistics() != null) {
      out.print("\n" + first.statisticsText());
      return;
    }
    if (status.history().isEmpty()) {
      return;
    }
    out.printf("%nThe loss is measured on the sites' validation data. Lower is better.%n");
    out.printf(
        Locale.ROOT, "%5s %-9s %12s %8s  %s%n", "round", "outcome", "loss", "of sites", "model");
    for (RoundRecord record : status.history()) {
      Double loss = ShownLoss.of(spec, record);
      out.printf(
          Locale.ROOT,
          "%5d %-9s %12s %8s  %s%n",
          record.round(),
          record.outcome(),
          loss == null ? "-" : String.format(Locale.ROOT, "%.3f", loss),
          record.heldOut() == null ? "-" : answered(ScoredSites.of(job.job(), record.heldOut())),
          record.modelDigest() == null ? "-" : record.modelDigest());
      dropped(out, record);
      if (loss == null && record.heldOut() != null) {
        out.printf(
            "      %s%n", Objects.toString(record.heldOut().whyNoLoss(), "noise hides the loss"));
        if (status.rounds() == 0) {
          record
              .heldOut()
              .sites()
              .forEach(
                  site ->
                      out.printf(
                          "      %s: %s%n",
                          site.site(), Objects.toString(site.reason(), site.state())));
        }
      }
    }
    status.history().stream().reduce((earlier, later) -> later).stream()
        .flatMap(last -> last.sites().stream())
        .filter(site -> site.state().equals("refused"))
        .forEach(site -> out.printf("%s refused: %s%n", site.site(), site.reason()));
    scores(out, job.job(), spec, status.history(), modelDigest);
    shown(
            status.history().stream()
                .filter(
                    record ->
                        record.heldOut() != null
                            && record.heldOut().loss() != null
                            && !record.heldOut().sites().isEmpty())
                .toList(),
            modelDigest)
        .ifPresent(
            record ->
                out.printf(
                    "The scores of round %s cover the validation data of %s.%n",
                    record.round(), ScoredSites.of(job.job(), record.heldOut()).names()));
    shown(
            status.history().stream().filter(record -> record.heldOut() != null).toList(),
            modelDigest)
        .ifPresent(record -> answers(out, record));
  }

  private static void answers(PrintWriter out, RoundRecord record) {
    AnswerShares.of(record.heldOut())
        .ifPresent(
            shares ->
                out.printf(
                    "%nThe model of round %s has an answer accuracy of %s.%n%n%s%n",
                    record.round(),
                    shares.pooled(),
                    new Sheet(shares.sections()).terminal().stripTrailing()));
  }

  /** Returns the record of a model, or else the newest one. */
  private static Optional<RoundRecord> shown(List<RoundRecord> records, String modelDigest) {
    return records.stream()
        .filter(record -> Objects.equals(record.modelDigest(), modelDigest))
        .reduce((earlier, later) -> later)
        .or(() -> records.stream().reduce((earlier, later) -> later));
  }

  /** Says how many of the job's sites reported the validation loss. */
  private static String answered(ScoredSites sites) {
    return sites.covered().size() + "/" + sites.total();
  }

  /** JSON keeps the ledger's own words. */
  private static String taskState(JobStatus.Site site) {
    return switch (site.state()) {
      case "durable" -> "received";
      case "folded" -> "aggregated";
      default -> site.state();
    };
  }

  private static String detail(JobStatus.Site site) {
    String progress = site.total() == null ? "" : site.done() + " of " + site.total();
    return site.reason() == null ? progress : (progress + "  " + site.reason()).strip();
  }

  /** The scores of every round, and those of one model at every site. */
  private static void scores(
      PrintWriter out, JobView job, JobSpec spec, List<RoundRecord> history, String modelDigest) {
    List<RoundRecord> scored =
        history.stream()
            .filter(record -> record.heldOut() != null && record.heldOut().scores() != null)
            .toList();
    if (scored.isEmpty()) {
      return;
    }
    RoundRecord shown = shown(scored, modelDigest).orElseThrow();
    Scores all = shown.heldOut().scores();
    String heads = all.heads();
    out.printf(
        "%n%s%n%5s%s%n",
        "validation: "
            + (ScoreWords.countsTokens(spec)
                ? "higher is better; this is token accuracy, which counts no whole answers"
                : all.legend()),
        "round",
        heads);
    scored.forEach(
        record ->
            out.printf(
                "%5s%s%s%n",
                record.round(),
                Scores.cells(record.heldOut().scores()),
                record.outcome().equals(Exchanges.SOLVED) ? "  solved head" : ""));
    out.printf(
        "%n%-24s %9s %9s%s%s%n",
        "model of round " + shown.round(),
        ScoreWords.unit(spec),
        "loss",
        heads,
        intervals(all, "accuracy 95% CI", "AUC 95% CI"));
    for (RoundRecord.SiteLoss site : shown.heldOut().sites()) {
      if (site.loss() == null) {
        out.printf("%-24s %s%n", site.site(), site.reason());
      } else {
        out.printf(
            Locale.ROOT,
            "%-24s %9d %9.3f%s%n",
            site.site(),
            site.exampleCount(),
            site.loss(),
            Scores.cells(site.scores())
                + (site.scores() == null
                    ? ""
                    : intervals(
                        all, site.scores().accuracyInterval(), site.scores().aucInterval())));
      }
    }
    out.println(
        (shown.heldOut().sites().isEmpty()
                ? "the test data"
                : ScoredSites.of(job, shown.heldOut()).count())
            + ": "
            + ScoreWords.sentence(spec, all));
  }

  /** The cells of those intervals that the scores of all sites have. */
  private static String intervals(Scores all, Object accuracy, Object auc) {
    return (all.accuracyInterval() == null
            ? ""
            : "  %15s".formatted(Objects.toString(accuracy, "-")))
        + (all.aucInterval() == null ? "" : "  %15s".formatted(Objects.toString(auc, "-")));
  }

  /** What each site has answered to a check. */
  static void checks(
      PrintWriter out, Map<String, SiteCheck> checks, List<String> undecided, boolean records) {
    String row = "%-20s %-11s %11s  %-24s %s%n";
    out.printf(
        row,
        "site",
        "takes part",
        records ? "records" : "usable rows",
        "missing columns",
        "unknown values");
    checks.forEach(
        (site, check) -> {
          out.printf(
              row,
              site,
              check.refusal() == null ? "yes" : undecided.contains(site) ? "not yet" : "no",
              check.usableRows() == null ? "-" : SiteCheck.shown(check.usableRows()),
              listed(check.missingColumns()),
              counted(check.unknownValues()));
          if (check.refusal() != null) {
            out.println("    " + check.refusal());
          } else if (check.usableRows() == null) {
            out.println(
                "    it gives no count of rows, as is usual under secure aggregation (a site of the first 0.1.0 does not check its data at all)");
          }
          if (!check.unseenValues().isEmpty()) {
            out.println("    unseen values that count as other: " + counted(check.unseenValues()));
          }
          if (!check.filledValues().isEmpty()) {
            out.println("    missing values that are filled: " + counted(check.filledValues()));
          }
          if (!check.otherUnits().isEmpty()) {
            out.println(
                "    warning: mostly outside of the job's range, perhaps in another unit: "
                    + listed(check.otherUnits()));
          }
        });
  }

  private static String counted(Map<String, Long> columns) {
    return listed(
        columns.entrySet().stream()
            .map(column -> column.getKey() + " (" + SiteCheck.shown(column.getValue()) + ")")
            .toList());
  }

  private static String listed(List<String> names) {
    return names.isEmpty() ? "-" : String.join(", ", names);
  }
}
