package io.tributary.training.examples;

import io.tributary.training.engine.TokenBatch;
import java.util.stream.IntStream;

/** A text with its targets, as one sequence or as several windows. */
public sealed interface EncodedText permits WholeText, TaggedText {
  /** Number of sequences; 0 if there is nothing to read. */
  int windows();

  /** Number of predictions in an evaluation. */
  int targets();

  /** All that a model reads of it. */
  IntStream tokens();

  /** Sets an empty sequence of a batch to one window, for training or for an evaluation. */
  void fill(int window, boolean training, TokenBatch batch, int sequence);

  /** Returns what its class unpacks. */
  int[] pack();
}
