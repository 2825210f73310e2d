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
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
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
import java.util.Locale;
import java.util.Random;
import java.util.stream.IntStream;

/** One LoRA step of a small random Llama on each back end: whether they agree, and their speeds. */
final class LoraTrial {
  private static final int VOCABULARY = 256;
  private static final int[] LENGTHS = {256, 256, 256, 200};

  /** The fastest counts: the first ones wait for Java's compiler and for the device. */
  private static final int RUNS = 4;

  /** What a back end computed, and how fast. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Step(double loss, float[] gradient, double tokensPerSecond) {}

  private LoraTrial() {}

  /** Says how near the back ends are, or throws if they disagree. */
  static String run(Path scratch) throws IOException {
    TransformerConfig model = model(scratch);
    Step nd4j = step(model, BackendKind.ND4J);
    if (BackendKind.builtForCuda() && !Processor.hasOneDnn()) {
      return String.format(
          Locale.ROOT,
          "a LoRA step at %,.0f tokens/s on nd4j, not compared: the back end cpu needs oneDNN here",
          nd4j.tokensPerSecond);
    }
    return verdict(model.layout(), nd4j, step(model, BackendKind.CPU));
  }

  static String verdict(Layout layout, Step nd4j, Step cpu) {
    double worst =
        TrialNumbers.tolerated("the loss of a LoRA step", Math.abs(nd4j.loss / cpu.loss - 1));
    for (TensorSpec tensor : layout.tensors()) {
      double difference = 0;
      double norm = 0;
      for (int i = (int) tensor.offset(); i < tensor.end(); i++) {
        difference += Math.pow(nd4j.gradient[i] - cpu.gradient[i], 2);
        norm += Math.pow(cpu.gradient[i], 2);
      }
      String what = "the gradient of " + tensor.name();
      worst = Math.max(worst, TrialNumbers.tolerated(what, Math.sqrt(difference / norm)));
    }
    return String.format(
        Locale.ROOT,
        "a LoRA step on the back end nd4j within %.1e of the CPU's, at %,.0f tokens/s on nd4j and"
            + " %,.0f on cpu with one thread",
        worst,
        nd4j.tokensPerSecond,
        cpu.tokensPerSecond);
  }

  private static TransformerConfig model(Path scratch) throws IOException {
    TransformerConfig llama =
        new TransformerConfig(VOCABULARY, 256, 2, 4, 512, LENGTHS[0])
            .edit()
            .position(PositionRules.Kind.ROTARY)
            .attention(AttentionRules.grouped(2))
            .norm(NormRules.Kind.RMS_NORM, NormRules.Place.BEFORE)
            .feedForward(FeedForwardRules.of(FeedForwardRules.Kind.SWIGLU))
            .biases(false)
            .build();
    Path directory = scratch.resolve("llama");
    ModelExport.plan("trial", llama, ModelExport.Format.SAFETENSORS, WeightType.F32, directory)
        .write(shaken(llama.layout()), directory);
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

  private static float[] shaken(Layout layout) {
    float[] weights = InitialWeights.create(layout, 1);
    Random random = new Random(2);
    for (int i = 0; i < weights.length; i++) {
      weights[i] += (float) (0.03 * random.nextGaussian()); // zeros and ones would hide errors
    }
    return weights;
  }

  private static Step step(TransformerConfig model, BackendKind backend) {
    TokenBatch batch = TokenBatch.of(model, LENGTHS.length);
    Random random = new Random(3);
    for (int i = 0; i < LENGTHS.length; i++) {
      batch.setWindow(i, random.ints(LENGTHS[i] + 1L, 0, VOCABULARY).toArray());
    }
    float[] weights = shaken(model.layout());
    float[] gradient = new float[weights.length];
    double loss = 0;
    long nanos = Long.MAX_VALUE;
    try (FineTuningEngine engine = new FineTuningEngine(model, backend, Precision.FLOAT32)) {
      for (int run = 0; run < RUNS; run++) {
        long start = System.nanoTime();
        loss = engine.lossAndGradient(weights, batch, gradient);
        nanos = Math.min(nanos, System.nanoTime() - start);
      }
    }
    return new Step(loss, gradient, IntStream.of(LENGTHS).sum() * 1e9 / nanos);
  }
}
