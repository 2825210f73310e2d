package io.tributary.cli.simulate;

import io.tributary.simulation.run.RunListener;
import io.tributary.simulation.run.Scenario;
import io.tributary.simulation.run.ScenarioRun;
import io.tributary.simulation.virtual.SimulationOptions;
import java.io.IOException;
import java.nio.file.Path;

/**
 * What a command line asks of a simulation on running text; null where it leaves the choice.
 *
 * @param job the job's file
 * @param data a file or directory of texts; null for the plays
 * @param threads that each virtual site trains with
 */
public record SimulationRequest(
    Path job,
    Path data,
    int sites,
    String partition,
    double dropout,
    Long seed,
    Integer rounds,
    Integer cohort,
    Integer quorum,
    Integer workers,
    int threads) {

  /** Reads the files and checks everything together, for a simulation that lives in {@code out}. */
  public SimulationOptions resolve(Path out) throws IOException {
    Scenario scenario =
        new Scenario()
            .data(data)
            .builtIn(new Plays())
            .sites(sites)
            .partition(partition)
            .dropout(dropout)
            .seed(seed)
            .rounds(rounds)
            .cohort(cohort)
            .quorum(quorum)
            .threads(threads);
    return new ScenarioRun(scenario, job, RunListener.SILENT).onRunningText(out, workers);
  }
}
