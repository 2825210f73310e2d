package io.tributary.lab;

import io.tributary.cli.Usage;
import io.tributary.cli.progress.LiveLine;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.TableConfig;
import io.tributary.common.random.CounterRandom;
import io.tributary.training.TrainingEngine;
import io.tributary.training.table.ScaledRows;
import io.tributary.training.table.TableEngine;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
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

  @Option(names = "--python", description = "One with PyTorch. Default: ${DEFAULT-VALUE}.")
  private String python = "python3";

  @Option(names = "--batch", description = "Default: ${DEFAULT-VALUE}.")
  private int batch = 10;

  private record Pair(double ourMillis, double pytorchMillis) {}

  @Override
  public Integer call() throws IOException {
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
    List<Pair> pairs = new ArrayList<>();
    for (int pair = 0; pair <= PAIRS; pair++) { // the first warms up
      LiveLine.show("pair " + pair + " of " + PAIRS);
      try (TableEngine engine =
          TableEngine.of(new TrainingEngine(), model, InitialWeights.create(model.layout(), 1))) {
        long began = System.nanoTime();
        var unused = engine.train(rows, job.local(), 0.001, 1, (step, steps, loss) -> {});
        double ours = (System.nanoTime() - began) / 1e6 / STEPS;
        if (pair > 0) {
          Process peer =
              new ProcessBuilder(
                      "env",
                      python,
                      System.getProperty("tributary.lab") + "/peers/pytorch_cnn.py",
                      "" + batch,
                      "" + STEPS)
                  .redirectError(ProcessBuilder.Redirect.INHERIT)
                  .start();
          String said = new String(peer.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
          Usage.require(
              !said.isBlank(), "--python " + python + " gave no time: name one that has PyTorch");
          pairs.add(new Pair(ours, Double.parseDouble(said)));
        }
      }
    }
    return print(
        pairs,
        out ->
            pairs.forEach(
                pair ->
                    out.printf(
                        Locale.ROOT,
                        "%.1f ms a step, PyTorch %.1f: %.2f times (at most 1.5)%n",
                        pair.ourMillis(),
                        pair.pytorchMillis(),
                        pair.ourMillis() / pair.pytorchMillis())));
  }
}
