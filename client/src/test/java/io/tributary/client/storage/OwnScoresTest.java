package io.tributary.client.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OwnScoresTest {
  @Test
  void format1StillOpens(@TempDir Path model) throws IOException {
    Files.writeString(
        model.resolve("own-scores.json"),
        "{\"examples\":40,\"format\":1,\"loss\":0.5,\"summary\":\"accuracy 0.750\"}");
    assertThat(OwnScores.beside(model))
        .contains(new OwnScores.Entry(1, 0.5, 40, "accuracy 0.750", null));
  }
}
