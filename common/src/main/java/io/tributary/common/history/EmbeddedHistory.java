package io.tributary.common.history;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tributary.common.config.BoundedFile;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A copy of an export's history in its configuration. transformers' {@code save_pretrained} drops
 * the history's file, but keeps this key.
 *
 * <p>The key is added and removed as text. So all other bytes stay, and with them a base model's
 * digest.
 */
public final class EmbeddedHistory {
  public static final String KEY = "tributary_history";

  private static final String ENTRY = "\"" + KEY + "\"\\s*:\\s*(\"(?:[^\"\\\\]++|\\\\.)*+\")";
  private static final Pattern VALUE = Pattern.compile(ENTRY);
  private static final Pattern WITH_COMMA =
      Pattern.compile("(?<=[{,])\\s*+" + ENTRY + "\\s*,|,\\s*+" + ENTRY + "(?=\\s*})");

  private EmbeddedHistory() {}

  /** Adds a history that has jobs. Sites and scores are left out, since the key travels unseen. */
  public static void write(HistoryFile file, Path config) throws IOException {
    if (file.history().jobs().isEmpty()) {
      return;
    }
    String value = Json.of(new HistoryFile(file.weights(), file.history().forSites()).fields());
    String others = new String(removedFrom(Files.readAllBytes(config)), UTF_8);
    String all =
        "{\n  \""
            + KEY
            + "\" : "
            + Json.of(value)
            + ","
            + others.substring(others.indexOf('{') + 1);
    DurableFiles.write(config, all.getBytes(UTF_8));
  }

  public static byte[] removedFrom(byte[] config) {
    return WITH_COMMA.matcher(new String(config, ISO_8859_1)).replaceAll("").getBytes(ISO_8859_1);
  }

  static Optional<HistoryFile> read(Path config) {
    if (!Files.exists(config)) {
      return Optional.empty();
    }
    String source = "the key " + KEY + " of " + config;
    try {
      Matcher found =
          VALUE.matcher(new String(BoundedFile.read(config, HistoryFile.MAX_BYTES), UTF_8));
      return found.find()
          ? Optional.of(
              HistoryFile.parse(
                  Json.MAPPER.readTree(found.group(1)).asText().getBytes(UTF_8), source))
          : Optional.empty();
    } catch (IOException e) {
      throw HistoryFile.damaged(source, e);
    }
  }
}
