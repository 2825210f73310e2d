package io.tributary.client.home;

import io.tributary.client.terms.TaskOrder;
import io.tributary.client.terms.TrainedUpdate;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.FloatFile;
import io.tributary.common.store.Sha256;
import io.tributary.common.wire.Digest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a trainer with secret seeds has computed in one run. A repeated task is answered from here:
 * a second result would have other noise, and the mean of the two would have less.
 *
 * <pre>
 *   ROUND.update      describes the newest training; written after its values
 *   ROUND.f32         its values
 *   ROUND.evaluation  the evaluation of that round's model
 *   secret            from which the trainer prepares its data
 * </pre>
 */
@NullMarked
public final class StoredResults {
  private static final Logger LOG = LoggerFactory.getLogger(StoredResults.class);
  private static final int FORMAT = 1;
  private static final int MAX_BYTES = 16 << 20;
  private static final String UPDATE = ".update";
  private static final String VALUES = ".f32";
  private static final String EVALUATION = ".evaluation";
  private static final String SECRET = "secret";
  private static final int SECRET_BYTES = 32;

  /** A coordinator may be gone without having ended its run. */
  private static final Duration ABANDONED_AFTER = Duration.ofDays(30);

  record Update(
      int format,
      String inputs,
      String valuesDigest,
      @Nullable Double note,
      Map<String, Double> metrics,
      long examples) {}

  record Evaluation(int format, String inputs, double lossTotal, long examples) {}

  record Secret(int format, String digits) {}

  private final Path directory;

  /** The directory is made with the first result. */
  public StoredResults(Path directory) {
    this.directory = directory;
  }

  /**
   * The update that was trained for this order's job, round and model, in whichever attempt.
   *
   * @throws TaskRefusedException if there may have been one, but it is gone or damaged
   */
  public Optional<TrainedUpdate> update(TaskOrder order) throws IOException {
    int round = order.id().round();
    for (Path file : files("*" + UPDATE)) {
      if (roundOf(file) > round) {
        throw new TaskRefusedException(
            "this site has trained round %d of this run already, and never trains an earlier one with new noise: submit the job anew"
                .formatted(roundOf(file)));
      }
    }
    Update stored = read(round + UPDATE, Update.class);
    if (stored == null || !stored.inputs().equals(inputsOf(order))) {
      return Optional.empty();
    }
    Path path = directory.resolve(round + VALUES);
    float[] values = new float[order.terms().job().updateLayout().trainableCount()];
    MessageDigest sha256 = Sha256.begin();
    if (Files.exists(path) && Files.size(path) == (long) values.length * Float.BYTES) {
      try (FloatFile file = FloatFile.open(path)) {
        file.read(0, values, 0, values.length, sha256);
      }
    }
    if (!Sha256.hex(sha256).equals(stored.valuesDigest())) {
      throw damaged(path, null);
    }
    return Optional.of(
        new TrainedUpdate(
            values,
            stored.note() == null ? OptionalDouble.empty() : OptionalDouble.of(stored.note()),
            stored.metrics(),
            stored.examples()));
  }

  /** Stores an update in place of earlier ones, durably. */
  public void keepUpdate(TaskOrder order, TrainedUpdate update) throws IOException {
    int round = order.id().round();
    prepare();
    Files.deleteIfExists(directory.resolve(round + UPDATE));
    MessageDigest sha256 = Sha256.begin();
    DurableFiles.writeOwnerOnly(
        directory.resolve(round + VALUES),
        out -> FloatFile.write(update.values(), new DigestOutputStream(out, sha256)));
    write(
        round + UPDATE,
        new Update(
            FORMAT,
            inputsOf(order),
            Sha256.hex(sha256),
            update.note().isPresent() ? update.note().getAsDouble() : null,
            update.metrics(),
            update.examples()));
    for (Path file : files("*{" + UPDATE + "," + VALUES + "}")) {
      if (roundOf(file) < round) {
        Files.delete(file);
      }
    }
  }

  /**
   * Returns the stored evaluation, or computes and stores it. A validation set of another size is
   * evaluated anew, so that {@code keep: best} compares rounds on the same records.
   */
  public LocalEvaluation evaluation(
      TaskOrder order, Digest weights, Supplier<LocalEvaluation> compute) throws IOException {
    String name = order.id().round() + EVALUATION;
    String inputs =
        order.jobDigest().hex()
            + " "
            + weights.hex()
            + " "
            + order.terms().plan().evaluationExamples();
    Evaluation stored = read(name, Evaluation.class);
    if (stored != null && stored.inputs().equals(inputs)) {
      return new LocalEvaluation(stored.lossTotal(), stored.examples());
    }
    LocalEvaluation evaluation = compute.get();
    prepare();
    write(name, new Evaluation(FORMAT, inputs, evaluation.lossTotal(), evaluation.exampleCount()));
    return evaluation;
  }

  /**
   * Returns the secret of all the run's plans, which is drawn when first needed. A new one for each
   * plan would shuffle validation rows into training, and let noise on the data average out.
   */
  public String runSecret() throws IOException {
    Secret secret = read(SECRET, Secret.class);
    if (secret == null) {
      byte[] drawn = new byte[SECRET_BYTES];
      new SecureRandom().nextBytes(drawn);
      secret = new Secret(FORMAT, HexFormat.of().formatHex(drawn));
      prepare();
      write(SECRET, secret);
    }
    return secret.digits();
  }

  /** Deletes all results, when their run is over. */
  public void delete() throws IOException {
    for (Path file : files("*")) {
      Files.deleteIfExists(file);
    }
    Files.deleteIfExists(directory);
  }

  private void prepare() throws IOException {
    if (Files.notExists(directory)) {
      DurableFiles.createOwnerOnlyDirectories(directory);
      Instant oldest = Files.getLastModifiedTime(directory).toInstant().minus(ABANDONED_AFTER);
      for (Path run : SiteHome.newestFirst(Objects.requireNonNull(directory.getParent()), "*")) {
        if (Files.getLastModifiedTime(run).toInstant().isBefore(oldest)) {
          new StoredResults(run).delete();
        }
      }
    }
  }

  private static String inputsOf(TaskOrder order) {
    return order.jobDigest().hex() + " " + order.model().digest().hex();
  }

  private List<Path> files(String names) throws IOException {
    return Files.isDirectory(directory) ? SiteHome.newestFirst(directory, names) : List.of();
  }

  private static int roundOf(Path file) {
    String name = String.valueOf(file.getFileName());
    return Integer.parseInt(name.substring(0, name.indexOf('.')));
  }

  private void write(String name, Record entry) throws IOException {
    DurableFiles.writeOwnerOnly(
        directory.resolve(name), Outbox.sealed(ConfigReader.toCanonicalJson(entry)));
  }

  private <T extends Record> @Nullable T read(String name, Class<T> type) throws IOException {
    Path file = directory.resolve(name);
    try {
      return Files.notExists(file)
          ? null
          : ConfigReader.readJson(Outbox.unsealed(BoundedFile.read(file, MAX_BYTES)), type, name);
    } catch (Outbox.DamagedException | UserErrorException e) {
      throw damaged(file, e);
    }
  }

  private static TaskRefusedException damaged(Path file, @Nullable Exception cause) {
    LOG.error(
        "{} is damaged. Delete its directory to compute the task again. If the trainer adds noise for privacy, count that round twice",
        file);
    return new TaskRefusedException(
        "this site's stored result of the task is damaged: its log says what to do", cause);
  }
}
