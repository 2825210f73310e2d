package io.tributary.coordinator.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.tributary.common.config.UserErrorException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SchemaTest {
  private static final String ADD =
      "CREATE TABLE pets (name TEXT);\nINSERT INTO pets VALUES ('x');";

  @TempDir Path home;

  @Test
  void appliesWhatAnOlderLedgerLacksAndKeepsItsRows() throws SQLException {
    fill();
    try (Ledger ledger = SqliteLedger.open(file(), then(ADD), LedgerFile.MAX_PAGES)) {
      assertThat(ledger.jobs()).hasSize(1);
    }
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file())) {
      assertThat(Schema.number(connection, "user_version")).isEqualTo(7);
      assertThat(Schema.query(connection, "SELECT name FROM pets")).containsExactly("x");
    }
    SqliteLedger.open(file(), then(ADD), LedgerFile.MAX_PAGES).close();
  }

  @Test
  void changesNothingWhenAScriptFailsHalfWay() {
    fill();
    assertThatThrownBy(
            () -> SqliteLedger.open(file(), then(ADD + "nonsense"), LedgerFile.MAX_PAGES))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining("ledger " + file());
    try (Ledger ledger = SqliteLedger.open(file(), home.resolve("native"))) {
      assertThat(ledger.jobs()).hasSize(1);
    }
  }

  @Test
  void readsAnOlderLedgerWithoutUpgradingIt() throws SQLException {
    fill();
    try (Connection connection = new LedgerFile(file(), then(ADD)).openForReading()) {
      assertThat(Schema.number(connection, "user_version")).isEqualTo(6);
    }
  }

  @Test
  void knowsItsOwnShapeToTheLetter() throws SQLException {
    fill();
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file())) {
      assertThat(Schema.CURRENT.hasShape(connection, 6)).isTrue();
      assertThat(then(ADD).hasShape(connection, 7)).isFalse();
    }
  }

  @Test
  void aLedgerFromBeforeMasksKeepsThemAsTheOneInMemoryDoes() {
    NativeSqlite.load(home.resolve("native"));
    try (Ledger old =
        SqliteLedger.open(
            file(), new Schema(Schema.CURRENT.scripts().subList(0, 1)), LedgerFile.MAX_PAGES)) {
      Rows.begin(old);
    }
    try (Ledger upgraded = SqliteLedger.open(file(), home.resolve("native"));
        Ledger memory = new MemoryLedger()) {
      Rows.begin(memory);
      for (Ledger ledger : List.of(upgraded, memory)) {
        String run = ledger.jobs().get(0).runId();
        for (String value : List.of("b1", "a1", "b2")) {
          ledger.keepMask(
              run,
              new MaskRow(
                  1,
                  MaskRow.Kind.UPLOAD_KEY,
                  value.substring(0, 1),
                  ByteString.copyFromUtf8(value)));
        }
        assertThat(ledger.masks(run, 1, MaskRow.Kind.UPLOAD_KEY))
            .extracting(row -> row.value().toStringUtf8())
            .containsExactly("a1", "b2");
        assertThat(ledger.masks(run, 2, MaskRow.Kind.UPLOAD_KEY)).isEmpty();
        assertThat(ledger.masks(run, 1, MaskRow.Kind.OPENED)).isEmpty();
      }
    }
  }

  @Test
  void aJobThatLedger4KnewAsStrandedByItsReasonStaysSo() {
    NativeSqlite.load(home.resolve("native"));
    try (Ledger old =
        SqliteLedger.open(
            file(), new Schema(Schema.CURRENT.scripts().subList(0, 4)), LedgerFile.MAX_PAGES)) {
      assertThat(old.addJob(Rows.run("lost"))).isTrue();
      old.setJobState(Rows.run("lost").runId(), JobState.PAUSED, "too few sites: a is away");
      assertThat(old.jobs()).allMatch(JobRow::isStranded);
    }
    try (Ledger upgraded = SqliteLedger.open(file(), home.resolve("native"))) {
      assertThat(upgraded.jobs(Set.of(JobState.STRANDED), 9)).hasSize(1);
      upgraded.setJobState(
          Rows.run("lost").runId(), JobState.PAUSED, "too few sites, says its operator");
      assertThat(upgraded.jobs()).noneMatch(JobRow::isStranded);
    }
  }

  private void fill() {
    try (Ledger ledger = SqliteLedger.open(file(), home.resolve("native"))) {
      Rows.begin(ledger);
    }
  }

  private Path file() {
    return home.resolve("ledger.db");
  }

  private static Schema then(String script) {
    return new Schema(Stream.concat(Schema.CURRENT.scripts().stream(), Stream.of(script)).toList());
  }
}
