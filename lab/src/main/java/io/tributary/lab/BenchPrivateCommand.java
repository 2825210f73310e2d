package io.tributary.lab;

import io.tributary.cli.progress.Counted;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.PrivateData;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TrainingTask;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.tls.SiteName;
import io.tributary.common.usage.Require;
import io.tributary.lab.swarm.Median;
import io.tributary.training.PrivateSteps;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench private}: the price of a private step. */
@Command(
    name = "private",
    description = "Time DP-SGD steps by turns with plain ones, on one thread.",
    footer = {"", "Example:", "  tributary bench private"})
final class BenchPrivateCommand extends Benchmark {
  private static final int COLUMNS = 50;
  private static final int WARM_UP_PAIRS = 2;

  @Option(names = "--records", description = "Default: ${DEFAULT-VALUE}.")
  private int records = 400;

  @Option(names = "--pairs", description = "Timed, after two more. Default: ${DEFAULT-VALUE}.")
  private int pairs = 5;

  /** A model's plain step, and a private step's time by the plain one's in each pair. */
  private record Price(String model, int values, double plainMicros, List<Double> ratios) {}

  @Override
  public Integer call() throws IOException {
    Require.range("--records", records, 100, 1_000_000);
    Require.range("--pairs", pairs, 1, 100);
    CounterRandom random = new CounterRandom(1, "cells");
    List<String> columns = IntStream.range(0, COLUMNS).mapToObj(c -> "c" + c).toList();
    List<String> lines = new ArrayList<>(List.of(String.join(",", columns) + ",y"));
    for (int row = 0; row < records; row++) {
      lines.add(
          columns.stream().map(any -> random.nextInt(1_000) + ",").collect(Collectors.joining())
              + (random.nextBoolean() ? "a" : "b"));
    }
    try (ScratchDirectory scratch = ScratchDirectory.create("bench")) {
      DataSource table =
          DataSource.of(Files.write(scratch.path().resolve("a.csv"), lines).toString());
      DataSource texts = Kinds.with(Kinds.with(table, "text", columns), "label", "y");
      String rows =
          "data: {label: {name: y, classes: [a, b]}, features: "
              + columns.stream().map("{name: %s, range: [0, 999]}"::formatted).toList()
              + "}, model: ";
      List<Price> prices =
          List.of(
              measure(
                  "logistic regression", table, rows + "{preset: logistic-regression}", 64, 10_000),
              measure(
                  "head on frozen features",
                  texts,
                  "data: {classes: [a, b]}, model: {preset: gpt-tiny, stack: encoder, layers: 1,"
                      + " width: 384, head: {kind: classification, classes: 2}, tuning: {kind:"
                      + " head-only}}",
                  16,
                  3_000),
              measure("dense network", table, rows + "{preset: mlp, width: 64}", 64, 1_000),
              measure("transformer", texts, "model: {preset: gpt-tiny}", 16, 3),
              measure("recurrent network", texts, "model: {preset: char-lstm}", 16, 1));
      return print(
          Map.of("models", prices),
          out ->
              prices.forEach(price ->
                  out.printf(
                      Locale.ROOT,
                      "%-24s %,9d values: a private step takes %5.2f times the %,.0f"
                          + " microseconds of a plain one%n",
                      price.model(),
                      price.values(),
                      Median.of(price.ratios()),
                      price.plainMicros())));
    }
  }

  private Price measure(String name, DataSource source, String model, int batch, int steps) {
    JobSpec job =
        JobSpec.fromYaml(
            "{name: b, rounds: 1, round: {cohort: 1}, local: {learning-rate: 0.001, batch-size: %d, steps: %d}, %s}"
                .formatted(batch, steps, model));
    float[] weights = InitialWeights.create(job.modelConfig().layout(), 1);
    Counted shown = new Counted();
    LiveLine.show(shown);
    SiteData data = SiteData.read(source, null);
    List<Double> micros = new ArrayList<>();
    List<Double> ratios = new ArrayList<>();
    try (ModelTrainer plain = new ModelTrainer(data);
        ModelTrainer careful = new ModelTrainer(data)) {
      PrivateData byRecord = careful.records(job);
      int[][] training = byRecord.records().split(new byte[1], job).training();
      for (int pair = 0; pair < WARM_UP_PAIRS + pairs; pair++) {
        TaskControl control =
            shown.task("%s, pair %d of %d: step".formatted(name, pair + 1, WARM_UP_PAIRS + pairs));
        long began = System.nanoTime();
        var unused = plain.train(new TrainingTask(job, 1, new SiteName("a"), weights), control);
        long between = System.nanoTime();
        byRecord
            .model()
            .with(
                weights,
                each ->
                    new PrivateSteps(
                            job,
                            each,
                            training,
                            (row, failure) -> {
                              throw failure;
                            })
                        .train(0.001, 1, done -> control.progress(done, steps)));
        if (pair >= WARM_UP_PAIRS) {
          ratios.add((double) (System.nanoTime() - between) / (between - began));
          micros.add((between - began) / 1e3 / steps);
        }
      }
    }
    return new Price(name, job.modelConfig().layout().trainableCount(), Median.of(micros), ratios);
  }
}
