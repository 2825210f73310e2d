package io.tributary.cli.job;

import io.tributary.cli.progress.Screen;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Scores;
import io.tributary.common.job.internal.ScoreWords;
import io.tributary.common.page.Sheet;
import io.tributary.coordinator.JobDetails;
import io.tributary.coordinator.JobView;
import io.tributary.coordinator.internal.views.ScoredSites;
import io.tributary.coordinator.internal.views.ShownLoss;
import io.tributary.coordinator.job.AnswerShares;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.job.ShownRound;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A job's rounds and the scores of its model, as {@code tributary job} prints them. */
@NullMarked
final class RoundTexts {
  private static final int MOST_DROPPED = 5;

  private final PrintWriter out;
  private final JobView job;
  private final JobSpec spec;
  private final List<RoundRecord> history;

  RoundTexts(PrintWriter out, JobDetails details, JobSpec spec) {
    this.out = out;
    this.job = details.job();
    this.spec = spec;
    this.history = details.status().history();
  }

  /** Prints each round's loss and scores, and then those of one model at every site. */
  void print(@Nullable String modelDigest) {
    Optional<RoundRecord> scored = shown(modelDigest, held -> held.scores() != null);
    rounds(scored.map(record -> record.heldOut().scores()));
    history.get(history.size() - 1).sites().stream()
        .filter(site -> site.state().equals("refused"))
        .forEach(site -> out.printf("%s refused: %s%n", site.site(), site.reason()));
    scored.ifPresent(this::sites);
    shown(modelDigest, held -> held.loss() != null && !held.sites().isEmpty())
        .ifPresent(record -> coverage(record, scored.isPresent()));
    shown(modelDigest, held -> true).ifPresent(this::answers);
  }

  private void rounds(Optional<Scores> scores) {
    out.printf("%nThe loss is measured on the sites' validation data. Lower is better.%n");
    scores.ifPresent(
        of ->
            out.println(
                "Scores: "
                    + (ScoreWords.countsTokens(spec)
                        ? "higher is better; this is token accuracy, which counts no whole answers"
                        : of.legend())));
    String heads = scores.map(Scores::heads).orElse("");
    // The digests are for scripts; `log replay` and the JSON have them too.
    boolean watched = Screen.isWatched();
    String row = watched ? "%5s %-9s %8s %5s%s%n" : "%5s %-9s %12s %8s%s  %s%n";
    out.printf(row, "round", "outcome", "loss", watched ? "sites" : "of sites", heads, "model");
    for (RoundRecord record : history) {
      RoundRecord.HeldOut held = record.heldOut();
      Double loss = ShownLoss.of(spec, record);
      String cells = Scores.cells(held == null ? null : held.scores());
      out.printf(
          row,
          ShownRound.of(spec, record.round(), record.outcome()),
          record.outcome(),
          loss == null ? "-" : String.format(Locale.ROOT, "%.3f", loss),
          held == null ? "-" : answered(ScoredSites.of(job, held)),
          cells + " ".repeat(Math.max(0, heads.length() - cells.length())),
          Objects.toString(record.modelDigest(), "-"));
      dropped(record);
      if (loss == null && held != null) {
        whyNoLoss(held);
      }
    }
  }

  /** Says how many of the job's sites reported the validation loss. */
  private static String answered(ScoredSites sites) {
    return sites.covered().size() + "/" + sites.total();
  }

  /** The sites that an attempt lost, with their reasons. */
  private void dropped(RoundRecord record) {
    var dropped = record.sites().stream().filter(site -> site.state().equals("dropped")).toList();
    dropped.stream()
        .limit(MOST_DROPPED)
        .forEach(site -> out.printf("      %s dropped: %s%n", site.site(), site.reason()));
    if (dropped.size() > MOST_DROPPED) {
      out.printf(
          Locale.ROOT, "      and %d more: see --output json%n", dropped.size() - MOST_DROPPED);
    }
  }

  private void whyNoLoss(RoundRecord.HeldOut held) {
    out.printf("      %s%n", Objects.toString(held.whyNoLoss(), "noise hides the loss"));
    if (spec.rounds() == 0) {
      for (RoundRecord.SiteLoss site : held.sites()) {
        out.printf("      %s: %s%n", site.site(), Objects.toString(site.reason(), site.state()));
      }
    }
  }

  /** The scores of one model at every site, and last the verdict on it. */
  private void sites(RoundRecord shown) {
    RoundRecord.HeldOut held = shown.heldOut();
    Scores all = held.scores();
    String model = (Screen.isWatched() ? "round " : "model of round ") + shown.round();
    String name =
        "%-"
            + held.sites().stream()
                .mapToInt(site -> site.site().length())
                .reduce(model.length(), Math::max)
            + "s";
    out.println();
    if (!held.sites().isEmpty()) {
      out.printf(
          name + " %9s %9s%s%s%n",
          model,
          ScoreWords.unit(spec),
          "loss",
          all.heads(),
          intervals(all, "accuracy 95% CI", "AUC 95% CI"));
    }
    for (RoundRecord.SiteLoss site : held.sites()) {
      Scores own = site.scores();
      if (site.loss() == null) {
        out.printf(name + " %s%n", site.site(), site.reason());
      } else {
        out.printf(
            Locale.ROOT,
            name + " %9d %9.3f%s%s%n",
            site.site(),
            site.exampleCount(),
            site.loss(),
            Scores.cells(own),
            own == null ? "" : intervals(all, own.accuracyInterval(), own.aucInterval()));
      }
    }
    String scorers = held.sites().isEmpty() ? "the test data" : ScoredSites.of(job, held).count();
    RunEnding.verdict(scorers, spec, all).forEach(out::println);
  }

  /** The cells of those intervals that the scores of all sites have. A terminal is too narrow. */
  private static String intervals(Scores all, @Nullable Object accuracy, @Nullable Object auc) {
    if (Screen.isWatched()) {
      return "";
    }
    return (all.accuracyInterval() == null
            ? ""
            : "  %15s".formatted(Objects.toString(accuracy, "-")))
        + (all.aucInterval() == null ? "" : "  %15s".formatted(Objects.toString(auc, "-")));
  }

  /** A table that has a score for each of the job's sites needs no such sentence. */
  private void coverage(RoundRecord record, boolean hasTable) {
    ScoredSites sites = ScoredSites.of(job, record.heldOut());
    if (!hasTable || sites.covered().size() < sites.total()) {
      out.printf(
          "The scores of round %s cover the validation data of %s.%n",
          record.round(), sites.names());
    }
  }

  private void answers(RoundRecord record) {
    AnswerShares.of(record.heldOut())
        .ifPresent(
            shares ->
                out.printf(
                    "%nThe model of round %s has an answer accuracy of %s.%n%n%s%n",
                    record.round(),
                    shares.pooled(),
                    new Sheet(shares.sections()).terminal().stripTrailing()));
  }

  /** Among the records with such an evaluation, returns that of a model, or else the newest. */
  private Optional<RoundRecord> shown(
      @Nullable String modelDigest, Predicate<RoundRecord.HeldOut> wanted) {
    List<RoundRecord> records =
        history.stream()
            .filter(record -> record.heldOut() != null && wanted.test(record.heldOut()))
            .toList();
    return records.stream()
        .filter(record -> Objects.equals(record.modelDigest(), modelDigest))
        .reduce((earlier, later) -> later)
        .or(() -> records.stream().reduce((earlier, later) -> later));
  }
}
