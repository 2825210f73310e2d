package io.tributary.training.pretrained.formats;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The formats of a Hugging Face model's weights, the preferred one first, and their file names. */
@NullMarked
public enum WeightFormat {
  SAFETENSORS("model", ".safetensors"),
  PYTORCH("pytorch_model", ".bin");

  private static final Pattern PLAIN_NAME = Pattern.compile("\\w[\\w.-]{0,200}");

  private final String stem;
  private final String suffix;

  WeightFormat(String stem, String suffix) {
    this.stem = stem;
    this.suffix = suffix;
  }

  /** The file with all weights of a model. */
  public String whole() {
    return stem + suffix;
  }

  /** The file that lists a model's shards. */
  public String index() {
    return whole() + ".index.json";
  }

  /** The file with the weights of a PEFT adapter. */
  public String adapter() {
    return "adapter_model" + suffix;
  }

  /** The ending of a shard's name, with its dot. */
  public String suffix() {
    return suffix;
  }

  /** Whether an index may name this shard. It becomes a path, so only plain names pass. */
  public boolean isShard(String name) {
    return name.endsWith(suffix)
        && PLAIN_NAME.matcher(name.substring(0, name.length() - suffix.length())).matches();
  }

  /** Finds a directory's file in the first format that it has; without any, the preferred name. */
  public static Path find(Path directory, Function<WeightFormat, String> name) {
    return Stream.of(values())
        .map(name)
        .map(directory::resolve)
        .filter(Files::exists)
        .findFirst()
        .orElse(directory.resolve(name.apply(SAFETENSORS)));
  }

  /** Opens a file in the format that its name tells. */
  public static TensorFile open(Path file) {
    return file.toString().endsWith(PYTORCH.suffix)
        ? TorchFile.open(file).tensors()
        : SafetensorsFile.open(file);
  }
}
