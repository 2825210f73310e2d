package io.tributary.training.pretrained;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Writes files as {@code torch.save} does, for tests without Python. */
public final class TorchWriter {
  /** The ways in which such a file can be laid out. */
  public enum Format {
    ZIP,
    /** Every size and offset stands in a zip64 field, as those beyond 4 GiB do. */
    ZIP_64,
    LEGACY,
    /** Strings are bytes, sizes are longs, and an OrderedDict is made from a list of pairs. */
    PYTHON_2
  }

  private record Storage(String type, int size, Bytes content) {}

  private record Tensor(int storage, long offset, List<Long> shape, List<Long> strides) {}

  private final Format format;
  private final List<Storage> storages = new ArrayList<>();
  private final Map<String, Tensor> tensors = new LinkedHashMap<>();

  public TorchWriter(Format format) {
    this.format = format;
  }

  /** Begins a storage of a type such as {@code Half}. The next tensors are cut from it. */
  public TorchWriter storage(String type, int size, byte[] bytes) {
    storages.add(new Storage(type, size, new Bytes().raw(bytes)));
    return this;
  }

  public TorchWriter floats(float... values) {
    ByteBuffer bytes = ByteBuffer.allocate(values.length * 4).order(ByteOrder.LITTLE_ENDIAN);
    bytes.asFloatBuffer().put(values);
    return storage("Float", values.length, bytes.array());
  }

  public TorchWriter tensor(String name, long offset, List<Long> shape, List<Long> strides) {
    tensors.put(name, new Tensor(storages.size() - 1, offset, shape, strides));
    return this;
  }

  public byte[] bytes() {
    if (format == Format.ZIP || format == Format.ZIP_64) {
      return zip(stateDict());
    }
    Bytes file = new Bytes().text("\200\2\212\12").number(0x6a20f9469cfc6cL | 0xa8L << 56, 8);
    file.number(0x1950, 2).text(".\200\2M").number(1001, 2).text(".\200\2}.");
    file.raw(stateDict()).text("\200\2](");
    for (int key = storages.size() - 1; key >= 0; key--) {
      string(file, "" + key);
    }
    file.text("e.");
    for (int key = storages.size() - 1; key >= 0; key--) {
      file.number(storages.get(key).size(), 8).raw(storages.get(key).content().toByteArray());
    }
    return file.toByteArray();
  }

  /** The zip file of these storages with any pickle. */
  public byte[] zip(byte[] pickle) {
    Map<String, byte[]> entries = new LinkedHashMap<>();
    entries.put("archive/data.pkl", pickle);
    entries.put("archive/byteorder", "little".getBytes(StandardCharsets.US_ASCII));
    for (int key = 0; key < storages.size(); key++) {
      entries.put("archive/data/" + key, storages.get(key).content().toByteArray());
    }
    boolean wide = format == Format.ZIP_64;
    Bytes file = new Bytes();
    Bytes directory = new Bytes();
    entries.forEach((name, content) -> {
      long size = wide ? -1 : content.length;
      directory.text("PK\1\2").raw(new byte[16]).number(size, 4).number(size, 4);
      directory.number(name.length(), 2).number(wide ? 28 : 0, 2).raw(new byte[10]);
      directory.number(wide ? -1 : file.size(), 4).text(name);
      if (wide) {
        directory.number(1, 2).number(24, 2).number(content.length, 8);
        directory.number(content.length, 8).number(file.size(), 8);
      }
      file.text("PK\3\4").raw(new byte[22]).number(name.length(), 2).number(5, 2);
      file.text(name).text("FB\1\0Z").raw(content);
    });
    int start = file.size();
    file.raw(directory.toByteArray());
    if (wide) {
      int end = file.size();
      file.text("PK\6\6").raw(new byte[36]).number(directory.size(), 8).number(start, 8);
      file.text("PK\6\7").number(0, 4).number(end, 8).number(1, 4);
    }
    file.text("PK\5\6").raw(new byte[8]).number(wide ? -1 : directory.size(), 4);
    return file.number(wide ? -1 : start, 4).number(0, 2).toByteArray();
  }

  private byte[] stateDict() {
    boolean old = format == Format.PYTHON_2;
    Bytes pickle =
        new Bytes().text("\200\2ccollections\nOrderedDict\nq\0").text(old ? "](" : ")R(");
    tensors.forEach((name, tensor) -> {
      Storage storage = storages.get(tensor.storage());
      string(pickle.text(old ? "](" : ""), name);
      string(pickle.text("ctorch._utils\n_rebuild_tensor_v2\n(("), "storage");
      string(pickle.text("ctorch\n" + storage.type() + "Storage\n"), "" + tensor.storage());
      string(pickle, "cuda:0");
      integer(pickle, storage.size()).text(old || format == Format.LEGACY ? "NtQ" : "tQ");
      integer(pickle, tensor.offset());
      for (List<Long> numbers : List.of(tensor.shape(), tensor.strides())) {
        pickle.text("(");
        numbers.forEach(number -> integer(pickle, number));
        pickle.text("t");
      }
      pickle.text(old ? "\211NtRe" : "\211h\0)RtR");
    });
    string(pickle.text(old ? "e\205R}" : "u}"), "_metadata");
    return pickle.text("h\0)Rsb.").toByteArray();
  }

  private void string(Bytes to, String text) {
    boolean old = format == Format.PYTHON_2;
    to.text(old ? "U" : "X").number(text.length(), old ? 1 : 4).text(text);
  }

  private Bytes integer(Bytes to, long value) {
    return format == Format.PYTHON_2 || value != (int) value
        ? to.text("\212\10").number(value, 8)
        : to.text("J").number(value, 4);
  }

  private static final class Bytes extends ByteArrayOutputStream {
    Bytes raw(byte[] bytes) {
      writeBytes(bytes);
      return this;
    }

    Bytes text(String text) {
      return raw(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    Bytes number(long value, int bytes) {
      for (int i = 0; i < bytes; i++) {
        write((int) (value >> (8 * i)));
      }
      return this;
    }
  }
}
