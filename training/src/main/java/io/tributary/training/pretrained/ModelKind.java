package io.tributary.training.pretrained;

import io.tributary.common.model.BaseVariant;
import io.tributary.common.model.TransformerBuilder;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.mapping.TensorMapping;

/** How the models of one family become ours: which parts they have, and which tensor goes where. */
interface ModelKind {
  /**
   * The parts.
   *
   * @throws io.tributary.common.config.UserErrorException naming the first part that we do not have
   * @throws IllegalArgumentException when what was asked for does not fit
   */
  TransformerBuilder parts(ImportOptions options);

  /** What only a base model can have. */
  default BaseVariant variant() {
    return BaseVariant.PLAIN;
  }

  /** Tells the place of every tensor of the file. */
  void fill(TensorMapping to, TransformerConfig config);
}
