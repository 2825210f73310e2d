package io.tributary.training.pretrained.checkpoint;

import io.tributary.common.model.BaseVariant;
import io.tributary.common.model.TransformerBuilder;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.training.mapping.TensorMapping;
import java.util.Optional;

/** How the models of one family become ours: which parts they have, and which tensor goes where. */
public interface ModelKind {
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

  /** How it reads images; empty for a model of texts. */
  default Optional<VisionRules> vision() {
    return Optional.empty();
  }

  /** Tells the place of every tensor of the file. */
  void fill(TensorMapping to, TransformerConfig config);
}
