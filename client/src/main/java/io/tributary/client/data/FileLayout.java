package io.tributary.client.data;

import io.tributary.common.config.Word;
import java.util.StringJoiner;

/**
 * How one file was read, as stated or detected. What its format does not have is null.
 *
 * @param format for people
 * @param delimiter as {@code data.delimiter} states it
 * @param headerLine where the table begins, from 1
 * @param footerRows rows at the end that are left out
 */
public record FileLayout(
    String file,
    String format,
    String encoding,
    String delimiter,
    Long headerLine,
    Integer footerRows) {

  /** The format, and the keys of a site's file that would state the rest. */
  public String description() {
    StringJoiner keys = new StringJoiner(", ").add(format);
    if (encoding != null) {
      keys.add("encoding: " + encoding);
    }
    if (delimiter != null) {
      keys.add("delimiter: " + Word.yaml(delimiter));
    }
    if (headerLine != null) {
      keys.add("header-line: " + headerLine).add("footer-rows: " + footerRows);
    }
    return keys.toString();
  }
}
