package io.tributary.cli.job;

import io.tributary.common.config.OneLine;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Scores;
import io.tributary.common.job.internal.ScoreWords;
import io.tributary.common.job.internal.ValidationJob;
import io.tributary.coordinator.JobDetails;
import io.tributary.coordinator.internal.views.ScoredSites;
import io.tributary.coordinator.internal.views.ShownLoss;
import io.tributary.coordinator.job.AnswerShares;
import io.tributary.coordinator.job.BestRound;
import io.tributary.coordinator.job.PrivateResults;
import io.tributary.coordinator.job.RoundRecord;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The last lines of a run, before {@link NextSteps}: its result, and then each warning once. */
@NullMarked
public final class RunEnding {
  private static final int MAX_REPEATED = 5;

  private final List<String> results = new ArrayList<>();
  private final Set<String> warnings = new LinkedHashSet<>();
  private final Set<String> told = new LinkedHashSet<>();

  /** Says how the job has ended. */
  public void outcome(String job, String outcome, int rounds, @Nullable String reason) {
    String after = rounds == 0 ? "" : " after " + rounds + (rounds == 1 ? " round" : " rounds");
    result("job " + job + " " + outcome + after + (reason == null ? "" : " (" + reason + ")"));
  }

  /** Says how good the model is, by the scores that this job has. */
  public void scores(
      JobSpec job, @Nullable Double before, @Nullable Double after, @Nullable Scores scores) {
    String data =
        job.evaluatesOnTest() ? "test" : job.protectsRecords() ? "capped validation" : "validation";
    if (after != null && job.analysis() == null && !job.asksStatistics()) {
      result(
          "%s loss (lower is better): %s"
              .formatted(
                  data,
                  before == null || job.rounds() == 0
                      ? loss(job, after)
                      : loss(job, before) + " before, " + loss(job, after) + " after"));
    }
    if (scores != null) {
      result(data + ": " + ScoreWords.sentence(job, scores));
    }
  }

  /** Says how good the model is at the sites that only validate: at all of them, then at each. */
  public void externalValidation(JobSpec trained, JobDetails validation) {
    JobSpec job = ValidationJob.planned(trained);
    Optional<RoundRecord> record = validation.status().history().stream().findFirst();
    RoundRecord.HeldOut all = record.map(RoundRecord::heldOut).orElse(null);
    if (all == null || all.loss() == null) {
      warning("the external validation has no scores: " + validation.job().reason());
      return;
    }
    result(
        "external validation at %s: %s"
            .formatted(
                ScoredSites.of(validation.job(), all).names(),
                scored(job, all.exampleCount(), all.loss(), all.scores())
                    + AnswerShares.of(all)
                        .map(shares -> "; answer accuracy " + shares.pooled())
                        .orElse("")));
    for (RoundRecord.SiteLoss site : all.sites()) {
      if (site.loss() == null) {
        warning(site.site() + " did not validate: " + site.reason());
      } else if (all.sites().size() > 1) {
        result(
            "  %s: %s"
                .formatted(
                    site.site(),
                    scored(job, site.exampleCount(), site.loss(), site.scores())
                        + AnswerShares.after("; ", site.rightAnswers())));
      }
    }
    AnswerShares.of(all).ifPresent(shares -> shares.warnings().forEach(this::warning));
    if (job.protectsRecords()) {
      result("  " + PrivateResults.remark(job, record));
    }
  }

  private static String scored(JobSpec job, long examples, double loss, @Nullable Scores scores) {
    return "%d %s, loss %s%s"
        .formatted(
            examples,
            ScoreWords.unit(job),
            loss(job, loss),
            scores == null ? "" : "; " + ScoreWords.sentence(job, scores));
  }

  private static String loss(JobSpec job, double loss) {
    return ShownLoss.of(job, loss) == null
        ? "hidden by noise"
        : String.format(Locale.ROOT, "%.4f", loss);
  }

  /** Takes the remark of a job's summary, in which each warning has a line. */
  public void remark(@Nullable String remark) {
    for (String line : Objects.toString(remark, "").lines().toList()) {
      if (line.startsWith(BestRound.WARNING)) {
        warning(line.substring(BestRound.WARNING.length()));
      } else {
        result(line);
      }
    }
  }

  public void result(String line) {
    results.add(line);
  }

  public void warning(String text) {
    warnings.add(text);
  }

  /**
   * Notes a warning that is printed before the run, while the user can still stop it. The rounds
   * then push it off the screen, so the ending has it too.
   *
   * @return whether it is new
   */
  public boolean isNews(String warning) {
    return told.add(warning);
  }

  public void print(PrintWriter out) {
    List<String> lines = new ArrayList<>(results);
    Stream.concat(told.stream().limit(MAX_REPEATED), warnings.stream())
        .distinct()
        .forEach(warning -> lines.add(BestRound.WARNING + warning));
    if (told.size() > MAX_REPEATED) {
      lines.add("More warnings stand further up.");
    }
    if (!lines.isEmpty()) {
      out.println();
    }
    lines.forEach(line -> out.println(OneLine.ofEach(line)));
  }
}
