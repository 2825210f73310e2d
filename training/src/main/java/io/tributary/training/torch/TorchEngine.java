package io.tributary.training.torch;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;

/**
 * Loss, gradient and logits of a model with a base, by transformers and PEFT, for batches of any
 * size. Optimizer, clipping and noise stay with the caller, so they are the same code on both
 * engines.
 */
public final class TorchEngine implements LanguageModelEngine {
  private final TransformerConfig config;
  private final TorchModel model;

  /** A sequence without its padding; {@code targets} belong to the slots from {@code slot} on. */
  @SuppressWarnings("ArrayRecordComponent") // written, never compared
  private record Example(
      int slot, int[] tokens, int[] types, int[] source, int[] targets, double[] values) {}

  /** The sum of a language model's losses, and how many of its likeliest tokens were right. */
  public record Score(double loss, long right) {}

  /** Loads the model. For training, it also tries whether an example of full length fits. */
  public TorchEngine(TorchRuntime runtime, TransformerConfig config, boolean forTraining) {
    this.config = config;
    this.model =
        new TorchModel(
            runtime,
            config,
            ComputeThreads.count(),
            forTraining ? TorchModel.Use.TRAINING : TorchModel.Use.INFERENCE);
  }

  @Override
  public double lossAndGradient(float[] parameters, TokenBatch batch, float[] gradient) {
    return loss(
        model.ask(
            "gradient",
            Map.of("examples", examples(batch, batch::target), "targets", batch.targetCount()),
            parameters,
            gradient));
  }

  /**
   * Throws unless an invented example of the full context length can be computed now.
   *
   * @param trains whether its gradient is computed too
   */
  public void trial(float[] parameters, boolean trains) {
    model.ask("trial", model.trial(trains), parameters, TorchProcess.NOTHING);
  }

  /** Whether it is a language model, whose logits are too many to fetch. */
  public boolean scoresItself() {
    return config.head().languageModel();
  }

  /** Scores a language model. */
  public Score score(float[] parameters, TokenBatch batch) {
    JsonNode answer =
        model.ask(
            "score",
            Map.of("examples", examples(batch, batch::target)),
            parameters,
            TorchProcess.NOTHING);
    return new Score(loss(answer), answer.path("right").asLong());
  }

  /** The positions of a language model's one example at which its likeliest token is the target. */
  public BitSet rightTokens(float[] parameters, TokenBatch one) {
    BitSet right = new BitSet();
    for (Example example : examples(one, one::target)) {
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
    int answers = config.head().languageModel() ? config.vocabularySize() : config.head().classes();
    List<Example> examples = examples(batch, slot -> 0);
    float[] all = new float[Math.multiplyExact(batch.slots(), answers)];
    float[] packed =
        new float[examples.stream().mapToInt(each -> each.targets().length).sum() * answers];
    model.ask("logits", Map.of("examples", examples), parameters, packed);
    int at = 0;
    for (Example example : examples) {
      int count = example.targets().length * answers;
      System.arraycopy(packed, at, all, example.slot() * answers, count);
      at += count;
    }
    return all;
  }

  /** The sequences that have a token and a target. */
  private List<Example> examples(TokenBatch batch, IntUnaryOperator target) {
    return IntStream.range(0, batch.sequences())
        .mapToObj(sequence -> example(batch, sequence, target))
        .filter(
            each ->
                each.tokens().length > 0
                    && IntStream.of(each.targets())
                        .anyMatch(wanted -> wanted != TokenBatch.NO_TARGET))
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
        IntStream.range(0, head.realTargets() ? head.classes() : 0)
            .mapToDouble(output -> batch.value(sequence, output))
            .toArray());
  }

  @Override
  public void close() {
    model.close();
  }
}
