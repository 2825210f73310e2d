package io.tributary.client.data.files;

import io.tributary.common.config.UserErrorException;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/**
 * What one reading does with a record that it cannot read. Usually that is an error. Under privacy
 * the error would betray the record, so it keeps its place as a blank one, and is noted here.
 */
@NullMarked
public final class DamagedRecords {
  /** Makes a reader report each damaged record as an error. */
  public static final DamagedRecords REFUSED = new DamagedRecords();

  /** Bounds the memory of the notes. */
  private static final int MAX_RECORDS = 100_000;

  private final Set<String> places = new LinkedHashSet<>();

  private DamagedRecords() {}

  public static DamagedRecords blanked() {
    return new DamagedRecords();
  }

  public boolean areBlanked() {
    return this != REFUSED;
  }

  /** Notes a row, or with line 0 a whole file. */
  public synchronized void note(Path file, long line) {
    places.add(line == 0 ? file.toString() : file + " line " + line);
    if (places.size() > MAX_RECORDS) {
      throw tooMany(MAX_RECORDS);
    }
  }

  /** Refuses data that is mostly damaged: its layout is wrong, and it would waste a budget. */
  public synchronized void requireMostSound(int records) {
    if (places.size() > records / 2) {
      throw tooMany(records / 2);
    }
  }

  private UserErrorException tooMany(int max) {
    return DataErrors.failed(
        "%d records are damaged, from %s on, but the bound is %d: `tributary client data` says what to mend"
            .formatted(places.size(), places.iterator().next(), max),
        null);
  }

  /**
   * Reads data with blank records after an error, and tells the site's own people.
   *
   * @throws UserErrorException that error, if more than single records are at fault
   */
  public static <T> T readAgain(UserErrorException error, Function<DamagedRecords, T> reading) {
    DamagedRecords damaged = blanked();
    try {
      T data = reading.apply(damaged);
      damaged.warn(error);
      return data;
    } catch (UserErrorException again) {
      error.addSuppressed(again);
      throw error;
    }
  }

  private synchronized void warn(UserErrorException error) {
    LoggerFactory.getLogger(DamagedRecords.class)
        .warn(
            "the data is damaged, so new jobs without privacy are declined, and the old stays in use for running ones: {}. Private jobs go on, and take {} of the records as blank{}",
            error.getMessage(),
            places.size(),
            places.isEmpty() ? "" : ": " + DataProblems.some(places));
  }
}
