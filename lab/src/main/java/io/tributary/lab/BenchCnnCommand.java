package io.tributary.lab;

import io.tributary.cli.progress.LiveLine;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.TableConfig;
import io.tributary.common.random.CounterRandom;
import io.tributary.lab.bench.PyTorchPeer;
import io.tributary.training.TrainingEngine;
import io.tributary.training.table.ScaledRows;
import io.tributary.training.table.TableEngine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench cnn}: a step of the preset against PyTorch's. */
@Command(
    name = "cnn",
    description =
        "Steps of the preset cnn on 28 x 28 pixels, by turns with PyTorch, on one thread.",
    footer = {"", "Example:", "  tributary bench cnn --python venv/bin/python"})
final class BenchCnnCommand extends Benchmark {
  private static final int STEPS = 100;
  private static final int PAIRS = 3;

  @Option(names = "--python", description = "One with PyTorch. Default: the system's.")
  private String python;

  @Option(names = "--batch", description = "Default: ${DEFAULT-VALUE}.")
  private int batch = 10;

  private record Result(String peer, List<Double> ourMillis, List<Double> peerMillis) {}

  @Override
  public Integer call() throws IOException, InterruptedException {
    PyTorchPeer peer = PyTorchPeer.findCnn(python, batch, STEPS);
    JobSpec job =
        JobSpec.fromYaml(
            "{name: bench, rounds: 1, round: {cohort: 1}, model: {preset: cnn}, data: {image: {width: 28, height: 28}, classes: [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]}, local: {optimizer: sgd, learning-rate: 0.001, batch-size: %s, steps: %s}}"
                .formatted(batch, STEPS));
    TableConfig model = (TableConfig) job.modelConfig();
    CounterRandom random = new CounterRandom(1, "pixels");
    ScaledRows rows =
        new ScaledRows(
            batch,
            (row, into) -> {
              for (int i = 0; i < into.length; i++) {
                into[i] = i < model.inputs() ? random.nextFloat() : (float) (row % 10);
              }
            });
    Result result = new Result(peer.name(), new ArrayList<>(), new ArrayList<>());
    for (int pair = 0; pair <= PAIRS; pair++) { // the first warms up
      LiveLine.show("pair " + pair + " of " + PAIRS);
      try (TableEngine engine =
          TableEngine.of(new TrainingEngine(), model, InitialWeights.create(model.layout(), 1))) {
        long began = System.nanoTime();
        var unused = engine.train(rows, job.local(), 0.001, 1, (step, steps, loss) -> {});
        double ours = (System.nanoTime() - began) / 1e6 / STEPS;
        if (pair > 0) {
          result.ourMillis().add(ours);
          result.peerMillis().add(peer.number());
        }
      }
    }
    return print(
        result,
        out -> {
          for (int pair = 0; pair < PAIRS; pair++) {
            double ours = result.ourMillis().get(pair);
            double theirs = result.peerMillis().get(pair);
            out.printf(
                Locale.ROOT,
                "%.1f ms a step, %s %.1f: %.2f times%n",
                ours,
                peer.name(),
                theirs,
                ours / theirs);
          }
        });
  }
}
