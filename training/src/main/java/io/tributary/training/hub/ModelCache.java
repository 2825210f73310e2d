package io.tributary.training.hub;

import io.tributary.common.store.AtomicRename;
import io.tributary.common.store.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;

/**
 * One model's folder in the cache of {@code huggingface_hub}.
 *
 * <pre>
 *   refs/REVISION           the commit
 *   blobs/HASH              content
 *   snapshots/COMMIT/FILE   a link to a blob, or the content where there are no links
 *   .no_exist/COMMIT/FILE   the commit has no such file
 * </pre>
 */
final class ModelCache {
  private final Path folder;

  ModelCache(Path cache, String name) {
    folder = cache.resolve("models--" + name.replace("/", "--"));
  }

  /** The commit that a revision meant when it was last fetched. */
  Optional<String> commit(String revision) throws IOException {
    if (RemoteFile.isCommit(revision)) {
      return Optional.of(revision);
    }
    return Files.isRegularFile(ref(revision))
        ? Optional.of(Files.readString(ref(revision), StandardCharsets.ISO_8859_1).strip())
            .filter(RemoteFile::isCommit)
        : Optional.empty();
  }

  void remember(String revision, String commit) throws IOException {
    if (commit(revision).equals(Optional.of(commit))) {
      return;
    }
    // Not in refs/, where Python takes every file for a revision.
    Path fresh = folder.resolve(UUID.randomUUID() + DurableFiles.TEMPORARY_SUFFIX);
    try {
      DurableFiles.publish(Files.writeString(fresh, commit), withParent(ref(revision)));
    } finally {
      Files.deleteIfExists(fresh);
    }
  }

  Path snapshot(String commit) {
    return folder.resolve("snapshots").resolve(commit);
  }

  boolean has(String commit, String file) {
    return Files.isRegularFile(snapshot(commit).resolve(file));
  }

  boolean knownAbsent(String commit, String file) {
    return Files.exists(absence(commit, file));
  }

  void markAbsent(String commit, String file) {
    try {
      Files.write(withParent(absence(commit, file)), new byte[0]);
    } catch (IOException ignored) {
      // The mark only saves a request, and a read-only cache must stay usable.
    }
  }

  Path blob(RemoteFile file) {
    return folder.resolve("blobs").resolve(file.hash());
  }

  /** Not Python's lock: its {@code flock} and Java's locks need not exclude each other. */
  Path lock(RemoteFile file) {
    return folder
        .resolveSibling(".locks")
        .resolve(folder.getFileName())
        .resolve(file.hash() + ".tributary.lock");
  }

  /** Makes a blob appear in its snapshot, in one step. */
  void link(RemoteFile file) throws IOException {
    Path entry = withParent(snapshot(file.commit()).resolve(file.name()));
    Path fresh = entry.resolveSibling(UUID.randomUUID() + DurableFiles.TEMPORARY_SUFFIX);
    try {
      try {
        Files.createSymbolicLink(fresh, entry.getParent().relativize(blob(file)));
      } catch (UnsupportedOperationException | FileSystemException noLinks) {
        Files.copy(blob(file), fresh); // not moved: another snapshot may link to it
      }
      AtomicRename.move(fresh, entry);
    } finally {
      Files.deleteIfExists(fresh);
    }
  }

  private Path ref(String revision) {
    return folder.resolve("refs").resolve(revision);
  }

  private Path absence(String commit, String file) {
    return folder.resolve(".no_exist").resolve(commit).resolve(file);
  }

  static Path withParent(Path file) throws IOException {
    if (!Files.isDirectory(file.getParent())) {
      Files.createDirectories(file.getParent());
    }
    return file;
  }
}
