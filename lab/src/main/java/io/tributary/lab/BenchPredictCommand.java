package io.tributary.lab;

import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.usage.Require;
import io.tributary.lab.bench.PyTorchPeer;
import io.tributary.lab.finetune.AnswerComparison;
import io.tributary.lab.finetune.Material;
import io.tributary.lab.finetune.PlayData;
import io.tributary.lab.finetune.PredictionComparison;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench predict}: a text classifier or a language model beside its peers. */
@Command(
    name = "predict",
    description = {
      "Classify texts by turns with transformers and ONNX Runtime, on all cores or TRIBUTARY_THREADS.",
      "Prompts are answered by turns with transformers."
    },
    footer = {
      "",
      "Examples:",
      "  tributary bench predict --python peers/bin/python --texts test.csv",
      "  tributary bench predict --python peers/bin/python --model run --texts prompts.jsonl"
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

  @Option(
      names = "--model",
      description =
          "A pretrained encoder, or for prompts the directory of a trained chat model. Default: ${DEFAULT-VALUE}.")
  private String model = Material.TEXT_MODEL;

  @Option(
      names = "--texts",
      paramLabel = "FILE",
      description =
          "CSV with the columns text and label, or a .jsonl file with prompt. Default: Shakespeare's speeches.")
  private @Nullable Path texts;

  @Option(names = "--turns", description = "Timed turns of each side. Default: ${DEFAULT-VALUE}.")
  private int turns = 3;

  @Override
  public Integer call() throws IOException, InterruptedException {
    Require.range("--turns", turns, 1, 100);
    return texts != null && Material.holdsPrompts(texts) ? answer(texts) : classify();
  }

  private Integer answer(Path prompts) throws IOException, InterruptedException {
    Require.that(
        Files.isDirectory(Path.of(model)),
        "--model is " + model + " but prompts need the directory of a trained chat model");
    String found = PyTorchPeer.pythonWith(python, List.of("torch", "transformers", "peft"));
    try (ScratchDirectory scratch = ScratchDirectory.create("bench")) {
      var result = new AnswerComparison(Path.of(model), prompts, scratch.path()).run(found, turns);
      double ours = result.ours().seconds();
      return print(
          result,
          out -> {
            out.printf(Locale.ROOT, "Tributary: %.1f s for %d prompts%n", ours, result.prompts());
            var peer = result.transformers();
            out.printf(
                Locale.ROOT,
                "%s: %.1f s. We take %.2f of its time, and %d answers are the same.%n",
                peer.name(),
                peer.seconds(),
                ours / peer.seconds(),
                peer.same());
          });
    }
  }

  private Integer classify() throws IOException, InterruptedException {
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
            for (var peer : List.of(result.plainTransformers(), result.plainOnnxRuntime())) {
              out.printf(
                  Locale.ROOT,
                  "%s on the plain base: %.0f texts a second. We take %.2f of its time.%n",
                  peer.name(),
                  peer.textsPerSecond(),
                  peer.textsPerSecond() / ours);
            }
          });
    }
  }
}
