package io.tributary.transformer.pretrained;

import io.tributary.common.model.TransformerConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * A model that came from elsewhere, in our parts and layout.
 *
 * @deprecated Kept for release b11c14c. Use {@link
 *     io.tributary.training.pretrained.PretrainedModel}.
 */
@Deprecated
public final class PretrainedModel {
  public static final String TOKENIZER_FILE =
      io.tributary.training.pretrained.PretrainedModel.TOKENIZER_FILE;

  private final io.tributary.training.pretrained.PretrainedModel current;

  PretrainedModel(io.tributary.training.pretrained.PretrainedModel current) {
    this.current = current;
  }

  public TransformerConfig config() {
    return current.config();
  }

  public float[] weights() {
    return current.weights();
  }

  public List<String> fresh() {
    return current.fresh();
  }

  public List<String> leftOut() {
    return current.leftOut();
  }

  public String write(Path directory) throws IOException {
    return current.write(directory);
  }
}
