package io.tributary.coordinator.store;

import io.netty.buffer.ByteBuf;
import io.tributary.common.algorithm.Algorithm;
import io.tributary.common.algorithm.UpdateReader;
import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.algorithm.UpdateSource;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.masks.SummedValues;
import io.tributary.common.receipts.Pseudonyms;
import io.tributary.common.receipts.Receipt;
import io.tributary.common.receipts.ReceiptSigner;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ChunkInspector;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.ChunkSpool;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.SpoolCipher;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.coordinator.job.RemoteSum;
import io.tributary.coordinator.job.UploadStore;
import io.tributary.coordinator.job.UploadStore.Commit;
import io.tributary.coordinator.job.UploadStore.UploadFacts;
import io.tributary.coordinator.ledger.CommitResult;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.coordinator.round.UpdateReceipt;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one job's updates in {@code spool/ROUND.ATTEMPT/SITE.part} until their round is published;
 * they survive restarts, committed or not. Each upload has a lane of its own on a small pool:
 * hashing and checking one site's update holds up neither the owner's thread nor another site's
 * connection.
 *
 * <pre>
 * chunks ─► {@link Upload}, {@link ValueCheck} ─► force ─► sign ─► ledger row ─► receipt
 * restart ─► committed files against their rows
 * round over ─► kept or deleted, its key ({@link RoundKeys}) destroyed
 * </pre>
 *
 * <p>What becomes of a file when its site sends no more to it is the ledger's to decide, so that
 * doing it again after a crash does the same: what still counts stays, what was folded is kept if
 * replay is wanted, the rest is deleted.
 */
public final class SpoolUploadStore implements UploadStore {
  private static final Logger LOG = LoggerFactory.getLogger(SpoolUploadStore.class);

  /** Progress is told this often per upload, however many chunks it has. */
  private static final int PROGRESS_STEPS = 16;

  /** So much of an update is written to disk at a time while the rest arrives. */
  private static final long EARLY_BYTES = 8L << 20;

  /** Damaged updates that one message names. */
  private static final int MOST_NAMED = 8;

  /** A file is read back in pieces that stay in the processor's cache. */
  private static final int PIECE_BYTES = 128 << 10;

  private static final ThreadLocal<ByteBuffer> PIECES =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(PIECE_BYTES));

  private static final String SUFFIX = ".part";
  private static final Pattern ATTEMPT = Pattern.compile("([0-9]{1,9})\\.([0-9]{1,9})");

  private static final String ANOTHER_STANDS = "another update of this site stands for the round";

  /** Hears how uploads advance, on a pool thread. */
  @FunctionalInterface
  public interface Progress {
    /** An upload has advanced noticeably. */
    void advanced(SiteName site, TaskId task, long doneBytes, long totalBytes);
  }

  private record Key(SiteName site, TaskId task) {}

  /**
   * A committed update that cannot be folded.
   *
   * @param row of it
   * @param what is wrong, for people
   */
  record Damage(UploadRow row, String what) {
    /** In one line, for the log and for {@link #refusal}. */
    @Override
    public String toString() {
      return "site %s, round %d: %s".formatted(row.site(), row.round(), what);
    }
  }

  private final JobRow job;
  private final Ledger ledger;
  private final Executor pool;
  private final SerialExecutor housekeeping;
  private final Executor writing; // to disk, ahead of commits: one file at a time
  private final RoundKeys keys;
  private final Path spoolDirectory;
  private final Optional<Path> keptDirectory;

  private final Layout layout;
  private final ReceiptSigner signer;
  private final Pseudonyms pseudonyms;
  private final Clock clock;
  private final CrashPoint crash;
  private final Progress progress;
  private final Map<Key, Upload> uploads = new ConcurrentHashMap<>();
  private final Map<Long, CompletableFuture<Void>> erasing = new ConcurrentHashMap<>();
  private final AtomicLong erasures = new AtomicLong();
  private volatile Optional<List<Damage>> examined = Optional.empty();
  private Path prepared; // durable, and there unless another program deleted it; guarded by this

  /**
   * Makes a store; nothing on disk changes yet.
   *
   * @param spool an existing directory of its own
   * @param keys an existing directory of its own, for the rounds' wrapped keys
   * @param kept where folded updates go when their round is published; nothing: they are erased
   * @param job whose updates
   * @param pool where disk work is done
   */
  public SpoolUploadStore(
      Path spool,
      Path keys,
      Optional<Path> kept,
      JobRow job,
      Ledger ledger,
      ReceiptSigner signer,
      Clock clock,
      SpoolEncryption encryption,
      Executor pool,
      CrashPoint crash,
      Progress progress) {
    this(
        spool,
        keys,
        kept,
        job,
        ledger,
        signer,
        clock,
        encryption,
        pool,
        new SerialExecutor(pool),
        crash,
        progress);
  }

  /** For tests: with an executor of its own for what is written to disk ahead of commits. */
  SpoolUploadStore(
      Path spool,
      Path keys,
      Optional<Path> kept,
      JobRow job,
      Ledger ledger,
      ReceiptSigner signer,
      Clock clock,
      SpoolEncryption encryption,
      Executor pool,
      Executor writing,
      CrashPoint crash,
      Progress progress) {
    this.job = job;
    this.ledger = ledger;
    this.pool = pool;
    this.housekeeping = new SerialExecutor(pool);
    this.writing = writing;
    this.keys = new RoundKeys(keys, job.runId(), encryption);
    this.spoolDirectory = spool;
    this.keptDirectory = kept;
    this.layout = job.spec().updateLayout();
    this.signer = signer;
    this.pseudonyms = new Pseudonyms(job.pseudonymKey());
    this.clock = clock;
    this.crash = crash;
    this.progress = progress;
  }

  @Override
  public CompletableFuture<ChunkSet> open(SiteName site, TaskId task, Manifest manifest) {
    Upload upload = uploads.computeIfAbsent(new Key(site, task), key -> new Upload(site, task));
    return upload.lane.submit(() -> upload.open(manifest));
  }

  /**
   * Takes a chunk, in the order of calls; a chunk of an upload that is not open is ignored.
   *
   * @param data retained until the work is done
   * @return fails with {@link io.tributary.common.wire.ProtocolException} when the site sent
   *     something else than it offered, with {@link IOException} when the disk fails: then the
   *     upload is closed, later chunks are ignored, and the site may offer it again and go on
   */
  public CompletableFuture<Void> chunk(SiteName site, TaskId task, int index, ByteBuf data) {
    Upload upload = uploads.get(new Key(site, task));
    if (upload == null) {
      return CompletableFuture.completedFuture(null);
    }
    ByteBuf chunk = data.retain();
    return upload
        .lane
        .submit(
            () -> {
              long before = upload.verifiedBytes;
              if (upload.accept(index, chunk)) {
                long total = upload.manifest.totalBytes();
                long step = Math.max(1, total / PROGRESS_STEPS);
                long now = upload.verifiedBytes;
                if (before / step != now / step || now == total) {
                  progress.advanced(site, task, now, total);
                }
              }
              return (Void) null;
            })
        .whenComplete((nothing, failure) -> chunk.release());
  }

  @Override
  public CompletableFuture<Commit> commit(SiteName site, TaskId task, UploadFacts facts) {
    Upload offered = uploads.get(new Key(site, task));
    // Without an offer since the restart the ledger may still know the update.
    Upload upload = offered == null ? new Upload(site, task) : offered;
    return upload.lane.submit(() -> upload.commit(facts));
  }

  /**
   * Fails as {@link #reopen} or {@link #discardDamaged} would, and changes nothing. They do not
   * read the files a second time afterwards.
   *
   * @param discarding whether damaged updates are to be discarded
   */
  public CompletableFuture<Void> examine(boolean discarding) {
    return damages(committed(), !discarding)
        .thenAccept(
            damages -> {
              if (!discarding) {
                requireNone(damages);
              }
              examined = Optional.of(damages);
            });
  }

  /**
   * {@inheritDoc}
   *
   * <p>To be called at every recovery, also without rows: it refuses a wrapping key that is not the
   * open round's, and erases what a crash left of published rounds when all else is sound.
   */
  @Override
  public CompletableFuture<Void> reopen(List<UploadRow> committed) {
    return damages(committed, true)
        .thenAccept(this::requireNone)
        .thenCompose(
            nothing ->
                housekeeping.perform(
                    () -> {
                      for (int round : rounds()) {
                        if (round < openRound()) {
                          endRound(round);
                        }
                      }
                    }));
  }

  @Override
  public CompletableFuture<Void> verify() {
    return check(committed(), this::isAsItCame).thenAccept(this::requireNone);
  }

  /**
   * Whether a file has the checksum that its chunks had when they matched their digests. That finds
   * a flipped bit at a small part of the price of SHA-256. False also where it is not known.
   */
  private boolean isAsItCame(UploadRow row) {
    TaskId task = new TaskId(job.runId(), row.round(), row.attempt(), TaskId.Kind.TRAIN);
    Upload upload = uploads.get(new Key(row.site(), task));
    if (upload == null || upload.committedChecksum.isEmpty()) {
      return false;
    }
    Path file = file(row.round(), row.attempt(), row.site());
    ByteBuffer piece = PIECES.get();
    try (FileChannel channel = FileChannel.open(file)) {
      SpoolCipher cipher =
          keys.forReading(row.round(), row.attempt(), row.site(), Digest.fromHex(row.digest()));
      long sum = 0;
      for (long chunk = 0; chunk < row.totalBytes(); chunk += row.chunkBytes()) {
        long end = Math.min(row.totalBytes(), chunk + row.chunkBytes());
        CRC32C crc = new CRC32C();
        for (long at = chunk; at < end; at += PIECE_BYTES) {
          piece.clear().limit((int) Math.min(PIECE_BYTES, end - at));
          DurableFiles.readFully(channel, at, piece, file);
          cipher.apply(at, piece.flip());
          crc.update(piece);
        }
        sum += checksum(chunk, crc);
      }
      return channel.size() == row.totalBytes() && sum == upload.committedChecksum.getAsLong();
    } catch (IOException | UserErrorException e) {
      return false; // hashing it says what is wrong
    }
  }

  /** One chunk's part of a file's checksum. The parts add up to the same in any order. */
  private static long checksum(long offset, CRC32C crc) {
    return crc.getValue() * (2 * offset + 1);
  }

  private void requireNone(List<Damage> damages) {
    if (!damages.isEmpty()) {
      throw refusal(damages);
    }
  }

  /** Of these updates, after the keys: without them every update would look damaged. */
  private CompletableFuture<List<Damage>> damages(List<UploadRow> committed, boolean keysNeeded) {
    if (examined.isPresent()) {
      return CompletableFuture.completedFuture(
          examined.get().stream().filter(damage -> committed.contains(damage.row())).toList());
    }
    return housekeeping
        .perform(
            () -> {
              SortedSet<Integer> rounds = new TreeSet<>(keys.rounds().tailSet(openRound()));
              if (keysNeeded) {
                committed.forEach(row -> rounds.add(row.round()));
              }
              for (int round : rounds) {
                keys.requireReadable(round);
              }
            })
        .thenCompose(nothing -> check(committed, row -> false));
  }

  private int openRound() {
    return ledger.head(job.runId()).map(ModelRow::round).orElse(0) + 1;
  }

  private List<UploadRow> committed() {
    return ledger.uploads(job.runId(), openRound()).stream()
        .filter(row -> row.state() == UploadRow.State.COMMITTED)
        .toList();
  }

  /**
   * What {@code --discard-damaged-updates} asks for, before the job goes on: takes every committed
   * update of the open round whose file is damaged or missing out of the round, so that its site is
   * asked to train again. The files stay until the round is over.
   *
   * @return the sites; fails as {@link #reopen} does on a wrapping key that is not the round's
   */
  public CompletableFuture<List<SiteName>> discardDamaged() {
    int round = openRound();
    return damages(committed(), false)
        .thenApply(
            damages -> {
              List<SiteName> sites = new ArrayList<>();
              for (Damage damage : damages) {
                SiteName site = damage.row().site();
                LOG.warn(
                    "job={} an accepted update is discarded, its site is asked again: {}",
                    job.name(),
                    damage);
                ledger.discardUpload(
                    job.runId(),
                    round,
                    site,
                    "the accepted update was damaged on the coordinator's disk and its operator"
                        + " discarded it");
                sites.add(site);
              }
              return sites;
            });
  }

  @Override
  public UpdateSource source(SiteName site, TaskId task) {
    return () -> {
      UploadRow row =
          standing(site, task)
              .orElseThrow(
                  () -> new IOException("task " + task + " of " + site + " has no update"));
      SpoolCipher cipher =
          keys.forReading(task.round(), task.attempt(), site, Digest.fromHex(row.digest()));
      Path file = file(task.round(), task.attempt(), site);
      return reader(file, cipher);
    };
  }

  @Override
  public void erase(SiteName site, TaskId task) {
    quietly(
        close(uploads.remove(new Key(site, task)))
            .thenCompose(
                nothing -> housekeeping.perform(() -> release(task.round(), task.attempt(), site))),
        "spool of task " + task + " of site " + site + " is not erased");
  }

  @Override
  public void roundEnded(int round) {
    quietly(
        closeAll(key -> key.task().round() == round)
            .thenCompose(nothing -> housekeeping.perform(() -> endRound(round)))
            .thenRun(() -> crash.reached(CrashMoment.SPOOLS_ERASED)),
        "spools of round " + round + " of job " + job.name() + " are not erased");
  }

  /** The job has ended for good, and the ledger says so: nothing of it is spooled any more. */
  public CompletableFuture<Void> jobEnded() {
    return closeAll(key -> true)
        .thenCompose(
            nothing ->
                housekeeping.perform(
                    () -> {
                      for (int round : rounds()) {
                        endRound(round);
                      }
                    }));
  }

  /** Closes every file and forgets the keys; completes when all work that was asked for is done. */
  public CompletableFuture<Void> close() {
    return closeAll(key -> true).thenCompose(nothing -> housekeeping.perform(keys::close));
  }

  /** Closes uploads; completes after them and after all erasing that was asked for before. */
  private CompletableFuture<Void> closeAll(Predicate<Key> which) {
    List<CompletableFuture<Void>> closing = new ArrayList<>(erasing.values());
    for (Key key : List.copyOf(uploads.keySet())) {
      if (which.test(key)) {
        closing.add(close(uploads.remove(key)));
      }
    }
    return CompletableFuture.allOf(closing.toArray(CompletableFuture[]::new));
  }

  private static CompletableFuture<Void> close(Upload upload) {
    return upload == null
        ? CompletableFuture.completedFuture(null)
        : upload.lane.perform(upload::close);
  }

  /** What is not erased now is erased at the next recovery. */
  private void quietly(CompletableFuture<Void> work, String failed) {
    CompletableFuture<Void> logged =
        work.exceptionally(
            failure -> {
              LOG.warn("{}", failed, failure);
              return null;
            });
    long number = erasures.incrementAndGet();
    erasing.put(number, logged);
    var unused = logged.whenComplete((nothing, never) -> erasing.remove(number));
  }

  // ---- after a restart: whether every committed update is still what its receipt says ----

  /**
   * Hashes each row's file; completes with those that are damaged, in the order of the rows.
   *
   * @param sound tells which files need no hashing
   */
  private CompletableFuture<List<Damage>> check(List<UploadRow> rows, Predicate<UploadRow> sound) {
    List<CompletableFuture<Optional<Damage>>> checks = new ArrayList<>();
    for (UploadRow row : rows) {
      checks.add(
          CompletableFuture.supplyAsync(
              () -> sound.test(row) ? Optional.<Damage>empty() : checkOne(row), pool));
    }
    return CompletableFuture.allOf(checks.toArray(CompletableFuture[]::new))
        .thenApply(nothing -> checks.stream().flatMap(check -> check.join().stream()).toList());
  }

  private Optional<Damage> checkOne(UploadRow row) {
    Path file = file(row.round(), row.attempt(), row.site());
    try {
      if (!Files.exists(file)) {
        return damage(row, file, "is missing");
      }
      if (Files.size(file) != row.totalBytes()) {
        return damage(row, file, "has " + Files.size(file) + " bytes but had " + row.totalBytes());
      }
      Digest expected = Digest.fromHex(row.digest());
      SpoolCipher cipher = keys.forReading(row.round(), row.attempt(), row.site(), expected);
      Digest actual = Manifest.of(file, row.chunkBytes(), cipher).digest();
      return actual.equals(expected)
          ? Optional.empty()
          : damage(row, file, "has digest " + actual + " but its receipt says " + expected);
    } catch (UserErrorException e) {
      return damage(row, file, "cannot be deciphered: " + e.getMessage());
    } catch (IOException e) {
      return damage(row, file, "cannot be read (" + OneLine.of(e) + ")");
    }
  }

  private static Optional<Damage> damage(UploadRow row, Path file, String what) {
    return Optional.of(new Damage(row, file + " " + what));
  }

  /** Says what is damaged and what is safe. */
  private UserErrorException refusal(List<Damage> damages) {
    String named =
        damages.stream().limit(MOST_NAMED).map(Damage::toString).collect(Collectors.joining("; "));
    int more = damages.size() - MOST_NAMED;
    return new UserErrorException(
        Kind.REFUSED,
        "job "
            + job.name()
            + " cannot go on: updates that were accepted are damaged ("
            + named
            + (more > 0 ? "; and " + more + " more" : "")
            + "). Nothing was deleted. Put the file back from a backup and start again, or start"
            + " with --discard-damaged-updates: then the site is asked to train again and the log"
            + " says why"
            + (job.spec().masksUpdates()
                ? ". BUT this job uses secure aggregation: if its round has closed, discarding fails the job"
                : ""));
  }

  // ---- the directory, ROUND.ATTEMPT/SITE.part ----

  Path file(int round, int attempt, SiteName site) {
    return spoolDirectory.resolve(round + "." + attempt).resolve(site + SUFFIX);
  }

  /** Where a folded update stands for replay. */
  static Path keptFile(Path kept, int round, SiteName site) {
    return keptRound(kept, round).resolve(site + SUFFIX);
  }

  static Path keptRound(Path kept, int round) {
    return kept.resolve(Integer.toString(round));
  }

  /**
   * Makes room for an attempt's spools, durably also if whoever made it was killed then. The disk
   * is asked once an attempt, not by each of its sites.
   */
  synchronized void prepare(int round, int attempt) throws IOException {
    Path directory = spoolDirectory.resolve(round + "." + attempt);
    if (!directory.equals(prepared) || !Files.isDirectory(directory)) {
      DurableFiles.createOwnerOnlyDirectories(directory);
      prepared = directory;
    }
  }

  /** Deletes or keeps one file, as its row says. Harmless when there is none. */
  void release(int round, int attempt, SiteName site) throws IOException {
    Path file = file(round, attempt, site);
    boolean unusedReleased = release(file, round, attempt, site);
    if (Files.isDirectory(file.getParent())) {
      DurableFiles.syncDirectory(file.getParent());
    }
    deleteIfEmpty(file.getParent());
  }

  /** Whoever calls it makes the directory durable afterwards: once for all files of it. */
  private boolean release(Path file, int round, int attempt, SiteName site) throws IOException {
    Optional<UploadRow> row =
        ledger.upload(job.runId(), round, site).filter(upload -> upload.attempt() == attempt);
    UploadRow.State state = row.map(UploadRow::state).orElse(UploadRow.State.LATE);
    if (state == UploadRow.State.COMMITTED) {
      LOG.warn("{} stays: the ledger still counts on it", file);
      return false;
    }
    if (state == UploadRow.State.FOLDED && keptDirectory.isPresent()) {
      keep(file, round, site);
    } else {
      boolean unusedExisted = Files.deleteIfExists(file);
    }
    return true;
  }

  private void keep(Path file, int round, SiteName site) throws IOException {
    Path target = keptFile(keptDirectory.get(), round, site);
    DurableFiles.createOwnerOnlyDirectories(target.getParent());
    DurableFiles.syncDirectory(keptDirectory.get());
    DurableFiles.syncDirectory(keptDirectory.get().toAbsolutePath().getParent());
    try {
      Files.move(file, target, StandardCopyOption.ATOMIC_MOVE);
    } catch (NoSuchFileException e) {
      return; // kept before a crash
    }
    DurableFiles.syncDirectory(target.getParent());
    DurableFiles.syncDirectory(file.getParent());
  }

  /** Releases every file of a round, and destroys (or keeps) its key. */
  void endRound(int round) throws IOException {
    boolean allReleased = true;
    for (Path directory : attempts()) {
      Matcher name = ATTEMPT.matcher(directory.getFileName().toString());
      if (name.matches() && Integer.parseInt(name.group(1)) == round) {
        allReleased &= releaseAll(directory, round, Integer.parseInt(name.group(2)));
        DurableFiles.syncDirectory(directory);
        deleteIfEmpty(directory);
      }
    }
    if (!allReleased) {
      return;
    }
    if (keptDirectory.isPresent() && Files.isDirectory(keptRound(keptDirectory.get(), round))) {
      keys.keep(round, keptRound(keptDirectory.get(), round));
      // Whoever moved something there may have been killed before it was durable.
      DurableFiles.syncDirectory(keptRound(keptDirectory.get(), round));
    } else {
      keys.destroy(round);
    }
  }

  private boolean releaseAll(Path directory, int round, int attempt) throws IOException {
    boolean allReleased = true;
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        String name = file.getFileName().toString();
        if (name.endsWith(SUFFIX)) { // anything else is none of ours
          SiteName site = new SiteName(name.substring(0, name.length() - SUFFIX.length()));
          allReleased &= release(file, round, attempt, site);
        }
      }
    }
    return allReleased;
  }

  /** Rounds of which there is a spool or a key. */
  SortedSet<Integer> rounds() throws IOException {
    SortedSet<Integer> rounds = new TreeSet<>(keys.rounds());
    rounds.addAll(keys.unnamedRounds());
    for (Path directory : attempts()) {
      Matcher name = ATTEMPT.matcher(directory.getFileName().toString());
      if (name.matches()) {
        rounds.add(Integer.parseInt(name.group(1)));
      }
    }
    return rounds;
  }

  private List<Path> attempts() throws IOException {
    try (Stream<Path> directories = Files.list(spoolDirectory)) {
      return directories.filter(Files::isDirectory).toList();
    } catch (NoSuchFileException e) {
      return List.of();
    }
  }

  private synchronized void deleteIfEmpty(Path directory) throws IOException {
    try {
      if (Files.deleteIfExists(directory)) {
        prepared = null; // whoever makes it again makes it durable again
        DurableFiles.syncDirectory(spoolDirectory);
      }
    } catch (DirectoryNotEmptyException e) {
      LOG.debug("{} has other updates", directory);
    }
  }

  /** Reads an update's content through its cipher. */
  static UpdateReader reader(Path file, SpoolCipher cipher) throws IOException {
    UpdateReader enciphered = UpdateSource.file(file).open();
    return new UpdateReader() {
      @Override
      public void read(long offsetBytes, ByteBuffer into) throws IOException {
        int start = into.position();
        enciphered.read(offsetBytes, into);
        cipher.apply(offsetBytes, into.duplicate().flip().position(start));
      }

      @Override
      public void close() throws IOException {
        enciphered.close();
      }
    };
  }

  // ---- rows and receipts ----

  /** The update that stands for a task, if it was committed, in this process or before. */
  private Optional<UploadRow> standing(SiteName site, TaskId task) {
    return ledger
        .upload(job.runId(), task.round(), site)
        .filter(row -> row.attempt() == task.attempt())
        .filter(
            row ->
                row.state() == UploadRow.State.COMMITTED || row.state() == UploadRow.State.FOLDED);
  }

  /** What to answer to a commit of an update whose task has one already. */
  private static Commit again(UploadRow row, UploadFacts facts) {
    return isSame(row, facts) ? durable(row) : new Commit.Closed(ANOTHER_STANDS);
  }

  private static boolean isSame(UploadRow row, UploadFacts facts) {
    return row.digest().equals(facts.manifest().digest().hex()) && row.weight() == facts.weight();
  }

  /**
   * The site has the receipt of an update that was discarded here. When it sends the same one
   * again, that promise is kept, and no second one is made.
   */
  private Optional<SignedStatement> promised(SiteName site, TaskId task, UploadFacts facts) {
    return ledger
        .upload(job.runId(), task.round(), site)
        .filter(row -> row.attempt() == task.attempt() && isSame(row, facts))
        .map(UploadRow::receipt);
  }

  /**
   * Commits an update whose spool is forced. The receipt is signed first and stands in the row, so
   * whatever was ever sent is the receipt of the row; one that a crash kept out of the ledger was
   * never sent.
   */
  private Commit settle(SiteName site, TaskId task, UploadFacts facts) {
    Digest digest = facts.manifest().digest();
    SignedStatement receipt =
        promised(site, task, facts)
            .orElseGet(
                () ->
                    signer.sign(
                        new Receipt(
                            task,
                            site,
                            pseudonyms.of(site),
                            digest,
                            facts.weight(),
                            Digest.fromHex(facts.baseDigest()),
                            clock.instant())));
    CommitResult result =
        ledger.commitUpload(
            new UploadRow(
                job.runId(),
                task.round(),
                site,
                task.attempt(),
                digest.hex(),
                facts.manifest().totalBytes(),
                facts.manifest().chunkBytes(),
                facts.weight(),
                facts.metrics(),
                UploadRow.State.COMMITTED,
                "",
                receipt));
    if (result instanceof CommitResult.Committed committed) {
      crash.reached(CrashMoment.UPLOAD_COMMITTED);
      return durable(committed.row()); // an earlier commit's receipt, if there was one
    }
    return result instanceof CommitResult.Closed closed
        ? new Commit.Closed(closed.reason())
        : new Commit.Closed(ANOTHER_STANDS);
  }

  private static Commit durable(UploadRow row) {
    return new Commit.Durable(new UpdateReceipt(row.digest(), row.weight(), row.receipt()));
  }

  /**
   * One site's update on its way to disk. Confined to its lane.
   *
   * <p>Whether it is committed is only ever asked of the ledger. After an error of the disk the
   * file is closed: the next open hashes it again, so a write that was cut in the middle counts for
   * nothing.
   */
  final class Upload {
    private final SiteName site;
    private final TaskId task;
    private final SerialExecutor lane = new SerialExecutor(pool);
    private final AtomicBoolean forcing = new AtomicBoolean(); // early, and has not begun
    private ChunkSpool spool; // null: not open
    private ValueCheck checked; // of what the spool has
    private long checksum; // of the same
    private volatile OptionalLong committedChecksum = OptionalLong.empty(); // for any thread
    private Manifest manifest;
    private long verifiedBytes;
    private Optional<Commit> refused = Optional.empty();

    Upload(SiteName site, TaskId task) {
      this.site = site;
      this.task = task;
    }

    /** Prepares for a manifest, or goes on with it. */
    ChunkSet open(Manifest offered) throws IOException {
      Optional<UploadRow> standing = standing(site, task);
      if (standing.isPresent() || refused.isPresent()) {
        String had = standing.map(UploadRow::digest).orElseGet(() -> manifest.digest().hex());
        if (!offered.digest().hex().equals(had)) {
          throw new IOException("another update of this task was settled before");
        }
        return ChunkSet.none(offered.chunkCount());
      }
      if (spool == null || !offered.equals(manifest)) {
        close();
        spool = openSpool(offered);
        manifest = offered;
        verifiedBytes = offered.totalBytes() - bytesOf(spool.lacking());
      }
      return spool.lacking();
    }

    private ChunkSpool openSpool(Manifest offered) throws IOException {
      Path file = file(task.round(), task.attempt(), site);
      SpoolCipher cipher;
      try {
        cipher = keys.forWriting(task.round(), task.attempt(), site, offered.digest());
      } catch (UserErrorException e) {
        throw new IOException(e.getMessage(), e); // its operator's matter, not the site's
      }
      UpdateRules rules = job.spec().update();
      checked = new ValueCheck(layout, rules.maxAbs(), rules.encoding());
      // Masked values are checked as a sum, and a ticket has none.
      ChunkInspector values =
          SummedValues.areSentIn(job.spec()) || offered.totalBytes() == RemoteSum.TICKET_BYTES
              ? ChunkInspector.NONE
              : checked;
      checksum = 0;
      ChunkInspector inspector =
          (offset, content) -> {
            CRC32C crc = new CRC32C();
            crc.update(content.duplicate());
            checksum += checksum(offset, crc);
            values.inspect(offset, content);
          };
      prepare(task.round(), task.attempt());
      try {
        return ChunkSpool.open(file, offered, cipher, inspector);
      } catch (NoSuchFileException e) { // the last other update was erased, its directory with it
        prepare(task.round(), task.attempt());
        return ChunkSpool.open(file, offered, cipher, inspector);
      }
    }

    private long bytesOf(ChunkSet chunks) {
      long bytes = 0;
      for (int i = chunks.next(0); i >= 0; i = chunks.next(i + 1)) {
        bytes += manifest.chunkLength(i);
      }
      return bytes;
    }

    /**
     * Takes a chunk.
     *
     * @return whether it was new
     * @throws ProtocolException when it is not what the manifest says
     */
    boolean accept(int index, ByteBuf data) throws IOException {
      if (spool == null) {
        return false; // not opened, or settled: a chunk too many
      }
      try {
        if (spool.accept(index, data) == ChunkSpool.Result.DUPLICATE) {
          return false;
        }
      } catch (IOException e) {
        closeAfter(e);
        throw e;
      }
      long before = verifiedBytes;
      verifiedBytes += manifest.chunkLength(index);
      if (before / EARLY_BYTES != verifiedBytes / EARLY_BYTES) {
        forceEarly(spool);
      }
      crash.reached(CrashMoment.CHUNK_SPOOLED);
      return true;
    }

    /** At most one of an upload waits: on a slow disk, the next writes what this one would have. */
    private void forceEarly(ChunkSpool filling) {
      if (forcing.compareAndSet(false, true)) {
        try {
          writing.execute(
              () -> {
                forcing.set(false);
                filling.forceEarly();
              });
        } catch (RejectedExecutionException e) {
          LOG.debug("the coordinator is closing: spools are not written ahead any more");
        }
      }
    }

    /** Checks and settles; the same answer when asked again, also by another process. */
    Commit commit(UploadFacts facts) throws IOException {
      Optional<UploadRow> standing = standing(site, task);
      if (standing.isPresent()) {
        return again(standing.get(), facts);
      }
      if (refused.isPresent()) {
        return refused.get();
      }
      if (spool == null || !manifest.equals(facts.manifest())) {
        throw new IOException("the upload was not opened");
      }
      if (!spool.complete()) {
        return new Commit.Incomplete(spool.lacking());
      }
      Optional<String> violation =
          checked
              .violation()
              .or(
                  () ->
                      job.spec().needs(Algorithm.Need.NOTE)
                          ? job.spec().algorithmUsed().objection(checked.note(), task.round())
                          : Optional.empty());
      if (violation.isPresent()) {
        refused = Optional.of(new Commit.Refused(violation.get()));
        close();
        release(task.round(), task.attempt(), site);
        return refused.get();
      }
      crash.reached(CrashMoment.UPDATE_CHECKED);
      force();
      crash.reached(CrashMoment.SPOOL_FORCED);
      Commit commit = settle(site, task, facts);
      if (commit instanceof Commit.Durable durable
          && durable.receipt().updateDigest().equals(manifest.digest().hex())) {
        committedChecksum = OptionalLong.of(checksum);
      }
      close();
      return commit;
    }

    /**
     * After a failed fsync the pages may read back as if they were on disk, and the next fsync may
     * succeed without having written them: the file goes, and every chunk is taken again.
     */
    private void force() throws IOException {
      try {
        spool.force();
      } catch (IOException e) {
        closeAfter(e);
        release(task.round(), task.attempt(), site);
        throw e;
      }
    }

    private void closeAfter(IOException failure) {
      try {
        close();
      } catch (IOException e) {
        failure.addSuppressed(e);
      }
    }

    /** Closes the file; it stays. */
    void close() throws IOException {
      if (spool != null) {
        ChunkSpool closing = spool;
        spool = null;
        closing.close();
      }
    }
  }
}
