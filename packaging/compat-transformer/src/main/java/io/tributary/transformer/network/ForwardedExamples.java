package io.tributary.transformer.network;

import org.nd4j.linalg.dataset.api.MultiDataSet;

/**
 * Current examples under the old interface.
 *
 * @deprecated Kept for release b11c14c. It joins the old names to the new.
 */
@Deprecated
record ForwardedExamples(io.tributary.training.network.NetworkExamples current)
    implements NetworkExamples {
  @Override
  public int count() {
    return current.count();
  }

  @Override
  public long contentHash(int example) {
    return current.contentHash(example);
  }

  @Override
  public MultiDataSet batch(int[] examples) {
    return current.batch(examples);
  }
}
