package io.tributary.training.engine;

import org.jspecify.annotations.NullMarked;

/** An engine that can say what its classifier reads of an image. */
@NullMarked
public interface ImageEncoder extends LanguageModelEngine {
  /** Writes the input of the classifier's last layer and then the logits, for one image. */
  void encode(float[] parameters, TokenBatch one, float[] into);

  /** Equal for engines that give the same bits for one base model. */
  String arithmetic();
}
