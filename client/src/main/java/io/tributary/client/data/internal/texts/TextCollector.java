package io.tributary.client.data.internal.texts;

import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Markup;
import io.tributary.client.data.TextDataset;
import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.internal.files.BadTextException;
import io.tributary.client.data.internal.files.DataProblems;
import io.tributary.client.data.internal.files.MemoryBounds;
import io.tributary.client.data.internal.files.SourceKeys;
import io.tributary.client.data.internal.files.Utf8Check;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetEncoder;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Gathers texts into a {@link TextDataset}, whatever shape they come in: checks each, maps its
 * label, counts, and keeps the bounds. What cannot be used is reported and left out.
 */
public final class TextCollector {
  private static final int FIRST_BYTES = 8 * 1024;

  private static final int PIECE_CHARS = 8 * 1024;

  /** Most bytes of UTF-8 for one UTF-16 unit. */
  private static final int MOST_BYTES_A_CHAR = 3;

  private final DataSource source;
  private final DataLimits limits;
  private final DataProblems problems;
  private final ToLongFunction<String> personNames;
  private final CharsetEncoder encoder =
      StandardCharsets.UTF_8
          .newEncoder()
          .onMalformedInput(CodingErrorAction.REPORT)
          .onUnmappableCharacter(CodingErrorAction.REPORT);
  private final List<TextRange> texts = new ArrayList<>();
  private final Map<String, Integer> ownLabels = new TreeMap<>();
  private final Map<String, String> names = new TreeMap<>();
  private byte[] bytes = new byte[FIRST_BYTES];
  private int count;
  private int rows;
  private int emptyTexts;
  private int withoutLabel;
  private long markupBytes;
  private final Vocabulary missing;
  private final List<Long> persons = new ArrayList<>();
  private final List<Long> personsOfEmpty = new ArrayList<>();

  public TextCollector(
      DataSource source,
      DataLimits limits,
      DataProblems problems,
      ToLongFunction<String> personNames) {
    this.source = source;
    this.limits = limits;
    this.problems = problems;
    this.personNames = personNames;
    this.missing = SourceKeys.statedMissing(source);
  }

  DataSource source() {
    return source;
  }

  DataLimits limits() {
    return limits;
  }

  DataProblems problems() {
    return problems;
  }

  /** A row or file is there, which may turn out to be empty or bad. */
  void countRow() {
    rows++;
    if (rows > limits.maxRows()) {
      throw tooMuch("more than " + limits.maxRows() + " texts, which is the bound");
    }
  }

  /** It has no text in it. */
  void countEmpty() {
    emptyTexts++;
  }

  /** Makes room at once for so many bytes of texts, newlines between them included. */
  public void expect(long total) {
    if (total > limits.maxBytes()) {
      throw tooMuch(total + " bytes of text but the bound is " + limits.maxBytes());
    }
    if (total > MemoryBounds.room(limits)) {
      throw tooMuchForHeap(total + " bytes of text");
    }
    bytes = new byte[Math.toIntExact(total)];
  }

  /**
   * Adds a row's text.
   *
   * @param line its first
   * @param ownLabel as this site calls it; null if texts have none
   * @param person null without {@code data.person}
   * @return whether it is kept as a text
   */
  boolean addRow(Path file, long line, String text, String ownLabel, String person) {
    countRow();
    String label = ownLabel == null ? null : Words.strip(ownLabel);
    String problem = label == null ? null : problemOfLabel(label);
    boolean unlabelled = label != null && (label.isEmpty() || missing.contains(label));
    if (unlabelled && !text.isBlank()) {
      withoutLabel++;
    }
    if (problem == null && (unlabelled || text.isBlank())) { // it stays a record of a private job

      countEmpty();
      if (person != null) {
        personsOfEmpty.add(personNames.applyAsLong(person));
      }
      return false;
    }
    if (problem == null && text.indexOf('\0') >= 0) {
      problem = "the text holds a NUL character: state data.encoding, or mend the row";
    }
    if (problem == null && !append(text, label)) {
      problem = "the text holds half a character (a lone surrogate): mend the row";
    }
    if (problem != null) {
      problems.unreadable(file, line, problem);
    } else if (person != null) {
      persons.add(personNames.applyAsLong(person));
    }
    return problem == null;
  }

  /** The same for a row that may have a markup. */
  boolean addRow(Path file, long line, AnnotatedText row, String person) {
    Optional<String> problem =
        row.markup().labels().stream()
            .map(this::problemOfLabel)
            .filter(Objects::nonNull)
            .findFirst();
    if (problem.isPresent()) {
      reject(file, line, problem.get());
      return false;
    }
    if (!addRow(file, line, row.text(), row.label(), person)) {
      return false;
    }
    UnaryOperator<String> mapping =
        row.words().isEmpty() ? source::labelFor : own -> SourceKeys.tagFor(source, own);
    Markup markup =
        Markups.renamed(row.markup(), own -> own.isEmpty() ? own : counted(own, mapping));
    markupBytes += Markups.heapBytes(markup);
    TextRange text = texts.remove(texts.size() - 1);
    texts.add(new TextRange(text.label(), text.start(), text.end(), markup));
    return true;
  }

  /** Counts a row that cannot be read, and says why. */
  void reject(Path file, long line, String problem) {
    countRow();
    problems.unreadable(file, line, problem);
  }

  private String problemOfLabel(String label) {

    if (label.length() > limits.maxLabelChars()) {
      return "the label has "
          + label.length()
          + " characters but the bound is "
          + limits.maxLabelChars()
          + ": name the right column in data.label";
    }
    return null;
  }

  /**
   * Encodes a text behind the others.
   *
   * @return whether it is sound; otherwise it is not there
   */
  boolean append(String text, String label) {
    int start = partedStart();
    reserve(start + (long) MOST_BYTES_A_CHAR * text.length());
    ByteBuffer target = ByteBuffer.wrap(bytes, start, bytes.length - start);
    if (encoder.reset().encode(CharBuffer.wrap(text), target, true).isError()) {
      return false;
    }
    keep(start, target.position(), label);
    return true;
  }

  /**
   * Reads a text that is UTF-8 already, byte for byte but for a byte-order mark, behind the others.
   *
   * @param size of the file, which must not change meanwhile
   */
  void appendUtf8(InputStream in, int size, String label) throws IOException {
    int start = partedStart();
    reserve(start + (long) size);
    if (in.readNBytes(bytes, start, size) < size || in.read() >= 0) {
      throw new BadTextException(
          "changed its size while it was read: start again once it is still");
    }
    Utf8Check.requireText(ByteBuffer.wrap(bytes, start, size));
    int end = start + size;
    if (Utf8Check.startsWithMark(bytes, start, end)) {
      System.arraycopy(
          bytes, start + Utf8Check.MARK_BYTES, bytes, start, size - Utf8Check.MARK_BYTES);
      end -= Utf8Check.MARK_BYTES;
    }
    if (end == start) {
      countEmpty();
    } else {
      keep(start, end, label);
    }
  }

  /**
   * Encodes a whole file behind the others, piece by piece.
   *
   * @throws BadTextException if it is no text
   */
  void appendDecoded(Reader in, String label) throws IOException {
    int start = partedStart();
    int end = start;
    CharBuffer piece = CharBuffer.allocate(PIECE_CHARS);
    encoder.reset();
    boolean more = true;
    while (more) {
      more = in.read(piece) >= 0;
      piece.flip();
      if (piece.toString().indexOf('\0') >= 0) {
        throw new BadTextException("has a NUL character: it is no text, or data.encoding is wrong");
      }
      requireRoom(end);
      reserve(end + (long) MOST_BYTES_A_CHAR * piece.remaining());
      ByteBuffer target = ByteBuffer.wrap(bytes, end, bytes.length - end);
      if (encoder.encode(piece, target, !more).isError()) {
        throw new BadTextException("has half a character (a lone surrogate): mend it");
      }
      end = target.position();
      piece.compact();
    }
    if (end == start) {
      countEmpty();
    } else {
      keep(start, end, label);
    }
  }

  /** Where the next text goes, one newline after the last. */
  private int partedStart() {
    if (texts.isEmpty()) {
      return 0;
    }
    reserve(count + 1L);
    bytes[count] = '\n';
    return count + 1;
  }

  private void keep(int start, int end, String ownLabel) {
    requireRoom(end);
    texts.add(
        new TextRange(ownLabel == null ? null : counted(ownLabel, source::labelFor), start, end));
    count = end;
  }

  /**
   * Counts a label of this site, and returns the job's word for it: one string for all its texts.
   */
  private String counted(String ownLabel, UnaryOperator<String> mapping) {
    if (ownLabels.size() == limits.maxLabels() && !ownLabels.containsKey(ownLabel)) {
      if (Numeral.of(ownLabel).isNumber() || Words.isMissing(ownLabel)) {
        return mapping.apply(ownLabel); // a regression may have as many labels as texts
      }
      throw tooMuch(
          "more than "
              + limits.maxLabels()
              + " different labels, which is the bound (is data.label the right column?)");
    }
    ownLabels.merge(ownLabel, 1, Integer::sum);
    return names.computeIfAbsent(ownLabel, mapping);
  }

  private void requireRoom(int end) {
    if (end > limits.maxBytes()) {
      throw tooMuch("more than " + limits.maxBytes() + " bytes of text, which is the bound");
    }
    if (end + markupBytes + (long) MemoryBounds.BYTES_A_TEXT * texts.size()
        > MemoryBounds.room(limits)) {
      throw tooMuchForHeap(
          "at least "
              + end
              + " bytes of text in "
              + texts.size()
              + " texts, each with "
              + MemoryBounds.BYTES_A_TEXT
              + " bytes more,");
    }
  }

  private void reserve(long wanted) {
    // What is encoded may need less than is reserved for it: the bounds themselves come after.
    if (wanted > Integer.MAX_VALUE - 8) {
      throw tooMuch("more bytes of text than can be held");
    }
    if (wanted > bytes.length) {
      long grown = Math.max(wanted, bytes.length + (long) (bytes.length >> 1));
      bytes = Arrays.copyOf(bytes, (int) Math.min(Integer.MAX_VALUE - 8, grown));
    }
  }

  private UserErrorException tooMuch(String what) {
    return new UserErrorException(
        Kind.FAILED,
        "data path " + source.path() + " holds " + what + ": name a smaller directory or file");
  }

  private UserErrorException tooMuchForHeap(String what) {
    return new UserErrorException(
        Kind.FAILED,
        "data path "
            + source.path()
            + " holds "
            + what
            + " but a heap of "
            + limits.heapBytes()
            + " bytes has room for "
            + MemoryBounds.room(limits)
            + ": raise -Xmx by TRIBUTARY_JAVA_OPTS, or name a smaller directory or file");
  }

  /** The constructor of {@link TextDataset}, which is no part of the API. */
  public interface DatasetFactory {
    TextDataset create(
        Path source,
        byte[] bytes,
        List<TextRange> texts,
        int emptyTexts,
        long[] persons,
        boolean conversations);
  }

  /** What was gathered; null if there is no text. */
  public TextDataset dataset(DatasetFactory factory) {
    return texts.isEmpty()
        ? null
        : factory.create(
            SourceKeys.location(source),
            count == bytes.length ? bytes : Arrays.copyOf(bytes, count),
            texts,
            emptyTexts,
            source.person() == null
                ? null
                : Stream.concat(persons.stream(), personsOfEmpty.stream())
                    .mapToLong(name -> name)
                    .toArray(),
            source.chat() != null);
  }

  /** Rows or files, empty and bad ones too. */
  public int rows() {
    return rows;
  }

  /** Rows or files without a text. */
  public int emptyTexts() {
    return emptyTexts - withoutLabel;
  }

  /** Texts that are left out because their label is missing. */
  public int withoutLabel() {
    return withoutLabel;
  }

  /** Texts of each label, as this site calls it. */
  public Map<String, Integer> ownLabels() {
    return ownLabels;
  }
}
