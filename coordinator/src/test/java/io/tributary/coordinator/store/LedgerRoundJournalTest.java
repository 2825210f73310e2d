package io.tributary.coordinator.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.store.Json;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.Ledger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LedgerRoundJournalTest {
  private static final String RUN_ID = Samples.RUN.runId();

  @TempDir Path directory;
  private final Ledger ledger = Samples.ledgerAtRound(0);

  /** Adds a record to the ledger, as a job does before it tells the journal. */
  private RoundRecord record(int round, String reason) {
    RoundRecord record =
        new RoundRecord(
            "sample",
            round,
            1,
            "aborted",
            reason,
            "then",
            List.of("a"),
            List.of(),
            "base",
            null,
            null,
            1,
            2,
            3.5,
            0.5,
            null,
            null,
            null,
            null,
            null,
            null);
    ledger.addRecord(RUN_ID, round, 1, Json.of(record));
    return record;
  }

  private Path file() {
    return directory.resolve("rounds.jsonl");
  }

  private LedgerRoundJournal open() throws IOException {
    return LedgerRoundJournal.open(RUN_ID, ledger, file(), Runnable::run);
  }

  private void assertCopyIsTheLedger(int records) throws IOException {
    assertThat(Files.readAllLines(file())).hasSize(records).isEqualTo(ledger.records(RUN_ID));
  }

  @Test
  void keepsOneObjectALineAndLeavesAbsentValuesOut() throws IOException {
    LedgerRoundJournal journal = open();
    journal.accept(record(1, "why"));
    journal.accept(record(2, "why"));
    assertCopyIsTheLedger(2);
    assertThat(Files.readAllLines(file()))
        .allMatch(line -> line.startsWith("{\"job\":\"sample\",\"round\":") && line.endsWith("}"))
        .noneMatch(line -> line.contains("null"));
  }

  @Test
  void theFirstRecordOfAnAttemptStandsInBoth() throws IOException {
    open().accept(record(1, "the one"));
    LedgerRoundJournal journal = open();
    journal.accept(record(1, "another"));
    assertCopyIsTheLedger(1);
    assertThat(Files.readString(file())).contains("the one").doesNotContain("another");
  }

  @Test
  void mendsACopyThatIsCutOrLostOrSaysSomethingElse() throws IOException {
    open().accept(record(1, "why"));
    for (String content : new String[] {"{\"run\":\"ru", "", "{\"round\":9,\"attempt\":1}\n"}) {
      Files.writeString(file(), content);
      var unusedJournal = open();
      assertCopyIsTheLedger(1);
    }
  }

  @Test
  void aKillBetweenLedgerAndCopyIsMadeGoodAtTheNextStart() throws IOException {
    var unusedKilled = open();
    var unusedNeverCopied = record(1, "why");
    assertThat(Files.readAllLines(file())).isEmpty();
    open().accept(record(2, "why"));
    assertCopyIsTheLedger(2);
  }

  @Test
  void aCopyThatCouldNotBeWrittenIsWholeAgainWithTheNextRecord() throws IOException {
    LedgerRoundJournal journal = open();
    Files.delete(file());
    Files.createDirectory(file()); // in the way
    journal.accept(record(1, "why"));
    Files.delete(file());
    journal.accept(record(2, "why"));
    assertCopyIsTheLedger(2);
  }
}
