package io.tributary.lab;

import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.Json;
import io.tributary.common.usage.Require;
import io.tributary.lab.bench.PyTorchPeer;
import io.tributary.lab.bench.TrainingBenchmark;
import java.io.IOException;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench train}. */
@Command(
    name = "train",
    description = {
      "Time a training step beside the matrix-product peak of the same run.",
      "A step is forward, backward, clipping and AdamW."
    },
    footer = {
      "",
      "Example, beside PyTorch where python3-torch is installed:",
      "  tributary bench train --preset gpt-tiny --vocab 96 --threads 1 --peer"
    })
final class BenchTrainCommand extends Benchmark {
  private static final int MAX_COUNT = 100_000;

  @Option(names = "--preset", description = "Model. Default: ${DEFAULT-VALUE}.")
  private String preset = "gpt-tiny";

  @Option(names = "--vocab", description = "Vocabulary size. Default: the preset's.")
  private Integer vocabulary;

  @Option(
      names = "--classes",
      description = "Turn the model into a classifier of so many classes, by mean pooling.")
  private Integer classes;

  @Option(names = "--batch", description = "Sequences a step. Default: ${DEFAULT-VALUE}.")
  private int batch = 16;

  @Option(names = "--threads", description = "Of the maths library. Default: ${DEFAULT-VALUE}.")
  private int threads = 1;

  @Option(names = "--steps", description = "Timed steps. Default: ${DEFAULT-VALUE}.")
  private int steps = 40;

  @Option(
      names = "--peer",
      description = "Also time the same step in PyTorch (python3 with torch), before and after.")
  private boolean peer;

  @Override
  public Integer call() throws IOException, InterruptedException {
    TransformerConfig config = Require.checked(this::config);
    Require.range("--batch", batch, 1, MAX_COUNT);
    Require.range("--threads", threads, 1, MAX_COUNT);
    Require.range("--steps", steps, 1, MAX_COUNT);
    PyTorchPeer pyTorch = peer ? PyTorchPeer.find(null, config, batch, threads, steps) : null;
    PyTorchPeer.Step before = peer ? pyTorch.step() : null;
    TrainingBenchmark.Result result =
        Require.checked(() -> TrainingBenchmark.run(config, batch, threads, steps));
    return print(result, pyTorch, peer ? before.meanWith(pyTorch.step()) : null);
  }

  private TransformerConfig config() {
    TransformerConfig config = TransformerConfig.preset(preset);
    if (vocabulary != null) {
      config = config.withVocabularySize(vocabulary);
    }
    return classes == null
        ? config
        : config.edit().head(HeadRules.classification(classes, HeadRules.Pooling.MEAN)).build();
  }

  private int print(
      TrainingBenchmark.Result result, PyTorchPeer pyTorch, PyTorchPeer.Step peerOrNull) {
    Map<String, Object> json = Json.fields(result);
    if (peerOrNull != null) {
      json.put("peer", pyTorch.name());
      json.put("peerStepMillisMedian", peerOrNull.millis());
      json.put("peerProcessorMillisMean", peerOrNull.processorMillis());
      json.put("ratioToPeer", result.stepMillisMedian() / peerOrNull.millis());
      json.put("processorRatioToPeer", result.processorMillisMean() / peerOrNull.processorMillis());
    }
    return print(
        json,
        out -> {
          out.printf(
              Locale.ROOT,
              "%s: %,d parameters, batch %d x %d tokens, %d thread(s), %d steps%n",
              preset,
              result.parameterCount(),
              result.batchSize(),
              result.contextLength(),
              result.threads(),
              result.steps());
          out.printf(
              Locale.ROOT,
              "step %.1f ms (median; %.1f to %.1f), of the processor %.1f ms, %,.0f tokens/s%n",
              result.stepMillisMedian(),
              result.stepMillisMin(),
              result.stepMillisMax(),
              result.processorMillisMean(),
              result.tokensPerSecond());
          out.printf(
              Locale.ROOT,
              "%.1f GFLOP/s of a %.1f GFLOP/s matrix-product peak in the same run (%.0f %%)%n",
              result.gflopsPerSecond(),
              result.sgemmPeakGflopsPerSecond(),
              result.shareOfSgemmPeak() * 100);
          out.printf(Locale.ROOT, "peak resident %.0f MB%n", result.peakResidentBytes() / 1e6);
          if (peerOrNull != null) {
            out.printf(
                Locale.ROOT,
                "PyTorch, same step, same threads, before and after: %.1f ms; ours takes %.2f times"
                    + " that, and %.2f times its processor time%n",
                peerOrNull.millis(),
                result.stepMillisMedian() / peerOrNull.millis(),
                result.processorMillisMean() / peerOrNull.processorMillis());
          }
        });
  }
}
