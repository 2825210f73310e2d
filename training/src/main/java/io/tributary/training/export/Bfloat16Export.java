package io.tributary.training.export;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.store.Json;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Rounds a float32 export to bfloat16. */
@NullMarked
public final class Bfloat16Export {
  private static final int PIECE_BYTES = 1 << 16;

  private Bfloat16Export() {}

  /** Changes the weights and the configuration of a Hugging Face directory. */
  public static void round(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.filter(each -> each.toString().endsWith(".safetensors")).toList()) {
        Path rounded = file.resolveSibling(file.getFileName() + ".part");
        try (InputStream in = new BufferedInputStream(Files.newInputStream(file));
            OutputStream out = new BufferedOutputStream(Files.newOutputStream(rounded))) {
          round(in, out);
        }
        Files.move(rounded, file, StandardCopyOption.ATOMIC_MOVE);
      }
    }
    Path config = directory.resolve("config.json");
    if (Files.exists(config)) {
      Files.writeString(
          config,
          Files.readString(config)
              .replaceAll("(\"(?:torch_)?dtype\"\\s*:\\s*\")float32", "$1bfloat16"));
    }
  }

  private static void round(InputStream in, OutputStream out) throws IOException {
    long length = little(in.readNBytes(Long.BYTES)).getLong();
    ObjectNode stored =
        Json.MAPPER.readValue(in.readNBytes(Math.toIntExact(length)), ObjectNode.class);
    ObjectNode header = stored.deepCopy();
    List<String> names =
        stored
            .propertyStream()
            .filter(entry -> entry.getValue().has("data_offsets"))
            .sorted(
                Comparator.comparingLong(entry -> entry.getValue().at("/data_offsets/0").asLong()))
            .map(Map.Entry::getKey)
            .toList();
    long at = 0;
    for (String name : names) {
      ObjectNode tensor = header.withObjectProperty(name);
      long end = at + bytes(tensor) / (isSingle(tensor) ? 2 : 1);
      tensor.put("dtype", isSingle(tensor) ? "BF16" : tensor.get("dtype").asText());
      tensor.putArray("data_offsets").add(at).add(end);
      at = end;
    }
    byte[] json = header.toString().getBytes(StandardCharsets.UTF_8);
    int padding = -json.length & 7;
    byte[] size = new byte[Long.BYTES];
    little(size).putLong(json.length + padding);
    out.write(size);
    out.write(json);
    out.write(" ".repeat(padding).getBytes(StandardCharsets.US_ASCII));
    for (String name : names) {
      for (long left = bytes(stored.get(name)); left > 0; left -= PIECE_BYTES) {
        byte[] piece = in.readNBytes((int) Math.min(left, PIECE_BYTES));
        out.write(isSingle(stored.get(name)) ? rounded(piece) : piece);
      }
    }
  }

  /** Rounds to the nearest value, and a tie to the even one. */
  private static byte[] rounded(byte[] singles) {
    ByteBuffer in = little(singles);
    byte[] halves = new byte[singles.length / 2];
    ByteBuffer out = little(halves);
    while (in.hasRemaining()) {
      int bits = in.getInt();
      out.putShort((short) ((bits + 0x7fff + ((bits >>> 16) & 1)) >>> 16));
    }
    return halves;
  }

  private static boolean isSingle(JsonNode tensor) {
    return tensor.get("dtype").asText().equals("F32");
  }

  private static long bytes(JsonNode tensor) {
    return tensor.at("/data_offsets/1").asLong() - tensor.at("/data_offsets/0").asLong();
  }

  private static ByteBuffer little(byte[] bytes) {
    return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }
}
