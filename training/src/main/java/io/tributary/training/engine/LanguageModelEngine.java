package io.tributary.training.engine;

import io.tributary.common.model.TextModelConfig;
import java.util.function.ObjIntConsumer;

/**
 * What training, evaluation and generation need from a numerical engine: logits of a batch, and
 * loss with gradient, for parameters given as one flat vector.
 *
 * <p>The engine keeps no model: parameters come with each call, in the order of {@link
 * TextModelConfig#layout()}. Engines hold native memory and belong to one thread; {@link #close}
 * frees it.
 */
public interface LanguageModelEngine extends AutoCloseable {
  /**
   * The training loss of a batch and its derivative: mean cross-entropy over the batch's targets,
   * each times the weight of its class, plus what the model itself adds (the load balance of
   * experts).
   *
   * @param parameters flat vector of all parameters, unchanged
   * @param batch of {@link TokenBatch#of} for the model and number of sequences that the engine was
   *     opened for
   * @param gradient overwritten with the derivative by each trainable parameter; what frozen ones
   *     find there, they leave
   * @return nats per target, averaged over the batch's targets, plus what the model adds
   */
  double lossAndGradient(float[] parameters, TokenBatch batch, float[] gradient);

  /**
   * Unnormalised log-probabilities of the answers.
   *
   * @param parameters flat vector of all parameters, unchanged
   * @param batch of the same shape; targets are not read
   * @return (slots, V) values in row-major order, or (B, classes) of a classifier, valid until the
   *     next call
   */
  float[] logits(float[] parameters, TokenBatch batch);

  /**
   * Gives the logits of each slot that has a target, with that slot. Of several predicted tokens it
   * gives only the next.
   */
  default void logitsAtTargets(float[] parameters, TokenBatch batch, ObjIntConsumer<float[]> each) {
    float[] all = logits(parameters, batch);
    float[] own = new float[all.length / batch.slots()];
    for (int slot = 0; slot < Math.min(batch.slots(), batch.rows()); slot++) {
      if (batch.target(slot) != TokenBatch.NO_TARGET) {
        System.arraycopy(all, slot * own.length, own, 0, own.length);
        each.accept(own, slot);
      }
    }
  }

  /** Opens a queue for many batches. Close it before the engine does anything else. */
  default ForwardQueue forwardQueue() {
    return ForwardQueue.direct(this);
  }

  @Override
  void close();

  /** Opens engines; tests put another in place of the default one. */
  interface Factory {
    /**
     * Opens an engine.
     *
     * @param forTraining whether gradients will be asked for
     */
    LanguageModelEngine open(TextModelConfig config, int batchSize, boolean forTraining);
  }
}
