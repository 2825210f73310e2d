package io.tributary.cli.job;

import io.tributary.cli.progress.JobLine;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.ComparisonJob;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.ShownState;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.page.Sheet;
import io.tributary.common.time.Durations;
import io.tributary.common.wire.SiteCheck;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.results.Round;
import io.tributary.coordinator.results.RunResult;
import io.tributary.coordinator.scheduling.Membership;
import io.tributary.coordinator.views.ExternalValidation;
import io.tributary.coordinator.views.JobResults;
import io.tributary.coordinator.views.JobViews;
import io.tributary.coordinator.views.SiteShares;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Jobs as {@code tributary job} prints them for people. */
final class JobTexts {
  private JobTexts() {}

  /** One job in a line. */
  static void line(PrintWriter out, JobView job) {
    out.printf(
        Locale.ROOT,
        "job %s: %s%s%s%n",
        job.job(),
        JobViews.stateName(job),
        job.reason() == null ? "" : " (" + job.reason() + ")",
        job.rounds() == 0 ? "" : ", " + job.progress() + " rounds");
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
    } else if (job.modelDigest() != null && spec.compare() == null) {
      out.printf("model %s in %s%n", job.modelDigest(), job.modelDirectory());
    }
    status(out, details, spec);
    missing(out, job);
  }

  /** Prints each site's rounds and its share of the weight. */
  static void contributors(PrintWriter out, JobDetails job, JobSpec spec) {
    if (job.contributors().isEmpty()) {
      return;
    }
    if (job.contributors().stream()
        .allMatch(site -> site.weightShare() == null && site.missedRounds() == null)) {
      out.printf(
          "%nThese sites contributed, and none missed a round: %s.%n",
          job.contributors().stream()
              .map(JobDetails.Contributor::site)
              .collect(Collectors.joining(", ")));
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
    status(out, validation, scoring);
    missing(out, validation.job());
    if (scoring.protectsRecords()) {
      RunResult.of(scoring, validation).rounds().stream()
          .findFirst()
          .map(Round::privateRemark)
          .ifPresent(out::println);
    }
  }

  /** Prints the tables of a job's comparison, or where the one that follows it stands. */
  static void comparison(PrintWriter out, JobDetails job, JobSpec spec) {
    if (job.modelComparison() != null) {
      out.print("\n" + new Sheet(job.modelComparison().tables()).terminal());
    } else if (spec.compareAfter() != null && JobViews.state(job.job()) == ShownState.COMPLETED) {
      out.printf(
          "%nIts comparison with the model that it continued has no result: `tributary job show %s` says why.%n",
          ComparisonJob.nameAfter(spec));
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

  /** Prints a job's rounds, sites and losses, and the scores of one model at every site. */
  static void status(PrintWriter out, JobDetails job, JobSpec spec) {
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
                ? " (fitting the head, exchange " + status.headExchange() + ")"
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
    tasks(out, job);
    if (objective == Objective.ANALYSIS || objective == Objective.COMPARISON) {
      return; // its rounds have no loss
    }
    Optional<RunResult.Answered> statistics = RunResult.of(spec, job).statistics();
    if (statistics.isPresent()) {
      out.print("\n" + statistics.get().text());
    } else if (!status.history().isEmpty()) {
      new RoundTexts(out, job, spec).print();
    }
  }

  /** Once a job has completed, only a site with a reason has a task worth telling. */
  private static void tasks(PrintWriter out, JobDetails job) {
    List<JobStatus.Site> sites = job.status().sites();
    if (JobViews.state(job.job()) == ShownState.COMPLETED
        && sites.stream().allMatch(site -> site.reason() == null)) {
      return;
    }
    String row = "%-24s %-10s %-12s %s%n";
    out.println();
    out.printf(row, "site", "connected", "task", "");
    for (JobStatus.Site site : sites) {
      out.printf(row, site.site(), site.connected() ? "yes" : "no", taskState(site), detail(site));
    }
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
    checks.forEach((site, check) -> {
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
            "    it gives no count of rows, as is usual under secure aggregation or with policy.statistics: false");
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
