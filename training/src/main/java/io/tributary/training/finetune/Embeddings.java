package io.tributary.training.finetune;

import io.tributary.common.model.ModelTensors;
import io.tributary.training.engine.VocabularyEnds;
import io.tributary.training.pretrained.Checkpoint;
import java.util.List;

/** The first vector of each token: its own, that of its position, and that of its token type. */
final class Embeddings {
  private final Workspace space;
  private final Workspace.Weight tokens;
  private final Workspace.Weight positions; // with token type 0 added; null where they are rotary
  private float[] secondType; // read at the first pair of texts

  Embeddings(Workspace space) {
    this.space = space;
    this.tokens = space.weight(ModelTensors.TOKEN_EMBEDDING);
    this.positions = space.weight(ModelTensors.POSITION_EMBEDDING);
  }

  /** (N, d), valid until the next call. */
  Matrix forward(List<Sequence> sequences) {
    Matrix x =
        space.scratch(
            "embedded", sequences.get(sequences.size() - 1).lastRow() + 1, space.config.width());
    float[] sum = new float[x.columns];
    float[] term = new float[x.columns];
    for (Sequence sequence : sequences) {
      int[] rows = positionRows(sequence);
      for (int i = 0; i < rows.length; i++) {
        tokens
            .value()
            .get(
                VocabularyEnds.requireToken(sequence.tokens()[i], space.config.vocabularySize()),
                sum);
        if (positions != null) {
          positions.value().get(rows[i], term);
          Vectors.add(sum, term);
        }
        if (sequence.types()[i] != 0) {
          Vectors.add(sum, secondType());
        }
        x.put(sequence.firstRow() + i, sum);
      }
    }
    return x;
  }

  /** Adds to the gradients of the embeddings, if they are trained. */
  void backward(List<Sequence> sequences, Matrix gradient) {
    if (tokens.gradient() == null) {
      return;
    }
    for (Sequence sequence : sequences) {
      int[] rows = positionRows(sequence);
      for (int i = 0; i < rows.length; i++) {
        Matrix own = gradient.rows(sequence.firstRow() + i, 1);
        tokens.gradient().rows(sequence.tokens()[i], 1).add(own);
        if (positions != null) {
          positions.gradient().rows(rows[i], 1).add(own);
        }
      }
    }
  }

  /** RoBERTa does not count its padding token, not even within a text. */
  private int[] positionRows(Sequence sequence) {
    Integer padding = space.config.variant().paddingPosition();
    int next = space.config.variant().firstPosition() + sequence.firstPosition();
    int[] rows = new int[sequence.tokens().length];
    for (int i = 0; i < rows.length; i++) {
      rows[i] = padding != null && sequence.tokens()[i] == padding ? padding : next++;
    }
    return rows;
  }

  float[] secondType() {
    if (secondType == null) {
      try (Checkpoint checkpoint = Checkpoint.of(space.config.base())) {
        secondType = checkpoint.secondType(space.config.width());
      }
    }
    return secondType;
  }
}
