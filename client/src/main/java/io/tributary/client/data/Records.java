package io.tributary.client.data;

import io.tributary.client.data.cells.Words;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.Sha256;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Which rows or texts of a site are one record, and on which side of a private job's split each
 * stands. Nothing that a job reads has a part in that. Safe on any thread.
 */
public final class Records {
  /** The person of a row that names none. */
  public static final long NOBODY = 0;

  private final boolean persons;
  private final boolean haveIds;
  private final long nameless;
  private final long[] names; // of each record
  private final int[] earlier; // equal records before it
  private final int[][] rows;
  private List<Object> lastKey; // guarded by this
  private Split last;

  /** The rows of each record on either side. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  public record Split(int[][] training, int[][] heldOut) {}

  /**
   * Groups rows.
   *
   * @param ofRows a hash of each row as it stands in the site's file, or of its person
   * @param persons whether rows of one name are one record
   */
  public Records(long[] ofRows, boolean persons) {
    this(ofRows, persons, false);
  }

  /** The same for images, whose files may name their patients. */
  public Records(long[] ofRows, boolean persons, boolean haveIds) {
    this.haveIds = haveIds;
    this.persons = persons;
    long[] sorted =
        LongStream.of(ofRows)
            .filter(name -> !persons || name != NOBODY)
            .sorted()
            .distinct()
            .toArray();
    int[] group =
        LongStream.of(ofRows).mapToInt(name -> Arrays.binarySearch(sorted, name)).toArray();
    int[] sizes = new int[sorted.length];
    int[] before = new int[ofRows.length];
    Arrays.setAll(before, row -> group[row] < 0 ? 0 : sizes[group[row]]++);
    this.nameless = IntStream.of(group).filter(found -> found < 0).count();
    this.names = persons ? sorted : ofRows.clone();
    this.earlier = persons ? new int[sorted.length] : before;
    this.rows = new int[names.length][];
    Arrays.setAll(rows, record -> new int[persons ? sizes[record] : 1]);
    for (int row = 0; row < ofRows.length; row++) {
      if (group[row] >= 0) {
        rows[persons ? group[row] : row][persons ? before[row] : 0] = row;
      }
    }
  }

  /** The first 64 bits of a text's SHA-256. */
  public static long name(String text) {
    return ByteBuffer.wrap(Sha256.begin().digest(text.getBytes(StandardCharsets.UTF_8))).getLong();
  }

  /** The name of a person, whatever its case and its spaces: two names would be two records. */
  public static long person(String text) {
    return text == null || Words.isMissing(text.strip())
        ? NOBODY
        : name(Words.key(text.replaceAll("(?U)\\s", "")).toLowerCase(Locale.ROOT));
  }

  /** Whether a record is a person. */
  public boolean arePersons() {
    return persons;
  }

  /** Whether these are images with DICOM's Patient ID or several frames, which form no record. */
  public boolean haveIds() {
    return haveIds;
  }

  /** Returns the same records, as images that have such IDs if the others do. */
  public Records withIdsOf(Records others) {
    return persons || !others.haveIds ? this : new Records(names, false, true);
  }

  /**
   * Rows that name no person. They are in no record, since each may belong to one that is there.
   */
  public long nameless() {
    return nameless;
  }

  /** How many records there are. */
  public int count() {
    return rows.length;
  }

  /** How many are equal to an earlier one. */
  public long copies() {
    return IntStream.of(earlier).filter(count -> count > 0).count();
  }

  /**
   * Holds each record out by its own draw: an HMAC, under the site's secret, of the job's seed and
   * the record.
   */
  public synchronized Split split(byte[] secret, JobSpec job) {
    double share = job.data().heldOutShare();
    List<Object> key = List.of(Sha256.hex(secret), job.seed(), share);
    if (key.equals(lastKey)) {
      return last;
    }
    List<int[]> training = new ArrayList<>();
    List<int[]> heldOut = new ArrayList<>();
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(secret, mac.getAlgorithm()));
      for (int i = 0; i < rows.length; i++) {
        byte[] draw =
            mac.doFinal(
                ByteBuffer.allocate(2 * Long.BYTES + Integer.BYTES)
                    .putLong(job.seed())
                    .putLong(names[i])
                    .putInt(earlier[i])
                    .array());
        ((ByteBuffer.wrap(draw).getLong() >>> 11) * 0x1p-53 < share ? heldOut : training)
            .add(rows[i]);
      }
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java has no HMAC-SHA256", e);
    }
    lastKey = key;
    last = new Split(training.toArray(int[][]::new), heldOut.toArray(int[][]::new));
    return last;
  }
}
