package io.tributary.training.frozen;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.spill.BlockStore;
import java.util.Arrays;
import java.util.List;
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
              new BlockStore.Key(0, record),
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
  void threadsGetTheirOwnVectorsAndNoScanEncodesAgainHoweverSmallTheHeap() {
    VectorCache cache = new VectorCache("", 300);
    Runnable work = () -> read(cache, 3, IntStream.range(0, 500).toArray());
    CompletableFuture<Void> other = CompletableFuture.runAsync(work);
    work.run();
    other.join();
    encoded.set(0);
    work.run();
    assertThat(encoded).hasValue(0);
  }

  @Test
  void anInterruptedTaskLosesNoVector() {
    try (VectorCache cache = new VectorCache("", 0)) {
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
}
