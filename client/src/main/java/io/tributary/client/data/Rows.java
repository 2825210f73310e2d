package io.tributary.client.data;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import io.tributary.common.config.ClosestName;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.commons.csv.CSVException;
import org.apache.commons.csv.CSVFormat;
import org.apache.commons.csv.CSVParser;
import org.apache.commons.csv.CSVRecord;

/**
 * Reads the rows of CSV (RFC 4180) and JSON Lines files one after the other, within bounds: for
 * texts, tables and predictions alike. A bad row is reported, and the next one is read. Blank lines
 * are left out.
 */
public final class Rows {
  private static final int MAX_NESTING = 32;
  private static final int MAX_NUMBER_CHARS = 64;
  private static final int MAX_NAME_CHARS = 1_000;
  private static final int MAX_MESSAGE_CHARS = 200;
  private static final int SHOWN_COLUMNS = 20;
  private static final int SHOWN_CHARS = 40;

  /**
   * Takes rows of one form.
   *
   * @param <R> that form
   */
  @FunctionalInterface
  public interface Sink<R> {
    /** Takes a row that begins in this line of this file. */
    void row(Path file, long line, R row) throws IOException;
  }

  /** Takes the names of the columns, and says what takes the cells below them. */
  @FunctionalInterface
  public interface Header {
    /** Columns without a header have their numbers as names, from 1. */
    Sink<String[]> columns(List<String> names) throws IOException;
  }

  /** What a key of a JSON object holds; a list or an object has no text. */
  record Value(JsonToken kind, String text) {}

  private final DataSource source;
  private final DataLimits limits;
  private final Sink<String> bad;
  private final JsonFactory json;

  /** A reader that tells {@code bad} what is wrong with a row. */
  Rows(DataSource source, DataLimits limits, Sink<String> bad) {
    this.source = source;
    this.limits = limits;
    this.bad = bad;
    this.json =
        new JsonFactoryBuilder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .streamReadConstraints(
                StreamReadConstraints.builder()
                    .maxNestingDepth(MAX_NESTING)
                    .maxNumberLength(MAX_NUMBER_CHARS)
                    .maxNameLength(MAX_NAME_CHARS)
                    .maxStringLength(limits.maxRowChars())
                    .build())
            // Keys of strangers would otherwise stay in a table that all parsers share.
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build();
  }

  /**
   * Reads all files of a source as one table: the header is told once, and cells come in its order.
   * Rows of empty cells, which spreadsheets leave behind, are left out.
   *
   * @throws UserErrorException naming file and line of the first row that is none
   */
  public static void ofTable(DataSource stated, DataLimits limits, Header header) {
    DataSource source = stated.completed();
    if (source.database() != null) {
      source.database().read(source.location(), limits, header);
      return;
    }
    if (!source.format().hasColumns() || source.format() == DataFormat.IMAGES) {
      throw new UserErrorException(
          UserErrorException.Kind.USAGE,
          source.path()
              + " is not read as a table: name a file that ends in .csv, .tsv or .jsonl, or state"
              + " its format (csv or json-lines)");
    }
    Rows rows =
        new Rows(
            source,
            limits,
            (file, line, problem) -> {
              throw failed(file + " line " + line + ": " + problem, null);
            });
    List<Path> files = DataFiles.at(source.location(), limits);
    Header joined = new Joined(header);
    Path file = null;
    try {
      Set<String> keys =
          new LinkedHashSet<>(); // an object may leave a key out: all are looked at first
      for (int i = 0; source.format() == DataFormat.JSON_LINES && i < files.size(); i++) {
        file = files.get(i);
        rows.jsonLines(
            file,
            (in, line, values) -> {
              keys.addAll(values.keySet());
              rows.requireColumns(keys.size());
            });
      }
      for (Path next : files) {
        file = next;
        if (source.format() == DataFormat.CSV) {
          rows.csv(file, joined);
        } else {
          Sink<String[]> sink = joined.columns(List.copyOf(keys));
          rows.jsonLines(
              file,
              (in, line, values) ->
                  sink.row(
                      in,
                      line,
                      keys.stream().map(values::get).map(Rows::cell).toArray(String[]::new)));
        }
      }
    } catch (BadTextException e) {
      throw failed(file + " " + e.getMessage(), e);
    } catch (IOException e) {
      throw DataFiles.unreadable(file, e);
    }
  }

  private static String cell(Value value) {
    return value == null || value.kind() == JsonToken.VALUE_NULL
        ? ""
        : Objects.requireNonNullElse(value.text(), "(a list or an object)");
  }

  static UserErrorException failed(String message, Exception cause) {
    return new UserErrorException(UserErrorException.Kind.FAILED, message, cause);
  }

  /** Puts the cells of several files into the order of the first. */
  private static final class Joined implements Header {
    private final Header header;
    private List<String> first;
    private Sink<String[]> sink;

    Joined(Header header) {
      this.header = header;
    }

    @Override
    public Sink<String[]> columns(List<String> names) throws IOException {
      if (first == null) {
        first = names;
        sink = header.columns(names);
      }
      boolean same = names.equals(first);
      int[] order = first.stream().mapToInt(names::indexOf).toArray();
      if (!names.containsAll(first)) {
        throw new BadTextException(
            "has the columns %s but the first file has %s: give all files the same"
                .formatted(shown(names), shown(first)));
      }
      return (file, line, cells) -> {
        if (!Arrays.stream(cells).allMatch(String::isBlank)) {
          sink.row(
              file,
              line,
              same ? cells : Arrays.stream(order).mapToObj(at -> cells[at]).toArray(String[]::new));
        }
      };
    }
  }

  /** A file's characters, in the encoding that its site states. */
  Reader open(Path file) throws IOException {
    return new DecodingReader(Files.newInputStream(file), source.encoding(), limits.maxFileBytes());
  }

  /**
   * Reads a CSV file. All rows have as many columns as the first: one more or less is a delimiter
   * without quotes around it, or a row that was cut off. Where quotes do not fit together, the
   * start of the next row is unknown: that ends the file.
   */
  void csv(Path file, Header header) throws IOException {
    CSVFormat format =
        CSVFormat.RFC4180.builder().setDelimiter(delimiter(file)).setIgnoreEmptyLines(false).get();
    RowLimit limit = new RowLimit(open(file), limits.maxRowChars());
    long line = 1;
    try (limit;
        CSVParser parser = format.parse(limit)) {
      Sink<String[]> sink = null;
      int width = 0;
      for (CSVRecord row : parser) {
        limit.nextRow();
        long begins = line;
        line = parser.getCurrentLineNumber() + 1;
        if (row.size() == 1 && row.get(0).isBlank()) {
          continue;
        }
        if (sink == null) {
          width = row.size();
          requireColumns(width);
          sink =
              header.columns(
                  IntStream.range(0, width)
                      .mapToObj(
                          i -> source.hasHeader() ? row.get(i).strip() : Integer.toString(i + 1))
                      .toList());
          if (source.hasHeader()) {
            continue;
          }
        }
        if (row.size() == width) {
          sink.row(file, begins, row.values());
        } else {
          bad.row(
              file,
              begins,
              "the row has %s columns but the first row has %s: %s"
                  .formatted(
                      row.size(),
                      width,
                      width == 1
                          ? "take away what stands above the header, or put quotes around a text"
                              + " that holds the delimiter"
                          : "put quotes around a text that holds the delimiter, or mend the row"));
        }
      }
    } catch (UncheckedIOException e) {
      if (limit.exceeded()) {
        bad.row(file, line, e.getCause().getMessage());
      } else if (e.getCause() instanceof CSVException) {
        // The parser's words are about positions; what is meant is always one of these two.
        bad.row(
            file,
            line,
            "quotes do not fit together: a quote in a text must be doubled and one that opens must"
                + " close; what follows in this CSV file was not read");
      } else {
        throw e.getCause();
      }
    }
  }

  /** As stated; of a table, else the usual one that its first line has most of. */
  char delimiter(Path file) throws IOException {
    char best = source.delimiterOf(file);
    if (source.delimiter() == null && source.text() == null) {
      try (BoundedLines lines = new BoundedLines(open(file), limits.maxRowChars())) {
        String first = lines.next();
        while (first != null && first.isBlank()) {
          first = lines.next();
        }
        String bare = String.valueOf(first).replaceAll("\"[^\"]*\"", "");
        for (char other : new char[] {';', '\t', '|'}) {
          best = count(bare, other) > count(bare, best) ? other : best;
        }
      }
    }
    return best;
  }

  private static long count(String line, char wanted) {
    return line.chars().filter(c -> c == wanted).count();
  }

  private void requireColumns(int count) throws BadTextException {
    if (count > limits.maxColumns()) {
      throw new BadTextException(
          "has " + count + " columns but the bound is " + limits.maxColumns());
    }
  }

  /** Reads a file with one JSON object a line. A sink refuses a row by {@link BadTextException}. */
  void jsonLines(Path file, Sink<Map<String, Value>> sink) throws IOException {
    try (BoundedLines lines = new BoundedLines(open(file), limits.maxRowChars())) {
      String line = lines.next();
      for (long number = 1; line != null; number++, line = lines.next()) {
        if (lines.tooLong()) {
          bad.row(
              file,
              number,
              "the line is longer than " + limits.maxRowChars() + " characters: shorten it");
        } else if (!line.isBlank()) {
          try (JsonParser parser = json.createParser(line)) {
            sink.row(file, number, values(parser));
          } catch (JsonProcessingException e) {
            String why = String.valueOf(e.getOriginalMessage()).lines().findFirst().orElse("");
            bad.row(
                file,
                number,
                "the line is no valid JSON (%s): mend or remove it"
                    .formatted(OneLine.of(why, MAX_MESSAGE_CHARS)));
          } catch (BadTextException e) {
            bad.row(file, number, e.getMessage());
          }
        }
      }
    }
  }

  private static Map<String, Value> values(JsonParser parser) throws IOException {
    if (parser.nextToken() != JsonToken.START_OBJECT) {
      throw new BadTextException(
          "the line is no JSON object: JSON Lines has one object, in braces, on each line");
    }
    Map<String, Value> values = new LinkedHashMap<>();
    while (parser.nextToken() == JsonToken.FIELD_NAME) {
      String name = parser.currentName();
      JsonToken kind = parser.nextToken();
      values.put(name, new Value(kind, kind.isScalarValue() ? parser.getText() : null));
      parser.skipChildren();
    }
    if (parser.nextToken() != null) {
      throw new BadTextException("the line goes on after its object: put each on its own line");
    }
    return values;
  }

  /**
   * Finds the column that a key or an option names.
   *
   * @throws IOException unless there is exactly one; its words go on from the file's name
   */
  public static int column(List<String> names, String wanted, String key) throws IOException {
    int at = names.indexOf(wanted.strip());
    if (at < 0) {
      throw new BadTextException(
          "has no column %s for %s: its columns are %s (%s)"
              .formatted(
                  wanted,
                  key,
                  shown(names),
                  ClosestName.of(wanted, names)
                      .map(name -> "did you mean " + name + "?")
                      .orElse("is data.delimiter right?")));
    }
    if (names.lastIndexOf(wanted.strip()) != at) {
      throw new BadTextException(
          "has two columns " + wanted + ": rename one, or state data.header: false and numbers");
    }
    return at;
  }

  /** The first of some names, for a message. */
  static String shown(Collection<String> names) {
    return names.stream()
            .limit(SHOWN_COLUMNS)
            .map(name -> OneLine.of(name, SHOWN_CHARS))
            .collect(Collectors.joining(", "))
        + (names.size() > SHOWN_COLUMNS ? ", …" : "");
  }
}
