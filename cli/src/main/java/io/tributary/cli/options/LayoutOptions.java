package io.tributary.cli.options;

import io.tributary.client.data.ChatColumns;
import io.tributary.client.data.texts.PromptRows;
import io.tributary.common.usage.Require;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import picocli.CommandLine.Option;

/** The options that settle what the reader of a data file would otherwise detect. */
public final class LayoutOptions {
  @Option(names = "--decimal-comma", description = "The table writes one and a half as 1,5.")
  private boolean decimalComma;

  @Option(
      names = "--decimal-point",
      description = "The table writes one and a half as 1.5. Default: detected for each column.")
  private boolean decimalPoint;

  @Option(
      names = "--delimiter",
      paramLabel = "CHAR",
      description = "One character between the columns, or tab. Default: detected.")
  private String delimiter;

  @Option(
      names = "--sheet",
      paramLabel = "NAME",
      description = "The sheet of a workbook. Default: the one that holds a table.")
  private String sheet;

  @Option(
      names = "--hidden-rows",
      arity = "1",
      paramLabel = "true|false",
      description = "Whether a workbook's hidden and filtered rows are read. Default: an error.")
  private Boolean hiddenRows;

  @Option(
      names = "--header-line",
      paramLabel = "N",
      description = "The line with the names of the columns, from 1. Default: detected.")
  private Integer headerLine;

  @Option(
      names = "--footer-rows",
      paramLabel = "N",
      description = "The number of rows to skip at the end. Default: rows of totals are detected.")
  private Integer footerRows;

  @Option(
      names = "--quotes",
      arity = "1",
      paramLabel = "true|false",
      description = "Whether quotes enclose cells. Default: true, with a check for stray ones.")
  private Boolean quotes;

  @Option(
      names = "--missing-values",
      paramLabel = "A,B",
      description = "More markers of a missing value in every column, such as 999,-9.")
  private String missingValues;

  @Option(
      names = "--encoding",
      paramLabel = "NAME",
      description =
          "The encoding of files without a byte-order mark, such as windows-1250. Default: utf-8.")
  private String encoding;

  @Option(
      names = "--prompt-column",
      paramLabel = "COLUMN",
      description =
          "Conversations: the column with the user's message. May be repeated. Default: detected.")
  private List<String> promptColumns;

  @Option(
      names = "--completion-column",
      paramLabel = "COLUMN",
      description = "Conversations: the column with the answer. Default: detected.")
  private String completionColumn;

  @Option(
      names = "--image",
      paramLabel = "COLUMN",
      description = "A table of images: the column with their file names. Default: detected.")
  private String image;

  /** Lets {@code --prompt-column} stand alone. */
  void needNoAnswers() {
    if (promptColumns != null && completionColumn == null) {
      completionColumn = PromptRows.NO_ANSWER;
    }
  }

  /** What the command line states, by the keys under {@code data} in a site's file. */
  public Map<String, Object> stated() {
    Require.that(
        !decimalComma || !decimalPoint,
        "--decimal-comma and --decimal-point contradict each other: give one");
    Map<String, Object> keys = new HashMap<>();
    keys.put("decimal-comma", (decimalComma || decimalPoint) ? decimalComma : null);
    keys.put("encoding", encoding);
    keys.put("delimiter", delimiter);
    keys.put("sheet", sheet);
    keys.put("hidden-rows", hiddenRows);
    keys.put("image", image);
    keys.put("header-line", headerLine);
    keys.put("footer-rows", footerRows);
    keys.put("quotes", quotes);
    if (promptColumns != null || completionColumn != null) {
      keys.put(
          "chat",
          Require.checked(() -> new ChatColumns(null, promptColumns, completionColumn, null)));
    }
    keys.put(
        "missing-values", missingValues == null ? null : List.of(missingValues.split(" *, *", -1)));
    keys.values().removeIf(Objects::isNull);
    return keys;
  }
}
