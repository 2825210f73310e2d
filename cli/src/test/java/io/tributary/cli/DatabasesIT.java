package io.tributary.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("slow")
@Timeout(600)
@Tag("heavy")
class DatabasesIT {
  private static String jarOf(Class<?> driver) throws Exception {
    return Path.of(driver.getProtectionDomain().getCodeSource().getLocation().toURI()).toString();
  }

  @Test
  void realDatabasesGiveTheTableOfTheCsvFileAndAreOnlyRead() throws Exception {
    assumeTrue(
        Files.isDirectory(Path.of("/usr/lib/postgresql")), "Debian's postgresql is not installed");
    Process script =
        new ProcessBuilder(
                TrainersIT.python("sqlite3"),
                "../lab/databases",
                "10000",
                jarOf(org.postgresql.Driver.class),
                jarOf(org.duckdb.DuckDBDriver.class))
            .redirectErrorStream(true)
            .start();
    String said = new String(script.getInputStream().readAllBytes(), UTF_8);
    assertThat(script.waitFor()).as("%s", said).isZero();
  }
}
