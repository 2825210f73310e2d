package io.tributary.lab;

import io.tributary.cli.Distribution;
import io.tributary.cli.Verb;
import io.tributary.cli.simulate.Plays;
import io.tributary.common.config.ThreadsVariable;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.simulation.run.RunListener;
import io.tributary.simulation.run.Scenario;
import io.tributary.simulation.run.ScenarioRun;
import io.tributary.simulation.virtual.Simulation;
import io.tributary.simulation.virtual.SimulationListener;
import io.tributary.simulation.virtual.SimulationOptions;
import io.tributary.simulation.virtual.SimulationResult;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench dropout}: what is lost when sites go away, as a table. */
@Command(
    name = "dropout",
    description =
        "Simulate a job under several dropouts and seeds, and print validation loss against dropout"
            + " as a Markdown table.",
    footer = {
      "",
      "Examples:",
      "  tributary bench dropout",
      "  tributary bench dropout --sites 50 --dropouts 0,0.2,0.8 --seeds 1,2,3 \\",
      "    --csv dropout.csv"
    })
final class BenchDropoutCommand extends Verb {
  @Option(
      names = "--job",
      description = "The job's YAML file. Default: examples/jobs/shakespeare.yaml.")
  private Path job;

  @Option(names = "--sites", description = "All of them train. Default: ${DEFAULT-VALUE}.")
  private int sites = 20;

  @Option(names = "--partition", description = "As of simulate. Default: ${DEFAULT-VALUE}.")
  private String partition = "iid";

  @Option(names = "--data", description = "As of simulate. Default: three plays.")
  private Path data;

  @Option(names = "--rounds", description = "How many. Default: the job's.")
  private Integer rounds;

  @Option(names = "--workers", description = "As of simulate. Default: the machine's cores.")
  private Integer workers;

  @Option(
      names = "--out",
      description =
          "A new directory for all simulations; the same command goes on from what is there."
              + " Default: a temporary one, deleted at the end.")
  private Path out;

  @Option(names = "--dropouts", split = ",", description = "Probabilities. Default: 0,0.1,0.3,0.5.")
  private List<Double> dropouts = List.of(0.0, 0.1, 0.3, 0.5);

  @Option(names = "--seeds", split = ",", description = "Default: 1,2.")
  private List<Long> seeds = List.of(1L, 2L);

  @Option(names = "--csv", description = "A file for the rows, one a simulation.")
  private Path csv;

  @Override
  public Integer call() throws IOException {
    if (out != null) {
      return bench(out);
    }
    try (ScratchDirectory scratch = ScratchDirectory.create("bench")) {
      return bench(scratch.path());
    }
  }

  /** Runs all simulations, each in a directory of its own below this one. */
  private int bench(Path directory) throws IOException {
    PrintWriter out = out();
    DropoutTable table = new DropoutTable();
    for (double dropout : dropouts) {
      for (long seed : seeds) {
        Path own = directory.resolve("dropout-" + dropout + "-seed-" + seed);
        SimulationResult result =
            run(options(dropout, seed, own), "--dropouts " + dropout + " and seed " + seed);
        table.add(result);
        out.printf(
            Locale.ROOT,
            "dropout %.2f, seed %d: loss %.4f, %.0f s%n",
            dropout,
            seed,
            result.finalLoss(),
            result.wallSeconds());
      }
    }
    out.println();
    table.markdown().forEach(out::println);
    if (csv != null) {
      Files.writeString(csv, table.csv());
    }
    return 0;
  }

  private SimulationOptions options(double dropout, long seed, Path directory) throws IOException {
    Path file = job != null ? job : Distribution.path().resolve("examples/jobs/shakespeare.yaml");
    Scenario scenario =
        new Scenario()
            .data(data)
            .builtIn(new Plays())
            .sites(sites)
            .partition(partition)
            .dropout(dropout)
            .seed(seed)
            .rounds(rounds)
            .cohort(sites)
            .threads(ThreadsVariable.read().orElse(1));
    return new ScenarioRun(scenario, file, RunListener.SILENT).onRunningText(directory, workers);
  }

  /** Runs a simulation to its end; {@code what} it is stands in the error if it fails. */
  private static SimulationResult run(SimulationOptions options, String what) throws IOException {
    SimulationResult result = Simulation.run(options, SimulationListener.SILENT);
    if (!result.isCompleted()) {
      throw new UserErrorException(
          UserErrorException.Kind.FAILED,
          "with %s the job %s: %s".formatted(what, result.outcome(), result.reason()));
    }
    return result;
  }
}
