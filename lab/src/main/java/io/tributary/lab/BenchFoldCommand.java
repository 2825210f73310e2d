package io.tributary.lab;

import io.tributary.common.algorithm.AggregationRefusedException;
import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.usage.Require;
import io.tributary.lab.bench.FoldBenchmark;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench fold}: aggregation rules beside this machine's memory. */
@Command(
    name = "fold",
    description =
        "Measure memory bandwidth, the weighted mean's share of it, and whole aggregations of every"
            + " aggregation rule. Krum takes 3 updates or more.",
    footer = {
      "",
      "Examples:",
      "  tributary bench fold",
      "  tributary bench fold --sites 32 --parameters 22000000 --rules median,krum \\",
      "    --repeats 1"
    })
final class BenchFoldCommand extends Benchmark {
  /** All of one run, as one JSON object. */
  record Result(
      int sites, int parameters, FoldBenchmark.Memory memory, List<FoldBenchmark.RuleRate> rules) {}

  @Option(names = "--sites", description = "Updates of an aggregation. Default: ${DEFAULT-VALUE}.")
  private int sites = 100;

  @Option(names = "--parameters", description = "Of the model. Default: ${DEFAULT-VALUE}.")
  private int parameters = 1_000_000;

  @Option(
      names = "--rules",
      split = ",",
      description = "As aggregation.rule of a job. Default: all of them.")
  private List<String> rules = AggregationRules.names();

  @Option(
      names = "--repeats",
      description = "Timed aggregations a rule. Default: ${DEFAULT-VALUE}.")
  private int repeats = 3;

  @Override
  public Integer call() throws IOException {
    Require.range("--sites", sites, 1, 2048);
    Require.range("--parameters", parameters, 1, FoldBenchmark.MAX_PARAMETERS);
    Require.range("--repeats", repeats, 1, 100);
    rules.forEach(this::requireApplicable);
    PrintWriter out = out();
    FoldBenchmark.Memory memory = FoldBenchmark.memory();
    if (!json()) {
      print(out, memory);
    }
    List<FoldBenchmark.RuleRate> rates = new ArrayList<>();
    try (ScratchDirectory directory = ScratchDirectory.create("bench")) {
      for (String rule : rules) {
        FoldBenchmark.RuleRate rate =
            FoldBenchmark.rule(
                directory.path(), FoldBenchmark.rules(rule, sites), sites, parameters, repeats);
        rates.add(rate);
        if (!json()) {
          out.printf(
              Locale.ROOT,
              "| %s | %.3f | %,.0f |%n",
              rate.rule(),
              rate.seconds(),
              rate.megabytesPerSecond());
        }
      }
    }
    return print(new Result(sites, parameters, memory, rates), text -> {}); // was printed above
  }

  private void requireApplicable(String rule) {
    requireKnown("--rules", rule, AggregationRules.names());
    try {
      int unusedTile = FoldBenchmark.rules(rule, sites).rule().tileValues(sites);
    } catch (AggregationRefusedException e) {
      throw new UserErrorException(UserErrorException.Kind.USAGE, e.getMessage(), e);
    }
  }

  private void print(PrintWriter out, FoldBenchmark.Memory memory) {
    out.printf(
        Locale.ROOT,
        "memory (triad): %.1f GB/s on one thread, %.1f GB/s on %d%n",
        memory.bandwidthOneThread() / 1e9,
        memory.bandwidth() / 1e9,
        memory.threads());
    out.printf(
        Locale.ROOT,
        "weighted mean from tiles in memory, 20 bytes a value: %.1f GB/s on one thread (%.0f %% of"
            + " the memory's), %.1f GB/s on %d (%.0f %%)%n%n",
        memory.meanOneThread() / 1e9,
        100 * memory.shareOneThread(),
        memory.mean() / 1e9,
        memory.threads(),
        100 * memory.share());
    out.printf(
        Locale.ROOT,
        "| rule, %d updates of %,d values | seconds | MB/s |%n| --- | ---: | ---: |%n",
        sites,
        parameters);
  }
}
