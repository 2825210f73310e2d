package io.tributary.client.data.site;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.Records;
import io.tributary.client.data.images.ImageGroups;
import io.tributary.client.data.images.SiteImages;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableColumns;
import io.tributary.client.data.tables.TableExamples;
import io.tributary.client.data.tables.TableReading;
import io.tributary.common.job.FixedSplit;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.TableConfig;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.usage.Require;
import io.tributary.training.table.ScaledRows;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** A table of which a site has some or all rows. The rows may be images. */
public final class SiteTable extends SiteData {
  private static final int MAX_KEPT_JOBS = 2;

  private final Table table;
  private final int[] rows; // null for all
  private final SiteImages images; // null unless its rows are images
  private final double noise; // its deviation
  private BitSet heldOut; // rows; null: each job draws them
  private final Map<List<Object>, TableExamples> examples = new HashMap<>(); // guarded by this
  private final Set<DataProblem> told = new HashSet<>(); // guarded by this, like the next two
  private String toldJob = "";
  private TableRecords tableRecords;

  /** A table as a private job reads it: every row has its place, usable or not. */
  public record TableRecords(Table table, Records records, TableReading reading, ScaledRows rows) {}

  /** Some rows of a table, or with null all. */
  public SiteTable(Table table, int[] rows) {
    this(table, rows, 0);
  }

  /** Some rows of a table at a simulated site, whose instruments add noise of this deviation. */
  public SiteTable(Table table, int[] rows, double noise) {
    this.table = table;
    this.rows = rows;
    this.noise = noise;
    this.images =
        !table.holdsPictures() ? null : rows == null ? table.images() : table.images().select(rows);
  }

  /** Returns the whole table, with the rows that the site does not have. */
  public Table table() {
    return table;
  }

  /** Returns the rows that it has of its table. */
  public IntStream rows() {
    return rows == null ? IntStream.range(0, table.rows()) : IntStream.of(rows);
  }

  private int row(int place) {
    return rows == null ? place : rows[place];
  }

  @Override
  public Optional<SiteImages> images() {
    return Optional.ofNullable(images);
  }

  @Override
  LongStream personOfEach() {
    if (images != null) {
      return images.persons();
    } else if (table.source().person() == null) {
      return LongStream.empty();
    }
    long[] ofTable = table.persons();
    return rows == null ? LongStream.of(ofTable) : rows().mapToLong(row -> ofTable[row]);
  }

  /** Rows with this site's noise on their scaled numbers; a row has the same noise every time. */
  public ScaledRows noisy(ScaledRows clean, JobSpec job) {
    if (noise == 0) {
      return clean;
    }
    TableConfig model = (TableConfig) job.modelConfig();
    int[] numbers =
        IntStream.range(0, model.inputs())
            .filter(i -> model.image() != null || !model.features().get(i).categorical())
            .toArray();
    return new ScaledRows(
        clean.count(),
        (row, into) -> {
          clean.source().read(row, into);
          CounterRandom random =
              new CounterRandom(
                  CounterRandom.deriveSeed(job.seed(), row, Arrays.hashCode(into)),
                  "feature noise");
          for (int i : numbers) {
            into[i] += (float) (noise * random.nextGaussian());
          }
        });
  }

  /**
   * The table as a job sees it; kept for the job's next tasks.
   *
   * @param findings is told what is wrong, when the table is read anew
   */
  public synchronized TableExamples examples(JobSpec job, Consumer<DataProblem> findings) {
    List<Object> key =
        List.of(
            job.name(),
            job.data(),
            job.model(),
            job.seed(),
            job.rounds(),
            FixedSplit.holdsFor(job));
    TableExamples known = examples.get(key);
    if (known == null) {
      if (examples.size() == MAX_KEPT_JOBS) {
        examples.clear();
      }
      known =
          new TableExamples(table, rows(), job, heldOut == null ? heldOutPatients(job) : heldOut);
      examples.put(key, known);
      if (!job.name().equals(toldJob)) {
        toldJob = job.name();
        told.clear();
      }
      // A job's plan tries several forms of it, which mostly have the same problems.
      known.reading().problems().stream().filter(told::add).forEach(findings);
    }
    return known;
  }

  /** Null unless it is images whose patients are named. */
  private BitSet heldOutPatients(JobSpec job) {
    if (images == null || job.data().heldOutShare() == 0) {
      return null;
    }
    ImageGroups groups = new ImageGroups(table.images(), rows(), job);
    return table.source().person() == null && !groups.usesIds()
        ? null
        : Require.checked(
            () -> groups.heldOut(Math.min(TableExamples.LEAST_ROWS, images.count() / 2)));
  }

  /** The records of a table; kept for the job's next tasks. */
  public synchronized TableRecords tableRecords(TableConfig model) {
    Table read = table.byRecord(model.features(), model.label(), rows != null);
    if (tableRecords == null || tableRecords.table() != read || images != null) {
      int[] all = rows == null ? IntStream.range(0, read.rows()).toArray() : rows;
      TableReading reading = new TableReading(read, IntStream.of(all), model);
      Records records = read.records(all);
      tableRecords =
          new TableRecords(
              read,
              images == null ? records : records.withIdsOf(images.records()),
              reading,
              reading.scaled(all, model.features()));
    }
    return tableRecords;
  }

  /**
   * Which of these records a job can use, by their places. A simulated site has only some rows of
   * its table.
   */
  public IntPredicate usable(TableRecords records) {
    return place -> Arrays.binarySearch(records.reading().usable(), row(place)) >= 0;
  }

  /**
   * The same table, of which jobs without privacy hold out what a private one does: to compare the
   * two.
   */
  public SiteTable holdingOut(Records.Split split) {
    SiteTable same = new SiteTable(table, rows);
    same.heldOut = new BitSet();
    Stream.of(split.heldOut())
        .flatMapToInt(IntStream::of)
        .forEach(place -> same.heldOut.set(row(place)));
    return same;
  }

  /** The table as an analysis reads it. */
  public TableColumns columns(AnalysisRules rules) {
    return new TableColumns(table, rows, rules);
  }
}
