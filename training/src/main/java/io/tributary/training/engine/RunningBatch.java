package io.tributary.training.engine;

import org.jspecify.annotations.NullMarked;

/**
 * A batch that texts join and leave between its steps, which is known as continuous batching. It
 * holds native memory, and belongs to one thread.
 */
@NullMarked
public interface RunningBatch extends AutoCloseable {

  /** One text that is generated. */
  interface Text {

    /** The decoder's first tokens. */
    int[] prompt();

    /** What an encoder reads; none for a decoder alone. */
    int[] source();

    /** How long it may become, for estimates of memory. */
    int maxTokens();

    /** Whether it is finished or cancelled. Then the next step forgets it. */
    boolean hasEnded();

    /** Hears that so many tokens of its prompt were in the cache. */
    void reused(int tokens);

    /** Chooses a token by the logits at an offset; {@link DecodingEngine#IDLE} at its end. */
    int next(float[] logits, int from);

    /**
     * Guesses at most so many of the tokens after these. They are computed in the same step, and
     * each right guess saves a step.
     */
    default int[] draft(int[] tokens, int max) {
      return new int[0];
    }
  }

  void add(Text text);

  /** Computes one forward pass. A text may have to wait for a later one. */
  void step();

  long cacheBytes();

  @Override
  void close();
}
