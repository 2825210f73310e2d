package io.tributary.cli.job;

import io.tributary.cli.progress.Screen;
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
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The last lines of a run, before {@link NextSteps}: its result, and then each warning once. */
@NullMarked
public final class RunEnding {
  private static final int MAX_REPEATED = 5;

  private static final int SHOWN_NAMES = 3;

  /** A list of eight names or more at the end of a warning. */
  private static final Pattern NAMES =
      Pattern.compile("(?<=: )((?:[^,:]++, ){7,}+[^,:]+?)(?: and (\\d+) more)?\\.$");

  private final List<String> results = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();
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
      verdict(data, job, scores).forEach(this::result);
    }
  }

  /** Returns the verdict on some data, and below it the figures that bear it out. */
  public static List<String> verdict(String data, JobSpec job, Scores scores) {
    return (data + ": " + ScoreWords.sentence(job, scores).replaceAll("; |, (?=AUC )", "\n  "))
        .lines()
        .toList();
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
      } else if (line.startsWith(BestRound.NOTE)) {
        note(line.substring(BestRound.NOTE.length()));
      } else {
        result(line);
      }
    }
  }

  public void result(String line) {
    results.add(line);
  }

  /** Takes a caveat that asks for no action. */
  public void note(String text) {
    notes.add(text);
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

  /** Prints all of it. */
  public void print(PrintWriter out) {
    print(out, Stream.concat(results.stream(), notes.stream()).toList(), warning -> warning);
  }

  /**
   * Prints all of it to a file or a pipe. A person at a terminal is spared the notes and long
   * lists.
   *
   * @param elsewhere what has these, such as "the report"
   */
  public void print(PrintWriter out, String elsewhere) {
    if (Screen.isWatched()) {
      printBriefly(out, elsewhere);
    } else {
      print(out);
    }
  }

  void printBriefly(PrintWriter out, String elsewhere) {
    print(out, results, RunEnding::withFewNames);
    if (!notes.isEmpty()) {
      out.println("For notes on how to read this, see " + elsewhere + ".");
    }
  }

  private static String withFewNames(String warning) {
    Matcher list = NAMES.matcher(warning);
    if (!list.find()) {
      return warning;
    }
    List<String> names = List.of(list.group(1).split(", ", -1));
    long unnamed = list.group(2) == null ? 0 : Long.parseLong(list.group(2));
    return "%s%s and %s more."
        .formatted(
            warning.substring(0, list.start()),
            String.join(", ", names.subList(0, SHOWN_NAMES)),
            names.size() - SHOWN_NAMES + unnamed);
  }

  private void print(PrintWriter out, List<String> first, UnaryOperator<String> shown) {
    List<String> lines = new ArrayList<>(first);
    Stream.concat(told.stream().limit(MAX_REPEATED), warnings.stream())
        .distinct()
        .forEach(warning -> lines.add(BestRound.WARNING + shown.apply(warning)));
    if (told.size() > MAX_REPEATED) {
      lines.add("More warnings stand further up.");
    }
    if (!lines.isEmpty()) {
      out.println();
    }
    lines.forEach(line -> out.println(OneLine.ofEach(line)));
  }
}
