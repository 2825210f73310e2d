package io.tributary.training.finetune;

import io.tributary.common.model.ModelTensors;
import io.tributary.training.backend.Backend;
import io.tributary.training.backend.Matmul;
import io.tributary.training.backend.Tensor;
import io.tributary.training.backend.Transpose;
import io.tributary.training.backend.Weight;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The trained change (k, d) of a few tokens' rows in a frozen embedding or head. It is computed
 * beside that matrix, which engines share.
 */
@NullMarked
final class TokenRows {

  private final Workspace space;
  private final Backend backend;
  private final int[] ids; // ascending
  private final Weight change;

  private TokenRows(Workspace space, Weight change) {
    this.space = space;
    this.backend = space.backend;
    this.ids = space.config.tuning().tokens().stream().mapToInt(id -> id).toArray();
    this.change = change;
  }

  static Optional<TokenRows> ofEmbedding(Workspace space) {
    return of(space, ModelTensors.EMBEDDING_ROWS);
  }

  /** A tied head has the embedding's. */
  static Optional<TokenRows> ofHead(Workspace space) {
    return of(space, ModelTensors.HEAD_ROWS).or(() -> ofEmbedding(space));
  }

  private static Optional<TokenRows> of(Workspace space, String name) {
    return Optional.ofNullable(space.weight(name)).map(change -> new TokenRows(space, change));
  }

  /** Adds to the embeddings (N, d) of these tokens. */
  void embed(int[] tokens, Tensor embedded) {
    backend.matmul(
        new Matmul(oneHot(tokens), change.value(), Transpose.NEITHER, 1), true, embedded);
  }

  void embedBackward(int[] tokens, Tensor gradEmbedded) {
    addGradient(oneHot(tokens), gradEmbedded);
  }

  /** Adds input · changeᵀ to the k columns of the logits. */
  void addLogits(Tensor input, Tensor logits) {
    Tensor own = scratch(input.rows());
    backend.matmul(new Matmul(input, change.value(), Transpose.SECOND, 1), false, own);
    for (int i = 0; i < ids.length; i++) {
      backend.add(own.columns(i, 1), logits.columns(ids[i], 1));
    }
  }

  /** Adds to the gradients of the change and of the input. */
  void logitsBackward(Tensor input, Tensor gradLogits, Tensor gradInput) {
    Tensor own = scratch(input.rows());
    for (int i = 0; i < ids.length; i++) {
      backend.copy(gradLogits.columns(ids[i], 1), own.columns(i, 1));
    }
    backend.matmul(new Matmul(own, change.value(), Transpose.NEITHER, 1), true, gradInput);
    addGradient(own, input);
  }

  private void addGradient(Tensor byToken, Tensor vectors) {
    backend.matmul(
        new Matmul(byToken, vectors, Transpose.FIRST, 1),
        true,
        Objects.requireNonNull(change.gradient()));
  }

  /** (N, k); the row of any other token is zero. */
  private Tensor oneHot(int[] tokens) {
    float[] values = new float[tokens.length * ids.length];
    for (int row = 0; row < tokens.length; row++) {
      int column = Arrays.binarySearch(ids, tokens[row]);
      if (column >= 0) {
        values[row * ids.length + column] = 1;
      }
    }
    Tensor oneHot = scratch(tokens.length);
    backend.write(values, oneHot);
    return oneHot;
  }

  private Tensor scratch(int rows) {
    return space.scratch("token-rows", rows, ids.length);
  }
}
