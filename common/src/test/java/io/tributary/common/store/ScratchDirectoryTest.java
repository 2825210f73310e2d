package io.tributary.common.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.io.TempDir;

class ScratchDirectoryTest {
  /** Its owner and the shutdown hook both delete it, and the process ends when the hook returns. */
  @RepeatedTest(20)
  void isGoneWhenEitherOfTwoThreadsHasDeletedIt(@TempDir Path parent) throws Exception {
    ScratchDirectory scratch = ScratchDirectory.in(parent, "test");
    for (int i = 0; i < 200; i++) {
      Files.createDirectory(scratch.path().resolve("d" + i));
    }
    Supplier<Boolean> isLeft =
        () -> {
          scratch.close();
          return Files.exists(scratch.path());
        };
    CompletableFuture<Boolean> other = CompletableFuture.supplyAsync(isLeft);
    assertThat(isLeft.get()).isFalse();
    assertThat(other.get()).isFalse();
  }
}
