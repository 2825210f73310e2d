package io.tributary.training;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.head.HeadRecord;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.common.privacy.NoisySum;
import io.tributary.common.stated.TextWindows;
import io.tributary.common.tensor.Layout;
import io.tributary.training.backend.GpuFullException;
import io.tributary.training.engine.BatchImage;
import io.tributary.training.engine.ClassWeights;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.RecordExamples;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.finetune.PackedRecords;
import io.tributary.training.frozen.FrozenHead;
import io.tributary.training.frozen.HeadVectors;
import io.tributary.training.torch.TorchEngine;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A model of texts on one record at a time. */
final class TextRecordModel implements RecordModel {
  private static final Logger LOG = LoggerFactory.getLogger(TextRecordModel.class);
  private static final int SHORT_TRIAL_TOKENS = 8;

  private final TextModelConfig config;
  private final LanguageModelEngine model;
  private final Layout layout;
  private final float[] parameters;
  private final RecordExamples texts;
  private final ClassWeights classWeights;
  private final float[] gradient;
  private final Optional<PackedRecords> packed;
  private final Deque<TokenBatch> waiting = new ArrayDeque<>(); // in the pack, in its order

  private final Optional<HeadVectors> cached; // of a noisy head
  private double lastAccuracy = Double.NaN;

  /** For training and for evaluation: whether the engine still has the longest text's memory. */
  private final Set<Boolean> provided = new HashSet<>();

  TextRecordModel(
      TextModelConfig config,
      LanguageModelEngine model,
      Layout layout,
      float[] parameters,
      RecordExamples texts,
      ClassWeights classWeights,
      Optional<HeadVectors> cached) {
    this.cached = cached;
    this.config = config;
    this.model = model;
    this.layout = layout;
    this.parameters = parameters;
    this.texts = texts;
    this.classWeights = classWeights;
    this.gradient = new float[parameters.length];
    this.packed =
        model instanceof FineTuningEngine tuned
            ? tuned.packedRecords(parameters)
            : Optional.empty();
  }

  @Override
  public Layout layout() {
    return layout;
  }

  @Override
  public float[] parameters() {
    return parameters;
  }

  @Override
  public void addGradient(int text, RandomGenerator random, NoisySum sum) {
    offerGradient(text, random, sum);
    flush(sum);
  }

  @Override
  public void offerGradient(int text, RandomGenerator random, NoisySum sum) {
    TokenBatch one = TokenBatch.of(config, 1);
    try {
      texts.fill(text, false, random, one, () -> offer(one, sum));
    } catch (OutOfMemoryError e) {
      throw tooLarge(e);
    }
  }

  private void offer(TokenBatch one, NoisySum sum) {
    if (model instanceof FrozenHead frozen && config.base() == null) {
      frozen.addClipped(parameters, one, weight(one), sum);
    } else if (!packs(one, sum)) {
      addAlone(one, sum);
    }
  }

  private void addAlone(TokenBatch one, NoisySum sum) {
    double loss = model.lossAndGradient(parameters, one, gradient);
    sum.addRecord(layout, gradient, weight(one), residualShare(loss));
  }

  /** A noisy head is calibrated at the end, so its adapters may use the whole norm. */
  private double residualShare(double loss) {
    return config.head().kind() == HeadRules.Kind.CLASSIFICATION && cached.isEmpty()
        ? NoisySum.residualShare(loss)
        : 1;
  }

  private double weight(TokenBatch one) {
    return classWeights.afterClipping(one.target(0));
  }

  private boolean packs(TokenBatch one, NoisySum sum) {
    try {
      return packed.isPresent() && packed.get().offer(one, addsNext(sum)) && waiting.add(one);
    } catch (RuntimeException | OutOfMemoryError e) {
      flush(sum); // the fault may be this record's, or that of the pack before it
      return false;
    }
  }

  private Consumer<float[]> addsNext(NoisySum sum) {
    return each ->
        sum.addRecord(
            layout,
            each,
            weight(waiting.removeFirst()),
            residualShare(packed.orElseThrow().loss()));
  }

  /** The records of a pack that fails are computed alone, so that none is lost for another. */
  @Override
  public void flush(NoisySum sum) {
    try {
      packed.ifPresent(records -> records.flush(addsNext(sum)));
    } catch (RuntimeException | OutOfMemoryError e) {
      LOG.warn("several texts cannot be computed at once: {}", OneLine.of(e));
    }
    while (!waiting.isEmpty()) {
      try {
        addAlone(waiting.removeFirst(), sum);
      } catch (RuntimeException | OutOfMemoryError e) {
        LOG.warn("a text cannot be computed, and counts as nothing: {}", OneLine.of(e));
      }
    }
  }

  @Override
  public double loss(int text, RandomGenerator random) {
    TokenBatch one = TokenBatch.of(config, 1);
    AnswerEvaluator evaluator = new AnswerEvaluator(config, 1);
    try {
      texts.fill(
          text,
          true,
          random,
          one,
          () ->
              cached.ifPresentOrElse(
                  vectors -> evaluator.add(vectors::logitsAtTargets, one),
                  () -> evaluator.add(model, parameters, one)));
    } catch (OutOfMemoryError e) {
      throw tooLarge(e);
    }
    Evaluation found = evaluator.evaluation();
    lastAccuracy = (double) found.rightCount() / found.targetCount();
    return found.totalLoss() / found.targetCount();
  }

  @Override
  public double lastAccuracy() {
    return lastAccuracy;
  }

  @Override
  public void expect(IntStream rows) {
    cached.ifPresent(vectors -> vectors.expect(() -> rows.mapToObj(this::lastWindow).toList()));
  }

  private TokenBatch lastWindow(int text) {
    TokenBatch one = TokenBatch.of(config, 1);
    one.clear();
    texts.fill(text, true, new SplittableRandom(0), one, () -> {});
    return one;
  }

  @Override
  public HeadRecord headInputs(int text) {
    TokenBatch one = TokenBatch.of(config, 1);
    List<HeadRecord> windows = new ArrayList<>();
    try {
      texts.fill(
          text,
          true,
          new SplittableRandom(0),
          one,
          () -> windows.add(cached.orElseThrow().inputs(one, weight(one))));
    } catch (OutOfMemoryError e) {
      throw tooLarge(e);
    }
    return HeadRecord.join(windows);
  }

  @Override
  public double[] references(JobSpec job) {
    return ReferenceVectors.of(job, cached.orElseThrow());
  }

  /** As an error it would end the task, and so betray that a long text was drawn. */
  private static RuntimeException tooLarge(OutOfMemoryError error) {
    return new IllegalStateException("the memory is full", error);
  }

  @Override
  public void trial(boolean trains) {
    if (model instanceof TorchEngine torch) { // only it knows the tokens that its model insists on
      torch.trial(parameters, trains);
      return;
    }
    try {
      TokenBatch invented =
          invented(provided.contains(trains) ? SHORT_TRIAL_TOKENS : TextWindows.planned(config));
      if (trains) {
        double unusedLoss = model.lossAndGradient(parameters, invented, gradient);
      } else if (config.head().languageModel()) {
        new AnswerEvaluator(config, 1).add(model, parameters, invented);
      } else {
        float[] unusedLogits = model.logits(parameters, invented);
      }
      if (model instanceof FineTuningEngine tuned
          && tuned.keepsItsMemory()
          && VisionRules.of(config).isEmpty()) {
        provided.add(trains);
      }
    } catch (RuntimeException | OutOfMemoryError e) {
      if (e.getCause() instanceof GpuFullException) {
        throw e; // it gives the numbers and a remedy
      }
      LOG.warn("the trial with an invented text fails: {}", OneLine.of(e));
      throw UserErrorException.failed(
          (VisionRules.of(config).isPresent()
                  ? "an invented image cannot be computed (%2$s), so DP-SGD would give only noise: free the device's memory"
                  : "an invented text of %d tokens cannot be computed (%s), so DP-SGD would give only noise: free the device's memory, or lower model.context-length")
              .formatted(TextWindows.planned(config), e.getClass().getSimpleName()));
    }
  }

  /** Every token is a target. They are random, so that no cache answers for them. */
  private TokenBatch invented(int maxTokens) {
    TokenBatch one = TokenBatch.of(config, 1);
    RandomGenerator random = new SplittableRandom();
    for (int position = 0; position < Math.min(maxTokens, one.length()); position++) {
      one.setInput(0, position, random.nextInt(config.vocabularySize()));
      if (one.hasSource()) {
        one.setSource(0, position, random.nextInt(config.vocabularySize()));
      }
      if (config.head().perToken()) {
        one.setTarget(0, position, 0);
      }
    }
    VisionRules.of(config).ifPresent(vision -> one.setImage(0, BatchImage.invented(vision)));
    if (config.head().realTargets()) {
      one.setValues(0, new float[config.head().classes()]);
    } else if (!config.head().perToken()) {
      one.setLabel(0, 0);
    }
    return one;
  }
}
