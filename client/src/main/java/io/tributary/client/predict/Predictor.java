package io.tributary.client.predict;

import java.util.Collections;
import java.util.List;

/**
 * Runs a {@link TrainedModel}. It holds native memory, so make one, keep it, and close it.
 *
 * <p>Any thread may call it. Calls take turns, and a pretrained model computes each on all cores. A
 * long call lets much smaller ones go ahead between its windows or batches. A language model's
 * calls share their steps instead.
 *
 * @param <I> the input
 * @param <P> the result. With {@link Prediction} itself, an input that the model cannot read gives
 *     {@link Prediction.Unanswered}. With any other type it throws a {@link
 *     io.tributary.common.config.UserErrorException}
 */
public interface Predictor<I, P extends Prediction> extends AutoCloseable {
  /** Answers one input. */
  default P predict(I input) {
    return predictAll(Collections.singletonList(input)).get(0);
  }

  /**
   * Answers any number of inputs, in their order. Batches are faster than single calls, and agree
   * with them up to rounding.
   */
  List<P> predictAll(List<? extends I> inputs);

  /** Waits for the running call, and frees the memory. */
  @Override
  void close();
}
