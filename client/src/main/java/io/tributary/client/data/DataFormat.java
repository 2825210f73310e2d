package io.tributary.client.data;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.tributary.common.model.KebabCase;

/** In what shape a site keeps its texts; {@code data.format} of its file. */
public enum DataFormat {
  /** Each file is one text without a label, whatever folder it lies in. */
  @JsonProperty("text")
  TEXT,
  /** Each file is one text; the folder that it lies in is its label. */
  @JsonProperty("folders")
  FOLDERS,
  /** Each row of a file with columns is one text: CSV (RFC 4180), a workbook or Parquet. */
  @JsonProperty("csv")
  CSV,
  /** Each line of a file is one JSON object with one text. */
  @JsonProperty("json-lines")
  JSON_LINES,
  /** A file with one query, whose answer is the table. */
  @JsonProperty("sql")
  SQL,
  /** Pictures in folders by label, or IDX files. */
  @JsonProperty("images")
  IMAGES,
  /** Each sentence of a file is one text, with a word and its tag on each line. */
  @JsonProperty("conll")
  CONLL;

  public boolean hasRows() {
    return this == CSV || this == JSON_LINES;
  }

  /** Whether texts are chosen from named columns or keys. */
  public boolean hasColumns() {
    return this != TEXT && this != FOLDERS && this != CONLL;
  }

  @Override
  public String toString() {
    return KebabCase.of(this);
  }
}
