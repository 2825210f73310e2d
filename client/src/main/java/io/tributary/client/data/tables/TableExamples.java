package io.tributary.client.data.tables;

import io.tributary.common.config.Kinds;
import io.tributary.common.job.FixedSplit;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.Feature;
import io.tributary.common.model.TableConfig;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.wire.SiteCheck;
import io.tributary.training.examples.HeldOutSplit;
import io.tributary.training.examples.RecordPersons;
import io.tributary.training.table.ScaledRows;
import java.lang.ref.SoftReference;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * The rows of a site that a job trains on and holds out, or why they cannot serve it. Immutable.
 *
 * <p>Whether a row is held out follows from its values and the job's seed, not from its place: it
 * stays on its side when rows are added or sorted, and when a simulation gives it to another site.
 * With {@code data.stratified} it follows from the other rows of its class too. A person with
 * several rows is held out as a whole. With {@code privacy.fixed-split}, all cells of a row decide,
 * and no seed.
 */
public final class TableExamples {
  /** An update of fewer rows would say much of each, and teach nothing. */
  public static final int LEAST_ROWS = 10;

  /** Different rows whose copies are counted. */
  private static final int MAX_COUNTED_ROWS = 1 << 16;

  private final TableReading reading;
  private final int[] training;
  private final int[] heldOut;
  private final TableConfig config;
  private final String objection;
  private SoftReference<Object> derived = new SoftReference<>(null);

  /**
   * Reads some rows of a table for a job.
   *
   * @param dictated which rows are held out; null for a draw
   */
  public TableExamples(Table table, IntStream rows, JobSpec job, BitSet dictated) {
    TableConfig stated = (TableConfig) job.modelConfig();
    reading = new TableReading(table, rows, stated);
    int[] usable = reading.usable();
    BitSet held = new BitSet();
    Map<Long, Integer> copies = new HashMap<>();
    float[] row = new float[stated.features().size() + 1];
    NavigableMap<Double, Integer> lowest = new TreeMap<>(); // draws, with their rows
    Map<Float, NavigableMap<Double, Integer>> strata = new HashMap<>(); // the same, of each class
    for (int i = 0; i < usable.length; i++) {
      reading.read(usable[i], row);
      if (job.data().heldOutShare() == 0) {
        continue;
      }
      long hash = stated.image() == null ? 0 : Arrays.hashCode(table.picture(usable[i]).bytes());
      if (FixedSplit.holdsFor(job)) {
        hash = CounterRandom.deriveSeed(hash, table.hashOfRow(usable[i]));
      } else {
        for (float value : row) {
          hash = Long.rotateLeft(hash ^ Float.floatToIntBits(value), 29) * 0x9E3779B97F4A7C15L;
        }
      }
      // Equal rows are different persons: in a table of few categories each needs a draw of its
      // own.
      // Equal pictures are copies.
      int copy =
          stated.image() == null && (copies.size() < MAX_COUNTED_ROWS || copies.containsKey(hash))
              ? copies.merge(hash, 1, Integer::sum)
              : 1;
      double draw =
          new CounterRandom(FixedSplit.seed(job), CounterRandom.deriveSeed(hash, copy))
              .nextDouble();
      held.set(i, draw < job.data().heldOutShare());
      if (job.data().stratified() != null) {
        strata.computeIfAbsent(row[row.length - 1], label -> new TreeMap<>()).put(draw, i);
      }
      lowest.put(draw, i);
      if (lowest.size() > Math.min(LEAST_ROWS, usable.length / 2)) {
        lowest.pollLastEntry();
      }
    }
    for (NavigableMap<Double, Integer> draws : strata.values()) {
      long left = Math.round(job.data().heldOutShare() * draws.size());
      for (int i : draws.values()) {
        held.set(i, left-- > 0);
      }
    }
    if (held.cardinality() == usable.length && job.rounds() > 0) {
      held.clear(); // chance has left nothing to train on
    }
    if (strata.isEmpty() || held.cardinality() < lowest.size()) {
      lowest.values().forEach(held::set); // the report on a single row would be that row's label
    }
    boolean byPerson =
        job.data().patientIds() != null || persons(table, IntStream.of(usable), job).repeat();
    if (byPerson && stated.image() == null && !held.isEmpty()) {
      held.clear();
      held.or(
          PatientIds.heldOut(
              IntStream.of(usable).mapToLong(table::patient).toArray(), job, LEAST_ROWS));
    }
    for (int i = 0; dictated != null && i < usable.length; i++) {
      held.set(i, dictated.get(usable[i]));
    }
    heldOut = held.stream().map(i -> usable[i]).toArray();
    training =
        IntStream.range(0, usable.length).filter(i -> !held.get(i)).map(i -> usable[i]).toArray();
    config = scaledHere(stated, reading, training.length > 0 ? training : heldOut);
    if (reading.check().refusal() != null) {
      objection = null;
    } else if (usable.length < LEAST_ROWS) {
      objection =
          "this site has fewer than %s usable rows: it needs more, or the job must fill gaps instead of leaving their rows out"
              .formatted(LEAST_ROWS);
    } else if (byPerson && training.length == 0 && job.rounds() > 0) {
      objection = HeldOutSplit.ONE_PERSON;
    } else {
      objection = null;
    }
  }

  /**
   * Says whose these rows are: by {@code data.person}, or by their ids if the job asks for that.
   */
  public static RecordPersons persons(Table table, IntStream rows, JobSpec job) {
    return table.source().person() == null && job.data().patientIds() == null
        ? RecordPersons.NONE
        : RecordPersons.of(rows.mapToLong(table::patient));
  }

  /** A model with the mean and deviation of these rows, wherever it says {@code scale: site}. */
  public static TableConfig scaledHere(TableConfig model, TableReading reading, int[] rows) {
    List<Feature> features = new ArrayList<>(model.features());
    if (features.stream().allMatch(feature -> feature.scale() == null)) {
      return model;
    }
    float[] row = new float[features.size() + 1];
    double[] means = new double[row.length];
    double[] squares = new double[row.length];
    for (int n = 1; n <= rows.length; n++) {
      reading.read(rows[n - 1], row);
      for (int f = 0; f < row.length; f++) { // Welford's recurrence
        double before = row[f] - means[f];
        means[f] += before / n;
        squares[f] += before * (row[f] - means[f]);
      }
    }
    for (int f = 0; f < features.size(); f++) {
      if (features.get(f).scale() != null) {
        double deviation = Math.sqrt(squares[f] / (rows.length - 1));
        features.set(
            f,
            features.get(f).scaledBy(means[f], deviation > 1 / Feature.MAX_NUMBER ? deviation : 1));
      }
    }
    return Kinds.with(model, "features", features);
  }

  /** The job's model, with all scaling as it is at this site. */
  public TableConfig config() {
    return config;
  }

  /** What is trained on. */
  public ScaledRows training() {
    return reading.scaled(training, config.features());
  }

  /** Returns the row of the table that has this index in {@link #training}. */
  public int trainingRow(int index) {
    return training[index];
  }

  /** Returns the rows of the table that {@link #heldOut} has. */
  public int[] heldOutRows() {
    return heldOut.clone();
  }

  /** What a model is evaluated on. */
  public ScaledRows heldOut() {
    return reading.scaled(heldOut, config.features());
  }

  /** Returns the job's columns whose missing or unknown values cost the rows of many persons. */
  public List<String> droppingColumns() {
    return reading.droppingColumns();
  }

  /** How the job reads the table. */
  public TableReading reading() {
    return reading;
  }

  /** What a coordinator may hear of it. */
  public SiteCheck check() {
    return objection == null ? reading.check() : Kinds.with(reading.check(), "refusal", objection);
  }

  /** What a caller makes of these examples, kept for the job's next task if memory allows. */
  public synchronized <T> T derived(Class<T> kind, Supplier<T> make) {
    Object known = derived.get();
    if (!kind.isInstance(known)) {
      known = make.get();
      derived = new SoftReference<>(known);
    }
    return kind.cast(known);
  }
}
