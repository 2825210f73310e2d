package io.tributary.lab;

import io.tributary.cli.Distribution;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.usage.Require;
import io.tributary.lab.swarm.Median;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench start}. */
@Command(
    name = "start",
    description = "Time a small command from outside; with --other by turns with another build's.",
    footer = {
      "",
      "Examples:",
      "  tributary bench start --other ../old/cli/target/tributary",
      "  tributary bench start --command \"job list --config coordinator.yaml\""
    })
final class BenchStartCommand extends Benchmark {
  @Option(names = "--command", description = "Its words. Default: ${DEFAULT-VALUE}.")
  private String command = "job --help";

  @Option(names = "--other", description = "The directory of another build's distribution.")
  private Path other;

  @Option(names = "--times", description = "How often each. Default: ${DEFAULT-VALUE}.")
  private int times = 15;

  /**
   * What is printed for machines.
   *
   * @param millis of each run of this distribution
   * @param medianMillis by distribution, this one first
   * @param ratio of the first to the second; null when there is none
   */
  private record Result(
      String command, List<Double> millis, Map<String, Double> medianMillis, Double ratio) {}

  @Override
  public Integer call() throws IOException, InterruptedException {
    Require.range("--times", times, 1, 1000);
    List<Path> distributions = new ArrayList<>(List.of(Distribution.path()));
    if (other != null) {
      distributions.add(other);
    }
    double[][] millis = new double[distributions.size()][times];
    for (int time = -1; time < times; time++) { // the first fills the system's file cache
      for (int i = 0; i < millis.length; i++) {
        millis[i][Math.max(0, time)] = run(distributions.get(i));
      }
    }
    Map<String, Double> medians = new LinkedHashMap<>();
    for (int i = 0; i < millis.length; i++) {
      medians.put(distributions.get(i).toString(), Median.of(millis[i]));
    }
    Double ratio = other == null ? null : Median.of(millis[0]) / Median.of(millis[1]);
    return print(
        new Result(command, Arrays.stream(millis[0]).boxed().toList(), medians, ratio),
        out -> {
          out.printf("%s, median of %d, lower is better%n", command, times);
          medians.forEach(
              (path, median) -> out.printf(Locale.ROOT, "%6.0f ms  %s%n", median, path));
          if (ratio != null) {
            out.printf(Locale.ROOT, "%6.2f times the other%n", ratio);
          }
        });
  }

  private double run(Path distribution) throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(List.of(command.trim().split(" +", -1)));
    words.add(0, distribution.resolve("bin").resolve("tributary").toString());
    long start = System.nanoTime();
    int exitCode =
        new ProcessBuilder(words)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start()
            .waitFor();
    double millis = (System.nanoTime() - start) / 1e6;
    if (exitCode != 0) {
      throw new UserErrorException(
          UserErrorException.Kind.FAILED,
          String.join(" ", words) + " ended with " + exitCode + ": only what works is timed");
    }
    return millis;
  }
}
