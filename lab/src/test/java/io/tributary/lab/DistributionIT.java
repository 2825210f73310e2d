package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What users install: neither this module nor the maths library where it does not belong. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a POSIX shell")
@Tag("slow")
class DistributionIT {
  private static final Path DISTRIBUTION = Path.of(System.getProperty("tributary.dist"));

  private static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(Files::isRegularFile).toList();
    }
  }

  @Test
  void sitesAndCoordinatorsHaveNothingOfTheLabOnTheirClassPath() throws IOException {
    List<Path> jars =
        files(DISTRIBUTION.resolve("lib")).stream()
            .filter(file -> file.toString().endsWith(".jar"))
            .toList();
    assertThat(jars).anyMatch(jar -> jar.getFileName().toString().startsWith("tributary-"));
    for (Path jar : jars) {
      try (ZipFile entries = new ZipFile(jar.toFile())) {
        assertThat(entries.stream().map(entry -> entry.getName()))
            .as("%s", jar)
            .noneMatch(name -> name.startsWith("io/tributary/lab/"));
      }
    }
  }

  @Test
  void itsLauncherReachesTheLab(@TempDir Path out) throws Exception {
    assertThat(
            run(
                out,
                DISTRIBUTION.resolve("bin/tributary").toString(),
                "simulate-faults",
                "--schedules",
                "1"))
        .isZero();
    assertThat(run(out, DISTRIBUTION.resolve("bin/tributary").toString(), "help", "bench"))
        .isZero();
    assertThat(files(Path.of("peers")))
        .filteredOn(peer -> peer.toString().endsWith(".py"))
        .isNotEmpty()
        .allSatisfy(peer -> assertThat(DISTRIBUTION.resolve("lab").resolve(peer)).exists());
  }

  @Test
  void theCoordinatorsClassPathHasNoMathsLibrary() throws IOException {
    // Its launcher gives it lib/ without lib/engine/; every run here proves that this is enough.
    try (Stream<Path> jars = Files.list(DISTRIBUTION.resolve("lib"))) {
      assertThat(jars.map(jar -> jar.getFileName().toString()))
          .anyMatch(name -> name.startsWith("tributary-coordinator"))
          .noneMatch(name -> name.matches("(nd4j|javacpp|openblas|cuda|deeplearning4j).*"));
    }
  }

  @Test
  void theSbomListsTheCurrentLibrariesInsideOfNd4j(@TempDir Path out) throws Exception {
    assertThat(
            run(
                out,
                "sh",
                "-ec",
                "cp -R \"$0\" \"$1/tree\"; \"$JAVA_HOME/bin/java\" -cp \"$0/lib/*\" ../cli/src/main/assembly/Contents.java \"$1/tree\" \"$0/../bom.json\"",
                DISTRIBUTION.toString(),
                out.toString()))
        .isZero();
    JsonNode components =
        Json.MAPPER.readTree(out.resolve("tree/sbom.cdx.json").toFile()).get("components");
    for (String name : List.of("guava", "jackson-databind", "protobuf-java", "snakeyaml")) {
      List<String> versions =
          components
              .valueStream()
              .filter(one -> one.get("name").asText().equals(name))
              .map(one -> one.get("version").asText())
              .toList();
      assertThat(versions)
          .as("our own %s, and ND4J's", name)
          .hasSize(2)
          .containsOnly(versions.get(0));
    }
    assertThat(components.findValuesAsText("bom-ref")).doesNotHaveDuplicates();
  }

  @Test
  void aJavaThatHasMissedAnUpdateIsNamed(@TempDir Path jdk) throws Exception {
    for (int days : new int[] {100, 130}) {
      Files.writeString(
          jdk.resolve("release"),
          "JAVA_VERSION=\"17.0.1\"\nJAVA_VERSION_DATE=\"%s\"\n"
              .formatted(LocalDate.now(ZoneOffset.UTC).minusDays(days)));
      assertThat(run(jdk, "../cli/src/main/assembly/check-java", jdk.toString()))
          .isEqualTo(days > 120 ? 1 : 0);
    }
    assertThat(jdk.resolve("said")).content().contains("Java 17.0.1", "security updates");
  }

  @Test
  @Timeout(1200)
  @Tag("heavy")
  void bothArchivesTrainOnASecondMachineBehindAProxy(@TempDir Path out) throws Exception {
    org.junit.jupiter.api.Assumptions.assumeTrue(
        run(
                out,
                "bash",
                "-c",
                "type tinyproxy && [ $(uname -m) = x86_64 ] && unshare -n nft list ruleset && ip"
                    + " netns add probe$$ && ip netns delete probe$$")
            == 0,
        "needs root on linux-x86_64, tinyproxy, nftables and network namespaces");
    assertThat(
            run(
                out,
                "../cli/src/main/assembly/archives",
                DISTRIBUTION.toString(),
                "1",
                "linux-x86_64",
                out.toString()))
        .isZero();
    assertThat(run(out, "./second-machine", out + "/tributary-small-1-linux-x86_64.tar.gz"))
        .isZero();
    assertThat(run(out, "./second-machine", out + "/tributary-1-linux-x86_64.tar.gz", "texts"))
        .isZero();
  }

  private static int run(Path directory, String... command)
      throws IOException, InterruptedException {
    ProcessBuilder process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("said").toFile());
    process.environment().put("JAVA_HOME", System.getProperty("java.home"));
    int exitCode = process.start().waitFor();
    System.out.print(Files.readString(directory.resolve("said")));
    return exitCode;
  }
}
