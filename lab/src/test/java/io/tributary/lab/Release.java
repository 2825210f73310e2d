package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A line of packaging/bom/releases, and what releases/record has kept of it. */
record Release(String commit) {
  static List<Release> all() throws IOException {
    return Files.readAllLines(Path.of("../packaging/bom/releases")).stream()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .map(Release::new)
        .toList();
  }

  Path recorded(String ending) {
    Path file = Path.of("releases", commit + ending);
    assertThat(file).as("run lab/releases/record " + commit).exists();
    return file;
  }
}
