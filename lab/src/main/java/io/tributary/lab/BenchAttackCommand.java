package io.tributary.lab;

import io.tributary.cli.Usage;
import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OldSpelling;
import io.tributary.common.job.JobSpec;
import io.tributary.simulation.virtual.Liars;
import io.tributary.simulation.virtual.SimulationOptions;
import io.tributary.simulation.virtual.SimulationResult;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import tributary.shaded.commons.csv.CSVFormat;
import tributary.shaded.commons.csv.CSVPrinter;

/** {@code bench attack}: every aggregation rule with and without lying sites, as a table. */
@Command(
    name = "attack",
    hidden = true,
    description = "Simulate a job under every aggregation rule, with and without lying sites.",
    footer = {
      "",
      "Example:",
      "  tributary bench attack --rules weighted-mean,median --attackers 3 --csv attack.csv"
    })
final class BenchAttackCommand extends SimulatedBenchmark {
  @Option(names = "--attackers", description = "Sites that lie. Default: ${DEFAULT-VALUE}.")
  private int attackers = 2;

  @Option(names = "--factor", description = "Of their updates. Default: ${DEFAULT-VALUE}.")
  private double factor = -10;

  @Option(
      names = "--rules",
      split = ",",
      description = "As aggregation.rule of a job, the means without bounds. Default: all of them.")
  private List<String> rules = new ArrayList<>(AggregationRules.names());

  @Option(
      names = "--clipping-norm",
      description = "Of norm-clipped-mean. Default: ${DEFAULT-VALUE}.")
  private double clippingNorm = 2;

  @Option(names = "--seed", description = "Default: the job's.")
  private Long seed;

  @Option(names = "--csv", description = "A file for the rows, one a rule.")
  private Path csv;

  BenchAttackCommand() {
    super(10);
  }

  @Override
  int bench(Path directory) throws IOException {
    OldSpelling.noteOnce("bench attack", "simulate --attackers N, or sweep");
    Usage.requireRange("--attackers", attackers, 0, sites);
    Liars liars = Usage.checked(() -> new Liars(attackers, factor));
    SimulationOptions plain = options(0, seed, directory);
    Map<String, Object> offered =
        Map.of(
            "trim-share",
            (double) attackers / sites,
            "byzantine",
            attackers,
            "clipping-norm",
            clippingNorm);
    List<JobSpec> jobs =
        Usage.checked(
            () ->
                rules.stream()
                    .map(
                        name ->
                            plain
                                .job()
                                .withAggregation(AggregationRules.of(name, offered).unbounded()))
                    .toList());
    List<String> table =
        new ArrayList<>(
            List.of(
                "| rule | clean, nats per byte | attacked | rise |",
                "| --- | ---: | ---: | ---: |"));
    StringBuilder rows = new StringBuilder();
    try (CSVPrinter printer = new CSVPrinter(rows, CSVFormat.RFC4180)) {
      printer.printRecord(
          "rule",
          "parameters",
          "afterFirstRoundNatsPerByte",
          "cleanNatsPerByte",
          "attackedNatsPerByte",
          "rise");
      for (JobSpec job : jobs) {
        String rule = job.aggregation().name();
        SimulationOptions honest = Kinds.with(plain, "job", job);
        SimulationResult clean =
            run(Kinds.with(honest, "out", directory.resolve(rule + "-clean")), rule);
        SimulationResult attacked =
            run(
                Kinds.with(
                    Kinds.with(honest, "liars", liars),
                    "out",
                    directory.resolve(rule + "-attacked")),
                rule + " and " + attackers + " lying sites");
        double rise = attacked.finalLoss() / clean.finalLoss() - 1;
        String parameters = parameters(job.aggregation());
        out()
            .printf(
                Locale.ROOT,
                "%s: clean %.4f, attacked %.4f nats per byte, %.0f s%n",
                rule,
                clean.finalLoss(),
                attacked.finalLoss(),
                clean.wallSeconds() + attacked.wallSeconds())
            .flush();
        table.add(
            String.format(
                Locale.ROOT,
                "| %s | %.3f | %.3f | %+.1f %% |",
                (rule + " " + parameters).strip(),
                clean.finalLoss(),
                attacked.finalLoss(),
                100 * rise));
        printer.printRecord(
            rule, parameters, clean.initialLoss(), clean.finalLoss(), attacked.finalLoss(), rise);
      }
    }
    return conclude(table, csv, rows.toString());
  }

  private static String parameters(AggregationRules rules) {
    StringJoiner stated = new StringJoiner(", ", "(", ")").setEmptyValue("");
    Kinds.parameters(rules.rule())
        .forEach(
            (name, value) -> {
              if (!value.equals(Double.POSITIVE_INFINITY)) {
                stated.add(name + " " + value);
              }
            });
    return stated.toString();
  }
}
