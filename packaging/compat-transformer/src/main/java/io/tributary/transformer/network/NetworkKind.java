package io.tributary.transformer.network;

import io.tributary.common.model.KebabCase;

/**
 * How a file describes a network.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.training.network.NetworkKind}.
 */
@Deprecated
public enum NetworkKind {
  MULTI_LAYER_NETWORK,
  COMPUTATION_GRAPH,
  SAMEDIFF;

  @Override
  public String toString() {
    return KebabCase.of(this);
  }
}
