package io.tributary.client.data.texts;

import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Records;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.Sha256;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The texts of one site, in whatever shape they lay on its disk, and the labels that they have.
 * Only the local trainer reads it; no byte of it ever reaches the wire.
 *
 * <p>Texts come in the order of {@link io.tributary.client.data.files.DataFiles} and of the rows in
 * each file, so that the same files give the same bytes on every machine. They are joined by one
 * newline, so that the last word of one does not run into the first of the next.
 *
 * <p>A data set is immutable; it is read and checked whole, so that a broken file is found before a
 * coordinator counts on the site.
 */
public final class TextDataset {
  private final Path source;
  public final TextStore store;

  public TextDataset(Path source, TextStore store) {
    this.source = source;
    this.store = store;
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
  public Records records() {
    if (persons() != null) {
      return new Records(persons(), true);
    }
    long[] names = new long[textCount() + emptyTexts()];
    MessageDigest sha256 = Sha256.begin();
    for (int text = 0; text < textCount(); text++) {
      sha256.update((label(text) + "\0").getBytes(StandardCharsets.UTF_8));
      store.pieces(text).forEach(sha256::update);
      names[text] = ByteBuffer.wrap(sha256.digest()).getLong();
    }
    return new Records(names, false);
  }

  /**
   * All texts, joined by newlines; UTF-8. They are read into memory for this, so a large data set
   * refuses.
   */
  public byte[] bytes() {
    return store.read(0, store.size());
  }

  /** Where in {@link #bytes()} each text is, in order. */
  List<TextRange> texts() {
    return store.texts();
  }

  /** A text, counted from 0, with all that its row says of it. */
  public AnnotatedText annotated(int index) {
    return store.annotated(index);
  }

  /** The label of a text, counted from 0; null if it has none. */
  public String label(int text) {
    return store.label(text);
  }

  /**
   * Number of rows or files without a text. They are records too, and count on from the last text.
   */
  int emptyTexts() {
    return store.emptyTexts();
  }

  /** The person of each record; null without {@code data.person}. */
  public long[] persons() {
    return store.persons();
  }

  /** Its texts as conversations, if they are any. */
  public Optional<StoredConversations> conversations() {
    return store.holdsConversations()
        ? Optional.of(new StoredConversations(store))
        : Optional.empty();
  }

  public TextStore store() {
    return store;
  }

  /** Length of {@link #bytes()}; an {@link ArithmeticException} from 2 GiB on. */
  public int byteCount() {
    return Math.toIntExact(store.size());
  }

  /** Number of texts; none is empty. */
  public int textCount() {
    return store.count();
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT, "%s (%,d bytes in %,d texts)", source, store.size(), store.count());
  }
}
