package io.tributary.coordinator.ledger;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.ledger.AttemptRow.Phase;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** Tables {@code attempts} and {@code tasks} of the {@link SqliteLedger}. */
final class AttemptTable {
  private static final String WHICH = " WHERE run = ? AND round = ? AND attempt = ?";
  private static final String TASKS =
      "SELECT site, asked_attempt, state, reason, rejoins, checksum FROM tasks" + WHICH;

  private final Statements statements;

  AttemptTable(Statements statements) {
    this.statements = statements;
  }

  void insert(long job, AttemptRow row) {
    statements.insert(
        "INSERT INTO attempts (run, round, attempt, phase, base_digest, elapsed_millis, reason,"
            + " checksum) VALUES (?, ?, ?, ?, ?, ?, ?, ?)",
        columns(job, row));
    insertTasks(job, row);
  }

  /** Writes where the attempt stands; its tasks stay. */
  void update(long job, AttemptRow row) {
    statements.update(
        "UPDATE attempts SET phase = ?, elapsed_millis = ?, reason = ?, checksum = ?" + WHICH,
        row.phase().name(),
        row.elapsedMillis(),
        row.reason(),
        Statements.checksum(columns(job, row)),
        job,
        row.round(),
        row.attempt());
  }

  /** Writes where the attempt stands, with other tasks. */
  void updateWithTasks(long job, AttemptRow row) {
    update(job, row);
    statements.update("DELETE FROM tasks" + WHICH, job, row.round(), row.attempt());
    insertTasks(job, row);
  }

  /** Writes what has become of a task. */
  void update(long job, AttemptRow row, TaskRow task) {
    statements.update(
        "UPDATE tasks SET state = ?, reason = ?, checksum = ?" + WHICH + " AND site = ?",
        task.state(),
        task.reason(),
        Statements.checksum(columns(job, row, task)),
        job,
        row.round(),
        row.attempt(),
        task.site().value());
  }

  /** The newest attempt, its tasks left out: a thousand need not be read for one upload. */
  Optional<AttemptRow> newestWithoutTasks(long job, int round) {
    return statements.first(
        "SELECT round, attempt, phase, base_digest, elapsed_millis, reason, checksum FROM attempts"
            + " WHERE run = ? AND round = ? ORDER BY attempt DESC LIMIT 1",
        row -> attempt(job, row),
        job,
        round);
  }

  Optional<AttemptRow> newest(long job, int round) {
    return newestWithoutTasks(job, round)
        .map(row ->
            row.ended(
                row.phase(),
                row.reason(),
                statements.all(
                    TASKS + " ORDER BY site",
                    task -> task(job, row, task),
                    job,
                    round,
                    row.attempt())));
  }

  Optional<TaskRow> task(long job, AttemptRow row, SiteName site) {
    return statements.first(
        TASKS + " AND site = ?",
        task -> task(job, row, task),
        job,
        row.round(),
        row.attempt(),
        site.value());
  }

  List<SiteName> sites() {
    return statements.all("SELECT DISTINCT site FROM tasks", row -> new SiteName(row.text()));
  }

  private void insertTasks(long job, AttemptRow row) {
    for (TaskRow task : row.tasks()) {
      statements.insert(
          "INSERT INTO tasks (run, round, attempt, site, asked_attempt, state, reason, rejoins,"
              + " checksum) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)",
          columns(job, row, task));
    }
  }

  private static AttemptRow attempt(long job, Statements.Row row) throws SQLException {
    int round = row.integer();
    int attempt = row.integer();
    String name = "round " + round + ", attempt " + attempt;
    try {
      AttemptRow read =
          new AttemptRow(
              round,
              attempt,
              Phase.valueOf(row.text()),
              row.text(),
              row.number(),
              row.text(),
              List.of());
      row.requireChecksum(name, columns(job, read));
      return read;
    } catch (IllegalArgumentException e) {
      throw new LedgerFailures.DamagedRowException(name, e);
    }
  }

  private static TaskRow task(long job, AttemptRow attempt, Statements.Row row)
      throws SQLException {
    String name = "a task in round " + attempt.round() + ", attempt " + attempt.attempt();
    try {
      TaskRow task =
          new TaskRow(
              new SiteName(row.text()), row.integer(), row.text(), row.text(), row.integer());
      row.requireChecksum(name, columns(job, attempt, task));
      return task;
    } catch (UserErrorException e) {
      throw new LedgerFailures.DamagedRowException(name, e);
    }
  }

  private static Object[] columns(long job, AttemptRow row) {
    return new Object[] {
      job,
      row.round(),
      row.attempt(),
      row.phase().name(),
      row.baseDigest(),
      row.elapsedMillis(),
      row.reason()
    };
  }

  private static Object[] columns(long job, AttemptRow row, TaskRow task) {
    return new Object[] {
      job,
      row.round(),
      row.attempt(),
      task.site().value(),
      task.attempt(),
      task.state(),
      task.reason(),
      task.rejoins()
    };
  }
}
