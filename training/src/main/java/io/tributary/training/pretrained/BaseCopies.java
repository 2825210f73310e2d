package io.tributary.training.pretrained;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Sha256;
import io.tributary.training.pretrained.formats.Malformed;
import io.tributary.training.pretrained.formats.SourceFiles;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Packs a model's files into the {@link BaseFiles#cache}, and reads them as seldom as it can.
 *
 * <p>A note in {@code sources/} of the cache says which digest the files had, as long as they keep
 * their {@link SourceFiles#stamp}. That saves only the reading of the source: every process still
 * verifies the cached file before it uses it.
 */
final class BaseCopies {
  static final String NO_DIGEST = "0".repeat(64);

  /** By their sources' fingerprints: a sweep resolves one model many times. */
  private static final Map<String, String> DIGESTS = new ConcurrentHashMap<>();

  private static final int DIGEST_CHARACTERS = 64;

  private BaseCopies() {}

  /** Returns a base model that has only a name, because it is not packed yet. */
  public static BaseModel unpacked(String name, String revision) {
    return new BaseModel(name, revision, NO_DIGEST, 1, false, false);
  }

  /** The digest of the base model that the files pack into. Nothing is packed. */
  public static String digest(SourceFiles files) {
    return known(files).orElseGet(() -> measure(files));
  }

  /**
   * Returns the digest once the cache has the base model.
   *
   * @param name of the model, for a message
   * @param beforePacking is run unless the cache has it already
   */
  public static synchronized String keep(SourceFiles files, String name, Runnable beforePacking) {
    long bytes = files.packedBytes();
    // Only a file of the same length can be this model. If there is one, hashing may save a copy.
    Optional<String> digest = cacheHasLength(bytes) ? Optional.of(digest(files)) : Optional.empty();
    if (digest.isPresent()) {
      BaseModel base = new BaseModel(name, null, digest.get(), bytes, false, false);
      if (BaseFiles.holds(base.in(BaseFiles.cache()), base)) {
        return base.digest();
      }
    }
    beforePacking.run();
    Optional<String> stamp = files.stamp();
    try {
      return remember(files, stamp, BaseFiles.addToCache(files::pack));
    } catch (IOException e) {
      throw UserErrorException.failed(
          "the base model %s needs %d bytes in %s, which cannot be written (%s): make room, or name another directory by TRIBUTARY_CACHE. To predict without a cache, deploy the folder of `tributary model export --format tributary`"
              .formatted(OneLine.of(name), bytes, BaseFiles.cache(), OneLine.of(e)),
          e);
    }
  }

  private static boolean cacheHasLength(long bytes) {
    try (Stream<Path> cached = Files.list(BaseFiles.cache())) {
      return cached.anyMatch(
          file -> file.toString().endsWith(BaseModel.SUFFIX) && file.toFile().length() == bytes);
    } catch (IOException e) {
      return false; // there is no cache yet
    }
  }

  private static String measure(SourceFiles files) {
    Optional<String> stamp = files.stamp();
    MessageDigest sha256 = Sha256.begin();
    try {
      files.pack(new DigestOutputStream(OutputStream.nullOutputStream(), sha256));
    } catch (IOException e) {
      throw Malformed.file(files.path(""), "cannot be read (" + OneLine.of(e) + ")", e);
    }
    return remember(files, stamp, Sha256.hex(sha256));
  }

  private static Optional<String> known(SourceFiles files) {
    return Optional.ofNullable(DIGESTS.get(files.fingerprint()))
        .or(() -> files.stamp().flatMap(BaseCopies::noted));
  }

  private static Optional<String> noted(String stamp) {
    try (var in = Files.newInputStream(note(stamp))) {
      return Optional.of(new String(in.readNBytes(DIGEST_CHARACTERS), StandardCharsets.US_ASCII))
          .filter(digest -> digest.matches("[0-9a-f]{64}"));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private static String remember(SourceFiles files, Optional<String> stampBefore, String digest) {
    DIGESTS.put(files.fingerprint(), digest);
    if (stampBefore.isPresent() && stampBefore.equals(files.stamp())) {
      try {
        Path note = note(stampBefore.get());
        DurableFiles.createOwnerOnlyDirectories(note.getParent());
        DurableFiles.write(note, digest.getBytes(StandardCharsets.US_ASCII));
      } catch (IOException ignored) {
        // The note only saves time, and a read-only cache must stay usable.
      }
    }
    return digest;
  }

  private static Path note(String stamp) {
    return BaseFiles.cache()
        .resolveSibling("sources")
        .resolve(Sha256.hex(stamp.getBytes(StandardCharsets.UTF_8)));
  }
}
