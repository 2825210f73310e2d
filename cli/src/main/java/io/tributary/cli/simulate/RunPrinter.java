package io.tributary.cli.simulate;

import io.tributary.cli.job.RunEnding;
import io.tributary.cli.progress.Counted;
import io.tributary.cli.progress.LiveLine;
import io.tributary.cli.progress.Screen;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.tables.Table;
import io.tributary.common.config.OneLine;
import io.tributary.common.history.DpSgd;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.history.ModelPrivacy;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Scores;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.measures.ScoreWords;
import io.tributary.common.model.TuningRules;
import io.tributary.common.page.Sheet;
import io.tributary.common.program.Trait;
import io.tributary.common.stated.JobMethod;
import io.tributary.coordinator.results.ComparisonResult;
import io.tributary.coordinator.results.RoundsTable;
import io.tributary.simulation.run.RunListener;
import io.tributary.simulation.run.RunOutcome;
import io.tributary.simulation.run.Workers;
import io.tributary.simulation.virtual.SimulatedData;
import io.tributary.simulation.virtual.SimulationListener;
import io.tributary.simulation.virtual.SimulationOptions;
import io.tributary.simulation.virtual.SimulationResult;
import io.tributary.simulation.virtual.TableRows;
import io.tributary.simulation.virtual.TextRecords;
import io.tributary.training.scoring.ScoringProgress;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Tells the user how one simulation goes. */
final class RunPrinter implements RunListener {
  private final PrintWriter out;
  private final PrintWriter err;
  private final RunEnding ending = new RunEnding();
  private SimulationDisplay display; // null until it begins

  RunPrinter(PrintWriter out, PrintWriter err) {
    this.out = Screen.wrapping(out);
    this.err = err;
  }

  @Override
  public void note(String text) {
    err.println(text);
  }

  @Override
  public void warning(String text) {
    if (ending.isNews(text)) {
      err.println("warning: " + text);
    }
  }

  @Override
  public Table read(DataSource source) {
    LiveLine.show("reading " + Path.of(source.path()).getFileName());
    return RunListener.super.read(source);
  }

  @Override
  public SimulationListener begins(SimulationOptions options) {
    JobSpec job = options.job();
    if (job.data().features() != null
        && options.data() instanceof TableRows rows
        && job.data().features().stream().anyMatch(each -> each.name().equals(rows.siteColumn()))) {
      warning(
          "the column %s names the sites and is a feature too, so every prediction will need it. For a model that serves other sites, remove it from data.features"
              .formatted(OneLine.of(rows.siteColumn())));
    }
    JobMethod.name(job).ifPresent(name -> out.println("The method is " + name + "."));
    String unit =
        options.data() instanceof TextRecords texts && texts.areConversations()
            ? "conversations"
            : options.data().unit();
    display =
        new SimulationDisplay(
            out,
            job.rounds() * share(options),
            unit,
            job,
            Screen.isNarrowerThan(SimulationDisplay.WIDEST_ROW));
    if (job.finetunesOnImages()
        && !Trait.ENCODES_RECORDS.holdsFor(job)
        && job.data().augment() == null
        && job.model().tuning().kind() == TuningRules.Kind.HEAD_ONLY) {
      display.encodesOnce();
    }
    LiveLine.show(display);
    return display;
  }

  @Override
  public ScoringProgress scoring() {
    Counted shown = new Counted();
    LiveLine.show(shown);
    return shown::at;
  }

  /**
   * Prints how the run was made, then its tables, and last its result and its warnings.
   *
   * @param reported whether a report holds the caveats
   */
  void conclude(RunOutcome outcome, Path test, boolean reported) {
    SimulationResult result = outcome.result();
    JobSpec job = outcome.options().job();
    display.conclude(result);
    details(outcome, reported && Screen.isWatched()).forEach(out::println);
    if (outcome.comparison() != null) {
      out.printf("%n%s%n", outcome.comparison().text());
    }
    outcome.analysis().ifPresent(report -> out.printf("%n%s%n", report.text()));

    Optional<ComparisonResult> compared = outcome.modelComparison();
    compared.ifPresent(found -> out.print("\n" + new Sheet(found.tables()).terminal()));
    ending.outcome(job.name(), result.outcome(), result.rounds(), result.reason());
    if (!job.method().isAnalysis()) {
      display.addTo(ending, result);
    }
    if (outcome.test() != null && !job.evaluatesOnTest()) {
      Scores scores = outcome.test().scores();
      ending.result(
          String.format(
              Locale.ROOT,
              "%s: loss %.4f%s%s",
              test,
              outcome.test().loss(),
              RoundsTable.counts(job, outcome.test().scored(), "; "),
              scores == null ? "" : "; " + ScoreWords.sentence(job, scores)));
    }
    if (outcome.externalValidation() != null) {
      ending.externalValidation(job, outcome.externalValidation());
    }
    compared.ifPresent(ending::comparison);
    if (job.compare() == null) {
      ending.result(outcome.realSites().text());
    }
    if (reported) {
      ending.print(out, "the report");
    } else {
      ending.print(out);
    }
  }

  private static List<String> privacyInBrief(ModelHistory history) {
    ModelPrivacy privacy = history.privacy();
    return List.of(
        privacy.status() == ModelPrivacy.Status.PRIVATE
            ? "private: %s for each record. The report says more, also on its limits."
                .formatted(DpSgd.text(privacy.epsilon(), privacy.delta()))
            : OneLine.of(privacy.line(), Integer.MAX_VALUE));
  }

  private static List<String> details(RunOutcome outcome, boolean brief) {
    List<String> lines = new ArrayList<>();
    SimulationOptions options = outcome.options();
    outcome
        .computation()
        .ifPresent(
            backend -> lines.add("The steps were computed by the back end " + backend + "."));
    if (outcome.backend().isPresent() && Workers.recompute(options.job())) {
      lines.add(
          "The activations did not fit into memory, so each step computed them again. That changes"
              + " only the time.");
    }
    if (options.job().compare() == null
        && !(options.data() instanceof SimulatedData.Texts)
        && share(options) < 1) {
      lines.add(
          "Each round trained at %s of %s sites; --cohort %2$s takes all."
              .formatted(options.job().round().cohort(), trainingSites(options)));
    }
    outcome
        .history()
        .filter(known -> known.jobs().size() > 1 || options.job().protectsRecords())
        .ifPresent(known -> lines.addAll(brief ? privacyInBrief(known) : known.lines()));
    return lines;
  }

  /** The share of the sites that a round selects. */
  private static double share(SimulationOptions options) {
    return (double) Math.min(options.job().round().selectedSites(), trainingSites(options))
        / trainingSites(options);
  }

  private static int trainingSites(SimulationOptions options) {
    if (options.job().sites() != null) {
      return options.job().sites().size();
    }
    return options.sites() - ValidationJob.sites(options.job()).size();
  }
}
