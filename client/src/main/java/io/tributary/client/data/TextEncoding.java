package io.tributary.client.data;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.tributary.common.model.KebabCase;

/** How a site's files spell characters; {@code data.encoding} of its file. */
public enum TextEncoding {
  /** With or without a byte-order mark. */
  @JsonProperty("utf-8")
  UTF_8,
  /** Latin-1: every byte is a character, so that no mistake can be found. */
  @JsonProperty("iso-8859-1")
  ISO_8859_1,
  /** What Windows in Western Europe and America writes; five bytes stand for nothing. */
  @JsonProperty("windows-1252")
  WINDOWS_1252,
  /** With a byte-order mark, or big-endian without one. */
  @JsonProperty("utf-16")
  UTF_16,
  /** Little-endian without a byte-order mark. */
  @JsonProperty("utf-16le")
  UTF_16LE,
  /** What Windows in Central Europe writes. */
  @JsonProperty("windows-1250")
  WINDOWS_1250,
  /** What Windows writes for Cyrillic. */
  @JsonProperty("windows-1251")
  WINDOWS_1251,
  /** The default: UTF-8, unless a file shows that it is UTF-16 or Windows-1252. */
  @JsonProperty("auto")
  AUTO;

  @Override
  public String toString() {
    return KebabCase.of(this);
  }
}
