package io.tributary.transformer.pretrained;

import java.nio.file.Path;

/**
 * Brings pretrained models in: an ONNX file of BERT's kind (all-MiniLM-L6-v2), a jar that holds
 * one, or a Hugging Face directory of the BERT, GPT-2 or Llama kinds.
 *
 * @deprecated Kept for release b11c14c. Use {@link
 *     io.tributary.training.pretrained.PretrainedImport}.
 */
@Deprecated
public final class PretrainedImport {
  private PretrainedImport() {}

  public static PretrainedModel read(Path from, ImportOptions options) {
    return new PretrainedModel(
        io.tributary.training.pretrained.PretrainedImport.read(from, options.current()));
  }
}
