package io.tributary.coordinator.ledger;

import io.tributary.common.tls.SiteName;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The SQL for who is behind a job: its submitter, the sites' answers, and who took part. */
@NullMarked
final class StudyTable {
  private final Statements statements;

  StudyTable(Statements statements) {
    this.statements = statements;
  }

  /** An older ledger is read before it is upgraded, and by commands that never upgrade it. */
  private boolean exists() {
    return statements
        .first("SELECT name FROM sqlite_schema WHERE name = 'answers'", Statements.Row::text)
        .isPresent();
  }

  void keep(long job, AnswerRow answer) {
    statements.insert(
        "INSERT OR REPLACE INTO answers (run, site, kind, reason, checksum) VALUES (?, ?, ?, ?, ?)",
        job,
        answer.site().value(),
        answer.kind().name(),
        answer.reason());
  }

  List<AnswerRow> answers(long job) {
    if (!exists()) {
      return List.of();
    }
    return statements.all(
        "SELECT site, kind, reason, checksum FROM answers WHERE run = ? ORDER BY site",
        row -> {
          String site = row.text();
          String kind = row.text();
          String reason = row.text();
          row.requireChecksum("a site's answer", job, site, kind, reason);
          return new AnswerRow(new SiteName(site), AnswerRow.Kind.valueOf(kind), reason);
        },
        job);
  }

  void keepSubmitter(long job, String name) {
    statements.insert(
        "INSERT OR REPLACE INTO submitters (run, name, checksum) VALUES (?, ?, ?)", job, name);
  }

  Optional<String> submitter(long job) {
    if (!exists()) {
      return Optional.empty();
    }
    return statements.first(
        "SELECT name, checksum FROM submitters WHERE run = ?",
        row -> {
          String name = row.text();
          row.requireChecksum("a job's submitter", job, name);
          return name;
        },
        job);
  }

  List<SiteName> contributors(long job) {
    return statements.all(
        "SELECT DISTINCT site FROM uploads WHERE run = ? AND state = 'FOLDED' ORDER BY site",
        row -> new SiteName(row.text()),
        job);
  }
}
