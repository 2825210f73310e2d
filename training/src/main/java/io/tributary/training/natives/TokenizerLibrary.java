package io.tributary.training.natives;

import ai.djl.huggingface.tokenizers.jni.LibUtils;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.system.NativeDirectory;
import io.tributary.common.system.NativeFailure;
import io.tributary.common.system.OperatingSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** Loads the native library of Hugging Face's tokenizers, once in a process. */
public final class TokenizerLibrary {
  private static final String CACHE_DIRECTORY = "ENGINE_CACHE_DIR";

  /** What DJL asks before it fetches anything, and before it reports its use. */
  private static final List<String> SWITCHES = List.of("ai.djl.offline", "OPT_OUT_TRACKING");

  private static Path scratch;
  private static boolean tried;
  private static String failure; // the JVM tells only the first caller why

  private TokenizerLibrary() {}

  /**
   * Loads it.
   *
   * @throws UserErrorException with what this machine lacks
   */
  public static synchronized void load() {
    if (!tried) {
      failure =
          absentOn(System.getProperty("os.name"), System.getProperty("os.arch"))
              .or(TokenizerLibrary::tryToLoad)
              .orElse(null);
      tried = true;
    }
    if (failure != null) {
      throw UserErrorException.failed(
          "the native library for tokenizer.json cannot be loaded: " + failure);
    }
  }

  private static Optional<String> tryToLoad() {
    prepare();
    try {
      LibUtils.checkStatus();
      return Optional.empty();
    } catch (RuntimeException
        | UnsatisfiedLinkError
        | ExceptionInInitializerError
        | AssertionError e) {
      return Optional.of(NativeFailure.explain(e));
    } finally {
      deleteUnpacked();
    }
  }

  /** Says so if the jar has no library for a platform, named as Java names it. */
  static Optional<String> absentOn(String system, String processor) {
    String file =
        system.startsWith("Mac")
            ? "osx-%s/cpu/libtokenizers.dylib"
            : system.startsWith("Windows")
                ? "win-%s/cpu/tokenizers.dll"
                : system.toLowerCase(Locale.ROOT) + "-%s/cpu/libtokenizers.so";
    return TokenizerLibrary.class.getResource(
                "/native/lib/" + file.formatted(processor.replace("amd64", "x86_64")))
            != null
        ? Optional.empty()
        : Optional.of(
            "there is none for %s on %s, so use a Linux container, or a model with tokenizer: bytes"
                .formatted(system, processor));
  }

  /**
   * Sets DJL up before its first class loads: no network, no usage tracking, and a private place
   * for the native library that it unpacks from its jar.
   *
   * <p>DJL would keep the library in {@code ~/.djl.ai} for ever, one copy for each version. Unless
   * {@code ENGINE_CACHE_DIR} (DJL's own setting, as environment variable or system property) names
   * a directory to keep it in, it goes to a fresh directory that only this user can enter, and is
   * deleted as soon as it is loaded. Windows cannot delete a loaded file, so there all processes
   * share one copy in the cache.
   */
  private static void prepare() {

    for (String name : SWITCHES) {
      System.setProperty(name, "true");
    }
    if (System.getenv(CACHE_DIRECTORY) == null && System.getProperty(CACHE_DIRECTORY) == null) {
      Optional<Path> kept = OperatingSystem.isWindows() ? NativeDirectory.own() : Optional.empty();
      if (kept.isPresent()) {
        System.setProperty(CACHE_DIRECTORY, kept.get().toString());
        return;
      }
      try {
        scratch = Files.createTempDirectory(NativeDirectory.find(), "tributary-tokenizers");
        System.setProperty(CACHE_DIRECTORY, scratch.toString());
      } catch (IOException e) {
        throw new UserErrorException(
            UserErrorException.Kind.FAILED,
            "the tokenizer's native library cannot be unpacked ("
                + e.getMessage()
                + "): free some space, or name a directory by "
                + CACHE_DIRECTORY,
            e);
      }
    }
  }

  /** A library that is loaded, or never will be, needs its file no more. */
  private static void deleteUnpacked() {
    if (scratch == null) {
      return;
    }
    List<Path> left;
    try (Stream<Path> files = Files.walk(scratch)) {
      left = files.toList();
    } catch (IOException e) {
      left = List.of(scratch);
    }
    for (int i = left.size() - 1; i >= 0; i--) { // a directory comes after what is in it
      try {
        Files.deleteIfExists(left.get(i));
      } catch (IOException e) {
        left.get(i).toFile().deleteOnExit(); // in use: this system locks loaded files
      }
    }
    scratch = null;
  }
}
