package io.tributary.cli.job;

import io.tributary.cli.progress.Screen;
import io.tributary.common.config.OneLine;
import io.tributary.common.history.Verdict;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Scores;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.measures.Measure;
import io.tributary.common.measures.ScoreWords;
import io.tributary.common.measures.Scored;
import io.tributary.coordinator.job.BestRound;
import io.tributary.coordinator.job.JobNote;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.results.ComparisonResult;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.results.Round;
import io.tributary.coordinator.results.RoundsTable;
import io.tributary.coordinator.results.RunResult;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The last lines of a run, before {@link NextSteps}: its result, and then each warning once. */
@NullMarked
public final class RunEnding {
  private static final int MAX_REPEATED = 5;

  /** A warning that is longer has a list of names. */
  private static final int MAX_WATCHED_CHARACTERS = 400;

  private final List<String> results = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();
  private final Set<String> warnings = new LinkedHashSet<>();
  private final Set<String> told = new LinkedHashSet<>();

  /** Says how the job has ended. */
  public void outcome(String job, String outcome, int rounds, @Nullable String reason) {
    String after = rounds == 0 ? "" : " after " + rounds + (rounds == 1 ? " round" : " rounds");
    result("job " + job + " " + outcome + after + (reason == null ? "" : " (" + reason + ")"));
  }

  /** Says how good the job's model is. */
  public void scores(RunResult run) {
    if (run.conclusion().filter(RoundRecord.Conclusion::fails).isPresent()) {
      return; // the outcome has said why, and the job has no model of its own
    }
    JobSpec job = run.job();
    String data =
        job.evaluatesOnTest() ? "test" : job.protectsRecords() ? "capped validation" : "validation";
    Scored after = run.after();
    if (run.hasScores() && run.kept().isPresent() && after.reason() == null) {
      result(
          data
              + " loss (lower is better): "
              + run.before()
                  .map(Round::all)
                  .filter(before -> before.reason() == null)
                  .map(before -> loss(before) + " before, " + loss(after) + " after")
                  .orElse(loss(after)));
    }
    run.conclusion()
        .filter(end -> end.verdict() == Verdict.UNCLEAR && !Measure.isNoisy(job))
        .ifPresent(end -> result("verdict: " + end.verdict().text()));
    if (after.scores() != null) {
      verdict(data, job, after.scores()).forEach(this::result);
    }
  }

  /** Returns the verdict on some data, and below it the figures that bear it out. */
  public static List<String> verdict(String data, JobSpec job, Scores scores) {
    return (data + ": " + ScoreWords.lines(job, scores)).lines().toList();
  }

  /** Says how good the model is at the sites that only validate: at all of them, then at each. */
  public void externalValidation(JobSpec trained, JobDetails validation) {
    JobSpec job = ValidationJob.planned(trained);
    Round round = RunResult.of(job, validation).kept().orElse(null);
    if (round == null || round.all().reason() != null) {
      warning("the external validation has no scores: " + validation.job().reason());
      return;
    }
    Map<String, Scored> sites = round.bySite();
    result(
        "external validation at %s: %s"
            .formatted(round.scoredSites(validation.job()).names(), scored(job, round.all())));
    sites.forEach((site, own) -> {
      if (own.examples() == null) {
        warning(site + " did not validate: " + own.reason());
      } else if (sites.size() > 1) {
        result("  " + site + ": " + scored(job, own));
      }
    });
    round.answerShares().ifPresent(shares -> shares.warnings().forEach(this::warning));
    if (job.protectsRecords()) {
      result("  " + round.privateRemark());
    }
  }

  /** Says which model is better, and what qualifies that. */
  public void comparison(ComparisonResult found) {
    found.findings().forEach(this::result);
    found.warnings().forEach(this::warning);
  }

  private static String scored(JobSpec job, Scored scored) {
    return "%d %s, loss %s%s%s"
        .formatted(
            scored.examples(),
            ScoreWords.unit(job),
            loss(scored),
            scored.scores() == null
                ? mainScore(job, scored)
                : "; " + ScoreWords.sentence(job, scored.scores()),
            RoundsTable.counts(job, scored, "; "));
  }

  private static String mainScore(JobSpec job, Scored scored) {
    return Measure.columns(job).stream()
        .flatMap(measure ->
            scored.get(measure).map(value -> "; " + measure.head(job) + " " + value).stream())
        .collect(Collectors.joining());
  }

  private static String loss(Scored scored) {
    return scored.loss() == null ? "hidden by noise" : RoundsTable.number(scored.loss(), 4);
  }

  public void add(List<JobNote> more) {
    for (JobNote note : more) {
      switch (note.kind()) {
        case WARNING -> warning(note.text());
        case RESULT -> note.text().lines().forEach(this::result);
        case PLAN -> note(note.text());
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
    print(out, results, warning -> OneLine.of(warning, MAX_WATCHED_CHARACTERS));
    if (!notes.isEmpty()) {
      out.println("For notes on how to read this, see " + elsewhere + ".");
    }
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
