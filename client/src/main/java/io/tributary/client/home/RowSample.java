package io.tributary.client.home;

import io.tributary.client.config.SiteDatasets;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.tables.Sketch;
import io.tributary.client.train.data.Datasets;
import io.tributary.client.train.data.Fingerprints;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.store.Sha256;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The smallest hashes of a data set's rows, a bottom-k sketch. Two of them tell whether two data
 * sets are the same rows under two names.
 *
 * @param dataset its name
 * @param reading digest of what was hashed of each row; the hashes compare only if it is equal
 * @param hashes ascending
 * @param columns the values of a table's features, which compare whatever two jobs read
 */
@NullMarked
public record RowSample(
    String dataset, String reading, List<Integer> hashes, List<Sketch> columns) {
  private static final int SIZE = 256;
  private static final int MIN_COMPARED = 10;

  /** Two columns that differ in fewer rows are taken for one. */
  private static final int MIN_DIFFERENT_ROWS = 10;

  /** Rows of a few coarse columns are equal by chance, too. */
  private static final double MAX_SHARED = 0.25;

  /** Reads the rows of a job. Null if only its trainer knows them, or they cannot be read now. */
  public static @Nullable RowSample read(DataSource source, JobSpec job) {
    try {
      return Datasets.fingerprints(job, source).map(all -> of(job, all)).orElse(null);
    } catch (UserErrorException e) {
      return null;
    }
  }

  private static RowSample of(JobSpec job, Fingerprints all) {
    TreeSet<Integer> smallest = new TreeSet<>();
    for (long row : all.records().toArray()) {
      smallest.add(Long.hashCode(CounterRandom.deriveSeed(row)));
      if (smallest.size() > SIZE) {
        smallest.pollLast();
      }
    }
    return new RowSample(
        SiteDatasets.nameIn(job),
        Sha256.hex(all.reading().getBytes(StandardCharsets.UTF_8)),
        List.copyOf(smallest),
        all.columns());
  }

  /** Whether these are shown to be other rows, of another data set. */
  boolean isApartFrom(RowSample other) {
    if (dataset.equals(other.dataset)) {
      return false;
    }
    if (!reading.equals(other.reading)) {
      return !columns.isEmpty()
          && !other.columns.isEmpty()
          && tellingColumns().stream()
              .allMatch(own ->
                  other.columns.stream()
                      .allMatch(column -> own.distance(column) >= MIN_DIFFERENT_ROWS));
    }
    int bound = Math.min(completeUpTo(), other.completeUpTo());
    long compared = Math.min(countUpTo(bound), other.countUpTo(bound));
    return compared >= MIN_COMPARED
        && hashes.stream().filter(other.hashes::contains).count() <= MAX_SHARED * compared;
  }

  /** Columns of few values are alike by chance, so they decide only if there are no others. */
  private List<Sketch> tellingColumns() {
    List<Sketch> varied = columns.stream().filter(column -> !column.hasFewValues()).toList();
    return varied.isEmpty() ? columns : varied;
  }

  private int completeUpTo() {
    return hashes.size() < SIZE ? Integer.MAX_VALUE : hashes.get(SIZE - 1);
  }

  private long countUpTo(int bound) {
    return hashes.stream().filter(hash -> hash <= bound).count();
  }
}
