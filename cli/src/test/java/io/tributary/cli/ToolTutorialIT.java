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
@Timeout(1200)
class ToolTutorialIT {
  @Test
  void threeSitesTeachOneModelTheirTools(@TempDir Path directory) throws Exception {
    Files.createSymbolicLink(
        directory.resolve("examples"),
        Path.of(System.getProperty("tributary.dist"), "examples").toAbsolutePath());
    assertThat(
            new Tutorial("call-tools")
                .with(
                    "TRIBUTARY_JAVA_OPTS",
                    "") // a real model is slow without the optimizing compiler
                .run(directory))
        .contains(
            "call accuracy",
            "right tool and arguments in pharmacy",
            "\"toolCalls\":[{\"name\":\"check_stock\"");
  }
}
