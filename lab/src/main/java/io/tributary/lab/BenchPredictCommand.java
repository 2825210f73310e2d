package io.tributary.lab;

import io.tributary.cli.Usage;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.lab.bench.PyTorchPeer;
import io.tributary.lab.finetune.Material;
import io.tributary.lab.finetune.PlayData;
import io.tributary.lab.finetune.PredictionComparison;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench predict}: a text classifier beside transformers and ONNX Runtime. */
@Command(
    name = "predict",
    description =
        "Classify texts by turns with transformers and ONNX Runtime, on all cores or TRIBUTARY_THREADS.",
    footer = {
      "",
      "Example:",
      "  tributary bench predict --python peers/bin/python --texts test.csv"
    })
@NullMarked
final class BenchPredictCommand extends Benchmark {
  @Option(
      names = "--python",
      description =
          "One with lab/peers/requirements.txt. Default: "
              + PyTorchPeer.VARIABLE
              + ", or the system's.")
  private @Nullable String python;

  @Option(names = "--model", description = "A pretrained encoder. Default: ${DEFAULT-VALUE}.")
  private String model = Material.TEXT_MODEL;

  @Option(
      names = "--texts",
      paramLabel = "FILE",
      description = "CSV with the columns text and label. Default: Shakespeare's speeches.")
  private @Nullable Path texts;

  @Option(names = "--turns", description = "Timed turns of each side. Default: ${DEFAULT-VALUE}.")
  private int turns = 3;

  @Override
  public Integer call() throws IOException, InterruptedException {
    Usage.requireRange("--turns", turns, 1, 100);
    String found =
        PyTorchPeer.pythonWith(
            python, List.of("torch", "transformers", "peft", "onnxscript", "onnxruntime"));
    try (ScratchDirectory scratch = ScratchDirectory.create("bench")) {
      Path file = texts == null ? PlayData.texts(scratch.path(), 1).get(0) : texts;
      var result =
          new PredictionComparison(new Material(model, file.toString(), true), scratch.path())
              .run(found, turns);
      double ours = result.ours().textsPerSecond();
      return print(
          result,
          out -> {
            out.printf(Locale.ROOT, "Tributary: %.0f texts a second%n", ours);
            for (var peer : List.of(result.transformers(), result.onnxRuntime())) {
              out.printf(
                  Locale.ROOT,
                  "%s: %.0f texts a second. We take %.2f of its time, and the probabilities differ by at most %.1e.%n",
                  peer.name(),
                  peer.textsPerSecond(),
                  peer.textsPerSecond() / ours,
                  peer.difference());
            }
          });
    }
  }
}
