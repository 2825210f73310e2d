package io.tributary.coordinator.ledger;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.receipts.StatementBodies;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.coordinator.ledger.Promises.Promise;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Tables {@code models}, {@code masks}, {@code transparency_log} and {@code records}: what rounds
 * leave behind.
 */
final class LogTable {
  private static final String MODELS =
      "SELECT round, digest, optimizer_state, checksum FROM models WHERE run = ? AND round >= ?"
          + " ORDER BY round";

  private final Statements statements;

  LogTable(Statements statements) {
    this.statements = statements;
  }

  void append(long job, int sequence, SignedStatement entry) {
    statements.insert(
        "INSERT INTO transparency_log (run, sequence, entry, checksum) VALUES (?, ?, ?, ?)",
        job,
        sequence,
        entry.toByteArray());
  }

  List<SignedStatement> entries(long job, int fromSequence, int limit) {
    return statements.all(
        "SELECT sequence, entry, checksum FROM transparency_log WHERE run = ? AND sequence >= ?"
            + " ORDER BY sequence LIMIT ?",
        row -> {
          int sequence = row.integer();
          SignedStatement entry = statement(row.bytes());
          row.requireChecksum("log entry " + sequence, job, sequence, entry.toByteArray());
          return entry;
        },
        job,
        fromSequence,
        Math.max(0, limit)); // SQLite takes a negative one for none
  }

  /** What of all logs can be promised, with the newest entry of the newest job that has one. */
  Promise promise(long updates) {
    long count =
        statements
            .first("SELECT count(*) FROM transparency_log", Statements.Row::number)
            .orElseThrow();
    return statements
        .first(
            "SELECT run, sequence, entry FROM transparency_log ORDER BY run DESC, sequence DESC",
            row ->
                new Promise(
                    updates,
                    count,
                    row.number(),
                    row.number(),
                    StatementBodies.hash(statement(row.bytes()))))
        .orElseGet(() -> new Promise(updates, count, 0, 0, LogEntry.NOTHING));
  }

  /** Whether the entry that a promise names is there. */
  boolean holds(Promise promise) {
    return promise.entries() == 0
        || entries(promise.job(), (int) promise.sequence(), 1).stream()
            .anyMatch(entry -> StatementBodies.hash(entry).equals(promise.entry()));
  }

  void addRecord(long job, int round, int attempt, String json, boolean replaces) {
    statements.insert(
        "INSERT INTO records (run, round, attempt, json, checksum) VALUES (?, ?, ?, ?, ?)"
            + " ON CONFLICT (run, round, attempt) DO "
            + (replaces
                ? "UPDATE SET json = excluded.json, checksum = excluded.checksum"
                : "NOTHING"),
        job,
        round,
        attempt,
        json);
  }

  List<String> records(long job) {
    return statements.all(
        "SELECT round, attempt, json, checksum FROM records WHERE run = ? ORDER BY round, attempt",
        row -> {
          int round = row.integer();
          int attempt = row.integer();
          String json = row.text();
          row.requireChecksum(
              "the record of round " + round + ", attempt " + attempt, job, round, attempt, json);
          return json;
        },
        job);
  }

  /** The statement that these bytes are. */
  static SignedStatement statement(byte[] bytes) {
    try {
      return SignedStatement.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new LedgerFailures.DamagedRowException("a signed statement", e);
    }
  }

  void insertModel(long job, ModelRow model) {
    statements.insert(
        "INSERT INTO models (run, round, digest, optimizer_state, checksum)"
            + " VALUES (?, ?, ?, ?, ?)",
        job,
        model.round(),
        model.digest(),
        model.optimizerState().orElse(null));
  }

  Optional<ModelRow> head(long job) {
    return statements.first(MODELS + " DESC LIMIT 1", row -> model(job, row), job, 0);
  }

  List<ModelRow> models(long job, int fromRound) {
    return statements.all(MODELS, row -> model(job, row), job, fromRound);
  }

  private static ModelRow model(long job, Statements.Row row) throws SQLException {
    ModelRow model = new ModelRow(row.integer(), row.text(), row.optionalText());
    row.requireChecksum(
        "model " + model.round(),
        job,
        model.round(),
        model.digest(),
        model.optimizerState().orElse(null));
    return model;
  }

  void keepMask(long job, MaskRow row) {
    statements.insert(
        "INSERT OR REPLACE INTO masks (run, round, kind, name, value, checksum) VALUES (?, ?, ?, ?,"
            + " ?, ?)",
        job,
        row.round(),
        row.kind().name(),
        row.name(),
        row.value().toByteArray());
  }

  List<MaskRow> masks(long job, int round, MaskRow.Kind kind) {
    return statements.all(
        "SELECT name, value, checksum FROM masks WHERE run = ? AND round = ? AND kind = ? ORDER BY"
            + " name",
        row -> {
          String name = row.text();
          byte[] value = row.bytes();
          row.requireChecksum("the masks of round " + round, job, round, kind.name(), name, value);
          return new MaskRow(round, kind, name, ByteString.copyFrom(value));
        },
        job,
        round,
        kind.name());
  }
}
