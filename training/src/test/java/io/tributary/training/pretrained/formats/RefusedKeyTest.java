package io.tributary.training.pretrained.formats;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.training.pretrained.BaseImport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RefusedKeyTest {
  @TempDir Path directory;

  @Test
  void aRefusalHasItsKeyAsItsCause() throws IOException {
    Files.writeString(directory.resolve("config.json"), "{\"model_type\":\"mamba\"}");
    assertThatThrownBy(() -> BaseImport.requireSupported(directory))
        .cause()
        .isInstanceOf(RefusedKey.class)
        .hasMessage("model_type");
  }
}
