package io.tributary.coordinator.store;

import io.netty.buffer.ByteBuf;
import io.tributary.common.algorithm.UpdateSource;
import io.tributary.common.receipts.ReceiptSigner;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.SpoolCipher;
import io.tributary.common.wire.TaskId;
import io.tributary.coordinator.job.UploadStore;
import io.tributary.coordinator.job.UploadStore.Commit;
import io.tributary.coordinator.job.UploadStore.UploadFacts;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.UploadRow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one job's updates in {@code spool/ROUND.ATTEMPT/SITE.part} until their round is published;
 * they survive restarts, committed or not. Each upload has a lane of its own on a small pool:
 * hashing and checking one site's update holds up neither the owner's thread nor another site's
 * connection.
 *
 * <pre>
 * chunks ─► {@link SpoolUpload}, {@link ValueCheck} ─► force ─► sign ─► ledger row ─► receipt
 * restart ─► committed files against their rows
 * round over ─► kept or deleted, its key ({@link RoundKeys}) destroyed
 * </pre>
 *
 * <p>This class orders the work. {@link UploadReceipts} commits, {@link SpoolExamination} finds
 * damage, and {@link SpoolDirectory} erases.
 */
public final class SpoolUploadStore implements UploadStore {
  private static final Logger LOG = LoggerFactory.getLogger(SpoolUploadStore.class);

  /** Progress is told this often per upload, however many chunks it has. */
  private static final int PROGRESS_STEPS = 16;

  /** Hears how uploads advance, on a pool thread. */
  @FunctionalInterface
  public interface Progress {
    /** An upload has advanced noticeably. */
    void advanced(SiteName site, TaskId task, long doneBytes, long totalBytes);
  }

  private record Key(SiteName site, TaskId task) {}

  private final JobRow job;
  private final Executor pool;
  private final SerialExecutor housekeeping;
  private final Executor writing; // to disk, ahead of commits: one file at a time
  private final RoundKeys keys;
  private final SpoolDirectory directory;
  private final UploadReceipts receipts;
  private final SpoolExamination examination;

  private final Layout layout;
  private final CrashPoint crash;
  private final Progress progress;
  private final Map<Key, SpoolUpload> uploads = new ConcurrentHashMap<>();
  private final Map<Long, CompletableFuture<Void>> erasing = new ConcurrentHashMap<>();
  private final AtomicLong erasures = new AtomicLong();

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
    this.pool = pool;
    this.housekeeping = new SerialExecutor(pool);
    this.writing = writing;
    this.keys = new RoundKeys(keys, job.runId(), encryption);
    this.layout = job.spec().updateLayout();
    this.crash = crash;
    this.progress = progress;
    this.directory = new SpoolDirectory(job, ledger, this.keys, spool, kept);
    this.receipts = new UploadReceipts(job, ledger, signer, clock, crash);
    this.examination =
        new SpoolExamination(job, ledger, receipts, directory, this.keys, pool, housekeeping);
  }

  SpoolUpload newUpload(SiteName site, TaskId task) {
    return new SpoolUpload(
        site,
        task,
        job,
        layout,
        directory,
        keys,
        receipts,
        new SerialExecutor(pool),
        writing,
        crash);
  }

  @Override
  public CompletableFuture<ChunkSet> open(
      SiteName site, TaskId task, Manifest manifest, Content content) {
    SpoolUpload upload = uploads.computeIfAbsent(new Key(site, task), key -> newUpload(site, task));
    return upload.lane().submit(() -> upload.open(manifest, content));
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
    SpoolUpload upload = uploads.get(new Key(site, task));
    if (upload == null) {
      return CompletableFuture.completedFuture(null);
    }
    ByteBuf chunk = data.retain();
    return upload
        .lane()
        .submit(() -> {
          long before = upload.verifiedBytes();
          if (upload.accept(index, chunk)) {
            long total = upload.manifest().totalBytes();
            long step = Math.max(1, total / PROGRESS_STEPS);
            long now = upload.verifiedBytes();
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
    SpoolUpload offered = uploads.get(new Key(site, task));
    // Without an offer since the restart the ledger may still know the update.
    SpoolUpload upload = offered == null ? newUpload(site, task) : offered;
    return upload.lane().submit(() -> upload.commit(facts));
  }

  /**
   * Fails as {@link #reopen} or {@link #discardDamaged} would, and changes nothing. They do not
   * read the files a second time afterwards.
   *
   * @param discarding whether damaged updates are to be discarded
   */
  public CompletableFuture<Void> examine(boolean discarding) {
    return examination.examine(discarding);
  }

  /**
   * {@inheritDoc}
   *
   * <p>To be called at every recovery, also without rows: it refuses a wrapping key that is not the
   * open round's, and erases what a crash left of published rounds when all else is sound.
   */
  @Override
  public CompletableFuture<Void> reopen(List<UploadRow> committed) {
    return examination
        .requireSound(committed)
        .thenCompose(nothing ->
            housekeeping.perform(() -> {
              for (int round : directory.rounds()) {
                if (round < receipts.openRound()) {
                  directory.endRound(round);
                }
              }
            }));
  }

  @Override
  public CompletableFuture<Void> verify() {
    return examination.verify(this::checksum);
  }

  private OptionalLong checksum(UploadRow row) {
    TaskId task = new TaskId(job.runId(), row.round(), row.attempt(), TaskId.Kind.TRAIN);
    SpoolUpload upload = uploads.get(new Key(row.site(), task));
    return upload == null ? OptionalLong.empty() : upload.committedChecksum();
  }

  /**
   * What {@code --discard-damaged-updates} asks for, before the job goes on: takes every committed
   * update of the open round whose file is damaged or missing out of the round, so that its site is
   * asked to train again. The files stay until the round is over.
   *
   * @return the sites; fails as {@link #reopen} does on a wrapping key that is not the round's
   */
  public CompletableFuture<List<SiteName>> discardDamaged() {
    return examination.discardDamaged();
  }

  @Override
  public UpdateSource source(SiteName site, TaskId task) {
    return () -> {
      UploadRow row =
          receipts
              .standing(site, task)
              .orElseThrow(
                  () -> new IOException("task " + task + " of " + site + " has no update"));
      SpoolCipher cipher =
          keys.forReading(task.round(), task.attempt(), site, Digest.fromHex(row.digest()));
      Path file = directory.file(task.round(), task.attempt(), site);
      return SpoolDirectory.reader(file, cipher);
    };
  }

  @Override
  public void erase(SiteName site, TaskId task) {
    quietly(
        close(uploads.remove(new Key(site, task)))
            .thenCompose(nothing ->
                housekeeping.perform(() -> directory.release(task.round(), task.attempt(), site))),
        "spool of task " + task + " of site " + site + " is not erased");
  }

  @Override
  public void roundEnded(int round) {
    quietly(
        closeAll(key -> key.task().round() == round)
            .thenCompose(nothing -> housekeeping.perform(() -> directory.endRound(round)))
            .thenRun(() -> crash.reached(CrashMoment.SPOOLS_ERASED)),
        "spools of round " + round + " of job " + job.name() + " are not erased");
  }

  /** The job has ended for good, and the ledger says so: nothing of it is spooled any more. */
  public CompletableFuture<Void> jobEnded() {
    return closeAll(key -> true)
        .thenCompose(nothing ->
            housekeeping.perform(() -> {
              for (int round : directory.rounds()) {
                directory.endRound(round);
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

  private static CompletableFuture<Void> close(SpoolUpload upload) {
    return upload == null
        ? CompletableFuture.completedFuture(null)
        : upload.lane().perform(upload::close);
  }

  /** What is not erased now is erased at the next recovery. */
  private void quietly(CompletableFuture<Void> work, String failed) {
    CompletableFuture<Void> logged =
        work.exceptionally(failure -> {
          LOG.warn("{}", failed, failure);
          return null;
        });
    long number = erasures.incrementAndGet();
    erasing.put(number, logged);
    var unused = logged.whenComplete((nothing, never) -> erasing.remove(number));
  }
}
