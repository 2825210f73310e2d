package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code privacy attack} where every download fails. */
@Tag("slow")
@Timeout(600)
class AttackOfflineIT {
  @TempDir Path directory;

  @Test
  @Tag("heavy")
  void itGoesOnWithThePlays() throws Exception {
    assertThat(attack(0, "--only=words"))
        .contains("without hearts", "without digits", "| plays | words |");
  }

  @Test
  void aDataSetThatWasNamedIsNotDropped() throws Exception {
    assertThat(attack(1, "--on=hearts,plays")).contains("cannot be fetched", "DIR/heart");
  }

  private String attack(int exitCode, String option) throws Exception {
    for (String program : List.of("curl", "npm")) {
      Path failing = Files.writeString(directory.resolve(program), "#!/bin/sh\nexit 7\n");
      assertThat(failing.toFile().setExecutable(true)).isTrue();
    }
    ProcessBuilder attack =
        new ProcessBuilder(
            System.getProperty("tributary.dist") + "/bin/tributary",
            "privacy",
            "attack",
            "--trials=1",
            option);
    attack.environment().put("PATH", directory + ":" + System.getenv("PATH"));
    attack.environment().put("XDG_CACHE_HOME", directory.toString());
    Path out = directory.resolve("out");
    int ended = attack.redirectErrorStream(true).redirectOutput(out.toFile()).start().waitFor();
    assertThat(ended).as(Files.readString(out)).isEqualTo(exitCode);
    return Files.readString(out);
  }
}
