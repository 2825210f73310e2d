package io.tributary.client.data.files;

import io.tributary.client.data.cells.Vocabulary;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds what a file holds beside the columns that are trained on. */
public final class UnreadColumns {
  /** The usual names of a row's number. */
  public static final Pattern IDS =
      Pattern.compile("(?i:idx|index|uuid|(.*[^a-z])?id)|.*[a-z](Id|ID)");

  private static final Pattern JSON_ROWS = Pattern.compile("[^\\[{]{0,20}(\\[\\s*)?\\{\\s*\"");
  private static final int HEAD_BYTES = 1 << 10;

  private UnreadColumns() {}

  /** Returns the other names, without those that only say whose row it is. */
  public static List<String> among(Collection<String> names, Stream<@Nullable String> read) {
    Vocabulary known =
        Vocabulary.ofNames(
            Stream.concat(read.filter(Objects::nonNull), Stream.of("site")).toList());
    return names.stream()
        .filter(name -> !name.isBlank() && !known.contains(name) && !IDS.matcher(name).matches())
        .toList();
  }

  /** Warns of a file of JSON objects that is about to be read as one text. */
  public static Optional<String> ofPlainText(Path file) {
    if (!FileFormats.isJson(file)) {
      return Optional.empty();
    }
    try (InputStream in = UnpackedBytes.of(file)) {
      String head =
          new String(in.readNBytes(HEAD_BYTES), StandardCharsets.ISO_8859_1).replace("\0", "");
      return JSON_ROWS.matcher(head).lookingAt()
          ? Optional.of(
              "this JSON is read as one running text, with its keys and brackets. To learn the answers in a list of objects, name their keys by data.chat (--prompt-column and --completion-column). For plain texts, name their key by data.text (--text)")
          : Optional.empty();
    } catch (IOException toldByTheReading) {
      return Optional.empty();
    }
  }
}
