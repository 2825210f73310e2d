package io.tributary.coordinator.ledger;

import com.google.protobuf.ByteString;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import java.sql.SQLException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Table {@code runs} of the {@link SqliteLedger}. Every transaction asks for its job, so the rows
 * that were asked for last are remembered as they were read and checked; a row that is changed is
 * forgotten, and {@link #forget} forgets all.
 */
final class JobTable {
  /** Most rows remembered; twice as many as jobs may be worked on. */
  static final int MAX_KNOWN = 16;

  private static final ByteString OPENING = ByteString.copyFromUtf8("{");

  private final Statements statements;

  private final Map<String, Stored> known = new NewestMap<>(MAX_KNOWN);

  private boolean hasStranded;

  JobTable(Statements statements) {
    this.statements = statements;
  }

  /**
   * A job, and how it stands in the table.
   *
   * @param number what the other tables call it
   * @param row the job
   */
  record Stored(long number, JobRow row) {}

  private String select() {
    return "SELECT number, run_id, name, job, "
        + state()
        + ", reason, pseudonym_key, submitted_at, checksum FROM runs NOT INDEXED";
  }

  /** Has as many question marks as there are states. */
  private String whereInStates() {
    return " WHERE " + state() + " IN (?" + ", ?".repeat(JobState.values().length - 1) + ")";
  }

  /** A ledger that is only read is not upgraded, and up to version 4 only the reason tells. */
  private String state() {
    hasStranded =
        hasStranded
            || statements.first("PRAGMA user_version", Statements.Row::integer).orElseThrow() > 4;
    return "iif(state = 'PAUSED' AND %s, 'STRANDED', state)"
        .formatted(hasStranded ? "stranded" : "reason GLOB 'too few sites*'");
  }

  private static String stored(JobState state) {
    return (state.isPaused() ? JobState.PAUSED : state).name();
  }

  /** What is remembered may not be what the table says. */
  void forget() {
    known.clear();
  }

  void insert(JobRow job) {
    statements.insert(
        "INSERT INTO runs (run_id, name, job, state, reason, pseudonym_key, submitted_at,"
            + " checksum) VALUES (?, ?, ?, ?, ?, ?, ?, ?)",
        columns(job));
  }

  List<JobRow> all() {
    return statements.all(select() + " ORDER BY number", row -> read(row).row());
  }

  /** The newest ones in these states, oldest first. */
  List<JobRow> newest(Set<JobState> states, int most) {
    Object[] values = inStates(states, 1);
    values[values.length - 1] = Math.max(0, most); // SQLite takes a negative one for none
    List<JobRow> newest =
        new ArrayList<>(
            statements.all(
                select() + whereInStates() + " ORDER BY number DESC LIMIT ?",
                row -> read(row).row(),
                values));
    Collections.reverse(newest);
    return newest;
  }

  int count(Set<JobState> states) {
    return statements
        .first(
            "SELECT count(*) FROM runs NOT INDEXED" + whereInStates(),
            Statements.Row::integer,
            inStates(states, 0))
        .orElseThrow();
  }

  Optional<Stored> named(String name) {
    return statements.first(select() + " WHERE name = ?", this::read, name);
  }

  Optional<Stored> find(String runId) {
    Stored remembered = known.get(runId);
    if (remembered != null) {
      return Optional.of(remembered);
    }
    Optional<Stored> found = statements.first(select() + " WHERE run_id = ?", this::read, runId);
    found.ifPresent(job -> known.put(runId, job));
    return found;
  }

  void move(Stored job, JobState state, String reason) {
    known.remove(job.row().runId());
    statements.update(
        "UPDATE runs SET state = ?, reason = ?, checksum = ?%s WHERE number = ?"
            .formatted(hasStranded ? ", stranded = " + (state == JobState.STRANDED) : ""),
        stored(state),
        reason,
        Statements.checksum(columns(job.row().in(state, reason))),
        job.number());
  }

  void replace(Stored job, JobSpec spec) {
    known.remove(job.row().runId());
    JobRow replaced = job.row().with(spec);
    statements.update(
        "UPDATE runs SET job = ?, checksum = ? WHERE number = ?",
        storedJson(replaced).toByteArray(),
        Statements.checksum(columns(replaced)),
        job.number());
  }

  /** No job is in the state "", which stands for those that are not asked for. */
  private static Object[] inStates(Set<JobState> states, int more) {
    Object[] values = new Object[JobState.values().length + more];
    int next = 0;
    for (JobState state : JobState.values()) {
      values[next++] = states.contains(state) ? state.name() : "";
    }
    return values;
  }

  private Stored read(Statements.Row row) throws SQLException {
    long number = row.number();
    String runId = row.text();
    try {
      String name = row.text();
      ByteString json = ByteString.copyFrom(row.bytes());
      JobRow job =
          new JobRow(
              runId,
              name,
              null,
              json,
              JobState.valueOf(row.text()),
              row.text(),
              ByteString.copyFrom(row.bytes()),
              Instant.parse(row.text()));
      row.requireChecksum("job " + runId, columns(job, json));
      JobSpec spec = spec(runId, json);
      return new Stored(
          number,
          new JobRow(
              runId,
              name,
              spec,
              opening(spec).equals(OPENING)
                  ? json
                  : OPENING.concat(json.substring(opening(spec).size())),
              job.state(),
              job.reason(),
              job.pseudonymKey(),
              job.submittedAt()));
    } catch (DateTimeException | IllegalArgumentException e) {
      throw new LedgerFailures.DamagedRowException("job " + runId, e);
    }
  }

  private JobSpec spec(String runId, ByteString json) {
    Stored remembered = known.get(runId);
    if (remembered != null && storedJson(remembered.row()).equals(json)) {
      return remembered.row().spec();
    }
    try {
      return JobSpec.fromJson(json.toByteArray());
    } catch (UserErrorException e) {
      // Its checksum holds, so it is as it was written.
      throw new UserErrorException(
          UserErrorException.Kind.REFUSED,
          "job "
              + runId
              + " in the ledger is of a newer version: use the newer program that wrote it. Nothing was changed",
          e);
    }
  }

  /**
   * The bytes that sites get, with the keys that only the coordinator acts on before them. A
   * release that does not know these thus refuses the job as one of a newer version, instead of
   * losing them.
   */
  private static ByteString storedJson(JobRow job) {
    return opening(job.spec()).equals(OPENING)
        ? job.jobJson()
        : opening(job.spec()).concat(job.jobJson().substring(OPENING.size()));
  }

  /** The names of studies and sites need no escapes. */
  private static ByteString opening(JobSpec job) {
    return ByteString.copyFromUtf8(
        "{"
            + (job.study() == null ? "" : "\"study\":\"" + job.study() + "\",")
            + (job.compareAfter() == null ? "" : "\"compare-after\":true,")
            + (job.validationSites() == null
                ? ""
                : "\"validation-sites\":[\""
                    + String.join("\",\"", job.validationSites())
                    + "\"],"));
  }

  private static Object[] columns(JobRow job) {
    return columns(job, storedJson(job));
  }

  private static Object[] columns(JobRow job, ByteString storedJson) {
    return new Object[] {
      job.runId(),
      job.name(),
      storedJson.toByteArray(),
      stored(job.state()),
      job.reason(),
      job.pseudonymKey().toByteArray(),
      job.submittedAt().toString()
    };
  }
}
