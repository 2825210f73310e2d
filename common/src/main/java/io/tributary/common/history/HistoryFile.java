package io.tributary.common.history;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A history as it is stored and sent. It lies beside {@code model.json} and outside a base model's
 * file, because earlier releases refuse what they do not know in those.
 *
 * @param weights the digest of the weights that it describes; null before a job has any
 */
public record HistoryFile(@Nullable String weights, ModelHistory history) {
  /** Its name in a model directory, and in an export. */
  public static final String NAME = "tributary_history.json";

  private static final int FORMAT = 1;
  static final int MAX_BYTES = 16 << 20;

  public Map<String, Object> fields() {
    Map<String, Object> fields = new LinkedHashMap<>(Map.of("format", FORMAT));
    if (weights != null) {
      fields.put("weights", weights);
    }
    fields.putAll(history.fields());
    return fields;
  }

  public byte[] bytes() {
    return Json.of(fields()).getBytes(StandardCharsets.UTF_8);
  }

  public void writeInto(Path directory) throws IOException {
    DurableFiles.write(directory.resolve(NAME), bytes());
  }

  /** Reads what {@link #fields} gave. An empty map stands for no history. */
  public static Optional<HistoryFile> of(Map<String, Object> fields) {
    return fields.isEmpty()
        ? Optional.empty()
        : Optional.of(
            parse(Json.of(fields).getBytes(StandardCharsets.UTF_8), "the coordinator's answer"));
  }

  /** Reads a file, if it is there. */
  public static Optional<HistoryFile> read(Path file) {
    try {
      return Files.exists(file)
          ? Optional.of(parse(BoundedFile.read(file, MAX_BYTES), file.toString()))
          : Optional.empty();
    } catch (IOException e) {
      throw damaged(file.toString(), e);
    }
  }

  /** The stated privacy is not read: it is composed again from the jobs. */
  public static HistoryFile parse(byte[] json, String source) {
    try {
      JsonNode tree = Json.MAPPER.readTree(json);
      int format = tree.path("format").asInt();
      if (format > FORMAT) {
        throw UserErrorException.usage(
            "%s: format is %s but this version reads up to %s: use the newer program that wrote it"
                .formatted(source, format, FORMAT));
      } else if (format < 1) {
        throw new IOException("format is missing");
      }
      return new HistoryFile(
          tree.path("weights").textValue(),
          Json.MAPPER
              .reader()
              .without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
              .with(DeserializationFeature.READ_UNKNOWN_ENUM_VALUES_USING_DEFAULT_VALUE)
              .treeToValue(tree, ModelHistory.class));
    } catch (IOException e) {
      throw damaged(source, e);
    }
  }

  static UserErrorException damaged(String source, IOException cause) {
    return UserErrorException.usage(
        "%s is no readable history of a model (%s): put a sound copy there, or remove it to do without that history"
            .formatted(source, OneLine.of(cause.getCause() == null ? cause : cause.getCause())),
        cause);
  }
}
