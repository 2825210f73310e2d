package io.tributary.client.data.files;

import java.io.Closeable;
import java.io.IOException;
import java.io.Reader;

/**
 * Lines of a file, none held beyond a bound: {@code BufferedReader} would hold a file without line
 * breaks whole. A line ends with a line feed, a carriage return, or both.
 */
public final class BoundedLines implements Closeable {
  private static final int BUFFER = 8 * 1024;

  private final Reader in;
  private final int maxChars;
  private final char[] buffer = new char[BUFFER];
  private final StringBuilder line = new StringBuilder();
  private int at;
  private int end;
  private boolean tooLong;
  private boolean returned; // the last line ended with a carriage return

  public BoundedLines(Reader in, int maxChars) {
    this.in = in;
    this.maxChars = maxChars;
  }

  /** The next line, cut off at the bound; null after the last. */
  public String next() throws IOException {
    line.setLength(0);
    tooLong = false;
    boolean any = false;
    while (at < end || fill()) {
      if (returned) {
        returned = false;
        at += buffer[at] == '\n' ? 1 : 0;
        continue;
      }
      any = true;
      int from = at;
      while (at < end && buffer[at] != '\n' && buffer[at] != '\r') {
        at++;
      }
      append(from, at);
      if (at < end) {
        returned = buffer[at++] == '\r';
        return line.toString();
      }
    }
    return any ? line.toString() : null;
  }

  /** Whether the last line was longer than the bound. */
  public boolean tooLong() {
    return tooLong;
  }

  private boolean fill() throws IOException {
    at = 0;
    end = Math.max(0, in.read(buffer, 0, BUFFER));
    return end > 0;
  }

  private void append(int from, int to) {
    int kept = Math.min(to - from, maxChars - line.length());
    line.append(buffer, from, kept);
    tooLong |= kept < to - from;
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
