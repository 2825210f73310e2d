package io.tributary.lab;

import io.tributary.cli.Distribution;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.usage.Require;
import io.tributary.lab.bench.RecoveryBenchmark;
import io.tributary.simulation.Launcher;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench recovery}. */
@Command(
    name = "recovery",
    description = "Kill a coordinator with committed updates, and time until it serves again.",
    footer = {"", "Example:", "  tributary bench recovery --parameters 22000000 --updates 20"})
final class BenchRecoveryCommand extends Benchmark {
  @Option(names = "--parameters", description = "Of the model. Default: ${DEFAULT-VALUE}.")
  private long parameters = 22_000_000;

  @Option(names = "--updates", description = "Committed ones. Default: ${DEFAULT-VALUE}.")
  private int updates = 20;

  @Override
  public Integer call() throws Exception {
    Require.range("--parameters", parameters, 1, 100_000_000);
    Require.range("--updates", updates, 1, 1000);
    Launcher launcher =
        new Launcher(List.of(Distribution.path().resolve("bin").resolve("tributary").toString()));
    RecoveryBenchmark.Result result;
    try (ScratchDirectory directory = ScratchDirectory.create("bench")) {
      result = RecoveryBenchmark.run(directory.path(), launcher, parameters, updates);
    }
    return print(
        result,
        out ->
            out.printf(
                Locale.ROOT,
                "model %.1f MB, %d committed updates: serving again %.2f s after the start; reading"
                    + " and hashing the %.0f MB of spools once takes %.2f s; beyond that %.2f s%n",
                result.modelBytes() / 1e6,
                result.updates(),
                result.servingSeconds(),
                result.spoolBytes() / 1e6,
                result.rereadSeconds(),
                result.beyondRereadSeconds()));
  }
}
