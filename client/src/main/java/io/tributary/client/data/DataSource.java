package io.tributary.client.data;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.common.config.Checks;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.Word;
import io.tributary.common.model.Feature;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Where a site's texts or its table are, and how to read them: {@code data} of its file, which is a
 * path alone or these keys.
 *
 * <pre>{@code
 * data:
 *   path: mails.csv      # a file, or a directory of such files
 *   format: csv          # text, folders, csv, json-lines; default: by what is there
 *   text: body           # column with the text, or a list of columns
 *   label: kind          # column with the label; absent: texts without labels
 *   labels: {junk: spam} # this site's own words for the job's classes
 * }</pre>
 *
 * @param path a file, or a directory that is read with everything below it
 * @param format null for what the path holds
 * @param text columns (from 1 without a header) or keys, whose texts are joined by newlines;
 *     without it, a file with columns is a table
 * @param label column or key, or null
 * @param labels a site's own labels to the job's classes; others keep their name. The key "" maps
 *     empty cells; or null
 * @param delimiter one character between columns, or {@code tab}; null to detect it
 * @param header whether the first row names the columns; null for true
 * @param encoding of every file without a byte-order mark; default: utf-8
 * @param columns of a table: how the job's columns are written here, by the job's names
 * @param decimalComma of a table: whether one and a half is written 1,5; null to detect it
 * @param person column or key: in a private job all rows with one value of it are one record
 * @param database that the query in the file {@code path} asks
 * @param resize the width and height to which every picture is brought
 * @param sheet of a workbook; null for the one that holds the table
 * @param headerLine where the table begins, from 1; null to detect titles above it
 * @param footerRows how many rows at the end of each file are no data; null to detect totals
 * @param quotes whether quotes enclose cells; null for true, with a check for stray ones
 * @param missingValues what marks a missing value in every column, beside the usual markers
 * @param chat where a row holds its conversation; null to detect whether it holds one
 * @param image the column with the names of image files, relative to the table; or null
 * @param hiddenRows whether a workbook's hidden and filtered rows are read; null makes them an
 *     error
 * @param independentRows true: each row is of another person, although a column that is named like
 *     a person's id repeats; null makes such a column an error
 */
public record DataSource(
    String path,
    DataFormat format,
    @JsonFormat(with = JsonFormat.Feature.ACCEPT_SINGLE_VALUE_AS_ARRAY) List<String> text,
    String label,
    @JsonDeserialize(contentUsing = Word.class) Map<String, String> labels,
    String delimiter,
    Boolean header,
    String encoding,
    Map<String, Column> columns,
    Boolean decimalComma,
    String person,
    Database database,
    Resize resize,
    @JsonDeserialize(using = Word.class) String sheet,
    Integer headerLine,
    Integer footerRows,
    Boolean quotes,
    @JsonDeserialize(contentUsing = Word.class) List<String> missingValues,
    ChatColumns chat,
    @JsonDeserialize(using = Word.class) String image,
    Boolean hiddenRows,
    Boolean independentRows) {
  /** The default of {@code data.encoding}. */
  public static final String UTF_8 = "utf-8";

  private static final int MAX_HEADER_LINE = 100_000;
  private static final int MAX_FOOTER_ROWS = 100;
  private static final int MAX_TEXT_COLUMNS = 64;
  private static final int MAX_NAME_CHARS = 256;
  private static final int MAX_LABELS = 10_000;
  private static final Pattern COLUMN_NUMBER = Pattern.compile("[1-9][0-9]{0,5}");

  /**
   * How one of a job's columns is written at this site: its name alone, or these keys.
   *
   * @param name here; default: the job's
   * @param factor by which a number here is multiplied to have the job's unit
   * @param offset added after that
   * @param values this site's words to the job's; others stay as they are
   * @param gaps what means "not known" here, beside the usual words
   * @param decimalComma in place of {@code data.decimal-comma}
   * @param dates if stated, the cells are dates, and their numbers are days since 1970-01-01
   */
  public record Column(
      String name,
      Double factor,
      Double offset,
      @JsonDeserialize(contentUsing = Word.class) Map<String, String> values,
      @JsonDeserialize(contentUsing = Word.class) List<String> gaps,
      Boolean decimalComma,
      DateOrder dates) {
    /** Fills defaults and checks the numbers. */
    @JsonCreator(mode = JsonCreator.Mode.PROPERTIES)
    public Column {
      factor = factor == null ? 1.0 : factor;
      offset = offset == null ? 0.0 : offset;
      Checks.positive("data.columns: factor", Math.abs(factor));
      Checks.range("data.columns: offset", offset, -Feature.MAX_NUMBER, Feature.MAX_NUMBER);
      values = values == null ? Map.of() : checked(values, false);
      gaps = gaps == null ? List.of() : gaps.stream().map(String::valueOf).toList();
    }

    /** A column that only has another name. */
    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    public static Column named(String name) {
      return new Column(name, null, null, null, null, null, null);
    }

    /** A column of a file without a header, from 1. */
    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    public static Column numbered(int number) {
      return named(Integer.toString(number));
    }
  }

  /** Checks every value, and together what is known without looking at the path. */
  @JsonCreator(mode = JsonCreator.Mode.PROPERTIES)
  public DataSource {
    if (path == null || path.isBlank()) {
      throw new IllegalArgumentException("data.path is missing: name a file or a directory");
    }
    independentRows = Boolean.TRUE.equals(independentRows) ? true : null;
    if (person != null) {
      Checks.absent("data.independent-rows", independentRows, "data without data.person");
    }
    if (text != null) {
      text = List.copyOf(text);
      requireColumns(text);
    }
    if (label != null) {
      // Of images, it may be a list of columns of 0 and 1.
      (image == null || label.length() <= MAX_NAME_CHARS
              ? Stream.of(label)
              : Stream.of(label.split(",", -1)))
          .forEach(name -> requireName("label", name));
    }
    labels = labels == null || labels.isEmpty() ? null : checked(labels, true);
    if (delimiter != null && !isDelimiter(delimiter)) {
      throw new IllegalArgumentException(
          "data.delimiter is "
              + delimiter
              + " but must be one character that is no quote and no line break, or tab");
    }
    // The site files that earlier releases wrote say auto for the default.
    encoding = encoding == null || encoding.equals("auto") ? UTF_8 : charsetName(encoding);
    if (headerLine != null) {
      Checks.range("data.header-line", headerLine, 1, MAX_HEADER_LINE);
    }
    if (footerRows != null) {
      Checks.range("data.footer-rows", footerRows, 0, MAX_FOOTER_ROWS);
    }
    missingValues =
        missingValues == null ? null : missingValues.stream().map(String::valueOf).toList();
    if (Boolean.FALSE.equals(header)) {
      requireNumbers(text, label);
    }
    format =
        format != null
            ? format
            : database != null
                ? DataFormat.SQL
                : resize != null && image == null ? DataFormat.IMAGES : null;
    if ((format == DataFormat.SQL) != (database != null)) {
      throw new IllegalArgumentException(
          "a query needs both in the site's file: data.path, a file that ends in .sql, and data.database (docs/reference/data.md)");
    }
    if (format == DataFormat.SQL || format == DataFormat.IMAGES) {
      refuseUnused("text", text, format, "csv and json-lines");
    }
    if (image != null) {
      requireName("image", image);
      requireListing(format, Stream.of(text, chat, columns).anyMatch(Objects::nonNull));
    } else if (format == DataFormat.IMAGES) {
      refuseUnused("person", person, format, "csv and json-lines");
    } else {
      refuseUnused("resize", resize, format, "images");
    }
    if (format != null) {
      requireFit(format, text, label, labels, delimiter, header);
      if (format != DataFormat.CSV) {
        refuseUnused("sheet", sheet, format, "csv");
        refuseUnused("hidden-rows", hiddenRows, format, "csv");
        refuseUnused("header-line", headerLine, format, "csv");
        refuseUnused("footer-rows", footerRows, format, "csv");
        refuseUnused("quotes", quotes, format, "csv");
      }
      if (!format.hasColumns()) {
        refuseUnused("missing-values", missingValues, format, "csv and json-lines");
        refuseUnused("person", person, format, "csv and json-lines");
      }
    }
    if (text != null || (format != null && !format.hasColumns())) {
      String tables = "tables (data.format csv or json-lines, without data.text)";
      Checks.absent("data.columns", columns == null ? null : columns.keySet(), tables);
      Checks.absent("data.decimal-comma", decimalComma, tables);
    }
    if (chat != null
        && (Stream.of(text, label, labels, columns, decimalComma).anyMatch(Objects::nonNull)
            || (format != null && !format.hasRows()))) {
      throw new IllegalArgumentException(
          "data.chat is for conversations in csv or json-lines: it does not go with another data.format, or with data.text, label, labels, columns or decimal-comma");
    }
    if (columns != null) {
      columns.forEach(
          (name, column) -> Checks.required("data.columns." + name, column, "this site's file"));
      columns = Collections.unmodifiableMap(new TreeMap<>(columns));
    }
  }

  /** How a column of a job is written here; it has a name. */
  public Column column(String jobName, boolean isLabel) {
    Column stated = statedColumn(jobName);
    Map<String, String> values = new TreeMap<>(isLabel && labels != null ? labels : Map.of());
    // The reader of a list of images has mapped its empty cells already.
    if (values.remove("") != null && image == null) {
      throw UserErrorException.usage(
          "data.labels maps empty cells, which works for texts and images but not for the label of a table: fill those cells in");
    }
    values.putAll(stated.values());
    return new Column(
        Objects.requireNonNullElse(stated.name(), isLabel && label != null ? label : jobName),
        stated.factor(),
        stated.offset(),
        values,
        Stream.concat(
                stated.gaps().stream(), Stream.ofNullable(missingValues).flatMap(List::stream))
            .toList(),
        stated.decimalComma(),
        stated.dates());
  }

  private Column statedColumn(String jobName) {
    if (columns != null && columns.containsKey(jobName)) {
      return columns.get(jobName);
    }
    int at =
        columns == null ? Vocabulary.ABSENT : Vocabulary.ofNames(columns.keySet()).indexOf(jobName);
    return at < 0 ? Column.named(null) : List.copyOf(columns.values()).get(at);
  }

  /**
   * The keys that say how a file of this format is written, for a source with other paths or
   * columns.
   */
  public Map<String, Object> layoutKeys(DataFormat of) {
    Map<String, Object> keys = Kinds.parameters(this);
    keys.keySet()
        .retainAll(
            switch (of) {
              case CSV ->
                  Set.of(
                      "encoding",
                      "missing-values",
                      "delimiter",
                      "header",
                      "sheet",
                      "hidden-rows",
                      "header-line",
                      "footer-rows",
                      "quotes");
              case JSON_LINES -> Set.of("encoding", "missing-values");
              default -> Set.of("encoding");
            });
    keys.put("format", of);
    return keys;
  }

  /** What is at a path, read as its kind is read by default. */
  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  public static DataSource of(String path) {
    return builder().path(path).build();
  }

  /** Files of plain text at a path, whatever their endings; folders are labels. */
  public static DataSource ofTexts(Path path) {
    return builder().path(path.toString()).format(DataFormat.FOLDERS).build();
  }

  /** The same, its path relative to a directory. */
  public DataSource resolvedAgainst(Path directory) {
    return Kinds.with(
        database == null ? this : Kinds.with(this, "database", database.resolvedAgainst(directory)),
        "path",
        directory.resolve(path).normalize().toString());
  }

  /** The job's word for a label of this site. */
  public String labelFor(String own) {
    if (labels == null || own.isEmpty()) { // the key "" is for empty cells, not for no label
      return own;
    }
    if (labels.containsKey(own) || labels.containsValue(own)) {
      return labels.getOrDefault(own, own);
    }
    int at = Vocabulary.ofValues(labels.keySet()).indexOf(own);
    return at < 0 ? own : List.copyOf(labels.values()).get(at);
  }

  private static void requireListing(DataFormat format, boolean hasOtherKeys) {
    if (hasOtherKeys || format == DataFormat.IMAGES || (format != null && !format.hasColumns())) {
      throw new IllegalArgumentException(
          "data.image (--image) names the column of a table that lists image files: let data.path name that table, without data.text, chat and columns");
    }
  }

  private static void requireColumns(List<String> text) {
    if (text.isEmpty() || text.size() > MAX_TEXT_COLUMNS) {
      throw new IllegalArgumentException(
          "data.text has "
              + text.size()
              + " names but must have 1 to "
              + MAX_TEXT_COLUMNS
              + ": name the column with the text");
    }
    for (String name : text) {
      requireName("text", name);
    }
    if (new HashSet<>(text).size() < text.size()) {
      throw new IllegalArgumentException("data.text is " + text + ": name each column once");
    }
  }

  private static void requireName(String key, String name) {
    if (name.isBlank() || name.length() > MAX_NAME_CHARS) {
      throw new IllegalArgumentException(
          "data." + key + " must be the name of a column, 1 to " + MAX_NAME_CHARS + " characters");
    }
  }

  private static void requireNumbers(List<String> text, String label) {
    if (text != null) {
      text.forEach(name -> requireNumber("text", name));
    }
    if (label != null) {
      requireNumber("label", label);
    }
  }

  private static void requireNumber(String key, String name) {
    if (!COLUMN_NUMBER.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "data."
              + key
              + " is "
              + name
              + " but without a header it must be the number of a column, counted from 1");
    }
  }

  private static Map<String, String> checked(Map<String, String> labels, boolean emptyCells) {
    if (labels.size() > MAX_LABELS) {
      throw new IllegalArgumentException(
          "data.labels has " + labels.size() + " entries but at most " + MAX_LABELS + " are read");
    }
    Map<String, String> checked = new TreeMap<>();
    labels.forEach((own, name) -> {
      if ((own.isEmpty() ? !emptyCells : own.isBlank()) || name == null || name.isBlank()) {
        throw new IllegalArgumentException(
            "data.labels has "
                + own
                + ": "
                + name
                + " but must have a label of this site and one of the job's classes");
      }
      if (checked.put(own.strip(), name.strip()) != null) {
        throw new IllegalArgumentException(
            "data.labels has " + own.strip() + " twice: name each label once");
      }
    });
    return Collections.unmodifiableMap(checked);
  }

  private static String charsetName(String encoding) {
    try {
      return Charset.forName(encoding).name().toLowerCase(Locale.ROOT);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "data.encoding is %s but must name a character set, such as utf-8, utf-16le, windows-1252 or windows-1250"
              .formatted(encoding),
          e);
    }
  }

  private static boolean isDelimiter(String delimiter) {
    return delimiter.equals("tab")
        || (delimiter.length() == 1 && "\"\r\n\0\uFEFF".indexOf(delimiter.charAt(0)) < 0);
  }

  private static void requireFit(
      DataFormat format,
      List<String> text,
      String label,
      Map<String, String> labels,
      String delimiter,
      Boolean header) {

    if (format == DataFormat.CONLL) {
      requireNumbers(text, label);
      Checks.range("the number of columns in data.text", text == null ? 1 : text.size(), 1, 1);
    } else if (!format.hasColumns()) {
      refuseUnused("text", text, format, "csv and json-lines");
      refuseUnused("label", label, format, "csv and json-lines");
    }
    if (format != DataFormat.CSV) {
      refuseUnused("delimiter", delimiter, format, "csv");
      refuseUnused("header", header, format, "csv");
    }
    if (format == DataFormat.TEXT) {
      refuseUnused("labels", labels, format, "folders, csv and json-lines");
    } else if (text != null && labels != null && label == null && format != DataFormat.CONLL) {
      throw new IllegalArgumentException(
          "data.labels is set but data.label is not: name the column with the label");
    }
  }

  private static void refuseUnused(String key, Object value, DataFormat format, String users) {
    if (value != null) {
      throw new IllegalArgumentException(
          "data."
              + key
              + " is "
              + value
              + " but data.format is "
              + format
              + ", which does not use it: leave it out, or set data.format ("
              + users
              + ")");
    }
  }

  /** Returns a builder, whose callers need no change when this record gets another component. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Sets the components of {@link DataSource} by name. A key that is not set gets the default that
   * it has in a file.
   */
  public static final class Builder {
    private String path;
    private DataFormat format;
    private List<String> text;
    private String label;
    private Map<String, String> labels;
    private String delimiter;
    private Boolean header;
    private String encoding;
    private Map<String, Column> columns;
    private Boolean decimalComma;
    private String person;
    private Database database;
    private Resize resize;
    private String sheet;
    private Integer headerLine;
    private Integer footerRows;
    private Boolean quotes;
    private List<String> missingValues;
    private ChatColumns chat;
    private String image;
    private Boolean hiddenRows;
    private Boolean independentRows;

    private Builder() {}

    public Builder path(String path) {
      this.path = path;
      return this;
    }

    public Builder format(DataFormat format) {
      this.format = format;
      return this;
    }

    public Builder text(List<String> text) {
      this.text = text;
      return this;
    }

    public Builder label(String label) {
      this.label = label;
      return this;
    }

    public Builder labels(Map<String, String> labels) {
      this.labels = labels;
      return this;
    }

    public Builder delimiter(String delimiter) {
      this.delimiter = delimiter;
      return this;
    }

    public Builder header(Boolean header) {
      this.header = header;
      return this;
    }

    public Builder encoding(String encoding) {
      this.encoding = encoding;
      return this;
    }

    public Builder columns(Map<String, Column> columns) {
      this.columns = columns;
      return this;
    }

    public Builder decimalComma(Boolean decimalComma) {
      this.decimalComma = decimalComma;
      return this;
    }

    public Builder person(String person) {
      this.person = person;
      return this;
    }

    public Builder database(Database database) {
      this.database = database;
      return this;
    }

    public Builder resize(Resize resize) {
      this.resize = resize;
      return this;
    }

    public Builder sheet(String sheet) {
      this.sheet = sheet;
      return this;
    }

    public Builder headerLine(Integer headerLine) {
      this.headerLine = headerLine;
      return this;
    }

    public Builder footerRows(Integer footerRows) {
      this.footerRows = footerRows;
      return this;
    }

    public Builder quotes(Boolean quotes) {
      this.quotes = quotes;
      return this;
    }

    public Builder missingValues(List<String> missingValues) {
      this.missingValues = missingValues;
      return this;
    }

    public Builder chat(ChatColumns chat) {
      this.chat = chat;
      return this;
    }

    public Builder image(String image) {
      this.image = image;
      return this;
    }

    public Builder hiddenRows(Boolean hiddenRows) {
      this.hiddenRows = hiddenRows;
      return this;
    }

    public Builder independentRows(Boolean independentRows) {
      this.independentRows = independentRows;
      return this;
    }

    /** Makes the record, with the checks of its constructor. */
    public DataSource build() {
      return new DataSource(
          path,
          format,
          text,
          label,
          labels,
          delimiter,
          header,
          encoding,
          columns,
          decimalComma,
          person,
          database,
          resize,
          sheet,
          headerLine,
          footerRows,
          quotes,
          missingValues,
          chat,
          image,
          hiddenRows,
          independentRows);
    }
  }
}
