package io.tributary.training.pretrained;

import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.NewModelDirectory;
import io.tributary.common.model.TransformerConfig;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A model that came from elsewhere, in our parts and layout. */
public final class PretrainedModel {
  /** Name of the tokenizer's file beside a model that has one. */
  public static final String TOKENIZER_FILE = ModelDirectory.TOKENIZER_FILE;

  private final String source;
  private final TransformerConfig config;
  private final float[] weights;
  private final Map<String, byte[]> beside;
  private final List<String> classes; // null if they have no names
  private final List<String> fresh;
  private final List<String> leftOut;

  PretrainedModel(
      String source,
      TransformerConfig config,
      float[] weights,
      Map<String, byte[]> beside,
      List<String> classes,
      List<String> fresh,
      List<String> leftOut) {
    this.source = source;
    this.config = config;
    this.weights = weights;
    this.beside = beside;
    this.classes = classes;
    this.fresh = List.copyOf(fresh);
    this.leftOut = List.copyOf(leftOut);
  }

  /** The same with the names of its classes, and more files beside it. */
  PretrainedModel with(List<String> names, Map<String, byte[]> files) {
    Map<String, byte[]> all = new TreeMap<>(beside);
    all.putAll(files);
    return new PretrainedModel(source, config, weights, all, names, fresh, leftOut);
  }

  /** Its parts; {@code tokenizer} is the digest of the file that came with it, or bytes. */
  public TransformerConfig config() {
    return config;
  }

  /** The flat vector in layout order; not a copy. */
  public float[] weights() {
    return weights;
  }

  /** Our tensors that the file did not have and that were made from the seed. */
  public List<String> fresh() {
    return fresh;
  }

  /** The file's tensors that have no place in our model. */
  public List<String> leftOut() {
    return leftOut;
  }

  /**
   * Writes a model directory: description, weights, and the tokenizer's file. It appears whole, in
   * one step, or not at all.
   *
   * @param directory must not exist, or be empty
   * @return the weights' digest, 64 hexadecimal digits
   * @throws FileAlreadyExistsException when there is something
   */
  public String write(Path directory) throws IOException {
    return NewModelDirectory.write(
        directory, "imported from " + source, 0, config, weights, beside, classes);
  }
}
