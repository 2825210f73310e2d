package io.tributary.cli.job;

import io.tributary.cli.progress.Screen;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Scores;
import io.tributary.common.measures.Measure;
import io.tributary.common.measures.Measured;
import io.tributary.common.measures.ScoreWords;
import io.tributary.common.measures.Scored;
import io.tributary.common.page.Sheet;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.results.Round;
import io.tributary.coordinator.results.RoundsTable;
import io.tributary.coordinator.results.RunResult;
import io.tributary.coordinator.results.ScoredSites;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** A job's rounds and the scores of its model, as {@code tributary job} prints them. */
@NullMarked
final class RoundTexts {
  private static final int MOST_DROPPED = 5;

  private final PrintWriter out;
  private final JobView job;
  private final JobSpec spec;
  private final RunResult result;

  RoundTexts(PrintWriter out, JobDetails details, JobSpec spec) {
    this.out = out;
    this.job = details.job();
    this.spec = spec;
    this.result = RunResult.of(spec, details);
  }

  /** Prints each round's loss and scores, and then those of the job's model at every site. */
  void print() {
    Optional<Round> scored =
        result
            .with(all -> all.scores() != null)
            .or(() -> result.kept().filter(Round::hasMainScores));
    rounds(scored.map(round -> round.all().scores()));
    result
        .rounds()
        .getLast()
        .sitesThatAre("refused")
        .forEach(site -> out.printf("%s refused: %s%n", site.site(), site.reason()));
    scored.ifPresent(this::sites);
    result
        .with(all -> all.reason() == null)
        .filter(round -> !round.bySite().isEmpty())
        .ifPresent(round -> coverage(round, scored.isPresent()));
    result.with(any -> true).ifPresent(this::answers);
  }

  private void rounds(Optional<Scores> scores) {
    out.printf("%nThe loss is measured on the sites' validation data. Lower is better.%n");
    scores.ifPresent(of ->
        out.println(
            "Scores: "
                + (ScoreWords.countsTokens(spec)
                    ? "higher is better; this is token accuracy, which counts no whole answers"
                    : of.legend())));
    boolean watched = Screen.isWatched();
    RoundsTable table =
        new RoundsTable(spec)
            .outcome(" %-9s")
            .loss(watched ? " %8s" : " %12s", 3)
            .add(watched ? "sites" : "of sites", watched ? " %5s" : " %8s", this::answered);
    if (scores.isPresent()) {
      table.scores();
    }
    if (!watched) { // the digests are for scripts; `log replay` and the JSON have them too
      table.add("model", "  %s", round -> Objects.toString(round.record().modelDigest(), "-"));
    }
    out.println(table.head());
    String lastReason = "";
    for (Round round : result.rounds()) {
      out.println(table.row(round));
      dropped(round.sitesThatAre("dropped"));
      if (round.isEvaluated()) {
        String reason =
            round.recorded().loss() == null
                ? Objects.toString(round.all().reason(), "noise hides the loss")
                : "";
        if (!reason.isEmpty() && !reason.equals(lastReason)) {
          whyNoLoss(round, reason);
        }
        lastReason = reason;
      }
    }
  }

  /** Says how many of the job's sites reported the validation loss. */
  private String answered(Round round) {
    return round.isEvaluated()
        ? round.scoredSites(job).covered().size() + "/" + round.scoredSites(job).total()
        : "-";
  }

  /** The sites that an attempt lost, with their reasons. */
  private void dropped(List<RoundRecord.Site> dropped) {
    dropped.stream()
        .limit(MOST_DROPPED)
        .forEach(site -> out.printf("      %s dropped: %s%n", site.site(), site.reason()));
    if (dropped.size() > MOST_DROPPED) {
      out.printf(
          Locale.ROOT, "      and %d more: see --output json%n", dropped.size() - MOST_DROPPED);
    }
  }

  private void whyNoLoss(Round round, String reason) {
    out.printf("      %s%n", reason);
    if (spec.rounds() == 0) {
      round
          .bySite()
          .forEach((site, own) ->
              out.printf("      %s: %s%n", site, Objects.toString(own.reason(), "reported")));
    }
  }

  /** The scores of one model at every site, and last the verdict on it. */
  private void sites(Round shown) {
    Map<String, Scored> sites = shown.bySite();
    String model = (Screen.isWatched() ? "round " : "model of round ") + shown.number();
    String row =
        "%-"
            + sites.keySet().stream().mapToInt(String::length).reduce(model.length(), Math::max)
            + "s %s%n";
    out.println();
    if (!sites.isEmpty()) {
      out.printf(
          row,
          model,
          "%9s %9s".formatted(ScoreWords.unit(spec), "loss")
              + RoundsTable.scoreHeads(spec)
              + intervals(shown, measure -> measure.head(spec) + " 95% CI"));
    }
    sites.forEach((site, own) ->
        out.printf(row, site, own.loss() == null ? own.reason() : cells(shown, own)));
    String scorers = sites.isEmpty() ? "the test data" : shown.scoredSites(job).count();
    Optional.ofNullable(shown.all().scores())
        .ifPresent(scores -> RunEnding.verdict(scorers, spec, scores).forEach(out::println));
  }

  private String cells(Round shown, Scored own) {
    return "%9s %9s".formatted(own.examples(), RoundsTable.number(own.loss(), 3))
        + (Measure.columns(spec).stream().allMatch(measure -> own.get(measure).isEmpty())
            ? ""
            : RoundsTable.scoreCells(spec, own)
                + intervals(
                    shown,
                    measure ->
                        own.get(measure)
                            .map(Measured::interval)
                            .map(Object::toString)
                            .orElse("-")));
  }

  /** The cells of those intervals that the scores of all sites have. A terminal is too narrow. */
  private String intervals(Round shown, Function<Measure, String> cell) {
    return Stream.of(Measure.ACCURACY, Measure.AUC)
        .filter(measure ->
            !Screen.isWatched() && shown.all().get(measure).map(Measured::interval).isPresent())
        .map(measure -> "  %15s".formatted(cell.apply(measure)))
        .collect(Collectors.joining());
  }

  /** A table that has a score for each of the job's sites needs no such sentence. */
  private void coverage(Round round, boolean hasTable) {
    ScoredSites sites = round.scoredSites(job);
    if (!hasTable || sites.covered().size() < sites.total()) {
      out.printf(
          "The scores of round %s cover the validation data of %s.%n",
          round.number(), sites.names());
    }
  }

  private void answers(Round round) {
    round
        .answerShares()
        .ifPresent(shares ->
            out.printf(
                "%nThe model of round %s has an answer accuracy %s %s.%n%n%s%n",
                round.number(),
                round.all().answers() == null ? "that is" : "of",
                shares.pooled(),
                new Sheet(shares.sections()).terminal().stripTrailing()));
  }
}
