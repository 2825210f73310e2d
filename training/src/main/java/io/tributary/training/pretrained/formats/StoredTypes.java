package io.tributary.training.pretrained.formats;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.pretrained.formats.TensorFile.StoredTensor;
import io.tributary.training.pretrained.formats.TensorFile.StoredTensor.NumberType;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * How many weights of a base model are stored in each type. It serves estimates of memory, and is
 * found without reading a weight.
 */
public record StoredTypes(long float32, long float16, long bfloat16) {
  /** By digest: a site estimates its need for every task. */
  private static final Map<String, StoredTypes> COUNTED = new ConcurrentHashMap<>();

  /**
   * Those of a job's base. They are counted in the headers of its file if that is here. Else the
   * file's length tells 32 bits from 16, and 16 are taken for bfloat16, which needs less memory: a
   * guess must not refuse a job that fits.
   */
  public static StoredTypes of(TransformerConfig model) {
    BaseModel base = model.base();
    long values = valuesInBase(model);
    StoredTypes counted =
        COUNTED.computeIfAbsent(
            base.digest(),
            any -> BaseFiles.findUnverified(base).flatMap(StoredTypes::inFile).orElse(null));
    return counted == null ? byLength(values, base.bytes()) : counted.scaledTo(values);
  }

  private static Optional<StoredTypes> inFile(Path file) {
    try {
      return Optional.of(in(SourceFiles.packedIn(file)));
    } catch (UserErrorException damaged) {
      return Optional.empty(); // whoever loads the file verifies it, and says so
    }
  }

  public static StoredTypes in(SourceFiles files) {
    try (TensorFile file = files.tensors()) {
      return new StoredTypes(
          count(file, NumberType.FLOAT32),
          count(file, NumberType.FLOAT16),
          count(file, NumberType.BFLOAT16));
    }
  }

  private static long count(TensorFile file, NumberType type) {
    return file.tensors().values().stream()
        .filter(tensor -> tensor.type() == type)
        .mapToLong(StoredTensor::size)
        .sum();
  }

  private static StoredTypes byLength(long values, long bytes) {
    return bytes >= values * Float.BYTES
        ? new StoredTypes(values, 0, 0)
        : new StoredTypes(0, 0, values);
  }

  public static long valuesInBase(TransformerConfig model) {
    return model.wholeLayout().tensors().stream()
        .filter(tensor -> model.isInBase(tensor.name()))
        .mapToLong(TensorSpec::size)
        .sum();
  }

  /** The same shares of another total: a file may have tensors that a job does not load. */
  public StoredTypes scaledTo(long total) {
    double factor = (double) total / Math.max(1, values());
    long wide = Math.min(total, Math.round(float32 * factor));
    long half = Math.min(total - wide, Math.round(float16 * factor));
    return new StoredTypes(wide, half, total - wide - half);
  }

  /** The number of all weights. */
  public long values() {
    return float32 + float16 + bfloat16;
  }

  /** The size of all weights as they are stored. */
  public long bytes() {
    return float32 * Float.BYTES + (float16 + bfloat16) * Short.BYTES;
  }
}
