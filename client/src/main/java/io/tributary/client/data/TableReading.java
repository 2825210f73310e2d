package io.tributary.client.data;

import io.tributary.client.data.DataProblem.Severity;
import io.tributary.client.data.cells.NumberStyle;
import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.common.config.ClosestName;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.Word;
import io.tributary.common.model.Feature;
import io.tributary.common.model.ImageSize;
import io.tributary.common.model.Label;
import io.tributary.common.model.TableConfig;
import io.tributary.common.wire.SiteCheck;
import io.tributary.training.table.ScaledRows;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A table as a job reads it: columns found under their names here, units converted, words turned
 * into categories, gaps filled; and all that stands against that. Immutable.
 */
public final class TableReading {
  /** What a cell becomes if its row is left out. */
  private static final float DROPPED = Float.NaN;

  /** What a cell becomes if the job cannot read it. */
  private static final float UNKNOWN = Float.POSITIVE_INFINITY;

  private static final int MAX_NAMED_VALUES = 20;
  private static final int MAX_COMPARED_NAMES = 1_000_000;

  private final Table table;
  private final Field[] fields;
  private final List<String> jobNames;
  private final Map<String, String> mistyped; // entries of data.columns, by the job's names
  private final boolean labelled;
  private final List<String> unread; // names of the table

  private final int[] usable;
  private final ImageSize image; // null unless pictures are read
  private int misfits;
  private int firstMisfit;

  /** One of the job's columns in this table. */
  private final class Field {
    private final Feature feature;
    private final DataSource.Column here;
    private final int column; // −1 unless there is exactly one
    private final boolean isLabel;
    private final boolean plain; // a number that needs no conversion
    private final double factor;
    private final double offset;
    private final float gap;
    private final float[] gapNumbers;
    private final float[] byWord;
    private final Map<Float, Float> byCode =
        new HashMap<>(); // for codes whose spelling was not kept

    private final Map<Integer, Integer> unknownCells =
        new LinkedHashMap<>(); // with their first rows
    private long unknown;
    private long dropped;
    private long numbers;
    private float least = Float.POSITIVE_INFINITY;
    private float most = Float.NEGATIVE_INFINITY;
    private long outside;
    private int firstOutside;

    Field(Feature feature, boolean isLabel) {
      this.feature = feature;
      this.isLabel = isLabel;
      here = table.entries().of(feature.name(), isLabel);
      factor = here.factor();
      offset = here.offset();
      column = isMistyped() ? -1 : Math.max(-1, table.indexOf(here.name()));
      gap =
          feature.gap() == null
              ? DROPPED
              : feature.categorical()
                  ? (float) feature.values().indexOf(feature.gap())
                  : Float.parseFloat(feature.gap());
      gapNumbers = new float[here.gaps().size()];
      plain = !feature.categorical() && factor == 1 && offset == 0 && gapNumbers.length == 0;
      if (column < 0) {
        byWord = new float[0];
        return;
      }
      ColumnCells cells = table.cellsOf(column);
      for (int i = 0; i < gapNumbers.length; i++) {
        gapNumbers[i] = cells.statedNumber(here.gaps().get(i));
      }
      List<String> known = feature.categorical() ? feature.values() : List.of();
      Vocabulary values = Vocabulary.ofValues(known);
      SiteWords site = new SiteWords(here, values);
      List<String> words = cells.words();
      byWord = new float[words.size()];
      for (int i = 0; i < byWord.length; i++) {
        String word = site.renamed(words.get(i));
        int index = values.indexOf(word);
        float number = word.equals(words.get(i)) ? cells.numberOfWord(i) : cells.statedNumber(word);
        if (site.isMissing(word)) {
          byWord[i] = DROPPED;
        } else {
          byWord[i] =
              index >= 0 ? (float) index : converted(Float.isNaN(number) ? UNKNOWN : number);
        }
      }
      if (feature.categorical() && !table.isByRecord()) {
        Stream.concat(known.stream(), here.values().keySet().stream())
            .filter(code -> code.matches("-?[0-9]{1,7}") && values.indexOf(site.renamed(code)) >= 0)
            .forEach(
                code ->
                    byCode.merge(
                        Float.valueOf(code),
                        (float) values.indexOf(site.renamed(code)),
                        (one, other) -> one.equals(other) ? one : UNKNOWN));
      } else if (!feature.categorical()) {
        here.values()
            .forEach(
                (code, word) -> {
                  float number = cells.statedNumber(word);
                  byCode.put(
                      cells.statedNumber(code),
                      site.isMissing(word)
                          ? DROPPED
                          : Float.isNaN(number) ? UNKNOWN : (float) (number * factor + offset));
                });
      }
    }

    /** Rows to predict for may lack the columns of other entries, so they get a warning only. */
    private boolean isMistyped() {
      return labelled && mistyped.containsKey(feature.name());
    }

    private float converted(float number) {
      if (plain) {
        return number;
      }
      for (float meansGap : gapNumbers) {
        if (number == meansGap) {
          return DROPPED;
        }
      }
      double value = number * factor + offset;
      return Math.abs(value) <= Feature.MAX_NUMBER && !feature.categorical()
          ? (float) value
          : UNKNOWN;
    }

    /** A number in the job's unit or a category's index; a gap is not filled yet. */
    float value(int[] cells) {
      return value(cells[column]);
    }

    float value(int cell) {
      int word = ColumnCells.wordOf(cell);
      if (word >= 0) {
        return byWord[word];
      }
      float number = Float.intBitsToFloat(cell);
      float value = converted(number);
      return byCode.isEmpty() || Float.isNaN(value) ? value : byCode.getOrDefault(number, value);
    }

    /** The same with all digits, in an exact table. */
    double exactValue(int[] cells) {
      float value = value(cells);
      if (feature.categorical() || !Float.isFinite(value)) {
        return value;
      }
      double written = table.exactNumber(cells, column);
      // Else the site's file has given the cell its number.
      return converted((float) written) == value
          ? written * factor + offset
          : Double.parseDouble(Float.toString(value));
    }

    /** Counts what a row has here, and says whether that can be used. */
    boolean count(int row, int[] cells) {
      if (column < 0) {
        return false;
      }
      float value = value(cells);
      if (value == UNKNOWN) {
        unknown++;
        if (unknownCells.size() < MAX_NAMED_VALUES) {
          unknownCells.putIfAbsent(cells[column], row);
        }
        return false;
      }
      if (Float.isNaN(value)) {
        dropped += Float.isNaN(gap) ? 1 : 0;
        return !Float.isNaN(gap);
      }
      numbers++;
      least = Math.min(least, value);
      most = Math.max(most, value);
      if (isOutside(feature, value) && outside++ == 0) {
        firstOutside = row;
      }
      return true;
    }

    boolean hasOtherUnit() {
      return 2 * outside > numbers;
    }

    private Optional<DataProblem> doubt() {
      return column < 0 || feature.categorical()
          ? Optional.empty()
          : table
              .decisions()
              .doubt(column, feature.name())
              .filter(doubt -> doubt.severity() == Severity.WARNING);
    }

    /**
     * Whether the job's range speaks against a number format that was doubtful anyway, and for the
     * other one.
     */
    boolean isMisread() {
      if (numbers == 0 || doubt().isEmpty()) {
        return false;
      }
      boolean tiny =
          feature.scale() == null
              && Math.max(Math.abs(least), Math.abs(most)) < feature.spread() / 100;
      return (hasOtherUnit() && !isOutside(feature, least / 1_000))
          || ((hasOtherUnit() || tiny) && !isOutside(feature, least * 1_000));
    }

    /** The name here that is probably meant. */
    Optional<String> meant() {
      return (long) fields.length * unread.size() > MAX_COMPARED_NAMES
          ? Optional.empty()
          : like(here.name(), unread);
    }

    List<String> unknownWords() {
      Map<String, String> words = new LinkedHashMap<>();
      unknownCells.values().stream()
          .map(table.texts(column)::apply)
          .forEach(word -> words.putIfAbsent(Words.valueKey(word), word));
      return List.copyOf(words.values());
    }

    void addProblems(List<DataProblem> problems, boolean withDropped) {
      if (mistyped.containsKey(feature.name())) {
        problems.add(
            new DataProblem(
                isMistyped() ? Severity.REFUSED : Severity.WARNING,
                table.source().path(),
                null,
                ColumnEntries.mistyping(feature.name(), mistyped.get(feature.name()))));
      }
      doubt()
          .map(doubt -> isMisread() ? Kinds.with(doubt, "severity", Severity.REFUSED) : doubt)
          .ifPresent(problems::add);
      if (column < 0 && !isMistyped()) {
        String why =
            table.indexOf(here.name()) == Vocabulary.AMBIGUOUS
                ? "two columns are called " + here.name() + ": rename one"
                : "there is no column %s: %s Say what the job's %s is called here by data.columns in the site's file"
                    .formatted(
                        here.name(),
                        meant()
                            .map(name -> "did you mean " + name + "?")
                            .orElse(
                                "the columns are "
                                    + DataErrors.shown(table.names())
                                    + " (if that is not the header, state data.header-line)."),
                        feature.name());
        problems.add(new DataProblem(Severity.REFUSED, table.source().path(), null, why));
      }
      if (unknown > 0) {
        List<String> words = unknownWords();
        String remedy =
            feature.categorical()
                ? "none of the job's %s (%s): mend the rows, or map them by data.columns.%s.values in the site's file"
                    .formatted(
                        isLabel ? "classes" : "values",
                        DataErrors.shown(feature.values()),
                        feature.name())
                : noNumber(words.get(0));
        problems.add(
            at(
                Severity.REFUSED,
                unknownCells.values().iterator().next(),
                "%s has \"%s\" (rows: %s), which is %s"
                    .formatted(here.name(), String.join("\", \"", words), unknown, remedy)));
      }
      if (outside > 0 && !isMisread()) {
        problems.add(
            at(
                Severity.WARNING,
                firstOutside,
                "%s is %s, and %s of its %s numbers are outside of the job's %s: %s"
                    .formatted(
                        here.name(),
                        table.texts(column).apply(firstOutside),
                        outside,
                        numbers,
                        feature.range() == null
                            ? "mean ± 4 deviations"
                            : "range " + feature.range(),
                        hasOtherUnit()
                            ? "is it in another unit? Then state data.columns."
                                + feature.name()
                                + ".factor in the site's file"
                            : "they are used as they are")));
      }
      if (dropped > 0 && withDropped) {
        problems.add(
            new DataProblem(
                Severity.WARNING,
                table.source().path(),
                null,
                "rows with a missing value in %s are left out: %s%s"
                    .formatted(
                        here.name(),
                        dropped,
                        isLabel
                            ? ""
                            : ". To keep them, the job states the key gap for " + feature.name())));
      }
    }

    /** Why a cell is no number, and what to do. */
    private String noNumber(String word) {
      Numeral numeral = Numeral.of(word);
      String key = "data.columns." + feature.name();
      if (here.dates() != null) {
        return "no date in the order %s with a year of four digits: mend the rows, or change %s.dates"
            .formatted(here.dates(), key);
      }
      if (numeral.isAmbiguous()) {
        return "ambiguous. " + word + " " + NumberStyles.ambiguity(word, feature.name());
      }
      if (Float.isNaN(numeral.in(NumberStyle.POINT))
          != Float.isNaN(numeral.in(NumberStyle.COMMA))) {
        return "no number in a column with a %s: mend the decimal and thousands separators, or state %s.decimal-comma"
            .formatted(table.decisions().numberFormat(column), key);
      }
      if (Stream.of(DateOrder.values())
          .anyMatch(order -> !Float.isNaN(DateCells.days(order, word)))) {
        return "a date: to read it as days since 1970-01-01, state %s.dates in the site's file (day-first, month-first or year-first)"
            .formatted(key);
      }
      if (word.matches("[<>\u2264\u2265].*[0-9]")) {
        return "a detection limit: give it a number by %s.values in the site's file".formatted(key);
      }
      return "no number: mend the rows, or list what means a missing value as %s.gaps in the site's file"
              .formatted(key)
          + (unknown == 1 && unknownCells.containsValue(0)
              ? ". A row of units below the header must be removed"
              : "");
    }

    /** Its entry of {@code data.columns} with what would mend it; capitals are to be filled in. */
    String proposal() {
      String name = column < 0 ? meant().orElse("COLUMN") : here.name();
      Map<String, String> values = new TreeMap<>(here.values());
      List<String> gaps = new ArrayList<>(here.gaps());
      for (String word : unknown == 0 ? List.<String>of() : unknownWords()) {
        if (feature.categorical()) {
          values.put(word, like(word, feature.values()).orElse("VALUE"));
        } else if (!word.matches(".*[0-9].*")) {
          gaps.add(word);
        }
      }
      StringJoiner keys =
          new StringJoiner(", ", Word.yaml(feature.name()) + ": {", "}")
              .add("name: " + Word.yaml(name));
      if (hasOtherUnit() || factor != 1) {
        keys.add("factor: " + (hasOtherUnit() ? "FACTOR" : Word.of(factor)));
      }
      if (here.decimalComma() != null) {
        keys.add("decimal-comma: " + here.decimalComma());
      }
      if (here.dates() != null) {
        keys.add("dates: " + here.dates());
      }
      if (offset != 0) {
        keys.add("offset: " + Word.of(offset));
      }
      if (!values.isEmpty()) {
        keys.add(
            values.keySet().stream()
                .map(own -> Word.yaml(own) + ": " + Word.yaml(values.get(own)))
                .collect(Collectors.joining(", ", "values: {", "}")));
      }
      if (!gaps.isEmpty()) {
        keys.add("gaps: " + gaps.stream().map(Word::yaml).toList());
      }
      return keys.toString();
    }
  }

  /**
   * Looks at some rows of a table.
   *
   * @param label null where rows need none
   */
  public TableReading(Table table, IntStream rows, List<Feature> features, Label label) {
    this(table, rows, features, label == null ? null : label.column(), label != null, null);
  }

  /** Looks at some rows as an analysis reads them; the last column may be read as a label. */
  TableReading(Table table, int[] rows, List<Feature> columns, boolean endsWithLabel) {
    this(
        table,
        IntStream.of(rows),
        columns.subList(0, columns.size() - (endsWithLabel ? 1 : 0)),
        endsWithLabel ? columns.get(columns.size() - 1) : null,
        true,
        null);
  }

  /** Looks at some rows, or pictures, as a model reads them. */
  public TableReading(Table table, IntStream rows, TableConfig model) {
    this(table, rows, model.features(), model.label().column(), true, model.image());
  }

  private TableReading(
      Table table,
      IntStream rows,
      List<Feature> features,
      Feature label,
      boolean labelled,
      ImageSize image) {
    if (image != null && !table.holdsPictures()) {
      throw DataErrors.failed(
          "the job reads images but "
              + table.source().path()
              + " holds none: name folders of them, or an IDX file",
          null);
    }
    this.image = image;
    this.table = table;
    this.labelled = labelled;
    this.jobNames =
        Stream.concat(features.stream(), Stream.ofNullable(label)).map(Feature::name).toList();
    this.mistyped = table.mistyped(jobNames);
    this.fields =
        Stream.concat(
                features.stream().map(feature -> new Field(feature, false)),
                Stream.ofNullable(label).map(known -> new Field(known, true)))
            .toArray(Field[]::new);
    Set<Integer> read = Stream.of(fields).map(field -> field.column).collect(Collectors.toSet());
    this.unread =
        read.contains(-1)
            ? IntStream.range(0, table.names().size())
                .filter(c -> !read.contains(c))
                .mapToObj(table.names()::get)
                .toList()
            : List.of();
    this.usable = rows.filter(this::count).toArray();
  }

  private boolean count(int row) {
    int[] cells = table.cells(row);
    boolean all = image == null || table.picture(row).misfit(image).isEmpty();
    if (!all && misfits++ == 0) {
      firstMisfit = row;
    }
    for (Field field : fields) {
      all &= field.count(row, cells);
    }
    return all;
  }

  /** Whether the job does not expect a number: beyond its range, or four deviations. */
  private static boolean isOutside(Feature feature, float value) {
    if (feature.range() != null) {
      return value < feature.range().get(0).floatValue()
          || value > feature.range().get(1).floatValue();
    }
    return feature.mean() != null && Math.abs(value - feature.mean()) > 4 * feature.deviation();
  }

  /** A known name with a typing error, or the only one that begins the same. */
  private static Optional<String> like(String word, List<String> known) {
    List<String> begun =
        known.stream()
            .filter(
                name ->
                    !name.isEmpty()
                        && name.regionMatches(
                            true, 0, word, 0, Math.min(name.length(), word.length())))
            .toList();
    if (word.matches("[-0-9.,]*")) {
      return Optional.empty(); // a code that is nearly another one means something else
    }
    return begun.size() == 1
        ? Optional.of(begun.get(0))
        : ClosestName.of(word, known).filter(name -> word.length() > 3);
  }

  private DataProblem at(Severity severity, int row, String message) {
    return new DataProblem(severity, table.file(row).toString(), table.line(row), message);
  }

  /** The rows that the job can use, ascending; never to be changed. */
  public int[] usable() {
    return usable;
  }

  /**
   * Writes a row's numbers in the job's units and its categories' indices; NaN for a gap that is
   * not filled.
   */
  public void read(int row, float[] into) {
    convert(table.cells(row), into);
  }

  /** Some understood rows of an exact table, by column; NaN for a missing value. */
  List<double[]> exactColumns(int[] rows) {
    double[][] columns = new double[fields.length][rows.length];
    for (int i = 0; i < rows.length; i++) {
      int[] cells = table.cells(rows[i]);
      for (int f = 0; f < fields.length; f++) {
        columns[f][i] = fields[f].exactValue(cells);
      }
    }
    return List.of(columns);
  }

  private void convert(int[] cells, float[] into) {
    for (int f = 0; f < fields.length; f++) {
      float value = fields[f].value(cells);
      into[f] = Float.isNaN(value) ? fields[f].gap : value;
    }
  }

  /** Some usable rows, scaled as these features say, and the label as the job does. */
  public ScaledRows scaled(int[] rows, List<Feature> features) {
    float[] centres = new float[fields.length];
    float[] factors = new float[fields.length];
    for (int f = 0; f < fields.length; f++) {
      Feature feature = f < features.size() ? features.get(f) : fields[f].feature;
      centres[f] = (float) feature.centre();
      factors[f] = (float) (1 / feature.spread());
    }
    if (image != null) {
      return new ScaledRows(
          rows.length,
          (row, into) -> {
            Picture picture = table.picture(rows[row]);
            if (picture.misfit(image).isEmpty()) {
              picture.read(image.channels(), into);
              into[image.values()] =
                  (fields[0].value(table.cellAt(rows[row], fields[0].column)) - centres[0])
                      * factors[0];
            } else {
              Arrays.fill(into, DROPPED); // only a private job asks for such a row
            }
          });
    }
    return new ScaledRows(
        rows.length,
        new ScaledRows.Source() {
          @Override
          public void read(int row, float[] into) {
            scale(table.cells(rows[row]), into);
          }

          /** Fetches all rows first: their waits for the memory then overlap. */
          @Override
          public void read(int[] batch, float[][] into) {
            int[] places = new int[batch.length];
            int[][] cells = new int[batch.length][];
            for (int r = 0; r < batch.length; r++) {
              places[r] = rows[batch[r]];
            }
            for (int r = 0; r < batch.length; r++) {
              cells[r] = table.cells(places[r]);
            }
            for (int r = 0; r < batch.length; r++) {
              scale(cells[r], into[r]);
            }
          }

          private void scale(int[] cells, float[] into) {
            convert(cells, into);
            for (int f = 0; f < centres.length; f++) {
              into[f] = (into[f] - centres[f]) * factors[f];
            }
          }
        });
  }

  /** What is unusual in one row, for whoever reads a prediction; empty if nothing is. */
  public String note(int row) {
    int[] cells = table.cells(row);
    StringJoiner note = new StringJoiner("; ");
    for (Field field : fields) {
      float value = field.value(cells);
      String name = field.here.name();
      if (Float.isNaN(value)) {
        note.add(
            name
                + " is missing: "
                + (field.feature.gap() == null
                    ? "no answer without it"
                    : "taken as " + field.feature.gap()));
      } else if (isOutside(field.feature, value)) {
        note.add(name + " is outside of the model's range");
      }
    }
    return note.toString();
  }

  /** All findings, for the site's own eyes. */
  public List<DataProblem> problems() {
    return problems(true);
  }

  /** The same, perhaps without the rows that are left out: an analysis reports those itself. */
  List<DataProblem> problems(boolean withDropped) {
    List<DataProblem> problems = new ArrayList<>();
    Arrays.stream(fields).forEach(field -> field.addProblems(problems, withDropped));
    problems.addAll(table.decisions().warnings());
    if (labelled && !table.isByRecord()) {
      problems.addAll(table.entries().strays(jobNames));
    }
    if (misfits > 0) {
      problems.add(
          new DataProblem(
              Severity.REFUSED,
              table.file(firstMisfit).toString(),
              null,
              table.picture(firstMisfit).misfit(image).orElseThrow()
                  + " (images of other sizes: "
                  + misfits
                  + ")"));
    }
    Map<String, Double> ranges = new TreeMap<>();
    Arrays.stream(fields)
        .filter(
            field ->
                !field.isLabel
                    && !field.feature.categorical()
                    && field.feature.scale() == null
                    && usable.length >= TableExamples.LEAST_ROWS)
        .forEach(
            field ->
                ranges.put(
                    field.feature.name(), (field.most - field.least) / field.feature.spread()));
    Feature.unscaled(ranges)
        .ifPresent(
            warning ->
                problems.add(
                    new DataProblem(Severity.WARNING, table.source().path(), null, warning)));
    return problems;
  }

  /**
   * Checks that every row is understood.
   *
   * @throws io.tributary.common.config.UserErrorException with a line for each column that is not
   */
  public TableReading understood() {
    String all =
        problems().stream()
            .filter(problem -> problem.severity() != Severity.WARNING)
            .map(problem -> OneLine.of(problem.toString(), Integer.MAX_VALUE))
            .collect(Collectors.joining("\n"));
    if (!all.isEmpty()) {
      throw DataErrors.failed(all, null);
    }
    return this;
  }

  /** Entries of {@code data.columns} for the columns that need one. */
  public List<String> proposals() {
    return Arrays.stream(fields)
        .filter(field -> field.column < 0 || field.unknown > 0 || field.hasOtherUnit())
        .filter(field -> !field.isMistyped() && !field.isMisread())
        .map(Field::proposal)
        .toList();
  }

  /** The job's names of the columns that the table lacks. */
  public List<String> missingColumns() {
    return check().missingColumns();
  }

  /** What a coordinator may hear of it: the job's own names, and counts. */
  SiteCheck check() {
    List<String> missing = new ArrayList<>();
    List<String> units = new ArrayList<>();
    Map<String, Long> unknown = new TreeMap<>();
    for (Field field : fields) {
      if (field.column < 0) {
        missing.add(field.feature.name());
      }
      if (field.unknown > 0 || field.isMisread()) {
        unknown.put(field.feature.name(), field.isMisread() ? field.numbers : field.unknown);
      }
      if (field.hasOtherUnit() && field.outside >= SiteCheck.LEAST_COUNT) {
        units.add(field.feature.name());
      }
    }
    String refusal =
        misfits > 0
            ? "has pictures of another size than " + image
            : !missing.isEmpty()
                ? "has no column for " + DataErrors.shown(missing)
                : unknown.isEmpty()
                    ? null
                    : "has values that the job does not know in "
                        + DataErrors.shown(unknown.keySet());
    return new SiteCheck(
        (long) usable.length,
        missing,
        unknown,
        units,
        refusal == null
            ? null
            : (image == null ? "this site's table " : "this site ")
                + refusal
                + ": `tributary client data` at the site says what to do");
  }
}
