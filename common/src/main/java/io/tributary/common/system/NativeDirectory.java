package io.tributary.common.system;

import io.tributary.common.store.DurableFiles;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Where native libraries are unpacked from their jars. Hardened servers mount the temporary
 * directory {@code noexec}, and nothing can be loaded from there.
 */
public final class NativeDirectory {
  private static final String JAVACPP = "org.bytedeco.javacpp.cachedir";

  private NativeDirectory() {}

  /**
   * The temporary directory if libraries load from it, else one of this user's own. Where none
   * serves it is the temporary one, and {@link NativeFailure} explains what follows.
   */
  public static Path find() {
    return allowsLoading(temporary()) ? temporary() : own().orElse(temporary());
  }

  /** Sets a library's system property to {@link #own}, unless the user has, or there is no need. */
  public static void offer(String property) {
    if (System.getProperty(property) != null) {
      return;
    }
    if (OperatingSystem.isWindows()) {
      own().ifPresent(directory -> deleteLeftovers(directory, name -> name.endsWith(".dll")));
    }
    if (OperatingSystem.isWindows() || !allowsLoading(temporary())) {
      own().ifPresent(directory -> System.setProperty(property, directory.toString()));
    }
  }

  /**
   * On Windows a process cannot delete a library that it has loaded, so a later one does. A new
   * file stays, because its process may be about to load it.
   */
  public static void deleteLeftovers(Path directory, Predicate<String> names) {
    long old = Instant.now().minusSeconds(60).toEpochMilli();
    File[] libraries =
        directory
            .toFile()
            .listFiles(file -> names.test(file.getName()) && file.lastModified() < old);
    for (File library : Objects.requireNonNullElse(libraries, new File[0])) {
      deleteUnlessLoaded(library);
    }
  }

  /** Deletes a library, or a directory of them, as far as the system allows. */
  public static void deleteUnlessLoaded(File library) {
    for (File inner : Objects.requireNonNullElse(library.listFiles(), new File[0])) {
      boolean unused = inner.delete();
    }
    boolean unused = library.delete();
  }

  /** The same for ND4J's libraries, which are kept in the user's home from run to run. */
  public static void offerToNd4j() {
    if (System.getProperty(JAVACPP) != null
        || NativeDirectory.class.getResource("/org/bytedeco/javacpp/Loader.class") == null) {
      return;
    }
    Path home = Path.of(System.getProperty("user.home"));
    if (!allowsLoading(home.resolve(".javacpp")) && !allowsLoading(home)) {
      own().ifPresent(directory -> System.setProperty(JAVACPP, directory.toString()));
    }
  }

  /** Whether a file can be made in a directory, and then executed. */
  public static boolean allowsLoading(Path directory) {
    try {
      Path probe = Files.createTempFile(directory, "tributary-probe", null);
      try {
        // The kernel's answer takes the options of the mount into account.
        return probe.toFile().setExecutable(true) && Files.isExecutable(probe);
      } finally {
        Files.delete(probe);
      }
    } catch (IOException e) {
      return false;
    }
  }

  private static Path temporary() {
    return Path.of(System.getProperty("java.io.tmpdir"));
  }

  /** A lasting directory that other users may not write to. Systemd sets the two variables. */
  public static Optional<Path> own() {
    return Stream.concat(
            Stream.of(UserCache.directory().resolve("native")),
            Stream.of("STATE_DIRECTORY", "XDG_RUNTIME_DIR")
                .flatMap(name -> UserCache.variable(name).stream())
                .filter(Files::isDirectory)
                .map(parent -> parent.resolve("tributary-native")))
        .map(Path::toAbsolutePath)
        .filter(directory -> isMade(directory) && allowsLoading(directory))
        .findFirst();
  }

  private static boolean isMade(Path directory) {
    try {
      DurableFiles.createOwnerOnlyDirectories(directory);
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
