package io.tributary.training.frozen;

import io.tributary.common.head.HeadShape;
import io.tributary.common.head.LastLayer;
import io.tributary.common.model.TextModelConfig;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.Examples;
import java.util.BitSet;
import java.util.stream.IntStream;

/**
 * Limits a frozen softmax to the classes that a site has. Otherwise its adapters would learn that
 * the other sites' classes never occur.
 */
public final class OwnClasses {
  /** No logit makes up for this bias. */
  private static final float NEVER = -1e4f;

  private final LastLayer last;
  private final BitSet present;

  public OwnClasses(TextModelConfig config, Examples examples) {
    this.last = LastLayer.of(config).orElseThrow();
    this.present = isSoftmax() ? among(config, examples) : new BitSet();
  }

  /** Returns the classes, tags or labels that some example has. */
  public static BitSet among(TextModelConfig config, Examples examples) {
    int outputs = config.head().classes();
    BitSet found = new BitSet();
    TokenBatch one = TokenBatch.of(config, 1);
    for (int i = 0; i < examples.count() && found.cardinality() < outputs; i++) {
      of(config, examples, i, one).forEach(found::set);
    }
    return found;
  }

  /** Returns those of one example, which it reads into a batch of one sequence. */
  public static IntStream of(TextModelConfig config, Examples examples, int index, TokenBatch one) {
    one.clear();
    examples.fill(index, one, 0);
    return config.head().realTargets()
        ? IntStream.range(0, config.head().classes()).filter(label -> one.value(0, label) > 0)
        : IntStream.range(0, one.slots()).map(one::target).filter(target -> target >= 0);
  }

  private boolean isSoftmax() {
    return last.shape().loss() == HeadShape.Loss.SOFTMAX;
  }

  /** Whether the site has nothing to tell apart. */
  public boolean isOnlyOne() {
    return isSoftmax() && present.cardinality() < 2;
  }

  /**
   * Returns a copy of the parameters to train from. A head without a bias keeps all classes, as
   * does a site with one.
   */
  public float[] limit(float[] parameters) {
    float[] head = last.read(parameters);
    for (int output = 0; isSoftmax() && output < last.shape().outputs(); output++) {
      if (!present.get(output) && !isOnlyOne()) {
        head[last.shape().bias(output)] = NEVER;
      }
    }
    return last.with(parameters, head);
  }
}
