package io.tributary.lab;

import io.tributary.common.model.TransformerConfig;
import io.tributary.common.usage.Require;
import io.tributary.lab.bench.SteadyBenchmark;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench steady}. */
@Command(
    name = "steady",
    description = "Train for many steps and watch whether resident memory grows.",
    footer = {"", "Example:", "  tributary bench steady --preset moe-tiny --steps 1000"})
final class BenchSteadyCommand extends Benchmark {
  private static final int MAX_COUNT = 100_000;

  @Option(names = "--preset", description = "Model. Default: ${DEFAULT-VALUE}.")
  private String preset = "gpt-tiny";

  @Option(names = "--batch", description = "Sequences a step. Default: ${DEFAULT-VALUE}.")
  private int batch = 16;

  @Option(names = "--threads", description = "Of the maths library. Default: ${DEFAULT-VALUE}.")
  private int threads = 1;

  @Option(
      names = "--steps",
      description = "Steps after a warm-up of 200. Default: ${DEFAULT-VALUE}.")
  private int steps = 1000;

  @Override
  public Integer call() throws Exception {
    TransformerConfig config = Require.checked(() -> TransformerConfig.preset(preset));
    Require.range("--batch", batch, 1, MAX_COUNT);
    Require.range("--threads", threads, 1, MAX_COUNT);
    Require.range("--steps", steps, 1, MAX_COUNT);
    SteadyBenchmark.Result result =
        Require.checked(() -> SteadyBenchmark.run(config, batch, threads, steps));
    return print(
        result,
        out ->
            out.printf(
                Locale.ROOT,
                "%s, %d steps after the warm-up: resident %.1f MB before, %.1f MB at most (%+.1f"
                    + " %%), %.1f MB after; loss %.3f to %.3f (lower is better)%n",
                preset,
                result.steps(),
                result.residentBytesBefore() / 1e6,
                result.residentBytesMost() / 1e6,
                result.growth() * 100,
                result.residentBytesAfter() / 1e6,
                result.firstLoss(),
                result.lastLoss()));
  }
}
