package io.tributary.client.home;

import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.FloatFile;
import io.tributary.common.store.Sha256;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a site keeps of one job from round to round: the vector of an algorithm or its personal
 * tensors, and what an encoding has left over.
 *
 * <pre>
 *   ROUND.next   the state after that round; written before the update enters the outbox
 *   ROUND.late   the same file, when the coordinator has said that the update does not count
 * </pre>
 *
 * <p>The round's receipt is the commit: a {@code next} file counts exactly if there is one. So no
 * crash can part the state from what was folded, and a round that is trained again starts from the
 * same state. Of a {@code late} file only the whole update counts, as what is left over.
 */
public final class LocalState {
  private static final Logger LOG = LoggerFactory.getLogger(LocalState.class);
  private static final String NEXT = ".next";
  private static final String CLASS_COUNTS = "class-counts";
  private static final String LATE = ".late";
  private static final Pattern NAME = Pattern.compile("([0-9]{1,9})(\\.next|\\.late)");

  /**
   * The state; a part that the job does not have is empty.
   *
   * @param own null before the site's first update that counts
   * @param leftOver of the encoding
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  public record Vectors(float[] own, float[] leftOver) {}

  private final Path directory;
  private final IntPredicate hasReceipt;
  private final boolean seeksLostFiles;

  /**
   * The state in a directory that is made with its first file.
   *
   * @param hasReceipt is given a round
   * @param seeksLostFiles asks that of every round since the newest file: too dear for a simulation
   */
  public LocalState(Path directory, IntPredicate hasReceipt, boolean seeksLostFiles) {
    this.seeksLostFiles = seeksLostFiles;
    this.directory = directory;
    this.hasReceipt = hasReceipt;
  }

  /** The state after the rounds before this one. */
  public Vectors before(int round, JobSpec job) throws IOException {
    return before(round, 0, job);
  }

  /** The same where so many of the first rounds leave no state: exchanges, or diverged rounds. */
  public synchronized Vectors before(int round, int forgotten, JobSpec job) throws IOException {
    int counted = newest(NEXT, round, other -> other > forgotten && hasReceipt.test(other));
    if (seeksLostFiles) {
      requireNoneLost(counted, round, forgotten);
    }
    int late = newest(LATE, round, other -> other > Math.max(counted, forgotten));
    float[][] last = counted == 0 ? null : read(counted + NEXT, job);
    return new Vectors(
        last == null ? null : last[0],
        late > 0
            ? read(late + LATE, job)[2]
            : last == null ? new float[leftOverValues(job)] : last[1]);
  }

  /** An older file must not stand in for a lost one. Without any, the site begins anew. */
  private void requireNoneLost(int counted, int round, int forgotten) {
    for (int lost = round - 1; lost > Math.max(counted, forgotten); lost--) {
      if (hasReceipt.test(lost)) {
        Path path = directory.resolve(lost + NEXT);
        if (counted > 0) {
          throw unusable(path, "missing");
        }
        LOG.warn("{} is missing: this site goes on as if it had never trained for this job", path);
        return;
      }
    }
  }

  /**
   * Keeps the state after a round, and deletes what nobody needs to train that round again.
   *
   * @param whole the update before it was rounded; empty without error feedback
   */
  public synchronized void keep(int round, Vectors after, float[] whole) throws IOException {
    DurableFiles.createOwnerOnlyDirectories(directory);
    int counted = newest(NEXT, round, hasReceipt);
    int unsure = newest(NEXT, round, any -> true); // its receipt may still be fetched
    List<String> needed =
        List.of(
            counted + NEXT, unsure + NEXT, newest(LATE, round, other -> other > counted) + LATE);
    for (String name : names()) {
      Matcher known = NAME.matcher(name);
      if (!needed.contains(name)
          && (!known.matches() || Integer.parseInt(known.group(1)) <= round)) {
        Files.delete(directory.resolve(name));
      }
    }
    DurableFiles.writeOwnerOnly(
        directory.resolve(round + NEXT),
        out -> {
          MessageDigest sha256 = Sha256.begin();
          for (float[] vector : List.of(after.own(), after.leftOver(), whole)) {
            FloatFile.write(vector, new DigestOutputStream(out, sha256));
          }
          out.write(sha256.digest());
        });
  }

  /** The update of that round was late or withdrawn. */
  public synchronized void takeBack(int round) throws IOException {
    if (Files.exists(directory.resolve(round + NEXT)) && !hasReceipt.test(round)) {
      DurableFiles.publish(directory.resolve(round + NEXT), directory.resolve(round + LATE));
    }
  }

  /** The update that was taken back is sent again, so its state may count after all. */
  public synchronized void reinstate(int round) throws IOException {
    if (Files.exists(directory.resolve(round + LATE))) {
      DurableFiles.publish(directory.resolve(round + LATE), directory.resolve(round + NEXT));
    }
  }

  /** The model of that round as this site uses it; empty if that is the common one. */
  public Optional<float[]> ownModel(int round, JobSpec job, float[] weights) throws IOException {
    return job.hasOwnModels()
        ? Optional.ofNullable(before(round + 1, job).own())
            .map(own -> job.ownLayout().withTrainableValues(weights, own))
        : Optional.empty();
  }

  /** Keeps the noisy counts of a private head's census. */
  public synchronized void keepClassCounts(double[] counts) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(counts.length * Double.BYTES);
    bytes.asDoubleBuffer().put(counts);
    DurableFiles.createOwnerOnlyDirectories(directory);
    DurableFiles.writeOwnerOnly(directory.resolve(CLASS_COUNTS), Outbox.sealed(bytes.array()));
  }

  /** Returns them, unless they are missing or damaged. They only weigh the site's sums. */
  public synchronized Optional<double[]> classCounts(int classes) throws IOException {
    Path file = directory.resolve(CLASS_COUNTS);
    if (Files.notExists(file)) {
      return Optional.empty();
    }
    try {
      double[] counts = new double[classes];
      ByteBuffer.wrap(Outbox.unsealed(Files.readAllBytes(file))).asDoubleBuffer().get(counts);
      return Optional.of(counts);
    } catch (Outbox.DamagedException e) {
      LOG.warn("{} is damaged, so this site weighs its classes evenly", file);
      return Optional.empty();
    }
  }

  /** The job is over. */
  public synchronized void delete() throws IOException {
    for (String name : names()) {
      Files.delete(directory.resolve(name));
    }
    Files.deleteIfExists(directory);
  }

  private List<String> names() throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).toList();
    }
  }

  /** The last round before that one which has such a file and counts; else 0. */
  private int newest(String suffix, int before, IntPredicate counts) throws IOException {
    return names().stream()
        .map(NAME::matcher)
        .filter(name -> name.matches() && name.group(2).equals(suffix))
        .mapToInt(name -> Integer.parseInt(name.group(1)))
        .filter(round -> round < before && counts.test(round))
        .max()
        .orElse(0);
  }

  private static int leftOverValues(JobSpec job) {
    return job.update().encoding().feedsErrorBack() ? job.updateLayout().trainableCount() : 0;
  }

  private float[][] read(String name, JobSpec job) throws IOException {
    float[][] vectors = {
      new float[job.ownLayout().trainableCount()],
      new float[leftOverValues(job)],
      new float[leftOverValues(job)]
    };
    MessageDigest sha256 = Sha256.begin();
    long values = Stream.of(vectors).mapToLong(vector -> vector.length).sum();
    Path path = directory.resolve(name);
    if (Files.size(path) == values * Float.BYTES + sha256.getDigestLength()) {
      try (FloatFile file = FloatFile.open(path);
          FileChannel channel = FileChannel.open(path)) {
        long at = 0;
        for (float[] vector : vectors) {
          file.read(at, vector, 0, vector.length, sha256);
          at += vector.length;
        }
        ByteBuffer seal = ByteBuffer.allocate(sha256.getDigestLength());
        DurableFiles.readFully(channel, at * Float.BYTES, seal, path);
        if (MessageDigest.isEqual(seal.array(), sha256.digest())) {
          return vectors;
        }
      }
    }
    throw unusable(path, "damaged");
  }

  private static TaskRefusedException unusable(Path path, String how) {
    LOG.error(
        "{} is {}. Nothing was deleted. Put it back from a backup, or delete its directory: this"
            + " site then goes on as if it had never trained for this job",
        path,
        how);
    return new TaskRefusedException(
        "what this site keeps of the job is " + how + ": its log says what to do");
  }
}
