package io.tributary.training.export;

import io.tributary.common.store.Json;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Writes a safetensors file: eight bytes of header length, a JSON header filled up with spaces so
 * that the data begin at a multiple of 8, then the tensors' bytes without a gap. Format: the
 * safetensors README.
 */
public final class SafetensorsOutput {
  private static final int ALIGNMENT = 8;

  private SafetensorsOutput() {}

  /** Writes tensors of one type. */
  public static void write(OutputStream out, List<ExportTensor> tensors, WeightType type)
      throws IOException {
    write(out, tensors, type, Map.of());
  }

  /** The same with texts by key in the header. */
  public static void write(
      OutputStream out, List<ExportTensor> tensors, WeightType type, Map<String, String> metadata)
      throws IOException {
    Map<String, List<Integer>> shapes = new LinkedHashMap<>();
    for (ExportTensor tensor : tensors) {
      if (shapes.put(tensor.name(), tensor.shape()) != null) {
        throw new IllegalStateException(tensor.name() + " is exported twice");
      }
    }
    writeWithLength(out, header(shapes, type, metadata));
    for (ExportTensor tensor : tensors) {
      tensor.write(out, type);
    }
  }

  /** Writes all that comes before the tensors' values. */
  public static void writeHeader(
      OutputStream out, Map<String, List<Integer>> shapes, WeightType type) throws IOException {
    writeWithLength(out, header(shapes, type, Map.of()));
  }

  private static void writeWithLength(OutputStream out, byte[] header) throws IOException {
    out.write(
        ByteBuffer.allocate(Long.BYTES)
            .order(ByteOrder.LITTLE_ENDIAN)
            .putLong(header.length)
            .array());
    out.write(header);
  }

  private static byte[] header(
      Map<String, List<Integer>> shapes, WeightType type, Map<String, String> metadata)
      throws IOException {
    Map<String, String> texts = new TreeMap<>(metadata);
    texts.put("format", "pt"); // the library insists on it
    Map<String, Object> header = new LinkedHashMap<>();
    header.put("__metadata__", texts);
    long at = 0;
    for (Map.Entry<String, List<Integer>> tensor : shapes.entrySet()) {
      long size = tensor.getValue().stream().mapToLong(side -> side).reduce(1, Math::multiplyExact);
      long end = at + size * ExportTensor.bytesOf(type);
      header.put(tensor.getKey(), new Entry(type.name(), tensor.getValue(), List.of(at, end)));
      at = end;
    }
    byte[] json = Json.MAPPER.writeValueAsBytes(header);
    int padded = (json.length + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
    byte[] filled = Arrays.copyOf(json, padded);
    Arrays.fill(filled, json.length, padded, (byte) ' ');
    return filled;
  }

  /**
   * What the header says of a tensor, by the format's own keys.
   *
   * @param dtype type of its numbers
   * @param shape dimensions
   * @param data_offsets first byte, and the one after the last
   */
  private record Entry(String dtype, List<Integer> shape, List<Long> data_offsets) {}
}
