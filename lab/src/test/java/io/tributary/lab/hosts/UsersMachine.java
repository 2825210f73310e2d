package io.tributary.lab.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** A directory with a copy of the checkout, and a local repository without our artefacts. */
record UsersMachine(Path directory) {
  static UsersMachine in(Path directory) throws Exception {
    Path own = Path.of(System.getProperty("localRepository"));
    linkAllBut("io", own, directory.resolve("repository"));
    linkAllBut("tributary", own.resolve("io"), directory.resolve("repository/io"));
    Files.createSymbolicLink(directory.resolve("original"), Path.of("..").toRealPath());
    UsersMachine machine = new UsersMachine(directory);
    machine.sh(
        """
        mkdir checkout
        (cd original && find . '(' -name .git -o -name target -o -name __pycache__ ')' -prune -o ! -type d -print0) |
          tar -C original --null -T - -c | tar -C checkout -x
        """);
    return machine;
  }

  private static void linkAllBut(String name, Path from, Path into) throws IOException {
    Files.createDirectories(into);
    try (Stream<Path> entries = Files.list(from)) {
      for (Path entry : entries.filter(each -> !each.endsWith(name)).toList()) {
        Files.createSymbolicLink(into.resolve(entry.getFileName()), entry);
      }
    }
  }

  String sh(String script) throws Exception {
    Path log = directory.resolve("log");
    ProcessBuilder builder =
        new ProcessBuilder("sh", "-ec", script)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    builder.environment().keySet().removeAll(Set.of("OMP_NUM_THREADS", "JAVA_TOOL_OPTIONS"));
    String options =
        "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dmaven.repo.local="
            + directory.resolve("repository");
    builder.environment().putAll(Map.of("MAVEN_OPTS", options, "GRADLE_OPTS", options));
    int exitCode = builder.start().waitFor();
    assertThat(exitCode).as(Files.readString(log)).isZero();
    return Files.readString(log);
  }

  void write(String file, String text) throws IOException {
    Files.createDirectories(directory.resolve(file).getParent());
    Files.writeString(directory.resolve(file), text);
  }

  /** Returns the libraries of a project that has been built. */
  List<File> jars(String project) {
    return List.of(
        directory
            .resolve(project)
            .resolve("target/dependency")
            .toFile()
            .listFiles(file -> file.getName().endsWith(".jar")));
  }
}
