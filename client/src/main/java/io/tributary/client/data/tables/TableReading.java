package io.tributary.client.data.tables;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataProblem.Severity;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.files.DataErrors;
import io.tributary.client.data.tables.ColumnFindings.CellNote;
import io.tributary.common.config.OneLine;
import io.tributary.common.model.Feature;
import io.tributary.common.model.ImageSize;
import io.tributary.common.model.Label;
import io.tributary.common.model.TableConfig;
import io.tributary.common.wire.SiteCheck;
import io.tributary.training.table.ScaledRows;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A table as a job reads it: columns found under their names here, units converted, words turned
 * into categories, gaps filled; and all that stands against that. Immutable.
 */
public final class TableReading {
  private static final int MAX_COMPARED_NAMES = 1_000_000;
  private static final int MAX_NOTED_OUTLIERS = 3;

  /** What an analysis makes of a cell that it cannot read, in a row to predict for. */
  static final String AS_MISSING = "taken as missing";

  private final Table table;
  private final ColumnConversion[] fields;
  private final ColumnFindings[] findings;
  private final List<String> jobNames;
  private final Map<String, String> mistyped; // entries of data.columns, by the job's names
  private final boolean labelled;
  private final boolean predicts;
  private final List<String> unread; // names of the table to suggest for a missing column

  private final int[] usable;
  private final ImageSize image; // null unless pictures are read
  private int counted;
  private int misfits;
  private int firstMisfit;

  /**
   * Looks at some rows of a table.
   *
   * @param label null where rows need none
   */
  public TableReading(Table table, IntStream rows, List<Feature> features, Label label) {
    this(
        table,
        rows,
        features,
        label == null ? null : label.column(),
        label != null,
        null,
        0,
        false);
  }

  /**
   * Looks at some rows as an analysis reads them; the last column may be read as a label.
   *
   * @param onlyPresent columns before the others, of which it only matters whether they have a
   *     value
   * @param predicts whether the last column is the outcome of a predictor
   */
  TableReading(
      Table table,
      int[] rows,
      List<Feature> onlyPresent,
      List<Feature> columns,
      boolean endsWithLabel,
      boolean predicts) {
    this(
        table,
        IntStream.of(rows),
        Stream.concat(
                onlyPresent.stream(),
                columns.stream().limit(columns.size() - (endsWithLabel ? 1L : 0L)))
            .toList(),
        endsWithLabel ? columns.get(columns.size() - 1) : null,
        true,
        null,
        onlyPresent.size(),
        predicts);
  }

  /** Looks at some rows, or pictures, as a model reads them. */
  public TableReading(Table table, IntStream rows, TableConfig model) {
    this(
        table,
        rows,
        model.features(),
        model.label().column(),
        true,
        model.image(),
        0,
        model.image() == null);
  }

  private TableReading(
      Table table,
      IntStream rows,
      List<Feature> features,
      Feature label,
      boolean labelled,
      ImageSize image,
      int onlyPresent,
      boolean predicts) {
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
    this.predicts = predicts;
    this.jobNames =
        Stream.concat(features.stream(), Stream.ofNullable(label)).map(Feature::name).toList();
    this.mistyped = table.mistyped(jobNames);
    this.fields = new ColumnConversion[jobNames.size()];
    this.findings = new ColumnFindings[fields.length];
    for (int f = 0; f < fields.length; f++) {
      boolean isLabel = f == features.size();
      findColumn(f, isLabel ? label : features.get(f), isLabel, predicts && f == fields.length - 1);
    }
    Set<Integer> read = Stream.of(fields).map(field -> field.column()).collect(Collectors.toSet());
    List<String> others =
        read.contains(-1)
            ? IntStream.range(0, table.names().size())
                .filter(c -> !read.contains(c))
                .mapToObj(table.names()::get)
                .toList()
            : List.of();
    this.unread = (long) fields.length * others.size() > MAX_COMPARED_NAMES ? List.of() : others;
    this.usable = rows.filter(row -> count(row, onlyPresent)).toArray();
  }

  private void findColumn(int index, Feature feature, boolean isLabel, boolean isPredicted) {
    DataSource.Column here = table.entries().of(feature.name(), isLabel);
    // Rows to predict for may lack the columns of other entries, so they get a warning only.
    DataProblem mistyping =
        mistyped.containsKey(feature.name())
            ? new DataProblem(
                labelled ? Severity.REFUSED : Severity.WARNING,
                table.source().path(),
                null,
                ColumnEntries.mistyping(feature.name(), mistyped.get(feature.name())))
            : null;
    int found = labelled && mistyping != null ? Vocabulary.ABSENT : table.indexOf(here.name());
    int column = Math.max(-1, found);
    fields[index] =
        new ColumnConversion(
            feature, here, column, column < 0 ? null : table.cellsOf(column), table.isByRecord());
    findings[index] =
        new ColumnFindings(
            table,
            fields[index],
            isLabel,
            isPredicted && feature.categorical(),
            found == Vocabulary.AMBIGUOUS,
            mistyping);
  }

  private boolean count(int row, int onlyPresent) {
    counted++;
    int[] cells = table.cells(row);
    boolean all = image == null || table.misfit(row, image).isEmpty();
    if (!all && misfits++ == 0) {
      firstMisfit = row;
    }
    for (int f = 0; f < findings.length; f++) {
      all &=
          f < onlyPresent
              ? (!findings[f].isMissing() && !Float.isNaN(fields[f].value(cells)))
              : findings[f].count(row, cells);
    }
    return all;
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

  /** Returns one of those values for each of some rows. The label follows the features. */
  public double[] column(int[] rows, int place) {
    return IntStream.of(rows)
        .mapToDouble(row -> {
          float value = fields[place].value(table.cellAt(row, fields[place].column()));
          return Float.isNaN(value) ? fields[place].gap() : value;
        })
        .toArray();
  }

  /** Some understood rows of an exact table, by column; NaN for a missing value. */
  List<double[]> exactColumns(int[] rows) {
    double[][] columns = new double[fields.length][rows.length];
    for (int i = 0; i < rows.length; i++) {
      int[] cells = table.cells(rows[i]);
      for (int f = 0; f < fields.length; f++) {
        int column = fields[f].column();
        columns[f][i] = fields[f].exactValue(cells, () -> table.exactNumber(cells, column));
      }
    }
    return List.of(columns);
  }

  int[] withoutRareClasses(int[] rows) {
    int label = fields.length - 1;
    return predicts && findings[label].hasOnlyRareUnknownClasses()
        ? IntStream.of(rows)
            .filter(row -> !Float.isInfinite(fields[label].value(table.cells(row))))
            .toArray()
        : rows;
  }

  private void convert(int[] cells, float[] into) {
    for (int f = 0; f < fields.length; f++) {
      float value = fields[f].value(cells);
      into[f] = Float.isNaN(value) ? fields[f].gap() : value;
    }
  }

  /** Some usable rows, scaled as these features say, and the label as the job does. */
  public ScaledRows scaled(int[] rows, List<Feature> features) {
    float[] centres = new float[fields.length];
    float[] factors = new float[fields.length];
    for (int f = 0; f < fields.length; f++) {
      Feature feature = f < features.size() ? features.get(f) : fields[f].feature();
      centres[f] = (float) feature.centre();
      factors[f] = (float) (1 / feature.spread());
    }
    if (image != null) {
      return new ScaledRows(
          rows.length,
          (row, into) -> {
            if (table.misfit(rows[row], image).isEmpty()) {
              table.picture(rows[row]).read(image.channels(), into);
              into[image.values()] =
                  (fields[0].value(table.cellAt(rows[row], fields[0].column())) - centres[0])
                      * factors[0];
            } else {
              Arrays.fill(into, ColumnConversion.DROPPED); // only a private job asks for such a row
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

          // Fetches all rows first: their waits for the memory then overlap.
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
    List<String> notes = new ArrayList<>();
    notesOnUnknown(row, "no answer").forEach(note -> notes.add(note.text()));
    List<String> outside = new ArrayList<>();
    for (ColumnConversion field : fields) {
      float value = field.value(cells);
      String name = field.here().name();
      if (Float.isNaN(value)) {
        notes.add(
            name
                + " is missing: "
                + (field.feature().gap() == null
                    ? "no answer without it"
                    : "taken as "
                        + field.feature().gap()
                        + (field.feature().knots() == null ? "" : " and flagged")));
      } else if (Float.isFinite(value) && field.isOutside(value)) {
        outside.add(name + " is outside of the model's range");
      }
    }
    outside.stream().limit(MAX_NOTED_OUTLIERS).forEach(notes::add);
    if (outside.size() > MAX_NOTED_OUTLIERS) {
      notes.add("other columns outside of it: " + (outside.size() - MAX_NOTED_OUTLIERS));
    }
    return String.join("; ", notes);
  }

  /** A note on each cell of a row that is no number, or none of its category's values. */
  List<CellNote> notesOnUnknown(int row, String instead) {
    int[] cells = table.cells(row);
    return Arrays.stream(findings)
        .flatMap(found -> found.noteOnUnknown(row, cells, instead).stream())
        .toList();
  }

  /** All findings, for the site's own eyes. */
  public List<DataProblem> problems() {
    return problems(true);
  }

  /** The same, perhaps without the rows that are left out: an analysis reports those itself. */
  List<DataProblem> problems(boolean withDropped) {
    return problems(withDropped, null);
  }

  private List<DataProblem> problems(boolean withDropped, String instead) {
    List<DataProblem> problems = new ArrayList<>();
    Arrays.stream(findings)
        .forEach(found -> found.addProblems(problems, withDropped, instead, unread));
    problems.addAll(ReplacedCells.warnings(table.source().path(), List.of(findings), counted));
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
              table.misfit(firstMisfit, image).orElseThrow()
                  + " (images of other sizes: "
                  + misfits
                  + ")"));
    }
    Map<String, Double> ranges = new TreeMap<>();
    Arrays.stream(findings)
        .filter(found -> found.isScaledByJob() && usable.length >= TableExamples.LEAST_ROWS)
        .forEach(found -> ranges.put(found.feature().name(), found.scaledRange()));
    Feature.unscaled(ranges)
        .ifPresent(warning ->
            problems.add(new DataProblem(Severity.WARNING, table.source().path(), null, warning)));
    return problems;
  }

  /**
   * Checks that every row is understood.
   *
   * @throws io.tributary.common.config.UserErrorException with a line for each column that is not
   */
  public TableReading understood() {
    refuseFor(problems());
    return this;
  }

  /**
   * Checks rows to predict for or to score. A feature's cell that the model cannot read only keeps
   * its own row from being {@linkplain #usable usable}.
   *
   * @throws io.tributary.common.config.UserErrorException if a whole column is missing, unreadable
   *     or misread, or a label is unknown
   */
  public TableReading answerable(Consumer<DataProblem> warnings) {
    return answerable(true, "left out with its row", warnings);
  }

  TableReading answerable(boolean withDropped, String instead, Consumer<DataProblem> warnings) {
    List<DataProblem> problems =
        problems(
            withDropped,
            Arrays.stream(findings).anyMatch(ColumnFindings::isUnreadable) ? null : instead);
    refuseFor(problems);
    problems.forEach(warnings);
    return this;
  }

  private static void refuseFor(List<DataProblem> problems) {
    String all =
        problems.stream()
            .filter(problem -> problem.severity() != Severity.WARNING)
            .map(problem -> OneLine.of(problem.toString(), Integer.MAX_VALUE))
            .collect(Collectors.joining("\n"));
    if (!all.isEmpty()) {
      throw DataErrors.failed(all, null);
    }
  }

  /** Entries of {@code data.columns} for the columns that need one. */
  public List<String> proposals() {
    return Arrays.stream(findings)
        .filter(ColumnFindings::needsEntry)
        .map(found -> found.proposal(unread))
        .toList();
  }

  /**
   * For each column that could take more values, the unlisted ones that so many persons have, the
   * commonest first.
   *
   * @param rows those that it has looked at
   */
  public Map<String, List<String>> commonUnlisted(int[] rows, int minPersons) {
    Map<String, List<String>> common = new TreeMap<>();
    for (int f = 0; f < fields.length; f++) {
      int column = fields[f].column();
      common.put(
          jobNames.get(f),
          findings[f].commonUnlisted(
              IntStream.of(rows), row -> table.cellAt(row, column), minPersons));
    }
    common.values().removeIf(List::isEmpty);
    return common;
  }

  /** Whether a predictor lacks classes that these rows need, while it can read all else. */
  public boolean lacksOnlyClasses() {
    return predicts
        && fields[fields.length - 1].feature().categorical()
        && missingColumns().isEmpty()
        && check().unknownValues().keySet().equals(Set.of(jobNames.get(fields.length - 1)));
  }

  List<String> droppingColumns() {
    return Stream.of(findings)
        .filter(ColumnFindings::dropsMany)
        .map(found -> found.feature().name())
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
    Map<String, Long> unseen = new TreeMap<>();
    Map<String, Long> filled = new TreeMap<>();
    for (ColumnFindings found : findings) {
      String name = found.feature().name();
      if (found.isMissing()) {
        missing.add(name);
      }
      if (found.unreadableCells() > 0) {
        unknown.put(name, found.manyHaveUnknownCells() ? found.unreadableCells() : 0);
      }
      // These refuse nothing, so a few of them need not be told of at all.
      if (found.unseenCells() >= SiteCheck.LEAST_COUNT && found.manyHaveUnknownCells()) {
        unseen.put(name, found.unseenCells());
      }
      if (found.filledCells() >= SiteCheck.LEAST_COUNT && found.manyHaveGaps()) {
        filled.put(name, found.filledCells());
      }
      if (found.reportsOtherUnit()) {
        units.add(name);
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
                + ": `tributary client data` at the site says what to do",
        unseen,
        filled);
  }
}
