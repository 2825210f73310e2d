package io.tributary.client.data.files;

import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Markup;
import io.tributary.common.model.Span;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads a CoNLL file: a word and its tag on each line, and an empty line after each sentence. A
 * sentence with a bad line is reported and left out.
 */
public final class ConllRows {
  private final Path file;
  private final DataLimits limits;
  private final Rows.Sink<String> bad;
  private final Rows.Sink<AnnotatedText> sink;

  // Of the sentence at hand.
  private final List<String> words = new ArrayList<>();
  private final List<String> tags = new ArrayList<>();
  private long firstLine;
  private long characters;
  private boolean broken;

  public ConllRows(
      Path file, DataLimits limits, Rows.Sink<String> bad, Rows.Sink<AnnotatedText> sink) {
    this.file = file;
    this.limits = limits;
    this.bad = bad;
    this.sink = sink;
  }

  public void read(Reader text, DataSource source, DataProblems warnings) throws IOException {
    BufferedReader in = new BufferedReader(text);
    try (BoundedLines lines = new BoundedLines(in, limits.maxRowChars())) {
      ConllColumns columns = ConllColumns.of(sample(in), source);
      if (source.label() == null && columns.candidates().size() > 1) {
        warnings.warn(
            file,
            "several columns hold tags, and column %d is read: set its number as data.label (--label) to confirm or change that"
                .formatted(columns.tag() + 1));
      }
      String line = lines.next();
      for (long number = 1; line != null; number++, line = lines.next()) {
        if (line.isBlank() || line.startsWith(ConllColumns.DOCUMENT_START)) {
          endSentence();
        } else if (!broken) {
          add(columns, line, number);
        }
      }
      endSentence();
    }
  }

  private static String sample(BufferedReader in) throws IOException {
    in.mark(ConllColumns.SAMPLE + 1);
    StringBuilder sample = new StringBuilder();
    for (int next = in.read();
        next >= 0 && sample.length() < ConllColumns.SAMPLE;
        next = in.read()) {
      sample.append((char) next);
    }
    in.reset();
    return sample.toString();
  }

  private void add(ConllColumns columns, String line, long number) throws IOException {
    String[] cells = ConllColumns.cells(line);
    if ((words.isEmpty() && columns.isComment(line, cells)) || columns.isNoWord(cells)) {
      return;
    }
    firstLine = words.isEmpty() ? number : firstLine;
    characters += line.length() + 1;
    if (characters > limits.maxRowChars()) {
      broken = true;
      bad.row(
          file,
          firstLine,
          "the sentence is longer than "
              + limits.maxRowChars()
              + " characters: put an empty line after each sentence");
    } else if (DataText.isDamaged(line)) {
      broken = true;
      bad.row(file, number, "the line is in another encoding");
    } else if (cells.length != columns.width()) {
      broken = true;
      bad.row(
          file,
          number,
          "the line has %d columns but most have %d: give each word its tag, with a tab between them"
              .formatted(cells.length, columns.width()));
    } else {
      words.add(cells[columns.word()]);
      tags.add(columns.tag() < 0 ? "" : cells[columns.tag()]);
    }
  }

  private void endSentence() throws IOException {
    if (!broken && !words.isEmpty()) {
      sink.row(file, firstLine, ofWords(words, tags));
    }
    words.clear();
    tags.clear();
    characters = 0;
    broken = false;
  }

  /** Of words and as many tags. */
  public static AnnotatedText ofWords(List<String> words, List<String> tags) {
    List<Span> spans = new ArrayList<>();
    int start = 0;
    for (int i = 0; i < words.size(); i++) {
      spans.add(new Span(start, start + words.get(i).length(), tags.get(i)));
      start += words.get(i).length() + 1;
    }
    return new AnnotatedText(
        String.join(" ", words), null, new Markup(Markup.NO_PAIR, Markup.Kind.WORDS, spans));
  }
}
