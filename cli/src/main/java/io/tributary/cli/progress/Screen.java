package io.tributary.cli.progress;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.function.IntSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Fits sentences to the terminal. In a file or a pipe each stays on one line, for grep. */
@NullMarked
public final class Screen {
  /** No terminal counts as narrower, so shorter lines need not ask for the width. */
  private static final int LEAST_WIDTH = 55;

  /** Tables, commands, JSON and YAML's comments would not survive a line break. */
  private static final Pattern NO_SENTENCE =
      Pattern.compile("\\S {2}| #|^\\s*([{\\[#]|(['\"].*|\\S*)tributary(\\.cmd)?['\"]? [a-z-])");

  /** What stands in backticks is copied, so it counts as one word. */
  private static final Pattern WORD = Pattern.compile("(?:`[^`]*+`|\\S)++");

  private Screen() {}

  /** Whether a person reads standard output as it comes. */
  public static boolean isWatched() {
    return Boolean.getBoolean("tributary.terminal");
  }

  /** Whether a person reads standard output on a terminal with fewer columns than these. */
  public static boolean isNarrowerThan(int columns) {
    return isWatched() && Measured.WIDTH < columns;
  }

  /** Returns a writer to standard output that wraps sentences if a person reads them. */
  public static PrintWriter wrapping(PrintWriter out) {
    return isWatched() ? wrapping(out, () -> Measured.WIDTH) : out;
  }

  /** The same for standard error, which may lead elsewhere. */
  public static PrintWriter wrappingErrors(PrintWriter err) {
    return Boolean.getBoolean("tributary.terminal.errors") ? wrapping(err) : err;
  }

  static PrintWriter wrapping(PrintWriter out, IntSupplier width) {
    return new PrintWriter(new Lines(out, width), true);
  }

  /** Returns a sentence behind its label, and wraps it in its own column if a person reads it. */
  public static String labelled(String label, String sentence) {
    return label
        + (isWatched()
            ? wrap(sentence, Measured.WIDTH - label.length())
                .replace("\n", "\n" + " ".repeat(label.length()))
            : sentence);
  }

  /** Breaks a sentence between its words, and indents all lines but the first. */
  static String wrap(String line, int width) {
    if (line.length() <= width || NO_SENTENCE.matcher(line).find()) {
      return line;
    }
    String indent = line.substring(0, line.length() - line.stripLeading().length());
    StringBuilder wrapped = new StringBuilder(indent);
    int lineStart = 0;
    for (Matcher word = WORD.matcher(line); word.find(); ) {
      if (word.start() > indent.length()) {
        if (wrapped.length() - lineStart + 1 + word.group().length() > width) {
          lineStart = wrapped.append(System.lineSeparator()).length();
          wrapped.append(indent).append(' ');
        }
        wrapped.append(' ');
      }
      wrapped.append(word.group());
    }
    return wrapped.toString();
  }

  /** Measuring starts a process, so it waits for the first long line. */
  private static final class Measured {
    static final int WIDTH = new UsageMessageSpec().autoWidth(true).width();
  }

  private static final class Lines extends Writer {
    private final Writer out;
    private final IntSupplier width;
    private final StringBuilder line = new StringBuilder();

    Lines(Writer out, IntSupplier width) {
      this.out = out;
      this.width = width;
    }

    @Override
    public void write(char[] text, int offset, int length) throws IOException {
      for (int at = offset; at < offset + length; at++) {
        if (text[at] == '\n') {
          String whole = line.toString();
          line.setLength(0);
          out.write(whole.length() <= LEAST_WIDTH ? whole : wrap(whole, width.getAsInt()));
          out.write('\n');
        } else {
          line.append(text[at]);
        }
      }
    }

    /** A question has no end of line, and must be seen all the same. */
    @Override
    public void flush() throws IOException {
      out.append(line).flush();
      line.setLength(0);
    }

    @Override
    public void close() throws IOException {
      flush();
    }
  }
}
