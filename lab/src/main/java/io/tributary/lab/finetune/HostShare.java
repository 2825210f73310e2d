package io.tributary.lab.finetune;

import io.tributary.common.model.AttentionRules;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.Json;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.Precision;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;

/**
 * What a GPU cannot speed up: the host's work in a step on the ND4J back end. It is bounded by the
 * whole step of a model with SmolLM2's layers and tokens but almost no width, which still has the
 * attention weights of one head to compute. {@code lab/cuda/host-share} starts it.
 */
public final class HostShare {
  private static final int SEQUENCES = 8;
  private static final int LENGTH = 256;
  private static final int WIDTH = 4;
  private static final int VOCABULARY = 256;

  private HostShare() {}

  /** Prints both times and their ratio as JSON. */
  public static void main(String[] words) throws IOException {
    TransformerConfig real = model(Material.CHAT_MODEL);
    double host;
    try (ScratchDirectory scratch = ScratchDirectory.create("bench")) {
      host = stepSeconds(narrow(real, scratch.path().resolve("narrow")), BackendKind.ND4J, 20);
    }
    ComputeThreads.useInJava(Runtime.getRuntime().availableProcessors());
    double cpu = stepSeconds(real, BackendKind.CPU, 2);
    System.out.println(
        Json.MAPPER.writeValueAsString(
            Map.of("hostSeconds", host, "cpuSeconds", cpu, "share", host / cpu)));
  }

  private static TransformerConfig model(String from) throws IOException {
    Map<String, ?> job =
        Map.of(
            "name", "bench", "rounds", 1, "model", Map.of("from", from, "context-length", LENGTH));
    return (TransformerConfig)
        JobFiles.fromYaml(Json.MAPPER.writeValueAsString(job), Path.of(""), "the benchmark")
            .modelConfig();
  }

  private static TransformerConfig narrow(TransformerConfig real, Path directory)
      throws IOException {
    TransformerConfig narrow =
        new TransformerConfig(VOCABULARY, WIDTH, real.layers(), 1, WIDTH, LENGTH)
            .edit()
            .position(real.position().kind())
            .attention(AttentionRules.grouped(1))
            .norm(real.norm().kind(), real.norm().place())
            .feedForward(real.feedForward())
            .biases(false)
            .build();
    ModelExport.plan("narrow", narrow, ModelExport.Format.SAFETENSORS, WeightType.F32, directory)
        .write(InitialWeights.create(narrow.layout(), 1), directory);
    return model(directory.toString());
  }

  /** The fastest of some steps. */
  private static double stepSeconds(TransformerConfig model, BackendKind backend, int runs) {
    TokenBatch batch = TokenBatch.of(model, SEQUENCES);
    Random random = new Random(1);
    for (int i = 0; i < SEQUENCES; i++) {
      batch.setWindow(i, random.ints(LENGTH + 1L, 0, VOCABULARY).toArray());
    }
    float[] weights = InitialWeights.create(model.layout(), 1);
    float[] gradient = new float[weights.length];
    long best = Long.MAX_VALUE;
    try (FineTuningEngine engine = new FineTuningEngine(model, backend, Precision.FLOAT32)) {
      for (int run = 0; run < runs; run++) {
        long start = System.nanoTime();
        double unusedLoss = engine.lossAndGradient(weights, batch, gradient);
        best = Math.min(best, System.nanoTime() - start);
      }
    }
    return best / 1e9;
  }
}
