package io.tributary.coordinator.ledger;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.receipts.StatementBodies;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.coordinator.ledger.AttemptRow.Phase;
import io.tributary.coordinator.ledger.Promises.Promise;
import io.tributary.coordinator.ledger.UploadRow.State;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link Ledger} in one SQLite file: write-ahead log, forced at every commit.
 *
 * <pre>
 * SqliteLedger ─ {@link OrderRules}, inside each method's one transaction
 *   ├─ {@link LedgerFile}    opens: checks ({@link WriteAheadLog}), schema, switches, permissions
 *   ├─ {@link Promises}    forced after the commit of what sites are told
 *   ├─ {@link Statements}    of the one connection, which is used under one lock
 *   ├─ JobTable, AttemptTable, UploadTable, LogTable, StudyTable    SQL
 *   └─ {@link LedgerFailures}    what people are told
 * </pre>
 *
 * <p>After damage or a disk's failure nothing more is read or written: what is in SQLite's cache
 * and what is on the disk may differ, and only a new start looks at the disk.
 *
 * <p>Tables may remember rows from one transaction to the next, because no other process writes.
 * When a transaction is not committed, all that was remembered is forgotten, whoever's it is: so
 * nothing that was rolled back is ever taken for true. A ledger that is only read forgets after
 * every transaction: there, another process does write.
 */
public final class SqliteLedger implements Ledger {
  private static final Logger LOG = LoggerFactory.getLogger(SqliteLedger.class);

  private static final Set<Phase> OPEN = Set.of(Phase.OPEN);
  private static final Set<Phase> OPEN_OR_CLOSED = Set.of(Phase.OPEN, Phase.CLOSED);

  /** Fair, so that the rounds' owner waits for those before it and not for a thousand uploads. */
  private final ReentrantLock lock = new ReentrantLock(true);

  private final Path path;
  private final LedgerFile file;
  private final Statements statements; // like the tables, used only in transactions
  final JobTable jobs;
  private final AttemptTable attempts;
  final UploadTable uploads;
  private final LogTable log;
  private final StudyTable studies;

  @GuardedBy("lock")
  private Connection connection;

  @GuardedBy("lock")
  private boolean readOnly = true;

  @GuardedBy("lock")
  private boolean closed;

  @GuardedBy("lock")
  private LedgerException broken;

  private Promise promise; // as of the open transaction, so used only in one
  private Optional<Promises> promises = Optional.empty(); // none while it is only read

  private SqliteLedger(Path path, LedgerFile file, Connection connection) {
    this.path = path;
    this.file = file;
    this.connection = connection;
    this.statements = new Statements(connection);
    this.jobs = new JobTable(statements);
    this.attempts = new AttemptTable(statements);
    this.uploads = new UploadTable(statements);
    this.log = new LogTable(statements);
    this.studies = new StudyTable(statements);
  }

  /**
   * Opens a ledger for the one process that holds the home, making it if it is missing; it and the
   * files beside it are readable by their owner only. See {@link #examine} and {@link
   * #beginWriting}.
   *
   * @param file usually {@code ledger.db}; SQLite puts {@code -wal} and {@code -shm} beside it
   * @param nativeDirectory of the home, for the driver's native library; see {@link NativeSqlite}
   * @throws io.tributary.common.config.UserErrorException of kind REFUSED when the file is not a
   *     ledger, damaged, or of a newer schema; FAILED when it cannot be read or written
   */
  public static SqliteLedger open(Path file, Path nativeDirectory) {
    NativeSqlite.load(nativeDirectory);
    return open(file, Schema.CURRENT, LedgerFile.MAX_PAGES);
  }

  /** For tests: a schema of its own, or a disk that is full early. */
  static SqliteLedger open(Path file, Schema schema, int maxPages) {
    SqliteLedger ledger = examine(file, schema);
    ledger.beginWriting(maxPages);
    return ledger;
  }

  /**
   * The first half of {@link #open}: everything that can be wrong with a ledger is found here, and
   * nothing is changed, so that the rest of the home can be examined as well before anything is.
   * Until {@link #beginWriting}, writing methods throw IllegalStateException.
   */
  public static SqliteLedger examine(Path file, Path nativeDirectory) {
    NativeSqlite.load(nativeDirectory);
    return examine(file, Schema.CURRENT);
  }

  private static SqliteLedger examine(Path path, Schema schema) {
    LedgerFile file = new LedgerFile(path, schema);
    SqliteLedger ledger = new SqliteLedger(path, file, file.openForExamination());
    try {
      ledger.closeUnless(() -> {
        ledger.requirePromised(file.promised());
        ledger.readThrough(file.isReadThrough());
      });
      return ledger;
    } catch (LedgerException e) {
      throw new UserErrorException(UserErrorException.Kind.REFUSED, e.getMessage(), e);
    }
  }

  /** The second half of {@link #open}. */
  public void beginWriting() {
    beginWriting(LedgerFile.MAX_PAGES);
  }

  private void beginWriting(int maxPages) {
    closeUnless(() -> {
      connectForWriting(maxPages);
      promises = Optional.of(file.promising(read(this::holding)));
    });
  }

  /** Closes the connection that could only read, and goes on with one that may write. */
  private void connectForWriting(int maxPages) {
    lock.lock();
    try {
      statements.close();
      connection.close();
      connection = file.openForWriting(maxPages);
      statements.use(connection);
      readOnly = false;
    } catch (SQLException e) {
      throw failed(e);
    } finally {
      lock.unlock();
    }
  }

  /** Closes the ledger if a step of opening fails. */
  private void closeUnless(Runnable opened) {
    boolean done = false;
    try {
      opened.run();
      done = true;
    } finally {
      if (!done) {
        close();
      }
    }
  }

  private void requirePromised(Optional<Promise> promised) {
    promised.ifPresent(told -> {
      Promise there = read(this::holding);
      if (there.updates() < told.updates()
          || there.entries() < told.entries()
          || !read(() -> log.holds(told))) {
        throw file.promiseBroken(told, there);
      }
    });
  }

  /** What can be promised now; in a transaction. */
  private Promise holding() {
    if (promise == null) {
      promise = log.promise(uploads.count());
    }
    return promise;
  }

  /**
   * Reads rows, so that each is compared with its checksum: all that can be asked for, or what the
   * next round rests on.
   */
  private void readThrough(boolean all) {
    for (JobRow job : jobs()) {
      String id = job.runId();
      int open = models(id).size(); // the round after the newest model
      for (int round = all ? 0 : Math.max(0, open - 1); round <= open; round++) {
        Object unused = List.of(attempt(id, round), uploads(id, round), log(id, round, 1));
        if (job.spec().masksUpdates()) {
          for (MaskRow.Kind kind : MaskRow.Kind.values()) {
            Object unusedMasks = masks(id, round, kind);
          }
        }
      }
      Object unusedRest = List.of(records(id), answers(id), submitter(id));
    }
  }

  /**
   * Opens a ledger for commands that only look, also while a coordinator works with it; writing
   * methods throw IllegalStateException.
   *
   * @throws io.tributary.common.config.UserErrorException as in {@link #open(Path, Path)}; FAILED
   *     also when there is none
   */
  public static SqliteLedger readOnly(Path file) {
    NativeSqlite.loadFromTemporaryDirectory();
    LedgerFile ledgerFile = new LedgerFile(file, Schema.CURRENT);
    Optional<Promise> promised = ledgerFile.promised(); // before the rows, which may grow
    SqliteLedger ledger = new SqliteLedger(file, ledgerFile, ledgerFile.openForReading());
    ledger.closeUnless(() -> ledger.requirePromised(promised));
    return ledger;
  }

  @Override
  public boolean addJob(JobRow job) {
    OrderRules.requireQueued(job);
    return write(() -> {
      if (jobs.named(job.name()).isPresent()) {
        return false;
      }
      OrderRules.requireNewRunId(found(job.runId()), job);
      jobs.insert(job);
      return true;
    });
  }

  @Override
  public List<JobRow> jobs() {
    return read(jobs::all);
  }

  @Override
  public List<JobRow> jobs(Set<JobState> states, int most) {
    return read(() -> jobs.newest(states, most));
  }

  @Override
  public int countJobs(Set<JobState> states) {
    return read(() -> jobs.count(states));
  }

  @Override
  public Optional<JobRow> job(String runId) {
    return read(() -> found(runId));
  }

  @Override
  public Optional<JobRow> jobNamed(String name) {
    return read(() -> jobs.named(name).map(JobTable.Stored::row));
  }

  @Override
  public void replaceJob(String runId, JobSpec spec) {
    writeTo(
        runId,
        job -> {
          OrderRules.requireNoModel(log.head(job));
          jobs.replace(jobs.find(runId).orElseThrow(), spec);
        });
  }

  @Override
  public void setJobState(String runId, JobState state, String reason) {
    writeTo(runId, job -> move(runId, job, state, reason));
  }

  private void move(String runId, long job, JobState state, String reason) {
    jobs.move(jobs.find(runId).orElseThrow(), state, reason);
    if (state.isEnded()) {
      // Those of earlier rounds were settled with them.
      int round = log.head(job).map(ModelRow::round).orElse(0) + 1;
      settleAllBut(Set.of(), runId, job, round, State.DISCARDED, reason);
    }
  }

  @Override
  public void publishInitial(String runId, ModelRow model, SignedStatement entry) {
    writeTo(
        runId,
        job -> {
          OrderRules.requireFirstModel(log.head(job), model);
          log.insertModel(job, model);
          append(job, 0, entry);
        });
    keepPromises();
  }

  @Override
  public Optional<ModelRow> head(String runId) {
    return readFrom(runId, log::head).flatMap(Function.identity());
  }

  @Override
  public List<ModelRow> models(String runId, int fromRound) {
    return readFrom(runId, job -> log.models(job, fromRound)).orElse(List.of());
  }

  @Override
  public Set<SiteName> sites() {
    return Set.copyOf(read(attempts::sites));
  }

  @Override
  public void openAttempt(
      String runId, int round, int attempt, String baseDigest, List<TaskRow> tasks) {
    writeTo(
        runId,
        job -> {
          OrderRules.requireNextAttempt(
              log.head(job),
              attempts.newestWithoutTasks(job, round),
              round,
              attempt,
              baseDigest,
              tasks);
          attempts.insert(
              job, new AttemptRow(round, attempt, Phase.OPEN, baseDigest, 0, "", tasks));
        });
  }

  @Override
  public void recordElapsed(String runId, int round, int attempt, long elapsedMillis) {
    writeTo(
        runId,
        job -> {
          AttemptRow row = requirePhase(job, round, attempt, OPEN);
          attempts.update(job, row.after(elapsedMillis));
        });
  }

  @Override
  public void refuseTask(String runId, int round, int attempt, SiteName site, String reason) {
    writeTo(
        runId,
        job -> {
          AttemptRow row = requirePhase(job, round, attempt, OPEN);
          Optional<TaskRow> task = attempts.task(job, row, site);
          OrderRules.requireHasTask(task.isPresent(), site);
          attempts.update(job, row, task.orElseThrow().ended(OrderRules.REFUSED, reason));
          uploads.settle(
              job,
              UploadTable.committed(uploads.ofSite(runId, job, round, site)),
              State.LATE,
              reason);
        });
  }

  @Override
  public void replaceTasks(String runId, int round, int attempt, List<TaskRow> tasks) {
    writeTo(
        runId,
        job -> {
          AttemptRow row = requirePhase(job, round, attempt, OPEN);
          OrderRules.requireOneTaskEach(tasks);
          attempts.updateWithTasks(job, row.ended(Phase.OPEN, row.reason(), tasks));
        });
  }

  @Override
  public void closeAttempt(
      String runId,
      int round,
      int attempt,
      String reason,
      Set<SiteName> contributors,
      List<TaskRow> tasks) {
    writeTo(
        runId,
        job -> {
          AttemptRow row = requirePhase(job, round, attempt, OPEN);
          OrderRules.requireOneTaskEach(tasks);
          attempts.updateWithTasks(job, row.ended(Phase.CLOSED, reason, tasks));
          settleAllBut(contributors, runId, job, round, State.LATE, reason);
        });
  }

  @Override
  public void abortAttempt(
      String runId,
      int round,
      int attempt,
      String reason,
      boolean last,
      Set<SiteName> retained,
      List<TaskRow> tasks) {
    writeTo(
        runId,
        job -> {
          AttemptRow row = requirePhase(job, round, attempt, OPEN_OR_CLOSED);
          OrderRules.requireOneTaskEach(tasks);
          attempts.updateWithTasks(
              job, row.ended(last ? Phase.FAILED : Phase.ABORTED, reason, tasks));
          if (last) {
            settleAllBut(Set.of(), runId, job, round, State.DISCARDED, reason);
          } else {
            settleAllBut(retained, runId, job, round, State.LATE, reason);
          }
        });
  }

  @Override
  public Optional<AttemptRow> attempt(String runId, int round) {
    return readFrom(runId, job -> attempts.newest(job, round)).flatMap(Function.identity());
  }

  @Override
  public CommitResult commitUpload(UploadRow upload) {
    OrderRules.requireNewUpload(upload);
    CommitResult result =
        write(() -> {
          Optional<JobTable.Stored> found = jobs.find(upload.runId());
          JobRow row = OrderRules.known(found.map(JobTable.Stored::row), upload.runId());
          long job = found.orElseThrow().number();
          int round = upload.round();
          SiteName site = upload.site();
          Optional<AttemptRow> newest = attempts.newestWithoutTasks(job, round);
          Optional<CommitResult> answer =
              OrderRules.answerTo(
                  upload,
                  row,
                  UploadTable.standing(uploads.ofSite(upload.runId(), job, round, site)),
                  newest,
                  newest.flatMap(attempt -> attempts.task(job, attempt, site)));
          if (answer.isEmpty()) {
            Promise before = holding();
            uploads.insert(job, upload);
            promise = before.withUpdate();
          }
          return answer.orElseGet(() -> new CommitResult.Committed(upload));
        });
    keepPromises();
    return result;
  }

  @Override
  public Optional<UploadRow> upload(String runId, int round, SiteName site) {
    List<UploadTable.Stored> ofSite =
        readFrom(runId, job -> uploads.ofSite(runId, job, round, site)).orElse(List.of());
    if (!ofSite.isEmpty()) {
      keepPromises(); // its receipt may be sent again, while the one who commits it still waits
    }
    return UploadTable.standing(ofSite)
        .or(() -> ofSite.stream().map(UploadTable.Stored::row).reduce((older, newer) -> newer));
  }

  @Override
  public List<UploadRow> uploads(String runId, int round) {
    return readFrom(runId, job -> uploads.ofRound(runId, job, round)).orElse(List.of()).stream()
        .map(UploadTable.Stored::row)
        .toList();
  }

  @Override
  public List<UploadRow> uploads(String runId, int round, int from) {
    return readFrom(runId, job -> uploads.from(runId, job, round, from)).orElse(List.of());
  }

  @Override
  public void discardUpload(String runId, int round, SiteName site, String reason) {
    writeTo(
        runId,
        job -> {
          List<UploadTable.Stored> committed =
              UploadTable.committed(uploads.ofSite(runId, job, round, site));
          OrderRules.requireCommitted(Set.of(site), UploadTable.sites(committed));
          uploads.settle(job, committed, State.DISCARDED, reason);
        });
  }

  @Override
  public void publish(String runId, int attempt, ModelRow model, SignedStatement entry) {
    int round = model.round();
    writeTo(
        runId,
        job -> {
          AttemptRow row = requirePhase(job, round, attempt, Set.of(Phase.CLOSED));
          OrderRules.requirePublishable(log.head(job), model);
          attempts.update(job, row.ended(Phase.PUBLISHED, row.reason(), row.tasks()));
          settleAllBut(Set.of(), runId, job, round, State.FOLDED, "");
          log.insertModel(job, model);
          append(job, round, entry);
        });
    keepPromises();
  }

  private void append(long job, int sequence, SignedStatement entry) {
    Promise before = holding();
    log.append(job, sequence, entry);
    promise = before.withEntry(job, sequence, StatementBodies.hash(entry));
  }

  /** What sites may hear now must be in the ledger at every start: see {@link Promises}. */
  private void keepPromises() {
    promises.ifPresent(Promises::keep);
  }

  @Override
  public void addRecord(String runId, int round, int attempt, String json) {
    keepRecord(runId, round, attempt, json, false);
  }

  @Override
  public void replaceRecord(String runId, int round, int attempt, String json) {
    keepRecord(runId, round, attempt, json, true);
  }

  private void keepRecord(String runId, int round, int attempt, String json, boolean replaces) {
    write(() -> {
      Optional<JobTable.Stored> found = jobs.find(runId);
      OrderRules.known(found.map(JobTable.Stored::row), runId);
      log.addRecord(found.orElseThrow().number(), round, attempt, json, replaces);
      return null;
    });
  }

  @Override
  public void keepSubmitter(String runId, String name) {
    writeTo(runId, job -> studies.keepSubmitter(job, name));
  }

  @Override
  public Optional<String> submitter(String runId) {
    return readFrom(runId, studies::submitter).flatMap(Function.identity());
  }

  @Override
  public void keepAnswers(String runId, List<AnswerRow> answers) {
    writeTo(runId, job -> answers.forEach(answer -> studies.keep(job, answer)));
  }

  @Override
  public List<AnswerRow> answers(String runId) {
    return readFrom(runId, studies::answers).orElse(List.of());
  }

  @Override
  public List<SiteName> contributors(String runId) {
    return readFrom(runId, studies::contributors).orElse(List.of());
  }

  @Override
  public void keepMask(String runId, MaskRow row) {
    writeTo(runId, job -> log.keepMask(job, row));
  }

  @Override
  public List<MaskRow> masks(String runId, int round, MaskRow.Kind kind) {
    return readFrom(runId, job -> log.masks(job, round, kind)).orElse(List.of());
  }

  @Override
  public List<String> records(String runId) {
    return readFrom(runId, log::records).orElse(List.of());
  }

  @Override
  public List<SignedStatement> log(String runId, int fromSequence, int limit) {
    List<SignedStatement> found =
        readFrom(runId, job -> log.entries(job, fromSequence, limit)).orElse(List.of());
    keepPromises();
    return found;
  }

  /** Everything is durable already; closing twice is harmless. */
  @Override
  public void close() {
    lock.lock();
    try {
      if (!closed) {
        closed = true;
        try {
          statements.close();
        } finally {
          connection.close();
        }
      }
    } catch (SQLException e) {
      LOG.warn("ledger {} was not closed in order; nothing in it is lost", path);
    } finally {
      lock.unlock();
    }
    promises.ifPresent(Promises::close);
  }

  private Optional<JobRow> found(String runId) {
    return jobs.find(runId).map(JobTable.Stored::row);
  }

  private AttemptRow requirePhase(long job, int round, int attempt, Set<Phase> phases) {
    return OrderRules.inPhase(attempts.newestWithoutTasks(job, round), round, attempt, phases);
  }

  /** Settles a round's COMMITTED uploads but those of the sites that are kept, each with one. */
  private void settleAllBut(
      Set<SiteName> kept, String runId, long job, int round, State state, String reason) {
    List<UploadTable.Stored> committed = UploadTable.committed(uploads.ofRound(runId, job, round));
    OrderRules.requireCommitted(kept, UploadTable.sites(committed));
    committed.removeIf(upload -> kept.contains(upload.row().site()));
    uploads.settle(job, committed, state, reason);
  }

  /** Work on a job, by its number. */
  @FunctionalInterface
  private interface JobWork {
    void on(long job);
  }

  private void writeTo(String runId, JobWork work) {
    write(() -> {
      Optional<JobTable.Stored> found = jobs.find(runId);
      OrderRules.live(found.map(JobTable.Stored::row), runId);
      work.on(found.orElseThrow().number());
      return null;
    });
  }

  private <T> Optional<T> readFrom(String runId, Function<Long, T> work) {
    return read(() -> jobs.find(runId).map(JobTable.Stored::number).map(work));
  }

  // ---- transactions ----

  /** One transaction that may write. */
  <T> T write(Supplier<T> work) {
    return transaction(Statements.WRITING, work);
  }

  /** One transaction that does not. */
  <T> T read(Supplier<T> work) {
    return transaction(Statements.READING, work);
  }

  private <T> T transaction(String mode, Supplier<T> work) {
    lock.lock();
    try {
      return whileLocked(mode, work);
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private <T> T whileLocked(String mode, Supplier<T> work) {
    boolean done = false;
    try {
      if (closed) {
        throw new IllegalStateException("ledger " + path + " is closed");
      }
      if (readOnly && mode.equals(Statements.WRITING)) {
        throw new IllegalStateException("ledger " + path + " was opened for reading only");
      }
      if (broken != null) {
        throw new LedgerException(broken.getMessage(), broken);
      }
      T result = statements.inTransaction(mode, work::get);
      done = true;
      if (promise != null) {
        promises.ifPresent(kept -> kept.made(promise));
      }
      return result;
    } catch (LedgerFailures.DamagedRowException e) {
      broken = LedgerFailures.damaged(path, e);
      throw broken;
    } catch (SQLException e) {
      throw failed(e);
    } catch (LedgerFailures.FailedStatementException e) {
      throw failed(e.failure());
    } finally {
      if (!done || readOnly) {
        jobs.forget();
        uploads.forget();
        promise = null;
      }
    }
  }

  @GuardedBy("lock")
  private RuntimeException failed(SQLException failure) {
    Optional<IllegalStateException> rule = LedgerFailures.brokenRule(failure);
    if (rule.isPresent()) {
      return rule.get();
    }
    LedgerException failed = LedgerFailures.atWork(path, failure);
    if (LedgerFailures.isLasting(failure)) {
      broken = failed;
    }
    return failed;
  }
}
