package io.tributary.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.CrashPoint;
import io.tributary.coordinator.CoordinatorServer.StartOptions;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.SqliteLedger;
import io.tributary.coordinator.ledger.UploadRow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * One bit of a killed coordinator's home is turned: then everything that it had accepted is there
 * after the next start, or that is refused and nothing has changed.
 */
@Tag("slow")
class FlippedBitTest {
  private static final int FLIPS = 560;
  private static final int FAST_FLIPS = 50;
  private static final StartOptions DISCARDING = new StartOptions(true, CrashPoint.NONE);

  @TempDir static Path directory;
  private static TlsFederation federation;
  private static Map<String, ByteString> left;
  private static Accepted accepted;

  /** What sites were told, and the blobs that it rests on. */
  private record Accepted(List<Object> rows, Map<String, ByteString> blobs) {}

  @BeforeAll
  static void kill() throws Exception {
    KilledCoordinator.leaveIn(directory);
    federation = new TlsFederation(directory);
    left = content(directory.resolve("home"));
    accepted = accepted(write("sound", left));
    assertThat(accepted.rows()).hasSize(3 + 4 + 4 + 2);
    assertThat(accepted.blobs()).hasSize(2 + 1 + 1);
  }

  @Test
  void losesNothingInSilence() throws IOException {
    flip(0, FAST_FLIPS);
  }

  @Test
  @Tag("heavy")
  void losesNothingInSilenceWhereverItIs() throws IOException {
    assertThat(FLIPS / left.size()).as("flips in each file").isGreaterThanOrEqualTo(20);
    flip(FAST_FLIPS, FLIPS);
  }

  /** The newest model's transaction is dropped, and the one behind it. */
  @Test
  void inThePublicationOfTheNewestModelLosesNeitherModelNorLog() throws IOException {
    ByteString entry = (ByteString) accepted.rows().get(2);
    for (StartOptions options : List.of(StartOptions.DEFAULT, DISCARDING)) {
      assertThat(refused(flipped("ledger.db-wal", find(entry), 0), options))
          .hasMessageContainingAll("ledger.db-wal is damaged", "Nothing was changed or deleted");
    }
  }

  /** Nothing stands behind the last one: only the promise tells. */
  @Test
  void inAnAcceptedUpdateOfTheOpenRoundIsNotForgotten() throws IOException {
    List<String> told = new ArrayList<>();
    for (Object row : accepted.rows().subList(accepted.rows().size() - 2, accepted.rows().size())) {
      Map<String, ByteString> damaged =
          flipped("ledger.db-wal", find(((UploadRow) row).receipt().getSignature()), 3);
      told.add(refused(damaged, DISCARDING).getMessage());
      assertThat(
              catchThrowableOfType(
                  UserErrorException.class,
                  () -> SqliteLedger.readOnly(write("read", damaged).resolve("ledger.db"))))
          .as("log verify says so too")
          .hasMessage(told.get(told.size() - 1).replace("/start/", "/read/"));
    }
    assertThat(told).anyMatch(message -> message.contains("ledger.db-wal is damaged"));
  }

  /** SQLite then sees a sound ledger of an earlier moment: here, one without any run. */
  @Test
  void aLedgerWithoutItsNewestChangesAndPromisesIsNotTakenForANewOne() throws IOException {
    Map<String, ByteString> damaged = new TreeMap<>(left);
    for (String lost : List.of("-wal", "-shm", "-promises")) {
      assertThat(damaged.remove("ledger.db" + lost)).isNotNull();
    }
    assertThat(refused(damaged, DISCARDING))
        .hasMessageContainingAll(
            "does not know job " + KilledCoordinator.JOB,
            directory.resolve("start/runs").resolve(KilledCoordinator.JOB).toString(),
            "Restore ledger.db");
  }

  private static void flip(int from, int to) throws IOException {
    List<String> files = left.keySet().stream().filter(file -> !left.get(file).isEmpty()).toList();
    for (int seed = from; seed < to; seed++) {
      String file = files.get(seed % files.size());
      Random random = new Random(seed);
      int at = random.nextInt(left.get(file).size());
      int bit = random.nextInt(8);
      Map<String, ByteString> damaged = flipped(file, at, bit);
      String what = "seed " + seed + ": bit " + bit + " of byte " + at + " of " + file;
      Path home = write("start", damaged);
      try {
        start(StartOptions.DEFAULT);
      } catch (UserErrorException e) {
        requireUnchanged(what + ": " + e.getMessage(), home, damaged);
        continue;
      }
      assertThat(accepted(home)).as(what).isEqualTo(accepted);
    }
  }

  /** In this process, as production does it, until it has taken up the run. */
  private static void start(StartOptions options) {
    try (CoordinatorServer server =
        federation.start("start", 0, 1, KilledCoordinator.spool(directory), options)) {
      assertThat(TlsFederation.now(server.jobs().show(KilledCoordinator.JOB)).job().state())
          .isEqualTo("running");
      assertThat(server.failed()).isNotDone();
    }
  }

  private static UserErrorException refused(Map<String, ByteString> damaged, StartOptions options)
      throws IOException {
    Path home = write("start", damaged);
    UserErrorException refusal =
        catchThrowableOfType(UserErrorException.class, () -> start(options));
    assertThat(refusal).isNotNull();
    requireUnchanged(refusal.getMessage(), home, damaged);
    return refusal;
  }

  private static void requireUnchanged(String what, Path home, Map<String, ByteString> before)
      throws IOException {
    Map<String, ByteString> after = content(home);
    assertThat(after.keySet()).as(what).isEqualTo(before.keySet());
    after.remove("lock");
    assertThat(after)
        .as(what)
        .allSatisfy((name, bytes) -> assertThat(bytes.equals(before.get(name))).as(name).isTrue());
  }

  private static int find(ByteString bytes) {
    byte[] log = left.get("ledger.db-wal").toByteArray();
    for (int at = 0; at + bytes.size() <= log.length; at++) {
      if (java.util.Arrays.equals(
          log, at, at + bytes.size(), bytes.toByteArray(), 0, bytes.size())) {
        return at;
      }
    }
    throw new AssertionError("not in the log");
  }

  private static Map<String, ByteString> flipped(String file, int at, int bit) {
    byte[] bytes = left.get(file).toByteArray();
    bytes[at] ^= (byte) (1 << bit);
    Map<String, ByteString> damaged = new TreeMap<>(left);
    damaged.put(file, ByteString.copyFrom(bytes));
    return damaged;
  }

  private static Accepted accepted(Path home) throws IOException {
    List<Object> rows = new ArrayList<>();
    Map<String, ByteString> blobs = new TreeMap<>();
    try (Ledger ledger = SqliteLedger.readOnly(home.resolve("ledger.db"))) {
      JobRow run = ledger.jobNamed(KilledCoordinator.JOB).orElseThrow();
      ledger.log(run.runId(), 0, 10).forEach(entry -> rows.add(entry.getSignature()));
      for (int round = 1; round <= KilledCoordinator.OPEN_ROUND; round++) {
        rows.addAll(ledger.uploads(run.runId(), round));
      }
      String head = ledger.head(run.runId()).orElseThrow().digest();
      content(home)
          .forEach((name, bytes) -> {
            if (name.contains(head)
                || name.endsWith(".state")
                || name.endsWith("/a.part")
                || name.endsWith("/b.part")) {
              blobs.put(name, bytes);
            }
          });
    }
    return new Accepted(rows, blobs);
  }

  private static Map<String, ByteString> content(Path home) throws IOException {
    Map<String, ByteString> content = new TreeMap<>();
    try (Stream<Path> files = Files.walk(home)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        content.put(
            home.relativize(file).toString(), ByteString.copyFrom(Files.readAllBytes(file)));
      }
    }
    return content;
  }

  /** Makes a home anew. */
  private static Path write(String name, Map<String, ByteString> content) throws IOException {
    Path home = directory.resolve(name);
    if (Files.exists(home)) {
      try (Stream<Path> files = Files.walk(home)) {
        for (Path file : files.sorted(java.util.Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      }
    }
    for (Map.Entry<String, ByteString> each : content.entrySet()) {
      Path file = home.resolve(each.getKey());
      Files.createDirectories(file.getParent());
      Files.write(file, each.getValue().toByteArray());
    }
    return home;
  }
}
