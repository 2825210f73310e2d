package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.base.StatedJob;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.internal.keys.DefaultsVersion;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The key {@code defaults}. What each release made of the same files is the oracle. */
class PinnedDefaultsTest {
  private static final String TABLE =
      "name: a\nmodel: {preset: logistic-regression}\ndata: {features: [{name: x, range: [0, 9]}], label: {name: y, classes: [a, b]}}\n";

  @TempDir Path directory;

  static Stream<Release> numbered() throws IOException {
    return Release.all().stream().dropWhile(release -> !release.commit().equals("f0be87fc"));
  }

  @ParameterizedTest
  @MethodSource("numbered")
  @Tag("slow")
  void aPinnedFileGivesTheJobThatItsReleaseMadeOfIt(Release release) throws IOException {
    ResolvedJobs today = new ResolvedJobs(directory, Path.of(".."));
    List<String> lines = Files.readAllLines(release.recorded(".jobs"));
    assertThat(lines).hasSizeGreaterThan(40);
    for (String line : lines.subList(1, lines.size())) {
      String[] keysAndJob = line.split("\t", -1);
      assertThat(today.resolve("defaults: " + lines.get(0) + ", " + keysAndJob[0]))
          .as(keysAndJob[0])
          .isEqualTo(keysAndJob[1]);
    }
  }

  @Test
  void aJobWithoutTheKeyHasTheDefaultsOfThisVersion() throws IOException {
    DefaultsVersion version =
        StatedJob.parse(TABLE.getBytes(StandardCharsets.UTF_8), "the job")
            .defaultsVersion()
            .orElseThrow();
    assertThat(Path.of("../packaging/bom/pom.xml"))
        .content()
        .contains("<version>" + version + "</version>");
    assertThat(JobSpec.fromYaml(TABLE + "defaults: " + version)).isEqualTo(JobSpec.fromYaml(TABLE));
  }

  @ParameterizedTest
  @EnumSource(DefaultsVersion.class)
  void bothReadersFollowTheKey(DefaultsVersion version) {
    String yaml = TABLE + "defaults: " + version;
    assertThat(JobSpec.fromYaml(yaml)).isEqualTo(JobFiles.fromYaml(yaml, directory, "the job"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"9.0.0", "0.3", "0.1.0", "latest", "[0.3.0]", "{a: 1}"})
  void anUnknownReleaseIsRefusedBeforeAnyDownload(String value) {
    for (String job : List.of(TABLE, "name: a\nmodel: {from: ./absent}\n")) {
      assertThatThrownBy(() -> JobFiles.fromYaml(job + "defaults: " + value, directory, "job.yaml"))
          .isInstanceOf(UserErrorException.class)
          .hasMessageContainingAll("job.yaml: defaults is", "0.2.0, 0.3.0");
    }
  }
}
