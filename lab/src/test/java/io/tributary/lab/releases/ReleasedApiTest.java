package io.tributary.lab.releases;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The public packages of every release in {@code packaging/bom/releases} are still there. */
class ReleasedApiTest {
  private static final String RELEASES = "io.tributary.lab.releases.JavaBaseline#all";

  /** Release 0.3.0. What had grown by then cannot shrink again, since programs use it. */
  private static final JavaBaseline LAST_TO_GROW = new JavaBaseline("e80562da");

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
    assertThat(release.file("api.jar"))
        .as("run packaging/bom/baseline/record %s", release.commit())
        .exists();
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
    String guide = Files.readString(Path.of("../docs/upgrading.md"));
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
    Path jar = released("TaskControl", source);
    assertThat(ApiBreaks.since(jar, scratch))
        .contains(
            "TaskControl.lost() METHOD_REMOVED",
            "TaskControl.progress(long,long) METHOD_RETURN_TYPE_CHANGED",
            "TaskControl.checkNotCancelled() METHOD_ADDED_TO_INTERFACE");
  }

  @ParameterizedTest
  @MethodSource(RELEASES)
  void noEnumOrSealedTypeGrows(JavaBaseline release) throws Exception {
    SwitchCases released = SwitchCases.of(release.file("api.jar"));
    assertThat(released.byType()).isNotEmpty();
    assertThat(released.gainedIn(released.today()))
        .as("cases that a switch written for %s lacks: use a new type", release.commit())
        .isSubsetOf(released.gainedIn(SwitchCases.of(LAST_TO_GROW.file("api.jar"))));
  }

  @Test
  void theEnumsThatGrewFrom020To030AreFound() throws Exception {
    SwitchCases before = SwitchCases.of(new JavaBaseline("f0be87fc").file("api.jar"));
    assertThat(before.gainedIn(SwitchCases.of(LAST_TO_GROW.file("api.jar"))))
        .containsExactlyInAnyOrder(
            "LocalTraining.Head NOISY",
            "LocalTraining.Head CONTINUED",
            "FeedForwardRules.Kind GEGLU",
            "Checkpoint.Family CAMEMBERT",
            "Checkpoint.Family MODERNBERT");
  }

  @Test
  void aSealedTypeThatGrewIsFound() throws Exception {
    String source =
        """
        package io.tributary.client.predict;
        public sealed interface Prediction {
          record Classification() implements Prediction {}
        }
        """;
    SwitchCases released = SwitchCases.of(released("Prediction", source));
    assertThat(released.gainedIn(released.today()))
        .contains("Prediction Prediction.Regression")
        .doesNotContain("Prediction Prediction.Classification");
  }

  private Path released(String name, String source) throws IOException {
    Javac.compile(Files.writeString(scratch.resolve(name + ".java"), source), scratch);
    Path jar = scratch.resolve("released.jar");
    try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(jar));
        Stream<Path> files = Files.walk(scratch.resolve("io"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        out.putNextEntry(new ZipEntry(scratch.relativize(file).toString().replace('\\', '/')));
        Files.copy(file, out);
      }
    }
    return jar;
  }
}
