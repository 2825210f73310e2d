package io.tributary.lab.releases;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The public packages of every release in {@code bom/releases} are still there. */
class ReleasedApiTest {
  private static final String RELEASES = "io.tributary.lab.releases.JavaBaseline#all";

  @TempDir Path scratch;

  @ParameterizedTest
  @MethodSource(RELEASES)
  void nothingBreaksButTheListedExceptions(JavaBaseline release) throws IOException {
    assertThat(ApiBreaks.since(release.file("api.jar"), scratch))
        .as("breaks since %s: keep the old form as a deprecated forwarder", release.commit())
        .containsExactlyInAnyOrderElementsOf(release.exceptions());
  }

  @ParameterizedTest
  @MethodSource(RELEASES)
  void theBaselineIsOfTheReleasesCommit(JavaBaseline release) throws IOException {
    assertThat(release.file("api.jar")).as("run bom/baseline/record %s", release.commit()).exists();
    try (ZipFile jar = new ZipFile(release.file("api.jar").toFile())) {
      assertThat(jar.getInputStream(jar.getEntry("COMMIT")))
          .asString(UTF_8)
          .startsWith(release.commit());
      assertThat(jar.getEntry("io/tributary/common/job/JobSpec.class")).isNotNull();
    }
  }

  @ParameterizedTest
  @MethodSource(RELEASES)
  void theUpgradeGuideNamesEveryException(JavaBaseline release) throws IOException {
    String guide = Files.readString(Path.of("../docs/reference/upgrading-java.md"));
    assertThat(release.exceptions())
        .filteredOn(line -> !guide.contains("`" + line.replaceFirst("[( ].*", "") + "("))
        .isEmpty();
  }

  @Test
  void aPlantedBreakIsFound() throws IOException {
    String source =
        """
        package io.tributary.client.train;
        public interface TaskControl {
          int progress(long done, long total);
          void lost();
        }
        """;
    Javac.compile(Files.writeString(scratch.resolve("TaskControl.java"), source), scratch);
    Path jar = scratch.resolve("released.jar");
    String entry = "io/tributary/client/train/TaskControl.class";
    try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(jar))) {
      out.putNextEntry(new ZipEntry(entry));
      Files.copy(scratch.resolve(entry), out);
    }
    assertThat(ApiBreaks.since(jar, scratch))
        .contains(
            "TaskControl.lost() METHOD_REMOVED",
            "TaskControl.progress(long,long) METHOD_RETURN_TYPE_CHANGED",
            "TaskControl.checkNotCancelled() METHOD_ADDED_TO_INTERFACE");
  }
}
