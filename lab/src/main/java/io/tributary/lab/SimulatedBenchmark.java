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
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Option;

/** Simulates one job many times, and prints a table of the results. */
abstract class SimulatedBenchmark extends Verb {
  @Option(
      names = "--job",
      description = "The job's YAML file. Default: examples/jobs/shakespeare.yaml.")
  private Path job;

  @Option(names = "--sites", description = "All of them train. Default: ${DEFAULT-VALUE}.")
  int sites;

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

  SimulatedBenchmark(int sites) {
    this.sites = sites;
  }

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
  abstract int bench(Path directory) throws IOException;

  /** One of them, as the user wants it. */
  final SimulationOptions options(double dropout, Long seed, Path directory) throws IOException {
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

  /** Runs one to its end; {@code what} it is stands in the error if it fails. */
  static SimulationResult run(SimulationOptions options, String what) throws IOException {
    SimulationResult result = Simulation.run(options, SimulationListener.SILENT);
    if (!result.isCompleted()) {
      throw new UserErrorException(
          UserErrorException.Kind.FAILED,
          "with %s the job %s: %s".formatted(what, result.outcome(), result.reason()));
    }
    return result;
  }

  /**
   * Prints the table.
   *
   * @param file for its rows; null: none
   */
  final int conclude(List<String> markdown, Path file, String csv) throws IOException {
    out().println();
    markdown.forEach(out()::println);
    if (file != null) {
      Files.writeString(file, csv);
    }
    return 0;
  }
}
