package io.tributary.training.torch;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.model.Architecture;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.HeadEncoder;
import io.tributary.training.engine.PooledWindows;
import io.tributary.training.engine.TokenBatch;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Loss, gradient and logits of a model with a base, by transformers and PEFT, for batches of any
 * size. Optimizer, clipping and noise stay with the caller, so they are the same code on both
 * engines.
 */
public final class TorchEngine implements HeadEncoder {
  /** So many images travel in one request. */
  private static final int MAX_IMAGES = 16;

  private final TransformerConfig config;
  private final TorchRuntime runtime;
  private final TorchModel model;

  /** A sequence without its padding; {@code targets} belong to the slots from {@code slot} on. */
  @SuppressWarnings("ArrayRecordComponent") // written, never compared
  private record Example(
      int slot,
      int[] tokens,
      int[] types,
      int[] source,
      int[] targets,
      double[] values,
      byte @Nullable [] pixels) {}

  /** The sum of a language model's losses, and the slots whose likeliest token is right. */
  public record Score(double loss, BitSet right) {}

  /** Loads the model. For training, it also tries whether an example of full length fits. */
  public TorchEngine(TorchRuntime runtime, TransformerConfig config, boolean forTraining) {
    this.config = config;
    this.runtime = runtime;
    this.model =
        new TorchModel(
            runtime,
            config,
            ComputeThreads.count(),
            forTraining ? TorchModel.Use.TRAINING : TorchModel.Use.INFERENCE);
  }

  @Override
  public double lossAndGradient(float[] parameters, TokenBatch batch, float[] gradient) {
    if (batch.hasDocuments()) {
      return new PooledWindows(this, config, parameters, batch).lossAndGradient(gradient);
    }

    List<Double> weights = batch.classWeights().byClass();
    double loss = 0;
    for (int first = 0; first < batch.sequences(); first += requestSize(batch)) {
      List<Example> examples = examples(batch, first, batch::target);
      float[] part = first == 0 ? gradient : new float[gradient.length];
      Map<String, Object> request =
          Map.of(
              "examples",
              examples,
              "targets",
              batch.targetCount(),
              "classWeights",
              weights,
              "logitGradients",
              batch.holdsLogitGradients());
      loss += loss(model.ask("gradient", request, parameters, part));
      for (int i = 0; first > 0 && i < gradient.length; i++) {
        gradient[i] += part[i];
      }
    }
    return loss;
  }

  /** How many sequences one request holds. */
  private int requestSize(TokenBatch batch) {
    return VisionRules.of(config).isPresent() ? MAX_IMAGES : batch.sequences();
  }

  @Override
  public void encode(float[] parameters, TokenBatch one, float[] into) {
    String output =
        Architecture.of(config).map(Architecture::output).orElse(ModelTensors.CLASSIFIER);
    model.ask(
        "encode",
        Map.of("examples", examples(one, 0, slot -> 0), "output", output),
        parameters,
        into);
  }

  @Override
  public List<float[]> vectors(float[] parameters, TokenBatch batch, int width) {
    if (batch.hasDocuments()) {
      return new PooledWindows(this, config, parameters, batch).vectors(width);
    }

    List<float[]> all = new ArrayList<>();
    for (int first = 0; first < batch.sequences(); first += requestSize(batch)) {
      List<Example> examples = examples(batch, first, batch::target);
      long rows =
          examples.stream()
              .flatMapToInt(each -> IntStream.of(each.targets()))
              .filter(target -> target != TokenBatch.NO_TARGET)
              .count();
      float[] packed = new float[Math.toIntExact(rows * width)];
      model.ask("vectors", Map.of("examples", examples), parameters, packed);
      for (int at = 0; at < packed.length; at += width) {
        all.add(Arrays.copyOfRange(packed, at, at + width));
      }
    }
    return all;
  }

  @Override
  public String arithmetic() {
    return "PyTorch "
        + System.identityHashCode(runtime)
        + ", "
        + ComputeThreads.count()
        + " threads";
  }

  /**
   * Throws unless an invented example of the planned length can be computed now.
   *
   * @param trains whether its gradient is computed too
   */
  public void trial(float[] parameters, boolean trains) {
    model.ask("trial", model.trial(trains), parameters, TorchProcess.NOTHING);
  }

  /** Scores a language model, whose logits are too many to fetch. */
  public Score score(float[] parameters, TokenBatch batch) {
    List<Example> examples = examples(batch, 0, batch::target);
    JsonNode answer =
        model.ask("score", Map.of("examples", examples), parameters, TorchProcess.NOTHING);
    Iterator<JsonNode> hits = answer.path("right").iterator();
    BitSet right = new BitSet();
    for (Example example : examples) {
      for (int at = 0; at < example.targets().length; at++) {
        if (example.targets()[at] != TokenBatch.NO_TARGET) {
          right.set(example.slot() + at, hits.next().asBoolean());
        }
      }
    }
    return new Score(loss(answer), right);
  }

  /** The positions of a language model's one example at which its likeliest token is the target. */
  public BitSet rightTokens(float[] parameters, TokenBatch one) {
    BitSet right = new BitSet();
    for (Example example : examples(one, 0, one::target)) {
      Iterator<JsonNode> likeliest =
          model
              .ask(
                  "likeliest",
                  Map.of("examples", List.of(example)),
                  parameters,
                  TorchProcess.NOTHING)
              .path("tokens")
              .iterator();
      for (int at = 0; at < example.targets().length; at++) {
        int target = example.targets()[at];
        if (target != TokenBatch.NO_TARGET) {
          right.set(example.slot() + at, likeliest.next().asInt() == target);
        }
      }
    }
    return right;
  }

  private static double loss(JsonNode answer) {
    return answer.path("loss").isNumber() ? answer.path("loss").asDouble() : Double.NaN;
  }

  /** Slots without a token have zeros. */
  @Override
  public float[] logits(float[] parameters, TokenBatch batch) {
    if (batch.hasDocuments()) {
      return new PooledWindows(this, config, parameters, batch).logits();
    }

    int answers = config.head().languageModel() ? config.vocabularySize() : config.head().classes();
    float[] all = new float[Math.multiplyExact(batch.slots(), answers)];
    for (int first = 0; first < batch.sequences(); first += requestSize(batch)) {
      writeLogits(parameters, examples(batch, first, slot -> 0), answers, all);
    }
    return all;
  }

  private void writeLogits(float[] parameters, List<Example> examples, int answers, float[] all) {
    float[] packed =
        new float[examples.stream().mapToInt(each -> each.targets().length).sum() * answers];
    model.ask("logits", Map.of("examples", examples), parameters, packed);
    int at = 0;
    for (Example example : examples) {
      int count = example.targets().length * answers;
      System.arraycopy(packed, at, all, example.slot() * answers, count);
      at += count;
    }
  }

  /**
   * The sequences of the request that begins at {@code first}, if they have a token and a target.
   */
  private List<Example> examples(TokenBatch batch, int first, IntUnaryOperator target) {
    return IntStream.range(first, Math.min(batch.sequences(), first + requestSize(batch)))
        .mapToObj(sequence -> example(batch, sequence, target))
        .filter(each ->
            each.tokens().length > 0
                && IntStream.of(each.targets()).anyMatch(wanted -> wanted != TokenBatch.NO_TARGET))
        .toList();
  }

  private Example example(TokenBatch batch, int sequence, IntUnaryOperator target) {
    HeadRules head = config.head();
    int first = sequence * batch.length();
    int[] rows = IntStream.range(first, first + batch.length()).takeWhile(batch::present).toArray();
    return new Example(
        head.perToken() ? first : sequence,
        IntStream.of(rows).map(batch::input).toArray(),
        IntStream.of(rows).map(batch::type).toArray(),
        IntStream.range(first, first + batch.length())
            .takeWhile(row -> batch.hasSource() && batch.sourcePresent(row))
            .map(batch::source)
            .toArray(),
        (head.perToken() ? IntStream.of(rows) : IntStream.of(sequence)).map(target).toArray(),
        IntStream.range(0, head.realTargets() || batch.holdsLogitGradients() ? head.classes() : 0)
            .mapToDouble(output -> batch.value(sequence, output))
            .toArray(),
        batch.image(sequence) == null ? null : littleEndian(batch.image(sequence).pixels().get()));
  }

  private static byte[] littleEndian(float[] values) {
    ByteBuffer bytes =
        ByteBuffer.allocate(values.length * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    bytes.asFloatBuffer().put(values);
    return bytes.array();
  }

  @Override
  public void close() {
    model.close();
  }
}
