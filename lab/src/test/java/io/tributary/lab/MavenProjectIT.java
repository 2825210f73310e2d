package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The guide's project, built outside the checkout against this build's jars and poms. */
@Tag("slow")
@Timeout(1_200)
class MavenProjectIT {
  @TempDir Path directory;

  private String sh(String script) throws Exception {
    Path log = directory.resolve("log");
    ProcessBuilder builder =
        new ProcessBuilder("sh", "-ec", script)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    builder.environment().keySet().removeAll(Set.of("OMP_NUM_THREADS", "JAVA_TOOL_OPTIONS"));
    builder
        .environment()
        .put(
            "MAVEN_OPTS",
            "-XX:TieredStopAtLevel=1 -Dmaven.repo.local=" + directory.resolve("repository"));
    int exitCode = builder.start().waitFor();
    assertThat(exitCode).as(Files.readString(log)).isZero();
    return Files.readString(log);
  }

  /** As {@code mvn install}, but into a repository that only links to the developer's own. */
  private void install() throws IOException {
    Path own = Path.of(System.getProperty("localRepository"));
    Path repository = directory.resolve("repository");
    linkAllBut("io", own, repository);
    linkAllBut("tributary", own.resolve("io"), repository.resolve("io"));
    String version = Files.readString(Path.of("../bom/pom.xml")).split("</?version>", -1)[1];
    for (String module :
        List.of(
            ".",
            "bom",
            "common",
            "certs",
            "nd4j-libraries",
            "training",
            "compat-transformer",
            "client",
            "coordinator")) {
      String artifact = "tributary-" + module.replace(".", "parent").replace("compat-", "");
      String name = artifact + "-" + version;
      Path into =
          Files.createDirectories(repository.resolve("io/tributary/" + artifact + "/" + version));
      Files.copy(Path.of("..", module, "pom.xml"), into.resolve(name + ".pom"));
      Path jar = Path.of("..", module, "target", name + ".jar");
      if (Files.exists(jar)) {
        Files.copy(jar, into.resolve(name + ".jar"));
      }
    }
  }

  private static void linkAllBut(String name, Path from, Path into) throws IOException {
    Files.createDirectories(into);
    try (Stream<Path> entries = Files.list(from)) {
      for (Path entry : entries.filter(each -> !each.endsWith(name)).toList()) {
        Files.createSymbolicLink(into.resolve(entry.getFileName()), entry);
      }
    }
  }

  @Test
  void itFineTunesAndPredictsWithTheFastKernelsOrNamesTheMissingFlag() throws Exception {
    install();
    Files.createSymbolicLink(
        Files.createDirectory(directory.resolve("checkout")).resolve("examples"),
        Path.of("../examples").toRealPath());
    String commands =
        Files.readString(Path.of("../docs/how-to/predicting.md"))
            .split("```sh", -1)[1]
            .split("```", -1)[0];

    assertThat(sh("cd checkout" + commands))
        .containsPattern("visit [01].\\d+\\sbill\\w* [01]")
        .doesNotContain("plain loops");

    assertThat(directory.resolve("messages/target/dependency").toFile().list())
        .noneMatch(jar -> jar.matches("(guava|jackson|protobuf)-1\\..*"))
        .filteredOn(jar -> jar.matches("(commons|tributary-nd4j).*"))
        .isNotEmpty()
        .allMatch(
            jar ->
                Stream.of("lib", "lib/engine")
                    .anyMatch(
                        place ->
                            Files.exists(
                                Path.of(System.getProperty("tributary.dist"), place, jar))));
    String withoutManifest =
        sh(
            "cd messages; java -cp target/messages.jar io.tributary.examples.messages.Messages predict home/coordinator/runs/messages/models 'Move my appointment'");
    assertThat(withoutManifest)
        .containsOnlyOnce("--add-modules jdk.incubator.vector")
        .contains("visit ");
  }
}
