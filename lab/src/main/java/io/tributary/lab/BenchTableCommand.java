package io.tributary.lab;

import io.tributary.cli.progress.Counted;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.TrainingTask;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.runtime.ResidentMemory;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.tls.SiteName;
import io.tributary.common.usage.Require;
import io.tributary.lab.bench.PyTorchPeer;
import io.tributary.lab.swarm.Median;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench table}. */
@Command(
    name = "table",
    description = {
      "Train on a large CSV file as a site does, by turns with NumPy on one thread.",
      "Ours converts and scales each row as it reads it. NumPy's rows are ready."
    },
    footer = {"", "Example, where python3-numpy is installed:", "  tributary bench table"})
final class BenchTableCommand extends Benchmark {
  private static final int COLUMNS = 50;

  @Option(names = "--rows", description = "Of 50 columns. Default: ${DEFAULT-VALUE}.")
  private int rows = 1_000_000;

  @Option(names = "--python", description = "One with NumPy. Default: ${DEFAULT-VALUE}.")
  private String python = "/usr/bin/python3";

  @Option(names = "--pairs", description = "For each model. Default: ${DEFAULT-VALUE}.")
  private int pairs = 5;

  /** The median rates of one model, and ours by NumPy's in each pair. */
  private record Rate(
      String model,
      String optimizer,
      int batch,
      double rowsPerSecond,
      double numpyRowsPerSecond,
      List<Double> ratiosToNumpy) {}

  private record Result(double readSeconds, List<Rate> rates, long peakResidentBytes) {}

  @Override
  public Integer call() throws IOException, InterruptedException {
    Require.range("--rows", rows, 1_000, 20_000_000);
    Require.range("--pairs", pairs, 1, 100);
    Require.that(
        Files.isExecutable(Path.of(python)),
        "--python " + python + " is no program: name one that has NumPy");
    try (ScratchDirectory scratch = ScratchDirectory.create("bench")) {
      Path file = write(scratch.path().resolve("table.csv"));
      long start = System.nanoTime();
      ModelTrainer trainer = new ModelTrainer(SiteData.read(DataSource.of(file.toString()), null));
      double seconds = (System.nanoTime() - start) / 1e9;
      List<Rate> rates = new ArrayList<>();
      for (String optimizer : List.of("adamw", "sgd")) {
        rates.add(measure(trainer, 0, 64, 15_000, optimizer));
        rates.add(measure(trainer, 200, 10, 3_000, optimizer));
      }
      Result result =
          new Result(seconds, rates, ResidentMemory.peakBytes(ProcessHandle.current().pid()));
      return print(
          result,
          out -> {
            out.printf(
                Locale.ROOT,
                "%,d rows read in %.1f s; peak resident %.0f MB%n",
                rows,
                seconds,
                result.peakResidentBytes() / 1e6);
            rates.forEach(rate ->
                out.printf(
                    Locale.ROOT,
                    "%-20s %-6s batch %2d: %,10.0f rows/s, %.2f times NumPy's (higher is"
                        + " better)%n",
                    rate.model(),
                    rate.optimizer(),
                    rate.batch(),
                    rate.rowsPerSecond(),
                    Median.of(rate.ratiosToNumpy())));
          });
    }
  }

  private Path write(Path file) throws IOException {
    CounterRandom random = new CounterRandom(1, "cells");
    try (Writer out = Files.newBufferedWriter(file)) {
      out.write(columns("c%s") + ",y\n");
      for (int row = 0; row < rows; row++) {
        double score = random.nextDouble() * 50;
        for (int c = 0; c < COLUMNS; c++) {
          double value = random.nextInt(100_000) / 1000.0;
          score += c < 2 ? value : 0;
          out.write(value + ",");
        }
        out.write(score > 125 ? "b\n" : "a\n");
      }
    }
    return file;
  }

  private static String columns(String format) {
    return IntStream.range(0, COLUMNS).mapToObj(format::formatted).collect(Collectors.joining(","));
  }

  private Rate measure(ModelTrainer trainer, int hidden, int batch, int steps, String optimizer)
      throws IOException, InterruptedException {
    String model = hidden == 0 ? "logistic-regression" : "mlp, width: " + hidden;
    JobSpec job =
        JobSpec.fromYaml(
            "{name: bench, rounds: 1, round: {cohort: 1}, model: {preset: %s}, data: {features: [%s], label: {name: y, classes: [a, b]}}, local: {optimizer: %s, learning-rate: 0.001, batch-size: %s, steps: %s}}"
                .formatted(
                    model, columns("{name: c%s, range: [0, 100]}"), optimizer, batch, steps));
    TrainingTask task =
        new TrainingTask(
            job, 1, new SiteName("bench"), InitialWeights.create(job.modelConfig().layout(), 1));
    Counted shown = new Counted();
    LiveLine.show(shown);
    var unusedWarm = trainer.train(task, shown.task("warms up, step"));
    List<Double> ours = new ArrayList<>();
    List<Double> numpy = new ArrayList<>();
    for (int pair = 1; pair <= pairs; pair++) {
      long start = System.nanoTime();
      var unused = trainer.train(task, shown.task(model + ", pair " + pair + ", step"));
      ours.add(1e9 * steps * batch / (System.nanoTime() - start));
      numpy.add(
          PyTorchPeer.numpyRowsPerSecond(python, rows, COLUMNS, hidden, batch, steps, optimizer));
    }
    List<Double> ratios =
        IntStream.range(0, pairs).mapToObj(i -> ours.get(i) / numpy.get(i)).toList();
    return new Rate(model, optimizer, batch, Median.of(ours), Median.of(numpy), ratios);
  }
}
