package io.tributary.training.finetune;

import io.tributary.common.model.BaseVariant;
import io.tributary.common.model.ModelTensors;
import io.tributary.training.backend.Backend;
import io.tributary.training.backend.Sequence;
import io.tributary.training.backend.Tensor;
import io.tributary.training.backend.Weight;
import io.tributary.training.engine.VocabularyEnds;
import io.tributary.training.pretrained.checkpoint.Checkpoint;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;

/** The first vector of each token: its own, that of its position, and that of its token type. */
final class TokenEmbeddings implements Embeddings {
  private final Workspace space;
  private final Backend backend;
  private final Weight tokens; // (V, d)
  private final Weight positions; // with token type 0 added; null where they are rotary
  private final Optional<TokenRows> trainedRows;
  private final Tensor scale; // (1, d), or null
  private Tensor types; // (2, d): what each type adds to type 0; read at the first pair of texts

  TokenEmbeddings(Workspace space) {
    this.space = space;
    this.backend = space.backend;
    this.trainedRows = TokenRows.ofEmbedding(space);
    this.scale = space.factors(BaseVariant.Decoder::embeddingScale);
    this.tokens = space.weight(ModelTensors.TOKEN_EMBEDDING);
    this.positions = space.weight(ModelTensors.POSITION_EMBEDDING);
  }

  @Override
  public Tensor forward(List<Sequence> sequences) {
    int[] ids = joined(sequences, Sequence::tokens);
    for (int id : ids) {
      VocabularyEnds.requireToken(id, space.config.vocabularySize());
    }
    Tensor x = space.scratch("embedded", ids.length, space.config.width());
    backend.gatherRows(tokens.value(), ids, false, x);
    trainedRows.ifPresent(rows -> rows.embed(ids, x));
    if (scale != null) {
      backend.multiply(x, scale, x);
    }
    if (positions != null) {
      backend.gatherRows(positions.value(), joined(sequences, this::positionRows), true, x);
    }
    int[] typeRows =
        IntStream.of(joined(sequences, Sequence::types)).map(type -> type == 0 ? 0 : 1).toArray();
    if (prepare(typeRows)) {
      backend.gatherRows(types, typeRows, true, x);
    }
    return x;
  }

  @Override
  public void backward(List<Sequence> sequences, Tensor gradient) {
    if (scale != null) {
      backend.multiply(gradient, scale, gradient);
    }
    trainedRows.ifPresent(
        rows -> rows.embedBackward(joined(sequences, Sequence::tokens), gradient));
    if (tokens.gradient() == null) {
      return;
    }
    backend.scatterAddRows(gradient, joined(sequences, Sequence::tokens), tokens.gradient());
    if (positions != null) {
      backend.scatterAddRows(gradient, joined(sequences, this::positionRows), positions.gradient());
    }
  }

  private static int[] joined(List<Sequence> sequences, Function<Sequence, int[]> part) {
    return sequences.stream().map(part).flatMapToInt(IntStream::of).toArray();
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

  @Override
  public boolean prepare(int[] tokenTypes) {
    boolean needed = IntStream.of(tokenTypes).anyMatch(type -> type != 0);
    if (needed && types == null) {
      int width = space.config.width();
      float[] values = new float[2 * width];
      try (Checkpoint checkpoint = Checkpoint.of(space.config.base())) {
        System.arraycopy(checkpoint.secondType(width), 0, values, width, width);
      }
      types = space.constant(2, width, values);
    }
    return needed;
  }
}
