package io.tributary.coordinator.backup;

import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Sha256;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Writes the files of a backup durably and for their owner only, and knows the digest of each. */
final class BackupFiles {
  private static final Pattern NAMED_BY_DIGEST =
      Pattern.compile("([0-9a-f]{64})\\.(f32|state|base)");
  private static final int BUFFER_BYTES = 1 << 20;

  private final LongConsumer written;
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private final Map<Path, String> digests = new HashMap<>();
  private final Map<Path, Path> soundByName = new HashMap<>();
  private final List<Path> damaged = new ArrayList<>();
  private long bytes;

  /** {@code written} hears how many bytes have been copied so far. */
  BackupFiles(LongConsumer written) {
    this.written = written;
  }

  /** The originals that do not have the digest that their name says. */
  List<Path> damaged() {
    return damaged;
  }

  /** Whether a copy is there, with the digest that its name says. */
  boolean isSound(Path copy) {
    return digests.containsKey(copy) && copy.getFileName().toString().startsWith(digests.get(copy));
  }

  /** Copies a file, or a directory with the entries that are wanted, if it is there. */
  void copyTree(Path from, Path to, Predicate<Path> wanted) throws IOException {
    BasicFileAttributes kind;
    try {
      kind = Files.readAttributes(from, BasicFileAttributes.class);
    } catch (NoSuchFileException e) {
      return;
    }
    if (kind.isDirectory()) {
      DurableFiles.createOwnerOnlyDirectories(to);
      for (Path entry : HeldFiles.list(from)) {
        if (wanted.test(entry)) {
          copyTree(entry, to.resolve(entry.getFileName()), wanted);
        }
      }
    } else if (kind.isRegularFile()) {
      try {
        copy(from, to);
      } catch (NoSuchFileException e) {
        if (Files.exists(from)) {
          throw e;
        }
      }
    }
  }

  void copy(Path from, Path to) throws IOException {
    copy(from, Files.newInputStream(from), to);
  }

  /** Closes the content. A base model that several jobs share is stored once. */
  void copy(Path from, InputStream content, Path to) throws IOException {
    try (content) {
      Path directory = Objects.requireNonNull(to.getParent());
      if (!Files.isDirectory(directory)) {
        DurableFiles.createOwnerOnlyDirectories(directory);
      }
      Path same = soundByName.get(to.getFileName());
      if (digests.containsKey(to) || (same != null && link(to, same))) {
        return;
      }
      MessageDigest sha256 = Sha256.begin();
      DurableFiles.writeOwnerOnly(
          to,
          out -> {
            for (int read = content.read(buffer); read >= 0; read = content.read(buffer)) {
              out.write(buffer, 0, read);
              sha256.update(buffer, 0, read);
              bytes += read;
              written.accept(bytes);
            }
          });
      digests.put(to, Sha256.hex(sha256));
    }
    if (isSound(to)) {
      soundByName.put(to.getFileName(), to);
    } else if (NAMED_BY_DIGEST.matcher(to.getFileName().toString()).matches()) {
      damaged.add(from);
    }
  }

  private boolean link(Path to, Path same) throws IOException {
    try {
      Files.createLink(to, same);
    } catch (UnsupportedOperationException | FileSystemException e) {
      return false;
    }
    DurableFiles.syncDirectory(to.getParent());
    digests.put(to, digests.get(same));
    return true;
  }

  /** Copies the audit of a directory, without a last line that is still being written. */
  void copyAudit(Path from, Path to) throws IOException {
    List<Path> files =
        HeldFiles.list(from.resolve("audit")).stream()
            .filter(file -> file.toString().endsWith(".jsonl"))
            .toList();
    for (Path file : files) {
      byte[] lines = Files.readAllBytes(file);
      int end = lines.length;
      while (end > 0 && lines[end - 1] != '\n' && file.equals(files.get(files.size() - 1))) {
        end--;
      }
      copy(
          file,
          new ByteArrayInputStream(lines, 0, end),
          to.resolve("audit").resolve(file.getFileName()));
    }
  }

  /** All files below a directory, as {@code sha256sum} prints them. */
  String checksums(Path directory) throws IOException {
    StringBuilder lines = new StringBuilder();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
        try (InputStream in = Files.newInputStream(file)) {
          lines.append(digests.containsKey(file) ? digests.get(file) : Sha256.hex(in));
        }
        lines
            .append("  ")
            .append(directory.relativize(file).toString().replace(File.separatorChar, '/'))
            .append('\n');
      }
    }
    return lines.toString();
  }
}
