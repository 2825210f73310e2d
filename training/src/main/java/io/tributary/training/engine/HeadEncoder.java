package io.tributary.training.engine;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/** An engine that can say what its classifier reads. */
@NullMarked
public interface HeadEncoder extends LanguageModelEngine {
  /** Writes the input of the classifier's last layer and then the logits, for one image. */
  void encode(float[] parameters, TokenBatch one, float[] into);

  /** Returns the last layer's input, which is so wide, for each slot that has a target. */
  List<float[]> vectors(float[] parameters, TokenBatch batch, int width);

  /**
   * The same for several batches of one, in their order. No vector depends on the other batches in
   * any bit.
   */
  default List<float[]> vectorsApart(float[] parameters, List<TokenBatch> singles, int width) {
    return singles.stream().flatMap(one -> vectors(parameters, one, width).stream()).toList();
  }

  /** Equal for engines that give the same bits for one base model. */
  String arithmetic();
}
