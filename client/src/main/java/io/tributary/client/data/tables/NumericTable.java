package io.tributary.client.data.tables;

import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Records;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.files.DamagedRecords;
import io.tributary.client.data.files.DataErrors;
import io.tributary.client.data.files.MemoryBounds;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.Feature;
import io.tributary.training.examples.RecordPersons;
import io.tributary.training.network.NumericExamples;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The rows of a {@link NumericSource}, read and checked whole when a site starts: features are
 * numbers, what the labels mean is a job's to say. Immutable.
 */
public final class NumericTable {
  private static final Logger LOG = LoggerFactory.getLogger(NumericTable.class);

  private final float[][] features;
  private final List<String> labels;

  private final double[] targets; // the labels as numbers, or NaN
  private final long[] persons; // null without a column of them
  private final RecordPersons byPerson;

  private final Optional<String> repeatedId;

  private NumericTable(
      float[][] features,
      List<String> labels,
      double[] targets,
      long[] persons,
      Optional<String> repeatedId) {
    this.repeatedId = repeatedId;
    this.persons = persons;
    this.byPerson = persons == null ? RecordPersons.NONE : RecordPersons.of(LongStream.of(persons));
    this.targets = targets;
    this.features = features;
    this.labels = labels;
  }

  /**
   * Reads the file.
   *
   * @throws UserErrorException naming the file, the line, and what to do
   */
  public static NumericTable read(NumericSource source) {
    return read(source, null);
  }

  /**
   * The same at a site that has this {@code data.person}, or null. The file may lack the column.
   */
  public static NumericTable read(NumericSource source, String person) {
    Table table = readTable(source, person, file -> Table.read(file, DataLimits.standard()));
    // These rows serve private jobs too, in which no row may change how another is read.
    Vocabulary read =
        Vocabulary.ofNames(Objects.requireNonNullElse(source.features(), table.names()));
    int label = source.label() == null ? table.names().size() - 1 : table.indexOf(source.label());
    for (int c = 0; c < table.names().size(); c++) {
      if ((c == label || read.contains(table.names().get(c)))
          && table.decisions().dependsOnOtherRows(c)) {
        throw DataErrors.failed(
            "%s has numbers like 1,234 or 1.234 in %s: for a trainer, save them with a decimal point and no thousands separators"
                .formatted(source.path(), table.names().get(c)),
            null);
      }
    }
    if (table.decisions().leavesOutRows()) {
      throw DataErrors.failed(
          source.path() + " has a row of totals or a note: for a trainer, remove it", null);
    }
    Map<String, Double> ranges = new TreeMap<>();
    table
        .columns()
        .forEach(column ->
            ranges.put(column.name(), column.numbers().getMax() - column.numbers().getMin()));
    ranges.remove(
        Objects.requireNonNullElse(source.label(), table.names().get(table.names().size() - 1)));
    ranges.keySet().removeIf(name -> name.equals(person));
    ranges.keySet().retainAll(Objects.requireNonNullElse(source.features(), table.names()));
    Feature.unscaled(ranges).ifPresent(warning -> LOG.warn("{}: {}", source.path(), warning));
    return of(table, IntStream.range(0, table.rows()).toArray(), source);
  }

  private static Table readTable(
      NumericSource source, String person, Function<DataSource, Table> reader) {
    DataSource file = Kinds.with(DataSource.of(source.path()), "format", DataFormat.CSV);
    Table table = reader.apply(file);
    return person == null || table.indexOf(person) < 0
        ? table
        : reader.apply(Kinds.with(file, "person", person));
  }

  /** Reads the file for a private job, in which a damaged row stays as one without a label. */
  public static NumericTable readWithBlanks(NumericSource source, String person) {
    try {
      return read(source, person);
    } catch (UserErrorException error) {
      return DamagedRecords.readAgain(
          error,
          damaged -> {
            Table table =
                readTable(
                    source, person, file -> Table.withBlanks(file, DataLimits.standard(), damaged));
            return of(table, IntStream.range(0, table.rows()).toArray(), source, damaged);
          });
    }
  }

  /**
   * Takes some rows of a table that was read.
   *
   * @throws UserErrorException naming the file, the line, and what to do
   */
  public static NumericTable of(Table table, int[] rows, NumericSource source) {
    return of(table, rows, source, DamagedRecords.REFUSED);
  }

  private static NumericTable of(
      Table table, int[] rows, NumericSource source, DamagedRecords damaged) {
    int width = table.names().size();
    if (width < 2) {
      throw DataErrors.failed(source.path() + " has 1 columns but needs numbers and a label", null);
    }
    int label = source.label() == null ? width - 1 : table.column(source.label(), "data.label");
    int person = table.source().person() == null ? -1 : table.indexOf(table.source().person());
    int[] columns =
        source.features() == null
            ? IntStream.range(0, width).filter(i -> i != label && i != person).toArray()
            : source.features().stream()
                .mapToInt(name -> table.column(name, "data.features"))
                .toArray();
    if (IntStream.of(columns).anyMatch(i -> i == label)) {
      throw DataErrors.failed(
          "data.features has " + table.names().get(label) + ", which is the label", null);
    }
    if (rows.length * ((long) columns.length * Float.BYTES + MemoryBounds.BYTES_A_TEXT)
        > MemoryBounds.room(DataLimits.standard())) {
      throw DataErrors.failed(
          source.path() + " has more rows than fit: raise -Xmx, or name a file with fewer", null);
    }
    IntStream.concat(IntStream.of(columns), IntStream.of(label))
        .mapToObj(c -> table.decisions().doubt(c, table.names().get(c)))
        .flatMap(Optional::stream)
        .forEach(doubt -> {
          if (doubt.severity() != DataProblem.Severity.WARNING) {
            throw DataErrors.failed(doubt.toString(), null);
          }
          LOG.warn("{}", doubt);
        });
    float[][] features = new float[rows.length][columns.length];
    String[] labels = IntStream.of(rows).mapToObj(table.texts(label)).toArray(String[]::new);
    double[] targets = IntStream.of(rows).mapToDouble(row -> table.number(row, label)).toArray();
    for (int r = 0; r < rows.length; r++) {
      int[] cells = table.cells(rows[r]);
      for (int i = 0; i < columns.length; i++) {
        features[r][i] = table.cellsOf(columns[i]).number(cells[columns[i]]);
        if (!Float.isFinite(features[r][i]) && damaged.areBlanked()) {
          damaged.note(table.file(rows[r]), table.line(rows[r]));
          features[r][i] = 0;
          labels[r] = "";
          targets[r] = Double.NaN;
        } else if (!Float.isFinite(features[r][i])) {
          throw DataErrors.failed(
              "%s, line %s, has \"%s\" where a number is needed: no network can learn from it"
                  .formatted(
                      table.file(rows[r]),
                      table.line(rows[r]),
                      table.texts(columns[i]).apply(rows[r])),
              null);
        }
      }
    }
    damaged.requireMostSound(rows.length);
    return new NumericTable(
        features,
        List.of(labels),
        targets,
        person < 0 ? null : IntStream.of(rows).mapToLong(table::person).toArray(),
        rows.length == table.rows() ? table.repeatedId(row -> 0) : Optional.empty());
  }

  /** How many rows there are. */
  public int count() {
    return features.length;
  }

  /**
   * The rows with their answers.
   *
   * @param classes the job's, for one-hot answers in their order; null for labels that are numbers
   * @throws IllegalArgumentException if labels do not fit, in words that hold none of them
   */
  public NumericExamples examples(List<String> classes) {
    return new NumericExamples(features, classes == null ? numbers() : oneHot(classes));
  }

  /** See {@link Table#repeatedId}. It is empty for a part of a table. */
  public Optional<String> repeatedId() {
    return repeatedId;
  }

  /** Says whose each row is. */
  public RecordPersons persons() {
    return byPerson;
  }

  /** Each person is a record, or without their column each row. */
  public Records records() {
    if (persons != null) {
      return new Records(persons, true);
    }
    return new Records(IntStream.range(0, count()).mapToLong(this::hash).toArray(), false);
  }

  private long hash(int row) {
    return Records.name(Arrays.toString(features[row]) + labels.get(row));
  }

  /** Returns a hash of all rows of each person, in any order. A row of nobody stands alone. */
  public long[] hashesOfPersons() {
    return byPerson.groups(count()).stream()
        .mapToLong(rows -> IntStream.of(rows).mapToLong(this::hash).sum())
        .toArray();
  }

  /** Counts the rows of each label that is none of these classes, which are null for numbers. */
  public Map<String, Integer> labelsBeside(List<String> classes) {
    Map<String, Integer> counts = new TreeMap<>();
    if (classes != null) {
      Vocabulary known = Vocabulary.ofValues(classes);
      labels.stream()
          .filter(label -> !Words.isMissing(label) && !known.contains(label))
          .forEach(label -> counts.merge(label, 1, Integer::sum));
    }
    return counts;
  }

  /** The rows for a private job: the answer of a label that does not fit is NaN. */
  public NumericExamples everyRow(List<String> classes) {
    float[][] answers = new float[count()][classes == null ? 1 : Math.max(1, classes.size())];
    Vocabulary places = Vocabulary.ofValues(classes == null ? List.of() : classes);
    for (int i = 0; i < answers.length; i++) {
      int place = places.indexOf(labels.get(i));
      if (place >= 0) {
        answers[i][place] = 1;
      } else {
        Arrays.fill(answers[i], classes == null ? (float) targets[i] : Float.NaN);
      }
    }
    return new NumericExamples(features, answers);
  }

  private float[][] numbers() {
    float[][] answers = new float[labels.size()][1];
    for (int i = 0; i < answers.length; i++) {
      answers[i][0] = (float) targets[i];
      if (!Float.isFinite(answers[i][0])) {
        LOG.warn("row {} has the label {}, which is no number", i + 1, labels.get(i));
        throw new IllegalArgumentException(
            "a label of this site is no number: set the job's data.classes, or mend the data"
                + " (the site's log has the row)");
      }
    }
    return answers;
  }

  private float[][] oneHot(List<String> classes) {
    Vocabulary places = Vocabulary.ofValues(classes);
    List<String> strange =
        labels.stream().filter(label -> places.indexOf(label) < 0).distinct().toList();
    if (!strange.isEmpty()) {
      LOG.warn("labels that are no class of the job: {}", strange);
      throw new IllegalArgumentException(
          strange.size()
              + " labels of this site are not among the job's data.classes "
              + classes
              + ": the site must rename them (its log names them)");
    }
    float[][] answers = new float[labels.size()][classes.size()];
    for (int i = 0; i < answers.length; i++) {
      answers[i][places.indexOf(labels.get(i))] = 1;
    }
    return answers;
  }
}
