package io.tributary.lab.finetune;

import com.sun.management.ThreadMXBean;
import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.NormRules;
import io.tributary.common.model.PositionRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.backend.cpu.Processor;
import io.tributary.training.decode.DecodingEngines;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.engine.Precision;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.kernels.Kernels;
import io.tributary.training.kernels.Panels;
import io.tributary.training.kernels.Simd;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;

/**
 * Fails if a warm step or kernel allocates much. Where Java's compiler boxes vectors, the results
 * stay right but take several times as long. The launcher must start it, for the compiler's
 * options.
 */
public final class WarmSteps {
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
  private static final int VALUES = 4096;
  private static final int MIN_REPEATS = 20;

  private WarmSteps() {}

  /** Takes the directory into which a small random Llama is written. */
  public static void main(String[] words) throws IOException {
    TransformerConfig model = writeModel(Path.of(words[0]).toAbsolutePath());
    float[] weights = InitialWeights.create(model.layout(), 1);
    long training;
    try (FineTuningEngine engine =
        new FineTuningEngine(model, BackendKind.CPU, Precision.FLOAT32)) {
      TokenBatch batch = TokenBatch.of(model, 1);
      batch.setWindow(0, new Random(1).ints(65, 0, 256).toArray());
      float[] gradient = new float[weights.length];
      training =
          warmBytes(
              "a LoRA step",
              300,
              600 << 10,
              () -> engine.lossAndGradient(weights, batch, gradient));
    }
    long generation;
    try (DecodingEngine decoder = DecodingEngines.cached().open(model, weights, 1)) {
      generation =
          warmBytes(
              "generating",
              300,
              1000 << 10,
              () -> {
                decoder.prefill(new int[][] {{1}});
                IntStream.range(0, 8).forEach(token -> decoder.step(new int[] {token}));
              });
    }
    // A box for each vector would take more than the values do.
    kernels().forEach((name, call) -> warmBytes(name, 5000, VALUES, call));
    System.out.printf(
        "Java %d on %s with %s: a warm LoRA step allocates %d KiB, and generating %d KiB%n",
        Runtime.version().feature(),
        System.getProperty("os.arch"),
        Processor.describe(Precision.FLOAT32),
        training >> 10,
        generation >> 10);
  }

  /** Repeats work until the compiler has brought its allocations within a bound. */
  private static long warmBytes(String name, int maxRepeats, long maxBytes, Runnable work) {
    long bytes = 0;
    for (int i = 0; i < maxRepeats; i++) {
      long before = THREADS.getCurrentThreadAllocatedBytes();
      work.run();
      bytes = THREADS.getCurrentThreadAllocatedBytes() - before;
      if (i >= MIN_REPEATS && bytes <= maxBytes) {
        return bytes;
      }
    }
    throw new AssertionError(
        "%s allocates %d bytes when warm, but may allocate %d: are vectors boxed?"
            .formatted(name, bytes, maxBytes));
  }

  private static Map<String, Runnable> kernels() {
    Kernels kernels = Simd.KERNELS;
    float[] x = new float[VALUES];
    float[] y = new float[VALUES];
    short[] bits = new short[VALUES];
    float[] rows = new float[Kernels.MAX_TILE_ROWS * Kernels.STRIDE];
    MemorySegment memory = Arena.ofAuto().allocate(4L * VALUES, 64);
    Map<String, Runnable> calls = new LinkedHashMap<>();
    for (Panels.Type type : Panels.Type.values()) {
      Panels panels = new Panels(memory, type, 0, 4, VALUES / Panels.WIDTH);
      calls.put("a row of " + type, () -> kernels.multiply(rows, 1, panels, rows, 0));
      calls.put("a tile of " + type, () -> kernels.multiply(rows, 2, panels, rows, 0));
    }
    calls.put("sum", () -> kernels.sum(x, VALUES));
    calls.put("max", () -> kernels.max(x, VALUES));
    calls.put("dot", () -> kernels.dot(x, y, VALUES));
    calls.put("exp", () -> kernels.exp(x, 0, -1, VALUES));
    calls.put("rotate", () -> kernels.rotate(x, 0, y, 1));
    calls.put("shiftAndScale", () -> kernels.shiftAndScale(x, 0, 1, VALUES));
    calls.put("add", () -> kernels.add(x, 0, y, 0, VALUES));
    calls.put("widen", () -> kernels.widen(bits, x, 0, VALUES));
    calls.put("narrow", () -> kernels.narrow(x, 0, bits, VALUES));
    byte[] bytes = new byte[VALUES];
    int[] offsets = new int[VALUES];
    calls.put("hadamard", () -> kernels.hadamard(x, y, 64, VALUES));
    calls.put("maxAbs", () -> kernels.maxAbs(x, VALUES));
    calls.put("quantize", () -> kernels.quantize(x, 1, 0, bytes, VALUES));
    calls.put("dequantize", () -> kernels.dequantize(x, offsets, 1, VALUES));
    return calls;
  }

  private static TransformerConfig writeModel(Path directory) throws IOException {
    TransformerConfig llama =
        new TransformerConfig(256, 64, 2, 2, 128, 64)
            .edit()
            .position(PositionRules.Kind.ROTARY)
            .norm(NormRules.Kind.RMS_NORM, NormRules.Place.BEFORE)
            .feedForward(FeedForwardRules.of(FeedForwardRules.Kind.SWIGLU))
            .biases(false)
            .build();
    ModelExport.plan("llama", llama, ModelExport.Format.SAFETENSORS, WeightType.F32, directory)
        .write(InitialWeights.create(llama.layout(), 1), directory);
    String job = "{name: warm, rounds: 1, model: {from: ., tuning: {kind: lora}}}";
    return (TransformerConfig) JobFiles.fromYaml(job, directory, "the job").modelConfig();
  }
}
