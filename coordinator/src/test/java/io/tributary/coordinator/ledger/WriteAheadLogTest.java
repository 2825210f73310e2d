package io.tributary.coordinator.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Logs that SQLite has written, with old frames behind the good ones, torn and damaged. */
class WriteAheadLogTest {
  private static final int HEADER = 32;
  private static final int FRAME = 24 + 4096;
  private static final int FLIPS = 300;

  @TempDir Path directory;
  private byte[] sound;

  /** Where each transaction ends. */
  private final List<Integer> ends = new ArrayList<>();

  private byte[] old;

  @BeforeEach
  void write() throws Exception {
    Path database = directory.resolve("some.db");
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + database);
        Statement statement = connection.createStatement()) {
      statement.execute("PRAGMA journal_mode = WAL");
      statement.execute("CREATE TABLE notes (text)");
      for (int i = 0; i < 20; i++) {
        insert(statement, 20_000);
      }
      old = Files.readAllBytes(log());
      statement.execute("PRAGMA wal_checkpoint(RESTART)"); // the next change starts it anew
      for (int i = 0; i < 4; i++) {
        insert(statement, 9_000 + 4_000 * i);
        ends.add(end());
      }
      sound = Files.readAllBytes(log());
    }
  }

  private static void insert(Statement statement, int bytes) throws SQLException {
    statement.executeUpdate("INSERT INTO notes VALUES (randomblob(" + bytes + "))");
  }

  private Path log() {
    return directory.resolve("some.db-wal");
  }

  /** The frames that have the header's salts end here. */
  private int end() throws IOException {
    byte[] log = Files.readAllBytes(log());
    int at = HEADER;
    while (at < log.length && Arrays.equals(log, at + 8, at + 16, log, 16, 24)) {
      at += FRAME;
    }
    return at;
  }

  private boolean isDamaged(byte[] log) throws IOException {
    Path file = directory.resolve("copy-wal");
    Files.write(file, log);
    return WriteAheadLog.damage(file).isPresent();
  }

  @Test
  void framesOfAnEarlierLogBehindTheNewestOnesAreNoDamage() throws IOException {
    assertThat(ends).isSorted().doesNotHaveDuplicates();
    assertThat(ends.get(3)).isLessThan(sound.length);
    assertThat(isDamaged(sound)).isFalse();
    assertThat(isDamaged(old)).isFalse();
    assertThat(isDamaged(new byte[0])).isFalse();
    assertThat(isDamaged(Arrays.copyOf(sound, 20))).isFalse();
    assertThat(WriteAheadLog.damage(directory.resolve("none"))).isEmpty();
  }

  @Test
  @Tag("slow")
  void aFlippedBitBeforeALaterTransactionIsAlwaysDamage() throws IOException {
    Random random = new Random(14);
    for (int i = 0; i < FLIPS; i++) {
      byte[] log = sound.clone();
      // Every third one in the headers, which are a hundredth of the log.
      int frame = random.nextInt((ends.get(1) - HEADER) / FRAME);
      int at =
          switch (i % 3) {
            case 0 -> random.nextInt(HEADER);
            case 1 -> HEADER + frame * FRAME + random.nextInt(24);
            default -> HEADER + frame * FRAME + random.nextInt(FRAME);
          };
      log[at] ^= (byte) (1 << random.nextInt(8));
      assertThat(isDamaged(log)).as("byte %s of %s", at, ends).isTrue();
    }
  }

  /** Any pages of it, its first and its commit among them, may be lost or old. */
  @Test
  @Tag("slow")
  void aTornLastTransactionIsNoDamage() throws IOException {
    Random random = new Random(14);
    for (int i = 0; i < FLIPS; i++) {
      byte[] log = sound.clone();
      for (int sector = ends.get(2) / 512 + 1; sector < ends.get(3) / 512; sector++) {
        if (random.nextInt(4) == 0) {
          System.arraycopy(old, sector * 512, log, sector * 512, 512);
        }
      }
      assertThat(isDamaged(log)).as("seed %s", i).isFalse();
    }
  }
}
