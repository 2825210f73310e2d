package io.tributary.client.process;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.model.AttentionRules;
import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.NormRules;
import io.tributary.common.model.PositionRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.Json;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.ModelEngines;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.backend.cpu.Processor;
import io.tributary.training.engine.Precision;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.Random;
import java.util.stream.IntStream;

/** One LoRA step of a small random Llama on each back end: whether they agree, and their speeds. */
final class LoraTrial {
  private static final int VOCABULARY = 256;
  private static final int SEQUENCES = 4;

  /** Factors in bfloat16 have 8 bits, and move this model's gradients by about 0.01. */
  private static final double ROUNDED_TOLERANCE = 5e-2;

  /** How much is computed. */
  enum Size {
    /** Shows only whether the results are right. */
    SHORT(256, 64, 1),
    USUAL(256, 256, 4),
    /** The layers are as wide as a real model's, so that the speed of a GPU means something. */
    WIDE(2048, 512, 4);

    final int width;
    final int length;

    /** The fastest counts: the first ones wait for Java's compiler and for the device. */
    final int runs;

    Size(int width, int length, int runs) {
      this.width = width;
      this.length = length;
      this.runs = runs;
    }
  }

  /** What a back end computed, and how fast. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Step(double loss, float[] gradient, double tokensPerSecond) {}

  private LoraTrial() {}

  /** Runs a short trial without the rest of the self-test, and exits with 1 if it fails. */
  public static void main(String[] arguments) throws IOException {
    TrialResult trial;
    try (ScratchDirectory scratch = ScratchDirectory.create("trial")) {
      trial = TrialResult.of(() -> run(scratch.path(), Size.SHORT));
    }
    System.out.println(trial);
    System.exit(trial.passed() ? 0 : 1);
  }

  /** Says how near the back ends are, or throws if they disagree. */
  static String run(Path scratch, Size size) throws IOException {
    TransformerConfig model = model(scratch, size);
    Step exact = step(model, BackendKind.ND4J, Precision.FLOAT32, size.runs);
    Step usual = step(model, BackendKind.ND4J, Precision.AUTO, size.runs);
    Step reference = exact;
    String inFloat32;
    if (BackendKind.builtForCuda() && !Processor.hasOneDnn()) {
      inFloat32 =
          String.format(
              Locale.ROOT,
              "a LoRA step at %,.0f tokens/s on nd4j, not compared: the back end cpu needs oneDNN here",
              exact.tokensPerSecond);
    } else {
      reference = step(model, BackendKind.CPU, Precision.FLOAT32, size.runs);
      inFloat32 = verdict(model.layout(), exact, reference);
    }
    return "%s; in the default precision of nd4j (%s) %s"
        .formatted(
            inFloat32,
            ModelEngines.describe(BackendKind.ND4J, Precision.AUTO),
            roundedVerdict(model.layout(), usual, reference));
  }

  static String verdict(Layout layout, Step nd4j, Step cpu) {
    return String.format(
        Locale.ROOT,
        "a LoRA step in float32 on the back end nd4j within %.1e of the CPU's, at %,.0f tokens/s on"
            + " nd4j and %,.0f on cpu with one thread",
        difference(layout, nd4j, cpu, "float32", TrialNumbers.TOLERANCE),
        nd4j.tokensPerSecond,
        cpu.tokensPerSecond);
  }

  static String roundedVerdict(Layout layout, Step nd4j, Step reference) {
    return String.format(
        Locale.ROOT,
        "within %.1e, at %,.0f tokens/s",
        difference(layout, nd4j, reference, "the default precision", ROUNDED_TOLERANCE),
        nd4j.tokensPerSecond);
  }

  private static double difference(
      Layout layout, Step nd4j, Step cpu, String precision, double tolerance) {
    double worst =
        TrialNumbers.tolerated(
            "the loss of a LoRA step in " + precision,
            Math.abs(nd4j.loss / cpu.loss - 1),
            tolerance);
    for (TensorSpec tensor : layout.tensors()) {
      double difference = 0;
      double norm = 0;
      for (int i = (int) tensor.offset(); i < tensor.end(); i++) {
        difference += Math.pow(nd4j.gradient[i] - cpu.gradient[i], 2);
        norm += Math.pow(cpu.gradient[i], 2);
      }
      String what = "the gradient of " + tensor.name() + " in " + precision;
      worst =
          Math.max(worst, TrialNumbers.tolerated(what, Math.sqrt(difference / norm), tolerance));
    }
    return worst;
  }

  private static TransformerConfig model(Path scratch, Size size) throws IOException {
    TransformerConfig llama =
        new TransformerConfig(
                VOCABULARY, size.width, 2, size.width / 64, 2 * size.width, size.length)
            .edit()
            .position(PositionRules.Kind.ROTARY)
            .attention(AttentionRules.grouped(2))
            .norm(NormRules.Kind.RMS_NORM, NormRules.Place.BEFORE)
            .feedForward(FeedForwardRules.of(FeedForwardRules.Kind.SWIGLU))
            .biases(false)
            .build();
    Path directory = scratch.resolve("llama");
    ModelExport.plan("trial", llama, ModelExport.Format.SAFETENSORS, WeightType.F32, directory)
        .write(shaken(llama), directory);
    narrowToBfloat16(directory.resolve("model.safetensors"));
    String job = "{name: trial, rounds: 1, model: {from: llama, tuning: {kind: lora}}}";
    return (TransformerConfig) JobFiles.fromYaml(job, scratch, "the trial").modelConfig();
  }

  /** Most checkpoints are in bfloat16, which takes other operations, but our exports are not. */
  private static void narrowToBfloat16(Path safetensors) throws IOException {
    ByteBuffer old =
        ByteBuffer.wrap(Files.readAllBytes(safetensors)).order(ByteOrder.LITTLE_ENDIAN);
    byte[] text = new byte[(int) old.getLong()];
    old.get(text);
    JsonNode header = Json.MAPPER.readTree(text);
    for (JsonNode entry : header) {
      if (entry instanceof ObjectNode tensor && tensor.has("dtype")) {
        JsonNode offsets = tensor.get("data_offsets");
        tensor.put("dtype", "BF16");
        tensor
            .putArray("data_offsets")
            .add(offsets.get(0).asInt() / 2)
            .add(offsets.get(1).asInt() / 2);
      }
    }
    text = Json.MAPPER.writeValueAsBytes(header);
    ByteBuffer narrow =
        ByteBuffer.allocate(Long.BYTES + text.length + old.remaining() / 2).order(old.order());
    narrow.putLong(text.length).put(text);
    while (old.hasRemaining()) {
      narrow.putShort((short) (old.getInt() >> 16));
    }
    Files.write(safetensors, narrow.array());
  }

  private static float[] shaken(TransformerConfig model) {
    float[] weights = InitialWeights.create(model.layout(), 1);
    double spread = 0.48 / Math.sqrt(model.width());
    Random random = new Random(2);
    for (int i = 0; i < weights.length; i++) {
      weights[i] += (float) (spread * random.nextGaussian()); // zeros and ones would hide errors
    }
    return weights;
  }

  private static Step step(
      TransformerConfig model, BackendKind backend, Precision precision, int runs) {
    int[] lengths = new int[SEQUENCES];
    Arrays.fill(lengths, model.contextLength());
    lengths[SEQUENCES - 1] = model.contextLength() * 25 / 32; // so that one is padded
    TokenBatch batch = TokenBatch.of(model, SEQUENCES);
    Random random = new Random(3);
    for (int i = 0; i < SEQUENCES; i++) {
      batch.setWindow(i, random.ints(lengths[i] + 1L, 0, VOCABULARY).toArray());
    }
    float[] weights = shaken(model);
    float[] gradient = new float[weights.length];
    double loss = 0;
    long nanos = Long.MAX_VALUE;
    try (FineTuningEngine engine = new FineTuningEngine(model, backend, precision)) {
      for (int run = 0; run < runs; run++) {
        long start = System.nanoTime();
        loss = engine.lossAndGradient(weights, batch, gradient);
        nanos = Math.min(nanos, System.nanoTime() - start);
      }
    }
    return new Step(loss, gradient, IntStream.of(lengths).sum() * 1e9 / nanos);
  }
}
