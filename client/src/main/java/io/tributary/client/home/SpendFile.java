package io.tributary.client.home;

import static io.tributary.common.config.UserErrorException.refused;

import io.tributary.client.config.DatasetNames;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.privacy.Accountant;
import io.tributary.common.program.NoisySchedule;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Sha256;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.TaskId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a site has given away, on its disk. {@code SpendAccount} decides, and guards it.
 *
 * <pre>
 * privacy/spend      a line of canonical JSON for each release, each with the SHA-256 of the one before
 * privacy/split      32 secret bytes, by which records are held out
 * privacy/head       lines so far, hash of the last, hash of the secret: no chain guards its own end
 * privacy/runs/RUN   the {@link Plan} of a run
 * privacy/lost/RUN   what the coordinator has shown of a run, and the lines lack: {@link Lost}
 * </pre>
 */
public final class SpendFile {
  private static final Logger LOG = LoggerFactory.getLogger(SpendFile.class);

  /** About 250,000 releases. */
  private static final int MAX_BYTES = 64 << 20;

  private static final int MAX_SMALL_BYTES = 4 << 10;
  private static final int SECRET_BYTES = 32;
  private static final String NOTHING = "0".repeat(64);

  /** One release; each kind has its own fields: docs/reference/privacy.md. */
  public record Line(
      String kind,
      String run,
      String at,
      String previous,
      Integer round,
      Double sigma,
      Double rate,
      Integer steps,
      String update,
      String model,
      Integer records,
      Long sum,
      Integer rounds,
      Double judgeSigma,
      Score score) {
    public static final String TRAIN = "train";
    public static final String JUDGE = "judge";
    public static final String MISSING = "missing";

    private Line written(Instant time, String before) {
      return new Line(
          kind,
          run,
          time.toString(),
          before,
          round,
          sigma,
          rate,
          steps,
          update,
          model,
          records,
          sum,
          rounds,
          judgeSigma,
          score);
    }

    public Line with(Score other) {
      return new Line(
          kind,
          run,
          at,
          previous,
          round,
          sigma,
          rate,
          steps,
          update,
          model,
          records,
          sum,
          rounds,
          judgeSigma,
          other);
    }

    public static Line train(TaskId task, double sigma, double rate, int steps, Digest update) {
      return new Line(
          TRAIN,
          task.runId(),
          null,
          null,
          task.round(),
          sigma,
          rate,
          steps,
          update.hex(),
          null,
          null,
          null,
          null,
          null,
          null);
    }

    public static Line judge(TaskId task, double sigma, Digest model, int records, long sum) {
      return new Line(
          JUDGE,
          task.runId(),
          null,
          null,
          task.round(),
          sigma,
          null,
          null,
          null,
          model.hex(),
          records,
          sum,
          null,
          null,
          null);
    }

    /**
     * An evaluation that tells of no record. Its whole cost is saved for the last model's score.
     */
    public static Line guess(TaskId task, double sigma, Digest model) {
      return judge(task, sigma, model, 0, 0).with(new Score(0, 0, null));
    }

    /** Whether it pays for rounds whose guarantee rests on secret samples. */
    public boolean samples() {
      return rate != null && rate < 1;
    }

    public boolean guesses() {
      return score != null && records == 0;
    }

    public static Line missing(
        String run, int rounds, double sigma, double rate, int steps, Double judgeSigma) {
      return new Line(
          MISSING,
          run,
          null,
          null,
          null,
          sigma,
          rate,
          steps,
          null,
          null,
          null,
          null,
          rounds,
          judgeSigma,
          null);
    }
  }

  /**
   * An evaluation's noisy score. With a sigma of 0 there is none, and its cost is saved for a later
   * one.
   *
   * @param pairs those that the model ranks rightly and wrongly; null but for a rare class
   */
  public record Score(double sigma, long sum, List<Long> pairs) {}

  /**
   * The exchanges of a noisy head.
   *
   * @param sigma the noise that protects a record in one unit
   * @param ownSigma what the site adds of it; less if sites share their noise
   * @param totalsOnly true if they share it, and only the total of each value opens; else null
   */
  public record Sums(NoisySchedule schedule, double sigma, double ownSigma, Boolean totalsOnly) {}

  /**
   * The samples of one task. They count as spent until a line pays for them.
   *
   * @param after how many sampled rounds the run's lines had before it
   * @param key secret, in hexadecimal digits
   */
  public record Draw(long after, String key, double sigma, double rate, int steps) {}

  /**
   * What a run was planned with at its first task.
   *
   * @param job digest of the job; another seed in the same run would put a record on both sides
   * @param order at which the run's epsilon is checked
   * @param whole whether all of it fitted the budget; else it reserves nothing, and takes what is
   *     left
   * @param heardMillis when it last offered a task, to a day; 0 once it is over
   * @param dataset null for the default one
   * @param source where that data set lay; null at a site that had no named ones
   * @param sums null without a noisy head
   * @param ownSigma what the site adds of a joint step's noise; null unless the sites share it
   * @param draw the newest sample; null before the first
   */
  public record Plan(
      String job,
      int order,
      int rounds,
      double rate,
      int steps,
      double sigma,
      double judgeSigma,
      boolean whole,
      long heardMillis,
      String dataset,
      String source,
      Sums sums,
      Double ownSigma,
      Draw draw) {
    /** Returns the number of its rounds and exchanges. */
    public int length() {
      return sums == null ? rounds : sums.schedule().length();
    }

    public int evaluations() {
      return sums == null ? rounds + 1 : sums.schedule().evaluationsBefore(length() + 1, rounds);
    }

    /** Returns what its last rounds and exchanges cost. */
    public double costOfLast(int count, int at) {
      if (sums == null) {
        return (double) count * steps * Accountant.cost(rate, sigma, at);
      }
      NoisySchedule schedule = sums.schedule();
      int before = length() - count;
      return (double) (schedule.adapterRounds() - schedule.adapterRoundsIn(before))
              * steps
              * Accountant.cost(rate, sigma, at)
          + (schedule.unitsIn(length()) - schedule.unitsIn(before))
              * Accountant.cost(1, sums.sigma(), at);
    }

    public String datasetName() {
      return Objects.requireNonNullElse(dataset, DatasetNames.DEFAULT);
    }
  }

  /**
   * What a site has sent in a run, by the coordinator's ledger.
   *
   * @param plan by which its rounds are charged
   */
  public record Lost(String run, int updates, int evaluations, int lastRound, Plan plan) {}

  private final Path directory;
  private final Path file;
  private byte[] secret;
  private String last = NOTHING;
  private long lines;
  private int length;

  public SpendFile(Path home) {
    this.directory = home.resolve("privacy");
    this.file = directory.resolve("spend");
  }

  /** Whether nothing was ever written here but what {@link #create} had begun. */
  boolean isUnmade() {
    return Files.notExists(directory.resolve("head")) && Files.notExists(directory.resolve("runs"));
  }

  /** Makes the files of a new home; the head comes last. */
  void create() throws IOException {
    DurableFiles.createOwnerOnlyDirectories(directory);
    if (Files.exists(file) && Files.size(file) > 0) {
      return; // read refuses it
    }
    secret = newSecret();
    DurableFiles.writeOwnerOnly(directory.resolve("split"), secret);
    DurableFiles.writeOwnerOnly(file, new byte[0]);
    writeHead();
  }

  public static byte[] newSecret() {
    byte[] secret = new byte[SECRET_BYTES];
    new SecureRandom().nextBytes(secret);
    return secret;
  }

  /**
   * Reads and checks everything, and changes nothing; a torn last line is left out.
   *
   * @return the secret
   * @throws UserErrorException REFUSED, naming the file that is missing or damaged
   */
  public byte[] read(Consumer<Line> releases, BiConsumer<String, Plan> plans, Consumer<Lost> lost) {
    Path reading = directory.resolve("head");
    try { // the head first: a client at work writes it behind its line
      String head =
          Files.exists(file)
              ? new String(BoundedFile.read(reading, MAX_SMALL_BYTES), StandardCharsets.ISO_8859_1)
              : "";
      reading = file;
      byte[] all = BoundedFile.read(file, MAX_BYTES);
      reading = directory.resolve("split");
      secret = BoundedFile.read(reading, SECRET_BYTES);
      if (!head.endsWith(" " + Sha256.hex(secret) + "\n")) {
        throw new IOException("or else the file head beside it: the two do not agree");
      }
      reading = file;
      Set<Path> planned = new LinkedHashSet<>();
      boolean reached = head.equals(head());
      for (int end = 0; end < all.length; end++) {
        if (all[end] == '\n') {
          byte[] json = Arrays.copyOfRange(all, length, end);
          Line line = ConfigReader.readJson(json, Line.class, "line " + (lines + 1));
          if (!last.equals(line.previous())) {
            throw new IOException("its chain is broken before line " + (lines + 1));
          }
          releases.accept(line);
          if (!line.kind().equals(Line.MISSING)) {
            planned.add(directory.resolve("runs").resolve(line.run() + ".json"));
          }
          advance(json);
          reached |= head.equals(head());
        }
      }
      if (!reached) {
        throw new IOException(
            "its end is cut off or changed, by what the file head beside it says");
      }
      if (!Files.notExists(directory.resolve("runs"))) {
        planned.addAll(SiteHome.newestFirst(directory.resolve("runs"), "*.json"));
      }
      for (Path plan : planned) {
        reading = plan;
        plans.accept(
            plan.getFileName().toString().replaceFirst("\\.json$", ""), sealed(plan, Plan.class));
      }
      if (!Files.notExists(directory.resolve("lost"))) {
        for (Path run : SiteHome.newestFirst(directory.resolve("lost"), "*.json")) {
          reading = run;
          lost.accept(sealed(run, Lost.class));
        }
      }
      return secret.clone();
    } catch (IOException | Outbox.DamagedException | RuntimeException e) {
      throw refused(
          "%s %s, so this site does not know what it has given away. Restore all of %s from the newest backup, or take a new state directory; the coordinator then shows what is lacking. Enter other uses by `tributary client budget --add`. Nothing was deleted"
              .formatted(
                  reading,
                  e instanceof NoSuchFileException
                      ? "is missing"
                      : "is damaged (" + OneLine.of(String.valueOf(e.getMessage()), 100) + ")",
                  directory),
          e);
    }
  }

  private static <T> T sealed(Path file, Class<T> type)
      throws IOException, Outbox.DamagedException {
    return ConfigReader.readJson(
        Outbox.unsealed(BoundedFile.read(file, MAX_SMALL_BYTES)), type, "it");
  }

  /** Cuts a torn line off, and forces a whole one that a killed process has not. */
  public void settle() throws IOException {
    if (Files.size(file) > 0) {
      try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
        channel.truncate(length).force(true);
      }
      writeHead();
    }
  }

  /** Appends a line; durable on return. */
  public void append(Line line, Instant time) throws IOException {
    byte[] json = ConfigReader.toCanonicalJson(line.written(time, last));
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      if (channel.size() != length || length + json.length >= MAX_BYTES) {
        throw new IOException(file + " is full, or was changed while the client ran");
      }
      try {
        Channels.newOutputStream(channel.position(length))
            .write(ByteBuffer.allocate(json.length + 1).put(json).put((byte) '\n').array());
        channel.force(true);
      } catch (IOException e) {
        channel.truncate(length);
        throw e;
      }
    }
    advance(json);
    try {
      writeHead();
    } catch (IOException e) {
      LOG.warn("the head of {} lags behind its lines: {}", file, e.toString());
    }
  }

  public void keep(String run, Plan plan) throws IOException {
    keep("runs", run, plan);
  }

  public void keep(Lost lost) throws IOException {
    keep("lost", lost.run(), lost);
  }

  private void keep(String kind, String run, Record content) throws IOException {
    Path target = directory.resolve(kind).resolve(run + ".json");
    DurableFiles.createOwnerOnlyDirectories(target.getParent());
    if (!Files.exists(target)) {
      SiteHome.requireRoom(target.getParent(), "plans", "*");
    }
    DurableFiles.writeOwnerOnly(target, Outbox.sealed(ConfigReader.toCanonicalJson(content)));
  }

  private void advance(byte[] json) {
    last = Sha256.hex(json);
    length += json.length + 1;
    lines++;
  }

  private String head() {
    return lines + " " + last + " " + Sha256.hex(secret) + "\n";
  }

  private void writeHead() throws IOException {
    DurableFiles.writeOwnerOnly(
        directory.resolve("head"), head().getBytes(StandardCharsets.US_ASCII));
  }
}
