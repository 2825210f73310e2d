package io.tributary.coordinator.ledger;

import static io.tributary.coordinator.ledger.Rows.NORTH;
import static io.tributary.coordinator.ledger.Rows.RUN;
import static io.tributary.coordinator.ledger.Rows.SOUTH;
import static io.tributary.coordinator.ledger.Rows.WEST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.wire.Digest;
import io.tributary.coordinator.ledger.Promises.Promise;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PromisesTest {
  private static final Promise FIRST =
      new Promise(
          7, 2, 1, 1, Digest.sha256("an entry".getBytes(java.nio.charset.StandardCharsets.UTF_8)));

  @TempDir Path home;

  private Path file() {
    return home.resolve("ledger.db-promises");
  }

  private Ledger open() {
    return SqliteLedger.open(home.resolve("ledger.db"), home.resolve("native"));
  }

  @Test
  @Tag("slow")
  void aTornOrDamagedPlaceLeavesTheOther() throws IOException {
    Promise second = FIRST.withUpdate();
    try (Promises promises = Promises.open(file(), FIRST)) {
      promises.made(second);
      promises.keep();
    }
    byte[] sound = Files.readAllBytes(file());
    for (int at = 0; at < sound.length; at += at % 4096 < 88 ? 1 : 8) {
      byte[] damaged = sound.clone();
      damaged[at] ^= 16;
      Files.write(file(), damaged);
      assertThat(Promises.read(file()).orElseThrow()).isIn(FIRST, second);
    }
    byte[] both = sound.clone();
    both[0] ^= 1;
    both[4096] ^= 1;
    Files.write(file(), both);
    assertThatThrownBy(() -> Promises.read(file()))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContainingAll(file().toString(), "is damaged", "delete the file");
  }

  @Test
  void whatWasMadeTogetherIsForcedOnce() throws IOException {
    try (Promises promises = Promises.open(file(), FIRST)) {
      promises.made(FIRST.withUpdate());
      promises.made(FIRST.withUpdate().withUpdate());
      promises.keep();
      byte[] after = Files.readAllBytes(file());
      promises.keep();
      assertThat(Files.readAllBytes(file())).isEqualTo(after);
      assertThat(Promises.read(file())).contains(FIRST.withUpdate().withUpdate());
    }
  }

  /** As a kill leaves them: SQLite would take the older ledger for the newest. */
  @Test
  @Tag("slow")
  void anOlderLedgerIsRefusedAndANewerOneIsNot() throws IOException {
    List<byte[]> ledgers = new ArrayList<>();
    List<byte[]> promises = new ArrayList<>();
    byte[] body;
    try (Ledger ledger = open()) {
      Rows.begin(ledger);
      body = Files.readAllBytes(home.resolve("ledger.db")); // all changes are beside it
      ledger.openAttempt(RUN, 1, 1, Rows.digest(0), Rows.working(1, NORTH, SOUTH, WEST));
      for (var site : List.of(NORTH, SOUTH, WEST)) {
        ledger.commitUpload(Rows.upload(1, 1, site, "u"));
        ledgers.add(Files.readAllBytes(home.resolve("ledger.db-wal")));
        promises.add(Files.readAllBytes(file()));
      }
    }
    assertThat(promises).doesNotHaveDuplicates();
    for (int ledger = 0; ledger < 3; ledger++) {
      for (int promise = 0; promise < 3; promise++) {
        Path copy = Files.createDirectory(home.resolve(ledger + "-" + promise));
        Path database = copy.resolve("ledger.db");
        Files.write(database, body);
        Files.write(copy.resolve("ledger.db-wal"), ledgers.get(ledger));
        Files.write(copy.resolve("ledger.db-promises"), promises.get(promise));
        if (ledger >= promise) {
          try (Ledger opened = SqliteLedger.open(database, home.resolve("native"))) {
            assertThat(opened.uploads(RUN, 1)).hasSize(ledger + 1);
          }
          continue;
        }
        byte[] log = Files.readAllBytes(copy.resolve("ledger.db-wal"));
        for (UserErrorException refused :
            List.of(
                catchThrowableOfType(
                    UserErrorException.class,
                    () -> SqliteLedger.open(database, home.resolve("native"))),
                catchThrowableOfType(
                    UserErrorException.class, () -> SqliteLedger.readOnly(database)))) {
          assertThat(refused)
              .hasMessageContainingAll(
                  "promised " + (promise + 1) + " accepted updates",
                  "it holds " + (ledger + 1),
                  "Nothing was changed or deleted");
        }
        assertThat(Files.readAllBytes(copy.resolve("ledger.db-wal"))).isEqualTo(log);
      }
    }
  }

  /** A power cut in the last transaction; nothing of it was promised. */
  @Test
  void aTornLastChangeIsGivenUpAndItsRestClearedAway() throws IOException {
    byte[] before;
    Path copy = Files.createDirectory(home.resolve("copy"));
    try (Ledger ledger = open()) {
      Rows.begin(ledger);
      before = Files.readAllBytes(home.resolve("ledger.db-wal"));
      ledger.openAttempt(RUN, 1, 1, Rows.digest(0), Rows.working(1, NORTH, SOUTH, WEST));
      for (String name : List.of("ledger.db", "ledger.db-wal", "ledger.db-promises")) {
        Files.copy(home.resolve(name), copy.resolve(name));
      }
    }
    byte[] torn = Files.readAllBytes(copy.resolve("ledger.db-wal"));
    assertThat(torn.length).isGreaterThan(before.length + 4120);
    Arrays.fill(torn, before.length, before.length + 4120, (byte) 0); // its first page
    Files.write(copy.resolve("ledger.db-wal"), torn);
    try (Ledger ledger = SqliteLedger.open(copy.resolve("ledger.db"), home.resolve("native"))) {
      assertThat(ledger.head(RUN)).isPresent();
      assertThat(ledger.attempt(RUN, 1)).isEmpty();
      assertThat(Files.size(copy.resolve("ledger.db-wal"))).isLessThan(before.length);
    }
  }
}
