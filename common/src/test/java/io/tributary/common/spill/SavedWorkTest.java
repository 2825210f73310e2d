package io.tributary.common.spill;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SavedWorkTest {
  private static final byte[] NOTE = "the patient has a fever".getBytes(StandardCharsets.UTF_8);
  private static final BlockStore.Key FIRST = new BlockStore.Key(0, 1);
  private static final BlockStore.Key SECOND = new BlockStore.Key(0, 2);

  @TempDir private Path run;
  private SavedWork work = new SavedWork();
  private long millis;

  @AfterEach
  void close() {
    work.close();
  }

  private WorkScope restart(String task, String data) {
    work.close();
    work = new SavedWork();
    work.keepIn(run);
    return new WorkScope(work, task, () -> millis, () -> data);
  }

  private BlockStore vectors(String data) {
    return restart("task", data).run(() -> WorkScope.store("vectors", "model").orElseThrow());
  }

  private Path file(String kind) throws IOException {
    try (Stream<Path> files = Files.list(run)) {
      return files
          .filter(each -> each.getFileName().toString().startsWith(kind))
          .findAny()
          .orElseThrow();
    }
  }

  @Test
  void onlyWhoeverHasTheDataReadsItAfterARestart() throws IOException {
    vectors("data").put(FIRST, NOTE);

    assertThat(Files.readString(file("vectors"), StandardCharsets.ISO_8859_1))
        .doesNotContain("patient");
    assertThat(vectors("data").get(FIRST)).contains(ByteBuffer.wrap(NOTE));
    assertThat(vectors("other data").get(FIRST)).isEmpty();
  }

  @Test
  void aFileThatIsCutOrDamagedAnywhereGivesNoWrongBlockAndTakesNewOnes() throws IOException {
    vectors("data").put(FIRST, NOTE);
    Path file = file("vectors");
    byte[] whole = Files.readAllBytes(file);
    for (int at = 0; at < whole.length; at++) {
      byte[] damaged = whole.clone();
      damaged[at] ^= 4;
      for (byte[] content : List.of(damaged, Arrays.copyOf(whole, at))) {
        Files.write(file, content);
        BlockStore store = vectors("data");
        assertThat(store.get(FIRST)).isEmpty();
        store.put(SECOND, NOTE);
        assertThat(store.get(SECOND)).contains(ByteBuffer.wrap(NOTE));
      }
    }
  }

  @Test
  void eachOfManyBlocksIsFoundAgain() {
    BlockStore store = vectors("data");
    long[] keys = new Random(99).longs(3_000).toArray();
    for (int i = 0; i < keys.length; i++) {
      store.put(new BlockStore.Key(keys[i], i % 3), new float[] {i});
    }
    store = vectors("data");
    for (int i = 0; i < keys.length; i++) {
      assertThat(store.floats(new BlockStore.Key(keys[i], i % 3)).orElseThrow()).containsExactly(i);
    }
  }

  @Test
  void aFullDiskOnlyLosesTheBlocks() {
    try (BlockStore store =
        new BlockStore(
            run,
            () -> {
              throw new IOException("No space left on device");
            })) {
      store.put(FIRST, NOTE);

      assertThat(store.get(FIRST)).isEmpty();
      assertThat(store.wants(SECOND)).isFalse();
    }
  }

  @Test
  void aStoreTakesBlocksAgainWhenRoomIsMade() throws IOException {
    AtomicLong free = new AtomicLong();
    BlockStore.Opener disk =
        () -> {
          if (free.get() == 0) {
            throw new IOException("No space left on device");
          }
          return CipherFile.temporary();
        };
    try (BlockStore store = new BlockStore(run, disk, free::get)) {
      store.put(FIRST, NOTE);
      free.set(1L << 30);
      store.put(SECOND, NOTE);

      assertThat(store.get(SECOND)).isPresent();
      assertThat(store.force()).as("the first block is lost").isFalse();
    }
  }

  private LoopCheckpoint loop(String task, String data, float[] state) {
    return restart(task, data)
        .run(() -> new LoopCheckpoint(List::of, fields -> fields.floats(state)));
  }

  private void saveStepSeven() {
    LoopCheckpoint loop = loop("task", "data", new float[] {3});
    millis += 30_000;
    loop.reached(7, 100);
    loop.reached(8, 100);
  }

  @ParameterizedTest
  @CsvSource({"task, data, 7, 3", "next task, data, 0, 0", "task, other data, 0, 0"})
  void aCheckpointServesOnlyItsTaskOnItsData(String task, String data, int steps, float value) {
    saveStepSeven();
    float[] state = {0};

    assertThat(loop(task, data, state).resume()).isEqualTo(steps);
    assertThat(state).containsExactly(value);
  }

  @Test
  void nothingIsTakenFromADamagedCheckpoint() throws IOException {
    saveStepSeven();
    byte[] bytes = Files.readAllBytes(file("loop"));
    bytes[bytes.length - 1] ^= 1;
    Files.write(file("loop"), bytes);
    float[] state = {0};

    assertThat(loop("task", "data", state).resume()).isZero();
    assertThat(state).containsExactly(0);
  }
}
