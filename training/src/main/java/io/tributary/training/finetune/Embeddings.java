package io.tributary.training.finetune;

import io.tributary.common.model.Patches;
import io.tributary.training.backend.Sequence;
import io.tributary.training.backend.Tensor;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The first vectors of a micro-batch: of a text's tokens, or of an image's patches. */
@NullMarked
sealed interface Embeddings permits TokenEmbeddings, PatchEmbeddings {
  static Embeddings of(Workspace space) {
    return Patches.of(space.config.base())
        .<Embeddings>map(patches -> new PatchEmbeddings(space, patches))
        .orElseGet(() -> new TokenEmbeddings(space));
  }

  /** (N, d), valid until the next call. */
  Tensor forward(List<Sequence> sequences);

  /** Adds (N, d) to the gradients of the embeddings, if they are trained. */
  void backward(List<Sequence> sequences, Tensor gradient);

  /** Says whether any token is of the second type, and then loads that type's vector. */
  default boolean prepare(int[] tokenTypes) {
    return false;
  }
}
