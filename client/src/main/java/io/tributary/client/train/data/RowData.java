package io.tributary.client.train.data;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataProblem.Severity;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableExamples;
import io.tributary.client.data.tables.TableReading;
import io.tributary.client.train.PrivateData;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TableConfig;
import io.tributary.common.usage.Require;
import io.tributary.common.wire.SiteCheck;
import io.tributary.training.TrainingEngine;
import io.tributary.training.examples.RecordPersons;
import io.tributary.training.table.ScaledRows;
import io.tributary.training.table.TableEngine;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The rows of a table. */
public class RowData extends Dataset {
  private static final Logger LOG = LoggerFactory.getLogger(RowData.class);

  private final SiteTable site;
  private int @Nullable [] rows; // listed when first needed, as training does without

  RowData(JobSpec job, SiteTable site) {
    super(job, site);
    this.site = site;
  }

  final TableConfig model() {
    return (TableConfig) job.modelConfig();
  }

  private Table table() {
    return site.table();
  }

  private int row(int record) {
    if (rows == null) {
      rows = site.rows().toArray();
    }
    return rows[record];
  }

  @Override
  public String unit() {
    return "rows";
  }

  @Override
  public int count() {
    return (int) site.rows().count();
  }

  @Override
  public String label(int record) {
    String column = table().source().column(job.data().label().name(), true).name();
    return table().texts(table().column(column, "data.label.name")).apply(row(record));
  }

  @Override
  public SiteData select(int[] records) {
    return new SiteTable(table(), IntStream.of(records).map(this::row).toArray());
  }

  @Override
  RecordPersons recordPersons() {
    return TableExamples.persons(table(), site.rows(), job);
  }

  /** Rows that the job cannot use are in no class. */
  @Override
  public List<LabelClass> classes(IntStream records, Consumer<String> warnings) {
    TableReading reading = read(site, model());
    warn(job.protectsRecords() ? reading : reading.understood(), warnings);
    float[] values = new float[model().features().size() + 1];
    return LabelClass.ofColumn(
        records.filter(record -> Arrays.binarySearch(reading.usable(), row(record)) >= 0),
        record -> {
          reading.read(row(record), values);
          return values[values.length - 1];
        },
        job.data().classNames() == null,
        this::label);
  }

  private static TableReading read(SiteTable site, TableConfig model) {
    return new TableReading(site.table(), site.rows(), model);
  }

  private static void warn(TableReading reading, Consumer<String> warnings) {
    reading
        .problems()
        .forEach(problem -> warnings.accept(OneLine.of(problem.toString(), Integer.MAX_VALUE)));
  }

  /** Hashes the features and the label of each usable row. */
  @Override
  public LongStream identities() {
    TableReading reading = read(site, model());
    int[] usable = reading.missingColumns().isEmpty() ? reading.usable() : new int[0];
    ScaledRows.Source source = contents(reading, usable);
    float[] values = new float[model().inputs() + 1];
    long[] hashes = new long[usable.length];
    for (int row = 0; row < hashes.length; row++) {
      source.read(row, values);
      hashes[row] = hash(0, values);
    }
    return LongStream.of(hashes);
  }

  static long hash(long seed, float[] row) {
    long hash = seed;
    for (float value : row) {
      hash = Long.rotateLeft((hash + Float.floatToIntBits(value)) * 0x9E3779B97F4A7C15L, 31);
    }
    return hash;
  }

  /** Reads rows without any scaling that depends on the site. */
  ScaledRows.Source contents(TableReading reading, int[] rows) {
    return (row, into) -> reading.read(rows[row], into);
  }

  @Override
  public Map<String, Integer> unknownLabels() {
    TableReading reading = read(site, model());
    if (!reading.missingColumns().isEmpty()) {
      return Map.of();
    }
    // A label that a usable row has is a class, or the site maps it to one.
    Set<String> usable =
        IntStream.range(0, count())
            .filter(record -> Arrays.binarySearch(reading.usable(), row(record)) >= 0)
            .mapToObj(this::label)
            .collect(Collectors.toSet());
    Vocabulary known = Vocabulary.ofValues(job.data().classNames());
    return examples().check().unknownValues().containsKey(model().label().name())
        ? countLabels(label -> !usable.contains(label) && !known.contains(label))
        : Map.of();
  }

  @Override
  public boolean repeatsByChance() {
    return true;
  }

  /** What is wrong with the rows goes to the site's log, once. */
  private TableExamples examples() {
    return site.examples(
        job, problem -> LOG.warn("job={} {}", job.name(), OneLine.of(problem.toString())));
  }

  @Override
  public Optional<SiteCheck> checkColumns() {
    return Optional.of(examples().check());
  }

  @Override
  public Split.OfRows split() {
    TableExamples examples = examples();
    String refusal = examples.check().refusal();
    if (refusal != null) {
      throw new TaskRefusedException(refusal);
    }
    return examples.derived(Split.OfRows.class, () -> splitOf(examples));
  }

  private Split.OfRows splitOf(TableExamples examples) {
    return new Split.OfRows(
        examples.config(),
        site.noisy(examples.training(), job),
        site.noisy(examples.heldOut(), job),
        index ->
            job.data().patientIds() == null
                ? table().person(examples.trainingRow(index))
                : table().patient(examples.trainingRow(index)));
  }

  /** Returns the record of each row of the {@link #split}'s training set. */
  final int[] trainingRecords() {
    TableExamples examples = examples();
    return recordsOf(IntStream.range(0, examples.training().count()).map(examples::trainingRow))
        .toArray();
  }

  @Override
  public ScoringSet validationSet() {
    return ScoringSet.OfRows.all(
        model(), split().heldOut(), table().personsOf(examples().heldOutRows()));
  }

  @Override
  final int[] usableRecords() {
    return recordsOf(IntStream.of(examples().reading().usable())).toArray();
  }

  @Override
  final IntStream validationRecords() {
    return recordsOf(IntStream.of(examples().heldOutRows()));
  }

  private IntStream recordsOf(IntStream tableRows) {
    int[] all = site.rows().toArray();
    return tableRows.map(row -> Arrays.binarySearch(all, row));
  }

  @Override
  public PrivateData privateData(TrainingEngine engine) {
    SiteTable.TableRecords read;
    try {
      read = site.tableRecords(model());
    } catch (UserErrorException e) {
      LOG.warn(
          "job={} a private job reads the table anew, and cannot use the old: {}",
          job.name(),
          e.getMessage());
      throw new TaskRefusedException("this site's table cannot be read now: its log says why", e);
    }
    return new PrivateData(
        read.records(),
        read.reading().missingColumns(),
        () -> privateFindings(read.rows().count(), site.usable(read)),
        (weights, work) -> {
          try (TableEngine own = TableEngine.of(engine, model(), weights)) {
            work.accept(own.byRecord(site.noisy(read.rows(), job), job.local().classWeights()));
          }
        });
  }

  @Override
  public ScoringSet usable(int[][] side) {
    SiteTable.TableRecords read = site.tableRecords(model());
    return new ScoringSet.OfRows(
        model(), site.noisy(read.rows(), job), filter(side, site.usable(read)));
  }

  @Override
  public ScoringSet testSet(String name, Consumer<String> warnings) {
    return testSet(site, model(), name, warnings);
  }

  /** Makes the test set of a model whose job is not known. */
  public static ScoringSet testSet(
      SiteTable site, TableConfig model, String name, Consumer<String> warnings) {
    TableReading reading =
        read(site, model)
            .answerable(
                problem -> warnings.accept(OneLine.of(problem.toString(), Integer.MAX_VALUE)));
    int[] usable = reading.usable();
    Require.that(usable.length > 0, name + " has no row without a missing value");
    TableConfig scaled = TableExamples.scaledHere(model, reading, usable);
    return ScoringSet.OfRows.all(
        model,
        reading.scaled(usable, scaled.features()).assembled(model.inputs() + 1),
        site.table().personsOf(usable));
  }

  @Override
  public List<DataProblem> findings() {
    TableExamples all = site.examples(job, returnedBelow -> {});
    List<DataProblem> problems = all.reading().problems();
    return job.data().classNames() == null
            || problems.stream().anyMatch(problem -> problem.severity() == Severity.REFUSED)
        ? problems
        : Stream.concat(
                problems.stream(),
                oneSidedClasses(labels(all.training()), labels(all.heldOut())).stream())
            .toList();
  }

  private IntStream labels(ScaledRows rows) {
    float[] row = new float[model().inputs() + 1];
    return IntStream.range(0, rows.count())
        .map(index -> {
          rows.source().read(index, row);
          return (int) row[row.length - 1];
        });
  }

  @Override
  public Review review() {
    TableExamples all = site.examples(job, returnedBelow -> {});
    return new Review(
        findings(), all.reading().proposals(), all.training().count(), all.heldOut().count());
  }

  @Override
  public Review privateReview() {
    TableReading reading = read(site, model());
    List<DataProblem> problems = new ArrayList<>();
    for (DataProblem each : reading.problems()) {
      problems.add(new DataProblem(Severity.WARNING, each.file(), each.line(), each.message()));
    }
    problems.addAll(table().decisions().forPrivateJob(model().features(), model().label()));
    return new Review(problems, reading.proposals(), null, null);
  }
}
