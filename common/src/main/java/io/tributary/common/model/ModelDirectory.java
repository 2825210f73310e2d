package io.tributary.common.model;

import static io.tributary.common.config.UserErrorException.failed;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.FloatFile;
import io.tributary.common.store.Sha256;
import java.io.File;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A directory that holds a model and all that is needed to use it: {@code model.json} (a {@link
 * ModelDescription}) and {@code DIGEST.f32} (little-endian floats in layout order).
 *
 * <p>Beside them a coordinator keeps {@code DIGEST.state}: what the optimizer of its job remembers
 * from round to round, little-endian floats as well. No reader of the model needs it.
 *
 * <p>The coordinator publishes into one after every round and {@code tributary generate} reads from
 * it, also while a job runs: weights come first and under their own name, then the description
 * moves to them in one atomic step, so a reader finds the old model or the new one. The digest is
 * what {@code sha256sum} prints.
 */
public final class ModelDirectory {
  /** Name of the description; it is the head: the weights it names are the model. */
  public static final String DESCRIPTION_FILE = "model.json";

  /** The job that trained the model, where that lies outside its coordinator's home. */
  public static final String JOB_FILE = "job.json";

  /** Name of the tokenizer of a model that reads no plain bytes. */
  public static final String TOKENIZER_FILE = "tokenizer.json";

  /** Hugging Face's files beside a tokenizer that state its special tokens and chat template. */
  public static final List<String> TOKENIZER_SETTINGS =
      List.of(
          "generation_config.json",
          "tokenizer_config.json",
          "special_tokens_map.json",
          "chat_template.jinja");

  static final String FETCH_AGAIN =
      "fetch the model again (a client does that when it starts, if this directory under finished/"
          + " is gone)";

  private static final String WEIGHTS_SUFFIX = ".f32";
  private static final String STATE_SUFFIX = ".state";
  private static final List<String> BLOB_SUFFIXES = List.of(WEIGHTS_SUFFIX, STATE_SUFFIX);

  private final Path directory;

  /** Names a directory; nothing is read or made yet. */
  public ModelDirectory(Path directory) {
    this.directory = directory;
  }

  /**
   * The model directory that a user means: this one, or the one within that of {@code simulate
   * --out}.
   */
  public static ModelDirectory at(Path named) {
    Path jobs = named.resolve("coordinator").resolve("runs");
    if (!Files.exists(named.resolve("simulation.json")) || !Files.isDirectory(jobs)) {
      return new ModelDirectory(named);
    }
    try (Stream<Path> only = Files.list(jobs)) {
      return new ModelDirectory(
          only.map(job -> job.resolve("models"))
              .filter(Files::isDirectory)
              .sorted()
              .findFirst()
              .orElse(named));
    } catch (IOException e) {
      throw failed(jobs + " cannot be listed (" + e.getMessage() + "): check its permissions", e);
    }
  }

  /** Returns the directory. */
  public Path path() {
    return directory;
  }

  /** Returns where the weights of a digest are, or would be. */
  public Path weightsFile(String digest) {
    return directory.resolve(digest + WEIGHTS_SUFFIX);
  }

  /** Returns a file to write new weights to; {@link #seal} gives it its name. */
  public Path unsealedFile(String name) {
    return directory.resolve(name + WEIGHTS_SUFFIX + DurableFiles.TEMPORARY_SUFFIX);
  }

  /** Writes first weights to an unsealed file, piece by piece. */
  public static void write(Path unsealed, WeightStream weights) throws IOException {
    float[] piece = new float[FloatFile.PIECE_VALUES];
    try (FloatFile file = FloatFile.create(unsealed)) {
      for (long at = 0; weights.remaining() > 0; ) {
        int values = (int) Math.min(piece.length, weights.remaining());
        weights.next(piece, values);
        file.write(at, piece, 0, values);
        at += values;
      }
    }
  }

  /** Returns where the optimizer state of a digest is, or would be. */
  public Path stateFile(String digest) {
    return directory.resolve(digest + STATE_SUFFIX);
  }

  /** Returns a file to write new optimizer state to; {@link #seal} gives it its name. */
  public Path unsealedStateFile(String name) {
    return directory.resolve(name + STATE_SUFFIX + DurableFiles.TEMPORARY_SUFFIX);
  }

  /** Writes a flat vector to an unsealed file. */
  public static void write(Path unsealed, float[] weights) throws IOException {
    try (FloatFile file = FloatFile.create(unsealed)) {
      file.write(0, weights, 0, weights.length);
    }
  }

  /**
   * Checks new weights or optimizer state and makes them durable under their digest. The model does
   * not change before {@link #describe}.
   *
   * @param unsealed a file of {@link #unsealedFile} or {@link #unsealedStateFile}; it is gone
   *     afterwards
   * @param values how many it must have
   * @return the digest, 64 hexadecimal digits
   * @throws IOException when size or a value is wrong, or the disk fails
   */
  public String seal(Path unsealed, long values) throws IOException {
    return seal(unsealed, values, OptionalLong.empty());
  }

  /**
   * The same, and refuses a file that has changed since it was written. Its digest would hide that.
   *
   * @param written the {@link FloatFile#checksum} of what was written, if that is known
   */
  public String seal(Path unsealed, long values, OptionalLong written) throws IOException {
    String digest = scan(unsealed, values, null, written);
    boolean state = unsealed.toString().endsWith(STATE_SUFFIX + DurableFiles.TEMPORARY_SUFFIX);
    DurableFiles.publish(unsealed, state ? stateFile(digest) : weightsFile(digest));
    return digest;
  }

  /** Makes sealed weights the model, in one durable step. */
  public void describe(ModelDescription description) throws IOException {
    if (!Files.isRegularFile(weightsFile(description.digest()))) {
      throw new IOException(
          weightsFile(description.digest()) + " is missing: seal weights before describing them");
    }
    DurableFiles.write(
        directory.resolve(DESCRIPTION_FILE), ConfigReader.toCanonicalJson(description));
  }

  /** Gives another directory this one's tokenizer, if it has one. */
  public void copyTokenizerTo(ModelDirectory other) throws IOException {
    Path tokenizer = directory.resolve(TOKENIZER_FILE);
    if (Files.isRegularFile(tokenizer)) {
      other.takeTokenizer(tokenizer);
    }
  }

  /** Copies a tokenizer here, with the {@link #TOKENIZER_SETTINGS} beside it. */
  public void takeTokenizer(Path tokenizer) throws IOException {
    for (String name : TOKENIZER_SETTINGS) {
      Path settings = tokenizer.resolveSibling(name);
      if (Files.isRegularFile(settings)) {
        DurableFiles.write(directory.resolve(name), out -> Files.copy(settings, out));
      }
    }
    DurableFiles.write(directory.resolve(TOKENIZER_FILE), out -> Files.copy(tokenizer, out));
  }

  /** Whether the description is there, whole, and names these weights. */
  public boolean describes(String digest) {
    try {
      return Files.exists(directory.resolve(DESCRIPTION_FILE))
          && description().digest().equals(digest);
    } catch (UserErrorException e) {
      return false; // cut or of another version: to be written anew
    }
  }

  /**
   * Reads sealed weights once and checks size, values and digest.
   *
   * @throws IOException saying what is wrong
   */
  public void check(String digest, int parameterCount) throws IOException {
    checkBlob(weightsFile(digest), digest, parameterCount);
  }

  /**
   * Reads sealed optimizer state once and checks size, values and digest.
   *
   * @throws IOException saying what is wrong
   */
  public void checkState(String digest, long values) throws IOException {
    checkBlob(stateFile(digest), digest, values);
  }

  private static void checkBlob(Path file, String digest, long values) throws IOException {
    if (!Files.exists(file)) {
      throw new IOException(file + " is missing");
    }
    String actual = scan(file, values, null, OptionalLong.empty());
    if (!actual.equals(digest)) {
      throw new IOException(file + " has SHA-256 " + actual);
    }
  }

  /**
   * Reads the description, and makes the base model beside it known to {@link BaseFiles}.
   *
   * @throws UserErrorException when there is none or it is not valid
   */
  public ModelDescription description() {
    Path file = directory.resolve(DESCRIPTION_FILE);
    if (Files.isRegularFile(directory)) {
      throw failed(
          directory
              + " is a file, but a model is a directory: name the directory, and unzip a downloaded checkpoint first");
    }
    try {
      byte[] json = BoundedFile.read(file, ConfigReader.MAX_CONFIG_BYTES);
      int format =
          ConfigReader.readJson(json, JsonNode.class, file.toString())
              .path("format-version")
              .asInt();
      if (format > ModelDescription.FORMAT_WITH_BASE) {
        throw UserErrorException.usage(
            "%s: format-version is %s but this version reads up to %s: use the newer program that wrote it"
                .formatted(file, format, ModelDescription.FORMAT_WITH_BASE));
      }
      ModelDescription description =
          ConfigReader.readJson(json, ModelDescription.class, file.toString());
      if (description.config().base() != null) {
        BaseFiles.offer(description.config().base().in(directory));
      }
      return description;
    } catch (NoSuchFileException e) {
      if (Files.exists(directory.resolve("config.json"))
          || Files.exists(directory.resolve("adapter_config.json"))) {
        throw failed(
            directory
                + " holds no model of Tributary's, but one for transformers or PEFT: name the directory that it was exported from, or convert a whole model by `tributary model import`",
            e);
      }
      File[] within =
          directory.toFile().listFiles(each -> new File(each, DESCRIPTION_FILE).exists());
      if (within != null && within.length == 1) {
        throw failed("%s holds no model itself: give %s".formatted(directory, within[0]), e);
      }
      throw failed(
          "%s holds no model (%s is missing): give the models directory of a coordinator's state directory, or one under finished/ in a site's state directory, which appears when the job is completed"
              .formatted(directory, DESCRIPTION_FILE),
          e);
    } catch (AccessDeniedException e) {
      throw denied(file, e);
    } catch (IOException e) {
      throw failed("the description cannot be read (" + e.getMessage() + "): check the file", e);
    }
  }

  /**
   * Reads the weights of a description, and checks size, values and digest.
   *
   * @return the flat vector in layout order
   * @throws UserErrorException naming what is wrong
   */
  public float[] weights(ModelDescription description) {
    Path file = weightsFile(description.digest());
    float[] weights = new float[description.config().layout().parameterCount()];
    try {
      String digest = scan(file, weights.length, weights, OptionalLong.empty());
      if (!digest.equals(description.digest())) {
        throw failed(file + " has SHA-256 " + digest + ": the file was changed; " + FETCH_AGAIN);
      }
      return weights;
    } catch (NoSuchFileException e) {
      throw failed(
          file
              + " cannot be used, because it is gone: wait for the end of a job that still runs, or fetch the model again",
          e);
    } catch (AccessDeniedException e) {
      throw denied(file, e);
    } catch (IOException e) {
      throw failed(file + " cannot be used (" + e.getMessage() + "): fetch the model again", e);
    }
  }

  private static UserErrorException denied(Path file, AccessDeniedException cause) {
    return failed(
        "the user %s may not read %s: its owner can write a copy for other users by `tributary model export --format tributary`"
            .formatted(System.getProperty("user.name"), file),
        cause);
  }

  /**
   * Deletes weights and optimizer state other than these, and unfinished files of a process that
   * was killed.
   */
  public void keepOnly(Set<String> digests) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        String name = file.getFileName().toString();
        if (name.endsWith(DurableFiles.TEMPORARY_SUFFIX) || isBlobBeside(digests, name)) {
          Files.deleteIfExists(file);
        }
      }
    }
  }

  private static boolean isBlobBeside(Set<String> digests, String name) {
    for (String suffix : BLOB_SUFFIXES) {
      if (name.endsWith(suffix)) {
        return !digests.contains(name.substring(0, name.length() - suffix.length()));
      }
    }
    return false;
  }

  /**
   * Reads the file once: checks its size, that all is finite, and gives its digest.
   *
   * @param into gets the values, if it is not null; then {@code count} is its length
   */
  private static String scan(Path path, long count, float[] into, OptionalLong written)
      throws IOException {
    try (FloatFile file = FloatFile.open(path)) {
      long expected = count * Float.BYTES;
      if (file.sizeBytes() != expected) {
        throw new IOException(
            "%s has %s bytes but %s parameters need %s"
                .formatted(path, file.sizeBytes(), count, expected));
      }
      MessageDigest sha256 = Sha256.begin();
      float[] piece = new float[FloatFile.PIECE_VALUES];
      long checksum = 0;
      for (long at = 0; at < count; at += piece.length) {
        int values = (int) Math.min(piece.length, count - at);
        file.read(at, piece, 0, values, sha256);
        checksum += written.isPresent() ? FloatFile.checksum(at, piece, 0, values) : 0;
        int wrong = FloatFile.firstNotFinite(piece, 0, values);
        if (wrong >= 0) {
          throw new IOException(
              "parameter " + (at + wrong) + " in " + path + " is " + piece[wrong]);
        }
        if (into != null) {
          System.arraycopy(piece, 0, into, (int) at, values);
        }
      }
      if (checksum != written.orElse(0)) {
        throw new IOException(path + " has changed since it was written: check the disk");
      }
      return Sha256.hex(sha256);
    }
  }
}
