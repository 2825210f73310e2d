package io.tributary.lab.archives;

import io.tributary.common.system.OperatingSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** What one release stored in one scene of lab/releases/archives, and its answers about that. */
record Archive(String commit, String scene) {
  /** The first release has no tables. */
  private static final Archive IMPOSSIBLE = new Archive("b11c14c", "tables");

  /** Returns these scenes of every release, oldest first. */
  static List<Archive> of(String... scenes) throws IOException {
    return Files.readAllLines(Path.of("../packaging/bom/releases")).stream()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .flatMap(commit -> Stream.of(scenes).map(scene -> new Archive(commit, scene)))
        .filter(archive -> !archive.equals(IMPOSSIBLE))
        .toList();
  }

  private Path file() {
    return Path.of("releases/archives", this + ".zip");
  }

  StoredFiles unpack(Path directory) throws IOException {
    try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(file()))) {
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
    StoredFiles files = new StoredFiles(directory);
    files.change("coordinator.yaml", "port: \\d+", "port: 0");
    return files;
  }

  @Override
  public String toString() {
    return commit + "-" + scene;
  }
}
