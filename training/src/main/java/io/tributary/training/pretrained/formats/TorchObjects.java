package io.tributary.training.pretrained.formats;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * All of PyTorch that a {@link Pickle} may name: storages, dense tensors and parameters. Each
 * becomes a record that says where its numbers lie. Format: {@code torch/serialization.py} and
 * {@code torch/_utils.py}.
 */
@NullMarked
final class TorchObjects {
  static final String ADVICE =
      "if you trust it, load it in Python and save the weights as safetensors, by save_pretrained of transformers";

  private static final int MAX_DIMENSIONS = 8;
  private static final int MAX_NAME = 512;

  /** The type of a storage's numbers. Doubles are rounded to float32, in which we compute. */
  enum StorageType {
    FLOAT("Float", 4, "F32"),
    HALF("Half", 2, "F16"),
    BFLOAT16("BFloat16", 2, "BF16"),
    DOUBLE("Double", 8, "F32"),
    LONG("Long", 8, "I64"),
    INT("Int", 4, "I32"),
    SHORT("Short", 2, "I16"),
    CHAR("Char", 1, "I8"),
    BYTE("Byte", 1, "U8"),
    BOOL("Bool", 1, "BOOL");

    private final String className;
    final int storedBytes;
    final String inSafetensors;

    StorageType(String name, int storedBytes, String inSafetensors) {
      this.className = "torch." + name + "Storage";
      this.storedBytes = storedBytes;
      this.inSafetensors = inSafetensors;
    }

    int convertedBytes() {
      return this == DOUBLE ? Float.BYTES : storedBytes;
    }
  }

  private enum Rebuild {
    TENSOR,
    PARAMETER
  }

  /** A flat array of {@code size} numbers. Several tensors may share it. */
  record Storage(String key, StorageType type, long size) {
    long bytes() {
      return size * type.storedBytes;
    }
  }

  /** The part of a storage that tensors are cut from. Only files before PyTorch 1 have parts. */
  private record Part(Storage storage, long offset, long size) {}

  /** Its value at an index is the storage's at {@code offset + index · strides}. */
  record Tensor(Storage storage, long offset, List<Long> shape, List<Long> strides, long size) {}

  private final Path path;
  private final Map<String, Storage> storages = new HashMap<>();

  TorchObjects(Path path) {
    this.path = path;
  }

  /** The storages that the pickle has named, by key. */
  Map<String, Storage> storages() {
    return storages;
  }

  /** Returns what stands for a function or a class, and refuses every other name. */
  Object named(String name) {
    for (StorageType type : StorageType.values()) {
      if (type.className.equals(name)) {
        return type;
      }
    }
    return switch (name) {
      case "torch._utils._rebuild_tensor", "torch._utils._rebuild_tensor_v2" -> Rebuild.TENSOR;
      case "torch._utils._rebuild_parameter", "torch._utils._rebuild_parameter_with_state" ->
          Rebuild.PARAMETER;
      default ->
          throw refused(
              "asks for %s, but only plain tensors and containers are read, and no code is run"
                  .formatted(Malformed.shown(name)));
    };
  }

  /** Reads ("storage", type, key, device, size), to which the older format adds a part or None. */
  Object storage(List<Object> id) {
    if (id.size() < 5
        || !id.get(0).equals("storage")
        || !(id.get(1) instanceof StorageType type)
        || !(id.get(2) instanceof String key)) {
      throw refused("refers to something that is no storage of numbers");
    }
    Storage storage = new Storage(key, type, count(id.get(4)));
    expect(storage.size() <= Long.MAX_VALUE / Long.BYTES, "a storage is larger than any file");
    expect(
        storages.computeIfAbsent(key, any -> storage).equals(storage),
        "a storage has two types or sizes");
    if (id.size() == 5 || id.get(5) == Pickle.Constant.NONE) {
      return new Part(storage, 0, storage.size());
    }
    List<Object> part = id.get(5) instanceof Pickle.Sequence stated ? stated.items : List.of();
    expect(
        part.size() == 3 && count(part.get(1)) <= storage.size() - count(part.get(2)),
        "a part of a storage lies outside it");
    return new Part(storage, count(part.get(1)), count(part.get(2)));
  }

  /** Returns the tensor that PyTorch would make by this call. */
  Tensor rebuilt(Object function, List<Object> arguments) {
    Object first = arguments.isEmpty() ? Pickle.Constant.NONE : arguments.get(0);
    if (function == Rebuild.PARAMETER && first instanceof Tensor data) {
      return data;
    } else if (function != Rebuild.TENSOR
        || arguments.size() < 4
        || !(first instanceof Part part)) {
      throw Malformed.file(path, "its pickle has a call that makes no tensor");
    } else {
      // Arguments 4 and 5 concern gradients. The next can say that the values are to be negated.
      if (arguments.size() > 6
          && arguments.get(6) != Pickle.Constant.NONE
          && !(arguments.get(6) instanceof Pickle.Dictionary flags && flags.entries.isEmpty())) {
        throw refused("has a tensor with flags that change its values");
      }
      return tensor(
          part, count(arguments.get(1)), counts(arguments.get(2)), counts(arguments.get(3)));
    }
  }

  private Tensor tensor(Part part, long offset, List<Long> shape, List<Long> strides) {
    expect(shape.size() == strides.size(), "a tensor's shape and strides differ in length");
    try {
      long size = 1;
      long last = offset;
      for (int i = 0; i < shape.size(); i++) {
        size = Math.multiplyExact(size, shape.get(i));
        last = Math.addExact(last, Math.multiplyExact(shape.get(i) - 1, strides.get(i)));
      }
      expect(size == 0 || last < part.size(), "a tensor reaches beyond its storage");
      return new Tensor(part.storage(), part.offset() + offset, shape, strides, size);
    } catch (ArithmeticException e) {
      throw Malformed.file(path, "a tensor of shape " + shape + " is larger than any file", e);
    }
  }

  /** The tensors of a pickle's value by name, in their order. */
  Map<String, Tensor> stateDict(Object value) {
    if (!(value instanceof Pickle.Dictionary dictionary)) {
      throw refused("holds no dictionary of tensors");
    }
    if (dictionary.entries.size() > SafetensorsFile.MAX_TENSORS) {
      throw refused("has more than " + SafetensorsFile.MAX_TENSORS + " entries");
    }
    Map<String, Tensor> tensors = new LinkedHashMap<>();
    dictionary.entries.forEach((name, entry) -> {
      if (!(entry instanceof Tensor tensor)) {
        throw Malformed.unsupported(
            path,
            "its entry %s is no tensor, so this may be the checkpoint of a training run: save the model's state_dict() alone"
                .formatted(Malformed.shown(name)));
      }
      expect(
          name.length() <= MAX_NAME && !name.equals(SafetensorsFile.METADATA),
          "a tensor's name is reserved, or has more than " + MAX_NAME + " characters");
      tensors.put(name, tensor);
    });
    return tensors;
  }

  private List<Long> counts(Object value) {
    if (value instanceof Pickle.Sequence numbers && numbers.items.size() <= MAX_DIMENSIONS) {
      return numbers.items.stream().map(this::count).toList();
    }
    throw refused(
        "has a tensor whose shape or strides are not 0 to " + MAX_DIMENSIONS + " numbers");
  }

  private long count(Object value) {
    if (value instanceof Long number && number >= 0) {
      return number;
    }
    throw Malformed.file(path, "a size, offset or stride is no whole number of at least 0");
  }

  private void expect(boolean holds, String otherwise) {
    if (!holds) {
      throw Malformed.file(path, otherwise);
    }
  }

  /** Refuses a file that may be whole, but holds more than we read. */
  RuntimeException refused(String what) {
    return Malformed.unsupported(path, "it " + what + ": " + ADVICE);
  }
}
