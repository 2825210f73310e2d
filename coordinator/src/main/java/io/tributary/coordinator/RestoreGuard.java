package io.tributary.coordinator;

import com.google.protobuf.InvalidProtocolBufferException;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.receipts.CertifiedVerifier;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.receipts.Receipt;
import io.tributary.common.receipts.StatementBodies;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.receipts.StatementVerifier;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.CertificateRole;
import io.tributary.common.wire.Caller;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Evidence;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.LedgerException;
import io.tributary.coordinator.ledger.SqliteLedger;
import io.tributary.coordinator.store.CoordinatorHome;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that a coordinator's home is an older copy: a site shows a log entry or a receipt that
 * the federation's receipt key has signed, and that the ledger lacks. The coordinator then stops,
 * and stays stopped until the ledger has the statement, or the operator has accepted the loss.
 *
 * <pre>
 * restore/evidence   what the site has shown; it blocks every start
 * restore/accepted   when a restore was accepted last; older statements are known to be lost
 * </pre>
 */
public final class RestoreGuard {
  private static final Logger LOG = LoggerFactory.getLogger(RestoreGuard.class);
  private static final int MAX_BYTES = 1 << 20;

  private final Path home;
  private final Path evidenceFile;
  private final Path acceptedFile;
  private final Ledger ledger;
  private final StatementVerifier verifier;
  private final Audit audit;
  private final Instant accepted;

  /** A verified statement, and whether the ledger has it. */
  private record Shown(String run, int round, String what, Instant signedAt, boolean known) {}

  RestoreGuard(Path home, Ledger ledger, StatementVerifier verifier, Audit audit)
      throws IOException {
    this.home = home;
    this.evidenceFile = home.resolve("restore/evidence");
    this.acceptedFile = home.resolve("restore/accepted");
    this.ledger = ledger;
    this.verifier = verifier;
    this.audit = audit;
    try {
      this.accepted =
          Files.notExists(acceptedFile)
              ? Instant.MIN
              : Instant.parse(
                  new String(BoundedFile.read(acceptedFile, MAX_BYTES), StandardCharsets.US_ASCII));
    } catch (DateTimeException e) {
      throw damaged(acceptedFile, e);
    }
  }

  private static UserErrorException damaged(Path file, Exception cause) {
    return UserErrorException.refused(
        file
            + " is damaged. Delete it: the sites then show again whether this state directory is an older backup",
        cause);
  }

  /** Refuses a start while the ledger lacks what a site has shown. */
  void requireCurrent() throws IOException {
    Optional<Shown> lost = lost(kept());
    if (lost.isPresent()) {
      throw refusal("a site", lost.get());
    }
    Files.deleteIfExists(evidenceFile);
  }

  private Evidence kept() throws IOException {
    try {
      return Files.notExists(evidenceFile)
          ? Evidence.getDefaultInstance()
          : Evidence.parseFrom(BoundedFile.read(evidenceFile, MAX_BYTES));
    } catch (InvalidProtocolBufferException e) {
      throw damaged(evidenceFile, e);
    }
  }

  /** Why the coordinator must stop, if a site's evidence says so; that is written down. */
  Optional<UserErrorException> objection(Caller caller) {
    if (accepted.isAfter(Instant.MIN)) {
      Successors.noteLateEvidence(home, lastRounds(caller.evidence()));
    }
    return lost(caller.evidence())
        .map(lost -> {
          audit.note(
              "coordinator",
              "noticed-restore",
              "site",
              caller.site(),
              "run",
              lost.run(),
              "reason",
              "the ledger lacks " + lost.what());
          try {
            DurableFiles.createOwnerOnlyDirectories(evidenceFile.getParent());
            DurableFiles.writeOwnerOnly(evidenceFile, caller.evidence().toByteArray());
          } catch (IOException e) {
            LOG.error(
                "{} cannot be written ({}): make room, check permissions",
                evidenceFile,
                OneLine.of(e));
          }
          return refusal("site " + caller.site(), lost);
        });
  }

  private static UserErrorException refusal(String holder, Shown lost) {
    return UserErrorException.refused(
        ("this state directory was restored from an older backup: %s holds %s of run %s, signed at %s, and the ledger lacks it."
                + " The coordinator signs nothing more.\nPut the newest copy of the state directory back. If there is none, run"
                + " `tributary coordinator accept-restore --config FILE --resubmit` and start again: the unfinished jobs then go on as new ones. See docs/how-to/backups.md")
            .formatted(holder, lost.what(), lost.run(), lost.signedAt()));
  }

  private Stream<Shown> shown(Evidence evidence) {
    return Stream.concat(
        evidence.getEntriesList().stream().flatMap(this::entry),
        evidence.getReceiptsList().stream().flatMap(this::receipt));
  }

  /** By run, the last round that a site knows of. */
  private Map<String, Integer> lastRounds(Evidence evidence) {
    return shown(evidence).collect(Collectors.toMap(Shown::run, Shown::round, Math::max));
  }

  /** The oldest statement that this home should have, and lacks. */
  private Optional<Shown> lost(Evidence evidence) {
    List<Shown> shown = shown(evidence).toList();
    Instant agreed =
        shown.stream()
            .filter(Shown::known)
            .map(Shown::signedAt)
            .max(Comparator.naturalOrder())
            .orElse(Instant.MIN);
    return shown.stream()
        .filter(each -> !each.known() && each.signedAt().isAfter(accepted) && isOurs(each, agreed))
        .min(Comparator.comparing(Shown::signedAt));
  }

  /**
   * A run that was given up cannot get a second history. One that the ledger does not know may be
   * of an earlier home with the same keys: it is not, if it is newer than this home's first job and
   * than the site's last work here.
   */
  private boolean isOurs(Shown lacking, Instant agreed) {
    return ledger
        .job(lacking.run())
        .map(job -> job.state() != JobState.STOPPED && job.state() != JobState.FAILED)
        .orElseGet(() ->
            lacking.signedAt().isAfter(agreed)
                && ledger.jobs().stream()
                    .anyMatch(job -> job.submittedAt().isBefore(lacking.signedAt())));
  }

  private Stream<Shown> entry(SignedStatement statement) {
    try {
      LogEntry entry = StatementBodies.entry(statement.getBody());
      boolean known =
          ledger.log(entry.runId(), entry.sequence(), 1).stream()
              .anyMatch(own -> own.getBody().equals(statement.getBody()));
      if (!known) {
        verifier.entry(statement);
      }
      return Stream.of(
          new Shown(
              entry.runId(),
              entry.sequence(),
              "log entry " + entry.sequence(),
              entry.publishedAt(),
              known));
    } catch (StatementException e) {
      return Stream.empty(); // a site's word alone stops no coordinator
    }
  }

  private Stream<Shown> receipt(SignedStatement statement) {
    try {
      Receipt receipt = StatementBodies.receipt(statement.getBody());
      TaskId task = receipt.task();
      if (ledger.upload(task.runId(), task.round(), receipt.site()).isPresent()) {
        return Stream.of(
            new Shown(task.runId(), task.round(), "a receipt", receipt.committedAt(), true));
      }
      return Stream.of(
          new Shown(
              task.runId(),
              task.round(),
              "a receipt for round " + task.round(),
              verifier.receipt(statement).committedAt(),
              false));
    } catch (StatementException e) {
      return Stream.empty();
    }
  }

  /**
   * Lets a restored home start again. Every job that was unfinished in the backup is stopped,
   * because any of them may have gone on since. No coordinator may run on the home.
   *
   * @return the names of those jobs
   * @throws UserErrorException if no restore was noticed
   */
  public static List<String> accept(CoordinatorConfig config, Clock clock) {
    return List.copyOf(accept(config, clock, false).keySet());
  }

  /**
   * Does as {@link #accept(CoordinatorConfig, Clock)}, and queues a new job for the remaining
   * rounds of each stopped one.
   *
   * @return the names of the new jobs, by those of the stopped ones; an empty name for a private
   *     job that has no epsilon left
   */
  public static Map<String, String> acceptAndResubmit(CoordinatorConfig config, Clock clock) {
    return accept(config, clock, true);
  }

  private static Map<String, String> accept(
      CoordinatorConfig config, Clock clock, boolean resubmit) {
    if (Files.notExists(Path.of(config.home(), "restore/evidence"))) {
      throw nothingToAccept();
    }
    StatementVerifier verifier =
        new CertifiedVerifier(config.tls().load(CertificateRole.RECEIPTS, clock).root());
    try (CoordinatorHome home = CoordinatorHome.open(Path.of(config.home()));
        SqliteLedger ledger = SqliteLedger.examine(home.ledger(), home.path());
        Audit audit = config.audit(clock)) {
      ledger.beginWriting();
      return new RestoreGuard(home.path(), ledger, verifier, audit)
          .accept(clock.instant(), resubmit);
    } catch (IOException | LedgerException e) {
      throw UserErrorException.failed(
          "the state directory %s cannot be written (%s): check its disk, and run this again"
              .formatted(config.home(), OneLine.of(e)),
          e);
    }
  }

  /** Returns each stopped job with its successor, which is empty if none is wanted. */
  private Map<String, String> accept(Instant now, boolean resubmit) throws IOException {
    Shown lost = lost(kept()).orElseThrow(RestoreGuard::nothingToAccept);
    List<JobRow> unfinished =
        ledger.jobs(JobState.LIVE, Integer.MAX_VALUE).stream()
            .filter(job ->
                job.runId().equals(lost.run()) || job.submittedAt().isBefore(lost.signedAt()))
            // Its own run last: until that is stopped, a kill leaves the home blocked.
            .sorted(Comparator.comparing(job -> job.runId().equals(lost.run())))
            .toList();
    List<String> names = unfinished.stream().map(JobRow::name).toList();
    audit.require(
        Audit.user(),
        "accepted-restore",
        "run",
        lost.run(),
        "reason",
        "the ledger lacks " + lost.what(),
        "stopped",
        String.join(" ", names));
    Map<String, String> successors = new LinkedHashMap<>();
    names.forEach(name -> successors.put(name, ""));
    if (resubmit) { // in the order of the queue, and before a kill could leave them stopped
      Successors next = new Successors(home, ledger, audit, lost.signedAt(), lastRounds(kept()));
      ledger.jobs().stream()
          .filter(unfinished::contains)
          .forEach(job -> successors.put(job.name(), next.queue(job, now).orElse("")));
    }
    unfinished.forEach(job ->
        ledger.setJobState(
            job.runId(),
            JobState.STOPPED,
            "the coordinator was restored from a backup"
                + (successors.get(job.name()).isEmpty()
                    ? ""
                    : "; job " + successors.get(job.name()) + " takes its place")));
    DurableFiles.writeOwnerOnly(
        acceptedFile,
        (now.isAfter(lost.signedAt()) ? now : lost.signedAt())
            .toString()
            .getBytes(StandardCharsets.US_ASCII));
    return successors;
  }

  private static UserErrorException nothingToAccept() {
    return UserErrorException.refused(
        "no site has shown that this state directory is an older backup, so nothing was changed: start the coordinator");
  }
}
