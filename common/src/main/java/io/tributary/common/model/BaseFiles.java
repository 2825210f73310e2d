package io.tributary.common.model;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Sha256;
import io.tributary.common.system.UserCache;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.ProviderMismatchException;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Where this process finds the files of base models. A file is named by its content, so any copy
 * serves everyone: homes and model directories offer theirs, and engines ask by digest. That is how
 * the sites of a process come to share one.
 */
public final class BaseFiles {
  private static final Set<Path> OFFERED = ConcurrentHashMap.newKeySet();

  /** Files that had their digest, with the time of their last change before that. */
  private static final Map<Path, FileTime> VERIFIED = new ConcurrentHashMap<>();

  private BaseFiles() {}

  /**
   * Where {@code model.from} leaves base models: below {@code TRIBUTARY_CACHE}, or the user's
   * cache.
   */
  public static Path cache() {
    return UserCache.directory().resolve("bases");
  }

  /** Makes a file {@code DIGEST.base} known. It is verified before anyone gets it. */
  public static void offer(Path file) {
    if (isOnDisk(file)) {
      OFFERED.add(file.toAbsolutePath().normalize());
    }
  }

  /** A file system in memory must not be kept alive from here. */
  private static boolean isOnDisk(Path file) {
    return file.getFileSystem().equals(FileSystems.getDefault());
  }

  /** An undamaged file of a base model, among those offered and in the cache. */
  public static Optional<Path> find(BaseModel base) {
    return candidates(base).filter(file -> holds(file, base)).findFirst();
  }

  /** A file with a base model's name and length. It is not read, so it serves estimates only. */
  public static Optional<Path> findUnverified(BaseModel base) {
    return candidates(base).filter(file -> file.toFile().length() == base.bytes()).findFirst();
  }

  private static Stream<Path> candidates(BaseModel base) {
    return Stream.concat(
        OFFERED.stream().filter(file -> file.endsWith(base.digest() + BaseModel.SUFFIX)),
        Stream.of(base.in(cache())));
  }

  /** The same, or a {@link UserErrorException} that says how to get one. */
  public static Path locate(BaseModel base) {
    return find(base)
        .orElseThrow(() ->
            UserErrorException.failed(
                "the file %s%s of the base model %s is missing or damaged: copy it from a model directory that has it into %s, or name the model by model.from in a job's file again"
                    .formatted(base.digest(), BaseModel.SUFFIX, base, cache())));
  }

  /** Whether a file is this base model. It is read only once, unless it changes. */
  public static boolean holds(Path file, BaseModel base) {
    try {
      if (!Files.isRegularFile(file) || Files.size(file) != base.bytes()) {
        return false;
      }
      Path key = file.toAbsolutePath().normalize();
      boolean remembers = isOnDisk(file) && file.endsWith(base.digest() + BaseModel.SUFFIX);
      FileTime changed = Files.getLastModifiedTime(file);
      if (remembers && wasVerified(key, changed)) {
        return true;
      }
      try (InputStream in = Files.newInputStream(file)) {
        boolean sound = Sha256.hex(in).equals(base.digest());
        if (sound && remembers) {
          VERIFIED.put(key, changed);
        }
        return sound;
      }
    } catch (IOException e) {
      return false; // as good as none: another copy is looked for, or fetched
    }
  }

  /** A hard link to a verified file is that file. */
  private static boolean wasVerified(Path file, FileTime changed) {
    return VERIFIED.entrySet().stream()
        .filter(other -> other.getValue().equals(changed))
        .map(Map.Entry::getKey)
        .anyMatch(other -> other.endsWith(file.getFileName()) && isSameFile(other, file));
  }

  private static boolean isSameFile(Path one, Path other) {
    try {
      return Files.isSameFile(one, other);
    } catch (IOException e) {
      return false; // one has been deleted
    }
  }

  /**
   * Gives a received file its name in its directory, durably, if it is this base model.
   *
   * @return false if it is not; the file then stays as it is
   */
  public static boolean publish(Path received, BaseModel base) throws IOException {
    FileTime changed = Files.getLastModifiedTime(received);
    if (!holds(received, base)) {
      return false;
    }
    publishVerified(received, changed, base.digest());
    return true;
  }

  /** Writes the bytes of a base model's file. */
  @FunctionalInterface
  public interface Content {
    /** Leaves the stream open. */
    void writeTo(OutputStream out) throws IOException;
  }

  /** Writes a base model's file into the cache, and returns the digest of what was written. */
  public static String addToCache(Content content) throws IOException {
    DurableFiles.createOwnerOnlyDirectories(cache());
    Path unnamed = cache().resolve(UUID.randomUUID() + DurableFiles.TEMPORARY_SUFFIX);
    try {
      MessageDigest sha256 = Sha256.begin();
      try (OutputStream out = Files.newOutputStream(unnamed, StandardOpenOption.CREATE_NEW)) {
        content.writeTo(new DigestOutputStream(out, sha256));
      }
      String digest = Sha256.hex(sha256);
      publishVerified(unnamed, Files.getLastModifiedTime(unnamed), digest);
      return digest;
    } finally {
      Files.deleteIfExists(unnamed);
    }
  }

  private static void publishVerified(Path file, FileTime changed, String digest)
      throws IOException {
    Path target = file.resolveSibling(digest + BaseModel.SUFFIX);
    DurableFiles.publish(file, target);
    if (isOnDisk(target)) {
      VERIFIED.put(target.toAbsolutePath().normalize(), changed);
    }
  }

  /**
   * Gives a directory a base model's file, durably: as a hard link where that is possible, else as
   * a copy.
   */
  public static void place(Path file, Path directory) throws IOException {
    placeAs(file, directory.resolve(file.getFileName().toString()));
  }

  /** The same under another name. */
  public static void placeAs(Path file, Path target) throws IOException {
    if (file.toAbsolutePath().normalize().equals(target.toAbsolutePath().normalize())) {
      return;
    }
    Files.deleteIfExists(target);
    try {
      Files.createLink(target, file.toRealPath());
      DurableFiles.syncDirectory(target.toAbsolutePath().getParent());
    } catch (UnsupportedOperationException | FileSystemException | ProviderMismatchException e) {
      DurableFiles.write(target, out -> Files.copy(file, out));
    }
  }
}
