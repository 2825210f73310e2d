package io.tributary.lab.releases;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** What {@code packaging/bom/baseline/record} has kept of the release with this commit. */
record JavaBaseline(String commit) {
  private static final Path BOM = Path.of("../packaging/bom");

  static List<JavaBaseline> all() throws IOException {
    return lines(BOM.resolve("releases")).stream().map(JavaBaseline::new).toList();
  }

  Path file(String name) {
    return BOM.resolve("baseline").resolve(commit).resolve(name);
  }

  /** The breaks that could not be mended. */
  List<String> exceptions() throws IOException {
    return Files.exists(file("exceptions")) ? lines(file("exceptions")) : List.of();
  }

  private static List<String> lines(Path file) throws IOException {
    return Files.readAllLines(file).stream()
        .map(String::strip)
        .filter(line -> !line.isEmpty() && !line.startsWith("#"))
        .toList();
  }
}
