package io.tributary.transformer.export;

import io.tributary.common.model.ModelConfig;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Takes a model out of this program: into files that Hugging Face's libraries, llama.cpp or DL4J
 * read.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.training.export.ModelExport}.
 */
@Deprecated
public final class ModelExport {
  /** What is written. */
  public enum Format {
    SAFETENSORS,
    GGUF,
    DL4J
  }

  private final io.tributary.training.export.ModelExport current;

  private ModelExport(io.tributary.training.export.ModelExport current) {
    this.current = current;
  }

  public static ModelExport plan(
      String name, ModelConfig config, Format format, WeightType type, Path tokenizer) {
    return new ModelExport(
        io.tributary.training.export.ModelExport.plan(
            name,
            config,
            io.tributary.training.export.ModelExport.Format.valueOf(format.name()),
            io.tributary.training.export.WeightType.valueOf(type.name()),
            tokenizer));
  }

  public void requireFree(Path out) throws IOException {
    current.requireFree(out);
  }

  public void write(float[] weights, Path out) throws IOException {
    current.write(weights, out);
  }
}
