package io.tributary.client.data.texts;

import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Markup;
import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.files.BadTextException;
import io.tributary.client.data.files.DamagedRecords;
import io.tributary.client.data.files.DataProblems;
import io.tributary.client.data.files.MemoryBounds;
import io.tributary.client.data.files.SourceKeys;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.model.Span;
import io.tributary.common.runtime.JavaOptions;
import io.tributary.common.runtime.LongWork;
import java.io.IOException;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CharsetEncoder;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;

/**
 * Gathers texts into a {@link TextStore}, whatever shape they come in: checks each, maps its label,
 * counts, and keeps the bounds. What cannot be used is reported and left out.
 */
final class TextCollector {

  private static final int PIECE_CHARS = 8 * 1024;

  private final DataSource source;
  private final DataLimits limits;
  private final DataProblems problems;
  private final DamagedRecords damaged;
  private final ToLongFunction<String> personNames;
  private final CharsetEncoder encoder =
      StandardCharsets.UTF_8
          .newEncoder()
          .onMalformedInput(CodingErrorAction.REPORT)
          .onUnmappableCharacter(CodingErrorAction.REPORT);
  private final TextStore texts;
  private final LongWork progress;
  private final Map<String, Integer> ownLabels = new TreeMap<>();
  private final Map<String, String> names = new TreeMap<>();

  private int rows;

  private int withoutLabel;

  private final Vocabulary missing;

  public TextCollector(
      DataSource source,
      DataLimits limits,
      DataProblems problems,
      DamagedRecords damaged,
      ToLongFunction<String> personNames,
      LongWork progress) {
    this.texts = new TextStore(source.chat() != null);
    this.progress = progress;
    this.source = source;
    this.limits = limits;
    this.problems = problems;
    this.damaged = damaged;
    this.personNames = personNames;
    this.missing = SourceKeys.statedMissing(source);
  }

  DataSource source() {
    return source;
  }

  DataLimits limits() {
    return limits;
  }

  DamagedRecords damaged() {
    return damaged;
  }

  DataProblems problems() {
    return problems;
  }

  /** A row or file is there, which may turn out to be empty or bad. */
  void countRow() {
    expectRows(++rows);
  }

  /** Refuses so many rows, if they are too many. */
  public void expectRows(long count) {
    if (count > limits.maxRows()) {
      throw tooMuch("more than " + limits.maxRows() + " texts, which is the bound");
    }
  }

  /** It has no text in it. */
  void countEmpty() {
    texts.addEmpty();
  }

  /** Refuses so many bytes of texts, if they are too many. */
  public void expect(long total) {
    if (total > limits.maxBytes()) {
      throw tooMuch(total + " bytes of text but the bound is " + limits.maxBytes());
    }
  }

  /**
   * Adds a row's text.
   *
   * @param line its first
   * @param person null without {@code data.person}
   * @return whether it is kept as a text
   */
  boolean addRow(Path file, long line, AnnotatedText row, String person) {
    countRow();
    String text = row.text();
    String label = row.label() == null ? null : Words.strip(row.label());
    String problem = label == null ? null : problemOfLabel(label);
    for (Span span : row.markup().spans()) {
      problem = problem == null ? problemOfLabel(span.label()) : problem;
    }
    boolean unlabelled = label != null && (label.isEmpty() || missing.contains(label));
    if (unlabelled && !text.isBlank()) {
      withoutLabel++;
    }
    if (problem == null && (unlabelled || text.isBlank())) { // it stays a record of a private job

      addEmpty(person);
      return false;
    }
    if (problem == null && text.indexOf('\0') >= 0) {
      problem = "the text holds a NUL character: set data.encoding, or mend the row";
    }
    if (problem == null && !append(row, label)) {
      problem = "the text holds half a character (a lone surrogate): mend the row";
    }
    if (problem != null && damaged.areBlanked()) {
      damaged.note(file, line);
      addEmpty(person);
    } else if (problem != null) {
      problems.unreadable(file, line, problem);
    } else if (person != null) {
      texts.addPerson(personNames.applyAsLong(person), false);
    }
    return problem == null;
  }

  private void addEmpty(String person) {
    countEmpty();
    if (person != null) {
      texts.addPerson(personNames.applyAsLong(person), true);
    }
  }

  /** Keeps the place of a damaged row. */
  void addBlank(String person) {
    countRow();
    addEmpty(source.person() == null ? null : person);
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
  private boolean append(AnnotatedText row, String label) {
    ByteBuffer encoded;
    try {
      encoded = encoder.encode(CharBuffer.wrap(row.text().toCharArray()));
    } catch (CharacterCodingException e) {
      return false;
    }
    texts.begin();
    write(encoded);
    UnaryOperator<String> mapping =
        row.words().isEmpty() ? source::labelFor : own -> SourceKeys.tagFor(source, own);
    keep(label, Markups.renamed(row.markup(), own -> own.isEmpty() ? own : counted(own, mapping)));
    return true;
  }

  /**
   * Encodes a whole file behind the others, piece by piece.
   *
   * @throws BadTextException if it is no text
   */
  void append(Reader in, String label) throws IOException {
    texts.begin();
    long start = texts.size();
    ByteBuffer target = ByteBuffer.allocate(3 * PIECE_CHARS);
    CharBuffer piece = CharBuffer.allocate(PIECE_CHARS);
    encoder.reset();
    boolean more = true;
    while (more) {
      more = in.read(piece) >= 0;
      piece.flip();
      if (piece.toString().indexOf('\0') >= 0) {
        throw new BadTextException("has a NUL character: it is no text, or data.encoding is wrong");
      }

      if (encoder.encode(piece, target.clear(), !more).isError()) {
        throw new BadTextException("has half a character (a lone surrogate): mend it");
      }
      write(target.flip());
      piece.compact();
    }
    keepFile(start, label);
  }

  private void keepFile(long start, String label) {
    if (texts.size() == start) {
      countEmpty();
    } else {
      keep(label, Markup.NONE);
    }
  }

  private void keep(String ownLabel, Markup markup) {
    long room = MemoryBounds.room(limits) / MemoryBounds.BYTES_A_TEXT;
    if (texts.count() >= room) {
      throw UserErrorException.failed(
          "data path %s holds more than the %d texts that a heap of %d bytes has room for: raise %s, or name a smaller directory or file"
              .formatted(source.path(), room, limits.heapBytes(), JavaOptions.heap()));
    }
    texts.add(texts.size(), ownLabel == null ? null : counted(ownLabel, source::labelFor), markup);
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

  private void write(ByteBuffer bytes) {
    if (texts.size() + bytes.remaining() > limits.maxBytes()) {
      throw tooMuch("more than " + limits.maxBytes() + " bytes of text, which is the bound");
    }
    progress.advance(bytes.remaining());
    texts.append(bytes);
  }

  private UserErrorException tooMuch(String what) {
    return new UserErrorException(
        Kind.FAILED,
        "data path " + source.path() + " holds " + what + ": name a smaller directory or file");
  }

  /** Returns what was gathered, unless there is no text. */
  public Optional<TextStore> texts() {
    texts.discard();
    return Optional.of(texts).filter(any -> any.count() > 0);
  }

  /** Rows or files, empty and bad ones too. */
  public int rows() {
    return rows;
  }

  /** Rows or files without a text. */
  public int emptyTexts() {
    return texts.emptyTexts() - withoutLabel;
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
