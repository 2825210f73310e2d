package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.system.OperatingSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** A line of packaging/bom/releases, and what releases/record has kept of it. */
record Release(String commit) {
  static List<Release> all() throws IOException {
    return Files.readAllLines(Path.of("../packaging/bom/releases")).stream()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .map(Release::new)
        .toList();
  }

  boolean isBefore(String other) throws IOException {
    return all().indexOf(this) < all().indexOf(new Release(other));
  }

  Path recorded(String ending) {
    Path file = Path.of("releases", commit + ending);
    assertThat(file).as("run lab/releases/record " + commit).exists();
    return file;
  }

  void unpack(Path directory) throws IOException {
    try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(recorded(".zip")))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Path path = directory.resolve(entry.getName());
        if (entry.isDirectory()) {
          Files.createDirectories(path);
        } else {
          Files.copy(zip, path);
        }
        if (!OperatingSystem.isWindows()) {
          Files.setPosixFilePermissions(
              path,
              PosixFilePermissions.fromString(entry.isDirectory() ? "rwx------" : "rw-------"));
        }
      }
    }
  }
}
