package io.tributary.lab;

import io.tributary.simulation.virtual.SimulationResult;
import java.io.IOException;
import java.io.PrintWriter;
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
final class BenchDropoutCommand extends SimulatedBenchmark {
  @Option(names = "--dropouts", split = ",", description = "Probabilities. Default: 0,0.1,0.3,0.5.")
  private List<Double> dropouts = List.of(0.0, 0.1, 0.3, 0.5);

  @Option(names = "--seeds", split = ",", description = "Default: 1,2.")
  private List<Long> seeds = List.of(1L, 2L);

  @Option(names = "--csv", description = "A file for the rows, one a simulation.")
  private Path csv;

  BenchDropoutCommand() {
    super(20);
  }

  @Override
  int bench(Path directory) throws IOException {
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
    return conclude(table.markdown(), csv, table.csv());
  }
}
