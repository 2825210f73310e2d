package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The commands of the tutorial, on the real model. */
@Tag("slow")
@Timeout(1800)
class ImageTutorialIT {
  @Test
  @Tag("heavy")
  void foldersOfImagesBecomeAPrediction(@TempDir Path directory) throws Exception {
    Files.createSymbolicLink(
        directory.resolve("examples"),
        Path.of(System.getProperty("tributary.dist"), "examples").toAbsolutePath());
    String said = new Tutorial("classify-images").with("TRIBUTARY_JAVA_OPTS", "").run(directory);
    assertThat(said)
        .contains("new/clear.png,1,clear,", "new/spot.png,1,spot,", "private: epsilon 3.0")
        .containsPattern("test: loss .* of 40: better than the majority")
        .doesNotContain("only the training set has");
    assertThat(directory.resolve("scans/model/preprocessor_config.json")).exists();
  }
}
