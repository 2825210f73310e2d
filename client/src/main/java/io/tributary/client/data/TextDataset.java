package io.tributary.client.data;

import io.tributary.client.data.internal.texts.TextRange;
import io.tributary.common.config.UserErrorException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The texts of one site, in whatever shape they lay on its disk, and the labels that they have.
 * Only the local trainer reads it; no byte of it ever reaches the wire.
 *
 * <p>Texts come in the order of {@link DataFiles} and of the rows in each file, so that the same
 * files give the same bytes on every machine. They are joined by one newline, so that the last word
 * of one does not run into the first of the next.
 *
 * <p>A data set is immutable; it is read and checked whole, so that a broken file is found before a
 * coordinator counts on the site.
 */
public final class TextDataset {
  private final Path source;
  private final byte[] bytes;
  private final List<TextRange> texts;
  private final int emptyTexts;
  private final boolean conversations;
  private final long[] persons; // of the texts, then of the empty ones; null without data.person

  TextDataset(Path source, byte[] bytes, List<TextRange> texts, int emptyTexts, long[] persons) {
    this(source, bytes, texts, emptyTexts, persons, false);
  }

  TextDataset(
      Path source,
      byte[] bytes,
      List<TextRange> texts,
      int emptyTexts,
      long[] persons,
      boolean conversations) {
    this.conversations = conversations;
    this.emptyTexts = emptyTexts;
    this.persons = persons;
    this.source = source;
    this.bytes = bytes;
    this.texts = List.copyOf(texts);
  }

  /**
   * Reads and checks plain UTF-8 texts, each file one of them, whatever their endings; a file's
   * folder is its label.
   *
   * @param path a directory or a file
   * @throws UserErrorException if nothing is there, it cannot be read, there is no text in it, it
   *     is larger than {@link DataLimits} allow, or a file is not UTF-8 (with its name and byte
   *     offset)
   */
  public static TextDataset read(Path path) {
    return DataReader.read(DataSource.ofTexts(path), DataLimits.standard()).sound();
  }

  /** An empty text keeps its place, behind the others. */
  Records records() {
    if (persons != null) {
      return new Records(persons, true);
    }
    long[] names =
        texts.stream()
            .mapToLong(
                text ->
                    Records.name(
                        text.label()
                            + "\0"
                            + new String(
                                bytes,
                                text.start(),
                                text.end() - text.start(),
                                StandardCharsets.UTF_8)))
            .toArray();
    return new Records(Arrays.copyOf(names, names.length + emptyTexts), false);
  }

  /**
   * All texts, joined by newlines; UTF-8. Not a copy, as they may be large: never to be changed.
   */
  public byte[] bytes() {
    return bytes;
  }

  /** Where in {@link #bytes()} each text is, in order. */
  List<TextRange> texts() {
    return texts;
  }

  /** A text, counted from 0, with all that its row says of it. */
  public AnnotatedText annotated(int index) {
    TextRange text = texts.get(index);
    return new AnnotatedText(
        new String(bytes, text.start(), text.end() - text.start(), StandardCharsets.UTF_8),
        text.label(),
        text.markup());
  }

  /** The label of a text, counted from 0; null if it has none. */
  public String label(int text) {
    return texts.get(text).label();
  }

  /**
   * Number of rows or files without a text. They are records too, and count on from the last text.
   */
  int emptyTexts() {
    return emptyTexts;
  }

  /** The person of each record; null without {@code data.person}. */
  long[] persons() {
    return persons;
  }

  /** Its texts, if they are conversations: each is a JSON list of messages. */
  Optional<List<String>> conversations() {
    return !conversations
        ? Optional.empty()
        : Optional.of(
            new AbstractList<>() {
              @Override
              public String get(int index) {
                TextRange text = texts.get(index);
                return new String(
                    bytes, text.start(), text.end() - text.start(), StandardCharsets.UTF_8);
              }

              @Override
              public int size() {
                return texts.size();
              }
            });
  }

  /** Length of {@link #bytes()}. */
  public int byteCount() {
    return bytes.length;
  }

  /** Number of texts; none is empty. */
  public int textCount() {
    return texts.size();
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT, "%s (%,d bytes in %,d texts)", source, bytes.length, texts.size());
  }

  /**
   * @deprecated Kept for release b11c14c. Keep the path that you read it from.
   */
  @Deprecated
  public Path source() {
    return source;
  }
}
