package io.tributary.training.frozen;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class VectorCacheTest {
  private final AtomicInteger encoded = new AtomicInteger();

  private void read(VectorCache cache, int width, int... records) {
    for (int record : records) {
      float[] vector = new float[width];
      Arrays.fill(vector, record + 0.1f);
      float[] found =
          cache.get(
              new VectorCache.Key(0, record),
              () -> {
                encoded.incrementAndGet();
                return vector.clone();
              });
      assertThat(Arrays.mismatch(found, vector)).as("record %d", record).isEqualTo(-1);
    }
  }

  @Test
  void vectorsBeyondTheHeapComeBackFromTheDiskToEveryEngineUntilFourOtherModelsAreOpened() {
    int width = 1 << 16; // the heap holds 64 of these
    try (VectorCache one = VectorCache.of("model", width);
        VectorCache other = VectorCache.of("model", width)) {
      for (VectorCache engine : List.of(one, other, one)) {
        read(engine, width, IntStream.range(0, 66).toArray());
        VectorCache.discardUnused(0);
      }
    }
    IntStream.range(0, 3).forEach(other -> VectorCache.of(other, width).close());
    try (VectorCache next = VectorCache.of("model", width)) {
      read(next, width, 65);
    }
    assertThat(encoded).hasValue(66);
    IntStream.range(0, 4).forEach(other -> VectorCache.of(other, width).close());
    try (VectorCache later = VectorCache.of("model", width)) {
      read(later, width, 0);
    }
    assertThat(encoded).hasValue(67);
  }

  @Test
  void threadsThatDisplaceEachOthersVectorsGetTheirOwnAndTheFileStaysBounded() throws IOException {
    try (VectorFile file = new VectorFile(3)) {
      VectorCache cache = new VectorCache(2, 7, file);
      Runnable work = () -> read(cache, 3, IntStream.range(0, 500).map(i -> i * i % 23).toArray());
      CompletableFuture<Void> other = CompletableFuture.runAsync(work);
      work.run();
      other.join();
      assertThat(file.at(0).length()).isEqualTo(5L * 3 * Float.BYTES);
    }
  }

  @Test
  void aRepeatedScanEncodesAgainOnlyWhatDoesNotFit() {
    try (VectorFile file = new VectorFile(1)) {
      VectorCache cache = new VectorCache(2, 7, file);
      for (int i = 0; i < 30; i++) {
        cache.getInScan(
            new VectorCache.Key(0, i % 10), () -> new float[] {encoded.incrementAndGet()});
      }
      assertThat(encoded).hasValue(10 + 3 + 3);
    }
  }

  @Test
  void anInterruptedTaskLosesNoVector() {
    try (VectorFile file = new VectorFile(3)) {
      VectorCache cache = new VectorCache(1, 9, file);
      read(cache, 3, 0, 1);
      Thread.currentThread().interrupt();
      try {
        read(cache, 3, 1, 2);
      } finally {
        assertThat(Thread.interrupted()).isTrue();
      }
      read(cache, 3, 0, 1, 2);
      assertThat(encoded).hasValue(3);
    }
  }

  @Test
  void aDiskThatFailsCostsOnlyTime() {
    AtomicInteger room = new AtomicInteger(2);
    try (VectorFile file =
        new VectorFile(3) {
          @Override
          RandomAccessFile at(int place) throws IOException {
            if (place >= room.get()) {
              throw new IOException("no space left");
            }
            return super.at(place);
          }
        }) {
      VectorCache cache = new VectorCache(1, 9, file);
      read(cache, 3, 0, 1, 2, 3, 0, 1, 2);
      assertThat(encoded).as("what fitted has stayed").hasValue(4);
      room.set(0);
      read(cache, 3, 1, 1, 2, 2);
      assertThat(encoded).as("the heap still serves").hasValue(6);
    }
  }

  @Test
  void equalValuesLookDifferentOnDiskInEveryRecordAndFile() throws IOException {
    Set<Long> stored = new HashSet<>();
    for (int run = 0; run < 2; run++) {
      try (VectorFile file = new VectorFile(4)) {
        VectorCache cache = new VectorCache(1, 9, file);
        for (int record = 0; record < 3; record++) {
          cache.get(new VectorCache.Key(0, record), () -> new float[4]);
        }
        RandomAccessFile raw = file.at(0);
        for (int i = 0; i < 4; i++) {
          stored.add(raw.readLong());
        }
      }
    }
    assertThat(stored).hasSize(8).doesNotContain(0L);
  }
}
