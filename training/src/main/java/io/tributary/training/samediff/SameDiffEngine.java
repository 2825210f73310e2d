package io.tributary.training.samediff;

import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.engine.VocabularyEnds;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.nd4j.linalg.api.buffer.DataType;
import org.nd4j.linalg.api.ndarray.INDArray;

/**
 * The engine on ND4J: SameDiff describes the transformer and its derivative, a {@link GraphPlan}
 * runs them on whichever backend is on the class path.
 *
 * <p>Native arrays belong to the thread that opened the engine; other threads get copies only.
 */
public final class SameDiffEngine implements LanguageModelEngine {
  private final TransformerConfig config;
  private final int batchSize;
  private final boolean forTraining;
  private final TransformerPlan plan;
  private final VocabularyEnds ends;

  private final List<Span> read;
  private final List<Span> trained;
  private final List<Span> lookedUp;
  private final float[] embedded;
  private final float[] answers;
  private final float[] answersGradient;

  /**
   * Opens an engine.
   *
   * @param batchSize sequences of every batch
   * @param forTraining whether gradients will be asked for; without, it needs less memory
   */
  public SameDiffEngine(TransformerConfig config, int batchSize, boolean forTraining) {
    this(config, batchSize, forTraining, TransformerGraph.End.ANSWERS);
  }

  SameDiffEngine(
      TransformerConfig config, int batchSize, boolean forTraining, TransformerGraph.End end) {
    if (batchSize < 1) {
      throw new IllegalArgumentException("batch size is " + batchSize + ": it must be at least 1");
    }
    this.config = config;
    this.batchSize = batchSize;
    this.forTraining = forTraining;
    this.plan = new TransformerPlan(config, batchSize, DataType.FLOAT, forTraining, end);
    this.ends = new VocabularyEnds(config);
    this.read = spans(plan::reads);
    this.trained = spans(tensor -> tensor.trainable() && plan.reads(tensor));
    this.lookedUp = spans(tensor -> tensor.trainable() && !plan.reads(tensor));
    int rows = batchSize * config.contextLength();
    this.embedded = new float[rows * config.width()];
    this.answers = new float[Math.toIntExact(plan.answers.length())];
    this.answersGradient = forTraining ? new float[answers.length] : new float[0];
  }

  /** A half-open stretch of the flat vector. */
  private record Span(int from, int to) {}

  /** Some tensors, neighbours joined: what the graph does not use has not to be copied. */
  private List<Span> spans(Predicate<TensorSpec> wanted) {
    List<Span> spans = new ArrayList<>();
    for (TensorSpec tensor : config.layout().tensors()) {
      if (wanted.test(tensor)) {
        int from = (int) tensor.offset();
        int last = spans.size() - 1;
        if (last >= 0 && spans.get(last).to() == from) {
          from = spans.remove(last).from();
        }
        spans.add(new Span(from, (int) tensor.end()));
      }
    }
    return List.copyOf(spans);
  }

  @Override
  public double lossAndGradient(float[] parameters, TokenBatch batch, float[] gradient) {
    if (!forTraining) {
      throw new IllegalStateException("this engine was opened for inference: it has no gradients");
    }
    forward(parameters, batch);
    double loss = ends.crossEntropy(answers, batch, answersGradient) + plan.balanceLoss();
    HostTransfer.upload(answersGradient, plan.input(TransformerGraph.ANSWERS_GRADIENT));
    plan.calls.run(TransformerPlan.BACKWARD);
    for (Span span : trained) {
      HostTransfer.download(plan.gradient, gradient, span.from(), span.to());
    }
    for (Span span : lookedUp) {
      ComputeThreads.splitValues(span.from(), span.to(), (a, b) -> Arrays.fill(gradient, a, b, 0));
    }
    addEmbeddingGradient(TransformerGraph.INPUT, batch, false, gradient);
    addEmbeddingGradient(TransformerGraph.SOURCE, batch, true, gradient);
    return loss;
  }

  private void addEmbeddingGradient(
      String input, TokenBatch batch, boolean source, float[] gradient) {
    INDArray reached = plan.inputGradient(input);
    if (reached != null) {
      HostTransfer.download(reached, embedded);
      ends.addEmbeddingGradient(embedded, batch, source, gradient);
    }
  }

  @Override
  public float[] logits(float[] parameters, TokenBatch batch) {
    forward(parameters, batch);
    return answers;
  }

  private void forward(float[] parameters, TokenBatch batch) {
    batch.requireShape(config, batchSize);
    load(parameters);
    answer(parameters, batch);
  }

  /** Hands parameters to the backend, for {@link #answer}. */
  void load(float[] parameters) {
    for (Span span : read) {
      HostTransfer.upload(parameters, plan.parameters, span.from(), span.to());
    }
  }

  /**
   * What the graph ends with, of a batch.
   *
   * @param parameters that were loaded
   * @return valid until the next call
   */
  float[] answer(float[] parameters, TokenBatch batch) {
    ends.embed(parameters, batch, false, embedded);
    HostTransfer.upload(embedded, plan.input(TransformerGraph.INPUT));
    if (batch.hasSource()) {
      ends.embed(parameters, batch, true, embedded);
      HostTransfer.upload(embedded, plan.input(TransformerGraph.SOURCE));
    }
    uploadPresence(TransformerGraph.PRESENT, batch, false);
    uploadPresence(TransformerGraph.SOURCE_PRESENT, batch, true);
    if (plan.input(TransformerGraph.POOLING) != null) {
      HostTransfer.upload(pooling(batch), plan.input(TransformerGraph.POOLING));
    }
    plan.calls.run(TransformerPlan.FORWARD);
    HostTransfer.download(plan.answers, answers);
    return answers;
  }

  /** (N): what is added to scores, {@link TransformerGraph#ABSENT} where no token is. */
  private void uploadPresence(String input, TokenBatch batch, boolean source) {
    if (plan.input(input) != null) {
      float[] mask = new float[batch.rows()];
      for (int row = 0; row < mask.length; row++) {
        boolean present = source ? batch.sourcePresent(row) : batch.present(row);
        mask[row] = present ? 0 : (float) TransformerGraph.ABSENT;
      }
      HostTransfer.upload(mask, plan.input(input));
    }
  }

  /** (B, N): each sequence's mean over its present rows, or its first row. */
  private float[] pooling(TokenBatch batch) {
    int length = batch.length();
    float[] pooling = new float[batch.sequences() * batch.rows()];
    for (int sequence = 0; sequence < batch.sequences(); sequence++) {
      int first = sequence * length;
      int from = sequence * batch.rows() + first;
      if (config.head().pooling() == HeadRules.Pooling.FIRST) {
        pooling[from] = 1;
        continue;
      }
      int count = 0;
      for (int row = first; row < first + length; row++) {
        count += batch.present(row) ? 1 : 0;
      }
      for (int i = 0; i < length; i++) {
        pooling[from + i] = batch.present(first + i) ? 1f / count : 0;
      }
    }
    return pooling;
  }

  @Override
  public void close() {
    plan.close();
  }
}
