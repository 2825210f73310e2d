package io.tributary.client.home;

import com.google.protobuf.ByteString;
import io.tributary.client.config.SiteTraining;
import io.tributary.client.config.TrainingChoices;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.wire.Caller;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;

/**
 * The site's state directory. Whoever opens it holds its {@link
 * io.tributary.common.store.HomeLock}.
 *
 * <pre>
 *   lock                        which process holds it
 *   layout                      version of this directory's layout
 *   threads                     how many train, twice, a line each: a flipped bit changes one
 *   id                          {@link #id}
 *   models/                     spools of received models, by digest: see {@link ModelCache}
 *   bases/                      frozen pretrained models, by digest: see {@link BaseCache}
 *   outbox/                     the update that waits for its receipt: see {@link Outbox}
 *   outbox/RUN/                 that of a private run, until its round is over
 *   masks/RUN                   the key of a masked run: see {@code MaskFile}
 *   privacy/                    what was given away: see {@link SpendFile}
 *   used-rows/RUN[+last]        sketches of the records behind each job without noise
 *   totals/                     the sites of each masked total: see {@code OpenedTotals}
 *   receipts/RUN/ROUND.receipt  what the coordinator has signed: see {@code ReceiptStore}
 *   log/RUN.tlog                the transparency log of each run: see {@code SiteLog}
 *   state/RUN/                  what a job keeps from round to round: see {@link LocalState}
 *   precision                   what each fine-tuning job computes in: see {@link RunPrecisions}
 *   results/RUN/                answers for repeated tasks: see {@code StoredResults}
 *   work/RUN/                   tokens, vectors and checkpoints: see {@link WorkDirectory}
 *   scores/RUN.jsonl            how each checkpoint did here: see {@code OwnScores}
 *   finished/RUN/               the model of a completed job: see {@code FinishedModels}
 *   trainers/PROGRAM/           parameters on their way to a trainer's process and back
 * </pre>
 *
 * @param models where models are received
 * @param outbox where the update waits
 * @param receipts where receipts are kept
 * @param log where logs are kept
 */
public record SiteHome(Path models, Path outbox, Path receipts, Path log) {
  /** Most runs whose receipts, and whose logs, are kept. */
  private static final int MAX_RUNS = 10_000;

  /** The file that is there once a home has been made. */
  private static final String LAYOUT = "layout";

  private static final String THREADS = "threads";

  /** Homes without the file are older than the choice: all of them trained with one thread. */
  private static final int THREADS_OF_OLDER_HOMES = 1;

  /** Each layout from 3 on only added to the one before, so such a home needs only this number. */
  private static final String LAYOUT_VERSION = "tributary-site-8\n";

  /** Had no account; it is upgraded. */
  private static final String OLDER_LAYOUT = "tributary-site-2\n";

  /** Names the directories of a home, whether they are there or not. */
  public static SiteHome at(Path home) {
    return new SiteHome(
        home.resolve("models"),
        home.resolve("outbox"),
        home.resolve("receipts"),
        home.resolve("log"));
  }

  /**
   * Prepares a home, creating what is missing.
   *
   * @throws UserErrorException if it has another layout or cannot be written
   */
  public static SiteHome open(Path path) {
    SiteHome home = at(path);
    try {
      home.prepare(path);
      return home;
    } catch (IOException e) {
      throw unusable("the state directory " + path + " cannot be prepared", e);
    }
  }

  /** Where finished models are kept; made with the first. */
  public Path finished() {
    return models.resolveSibling("finished");
  }

  /** Where base models are kept; made with the first. */
  public Path bases() {
    return models.resolveSibling("bases");
  }

  /** Where the state of a job is kept. */
  public Path state(String run) {
    return models.resolveSibling("state").resolve(run);
  }

  /** Where the {@code StoredResults} of a run are kept. */
  public Path results(String run) {
    return models.resolveSibling("results").resolve(run);
  }

  /** Where the fingerprint of the records in a masked solve is kept. */
  public Path summedRecords(String run) {
    return models.resolveSibling("sums").resolve(run + ".records");
  }

  /** Where the {@code FrozenRows} of each run are kept. */
  public Path analyses() {
    return models.resolveSibling("analyses");
  }

  /** Where a job's {@code scale: site} is kept. */
  public Path scaling(String run) {
    return models.resolveSibling("scaling").resolve(run + ".json");
  }

  public Path scores() {
    return models.resolveSibling("scores");
  }

  public Path work() {
    return models.resolveSibling("work");
  }

  Path precisions() {
    return models.resolveSibling("precision");
  }

  private void prepare(Path home) throws IOException {
    DurableFiles.createOwnerOnlyDirectories(home);
    requireLayout(home);
    for (Path directory : new Path[] {models, outbox, receipts, log}) {
      DurableFiles.createOwnerOnlyDirectories(directory);
    }
    DurableFiles.syncDirectory(home);
    deleteUnfinished(models); // the outbox sees to its own
  }

  /** Deletes what a killed process left unfinished: it is of no use. */
  static void deleteUnfinished(Path directory) throws IOException {
    try (DirectoryStream<Path> unfinished =
        Files.newDirectoryStream(directory, "*" + DurableFiles.TEMPORARY_SUFFIX)) {
      for (Path file : unfinished) {
        Files.delete(file);
      }
    }
  }

  /**
   * Checks that one more run finds room in a directory.
   *
   * @param what of each run lies there
   * @param names of what counts
   * @throws IOException if it is full: an operator must move old ones away
   */
  public static void requireRoom(Path directory, String what, String names) throws IOException {
    int runs = count(directory, names);
    if (runs >= MAX_RUNS) {
      throw new IOException(
          "%s holds the %s of %s runs, the most it may: move old ones away"
              .formatted(directory, what, runs));
    }
  }

  /** The files of a directory that have such a name, the one that changed last first. */
  public static List<Path> newestFirst(Path directory, String names) throws IOException {
    Map<Path, FileTime> changed = new LinkedHashMap<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, names)) {
      for (Path file : files) {
        changed.put(file, Files.getLastModifiedTime(file));
      }
    }
    return changed.keySet().stream()
        .sorted(Comparator.<Path, FileTime>comparing(changed::get).reversed())
        .toList();
  }

  /** How many files of a directory have such a name. */
  public static int count(Path directory, String names) throws IOException {
    int files = 0;
    try (DirectoryStream<Path> all = Files.newDirectoryStream(directory, names)) {
      for (Path ignored : all) {
        files++;
      }
    }
    return files;
  }

  /**
   * Returns 16 random bytes that tell this home from every other, also from one whose site has the
   * same certificate. Made once; a home from before there were any gets them now.
   */
  public static ByteString id(Path home, RandomGenerator random) {
    Path file = home.resolve("id");
    try {
      if (!Files.exists(file) || Files.size(file) != Caller.HOME_ID_BYTES) {
        byte[] id = new byte[Caller.HOME_ID_BYTES];
        random.nextBytes(id);
        DurableFiles.writeOwnerOnly(file, id);
      }
      return ByteString.copyFrom(Files.readAllBytes(file));
    } catch (IOException e) {
      throw unusable(file + " cannot be used", e);
    }
  }

  private static UserErrorException unusable(String what, IOException cause) {
    return new UserErrorException(
        Kind.FAILED, what + " (" + cause + "): check its permissions", cause);
  }

  /**
   * How many threads the home's site trains with, changing nothing: fixed when the home is made,
   * because another number gives other bits. A site that is killed while it trains starts over, and
   * must come to the same update.
   *
   * @param home made already or not
   * @throws UserErrorException if the site's file states another number than the home was made with
   */
  public static int threads(Path home, SiteTraining training) {
    int kept;
    if (Files.exists(home.resolve(THREADS))) {
      kept = readThreads(home.resolve(THREADS));
    } else if (Files.exists(home.resolve(LAYOUT))) {
      kept = THREADS_OF_OLDER_HOMES;
    } else {
      return TrainingChoices.threadsOrAllCores(training);
    }
    if (training.threads() != null && training.threads() != kept) {
      throw new UserErrorException(
          Kind.REFUSED,
          ("training.threads is %s but state directory %s was made with %s. Another count changes floating-point rounding: set %3$s or leave it out. Between two jobs you may write the new"
                  + " number into both lines of %s")
              .formatted(training.threads(), home, kept, home.resolve(THREADS)));
    }
    return kept;
  }

  /** Keeps the number in a home that the caller holds and that is only now being made. */
  public static void keepThreads(Path home, int threads) {
    Path file = home.resolve(THREADS);
    if (!Files.exists(file) && !Files.exists(home.resolve(LAYOUT))) {
      try {
        DurableFiles.writeOwnerOnly(
            file, (threads + "\n" + threads + "\n").getBytes(StandardCharsets.UTF_8));
      } catch (IOException e) {
        throw unusable(file + " cannot be written", e);
      }
    }
  }

  private static int readThreads(Path file) {
    try {
      List<String> lines = Files.readAllLines(file, StandardCharsets.UTF_8);
      if (lines.size() != 2 || !lines.get(0).equals(lines.get(1))) {
        throw new IllegalArgumentException("its lines are " + lines);
      }
      return new SiteTraining(null, Integer.valueOf(lines.get(0))).threads();
    } catch (IOException | IllegalArgumentException e) {
      throw new UserErrorException(
          Kind.FAILED,
          ("%s is damaged (%s): it must hold the number of threads that this site trains with in"
                  + " two equal lines. Another count changes floating-point rounding. Write the number of its"
                  + " last start into both (threads=N in the client's log), or between two jobs any"
                  + " number. Do not delete the file: a state directory without it trains with one thread")
              .formatted(file, e.getMessage()),
          e);
    }
  }

  /** Whether a home has yet to get its spend file; from then on, one that is missing is lost. */
  public static boolean lacksAccount(Path home) {
    boolean usedWithoutLayout =
        Files.notExists(home.resolve(LAYOUT)) && Files.exists(at(home).receipts());
    return isNewOrOlder(home) && !usedWithoutLayout && new SpendFile(home).isUnmade();
  }

  private static boolean isNewOrOlder(Path home) {
    try {
      return Files.notExists(home.resolve(LAYOUT))
          || Files.readString(home.resolve(LAYOUT), StandardCharsets.ISO_8859_1)
              .equals(OLDER_LAYOUT);
    } catch (IOException e) {
      throw unusable("the state directory " + home + " cannot be read", e);
    }
  }

  private static void requireLayout(Path home) throws IOException {
    Path layout = home.resolve(LAYOUT);
    if (lacksAccount(home)) {
      new SpendFile(home).create();
    }
    if (isNewOrOlder(home)) {
      if (Files.isDirectory(home.resolve("privacy"))) {
        DurableFiles.syncDirectory(
            home.resolve("privacy")); // whoever made it may have failed at that
      }
      DurableFiles.writeOwnerOnly(layout, LAYOUT_VERSION.getBytes(StandardCharsets.UTF_8));
      return;
    }
    String found = Files.readString(layout, StandardCharsets.ISO_8859_1); // damage may be no UTF-8
    if (!found.matches("tributary-site-[1-9][0-9]*\n")) {
      throw new UserErrorException(
          Kind.REFUSED,
          layout
              + " is damaged, or not a site's: no version of Tributary writes what it says. If this"
              + " is the site's state directory, delete this one file and start again: it is made anew, and"
              + " the waiting update, receipts and logs stay as they are. Nothing was changed");
    }
    if (found.length() > LAYOUT_VERSION.length() || found.compareTo(LAYOUT_VERSION) > 0) {
      throw new UserErrorException(
          Kind.REFUSED,
          "the state directory %s has layout %s, newer than this program's %s: use the newer program that wrote it. Nothing was changed"
              .formatted(home, found.strip(), LAYOUT_VERSION.strip()));
    } else if (found.compareTo(OLDER_LAYOUT) < 0) {
      throw new UserErrorException(
          Kind.REFUSED,
          ("the state directory %s has layout %s but this program writes %s: choose another directory for `home`;"
                  + " nothing in this one was changed")
              .formatted(home, found.strip(), LAYOUT_VERSION.strip()));
    } else if (!found.equals(LAYOUT_VERSION)) {
      DurableFiles.writeOwnerOnly(layout, LAYOUT_VERSION.getBytes(StandardCharsets.UTF_8));
    }
  }
}
