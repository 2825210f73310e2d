package io.tributary.common.spill;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TemporaryFileTest {
  @Test
  void whereOpenFilesKeepTheirNamesClosingDeletesOneAndCreatingDeletesLeftovers(
      @TempDir Path directory) throws IOException {
    Path left = Files.createFile(directory.resolve("tributary-spill-1.tmp"));
    Path foreign = Files.createFile(directory.resolve("tributary-2.tmp"));
    List<Path> closed = List.of(left, foreign);
    try (var file =
        new TemporaryFile(directory, name -> closed.contains(name.toPath()) && name.delete())) {
      file.content().write(1);
      assertThat(directory.toFile().listFiles()).hasSize(2).doesNotContain(left.toFile());
    }
    assertThat(directory.toFile().listFiles()).containsExactly(foreign.toFile());
  }
}
