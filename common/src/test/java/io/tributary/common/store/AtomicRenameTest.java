package io.tributary.common.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class AtomicRenameTest {
  private final List<Duration> pauses = new ArrayList<>();

  private void failing(int times, IOException failure) throws IOException {
    AtomicRename.retryWhileInUse(
        () -> {
          if (pauses.size() < times) {
            throw failure;
          }
        },
        pauses::add);
  }

  @Test
  void aFileInUseIsRenamedOnceItIsFree() throws IOException {
    failing(3, new FileSystemException("it is being used by another process"));
    assertThat(pauses).hasSize(3);
  }

  @Test
  void aFileThatStaysInUseFailsAfterFiveSeconds() {
    IOException denied = new AccessDeniedException("file");
    assertThatThrownBy(() -> failing(1000, denied)).isSameAs(denied);
    assertThat(pauses.stream().reduce(Duration.ZERO, Duration::plus).toSeconds()).isEqualTo(5);
  }

  @Test
  void aMissingFileFailsAtOnce() {
    assertThatThrownBy(() -> failing(1, new NoSuchFileException("file"))).hasMessage("file");
    assertThat(pauses).isEmpty();
  }
}
