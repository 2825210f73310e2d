package io.tributary.training.natives;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.system.NativeDirectory;
import io.tributary.common.system.NativeFailure;
import io.tributary.common.system.OperatingSystem;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Loads the native library of Hugging Face's tokenizers. It gets a class loader and a file of its
 * own, so it shares nothing with a host's DJL, or with an earlier deployment of Tributary.
 */
public final class TokenizerLibrary {
  private static final String RESOURCES = "/META-INF/tributary-tokenizer/";
  private static final String BINDING =
      TokenizerLibrary.class.getPackageName() + ".TokenizerBinding";
  private static final String CACHE_DIRECTORY = "ENGINE_CACHE_DIR";
  private static final String UNPACKED = "tributary-tokenizers";

  private static Function<String, NativeTokenizer> binding;

  private TokenizerLibrary() {}

  /** Opens the tokenizer of a {@code tokenizer.json}. */
  public static NativeTokenizer open(String json) {
    load();
    return binding.apply(json);
  }

  /**
   * Loads it.
   *
   * @throws UserErrorException with what this machine lacks
   */
  public static synchronized void load() {
    if (binding != null) {
      return;
    }
    String system = System.getProperty("os.name");
    String processor = System.getProperty("os.arch");
    String problem = absentOn(system, processor).orElse(null);
    if (problem == null) {
      try {
        binding = unpackAndBind(libraries(system, processor));
        return;
      } catch (IOException e) {
        problem =
            "it cannot be unpacked (%s): free some space, or name a directory by %s"
                .formatted(OneLine.of(e), CACHE_DIRECTORY);
      } catch (ReflectiveOperationException e) {
        problem = NativeFailure.explain(e);
      }
    }
    throw UserErrorException.failed(
        "the native library for tokenizer.json cannot be loaded: " + problem);
  }

  /** Says so if the jar has no library for a platform, named as Java names it. */
  static Optional<String> absentOn(String system, String processor) {
    if (TokenizerLibrary.class.getResource(libraries(system, processor).get(0)) != null) {
      return Optional.empty();
    }
    String none =
        "there is none for %s on %s, so use a Linux container, or a model with tokenizer: bytes"
            .formatted(system, processor);
    boolean hasJar = TokenizerLibrary.class.getResource(libraries("Linux", "amd64").get(0)) != null;
    return Optional.of(
        hasJar
            ? none
            : PlatformSupport.missingMaths()
                .orElse("tributary-tokenizer is not on the class path"));
  }

  /** Returns a platform's resources, in the order in which they load. */
  private static List<String> libraries(String system, String processor) {
    String directory =
        RESOURCES + "native/lib/%s-" + processor.replace("amd64", "x86_64") + "/cpu/%s";
    if (system.startsWith("Windows")) {
      return Stream.of("libwinpthread-1", "libgcc_s_seh-1", "libstdc++-6", "tokenizers")
          .map(name -> directory.formatted("win", name + ".dll"))
          .toList();
    }
    return List.of(
        system.startsWith("Mac")
            ? directory.formatted("osx", "libtokenizers.dylib")
            : directory.formatted(system.toLowerCase(Locale.ROOT), "libtokenizers.so"));
  }

  @SuppressWarnings("unchecked") // It is the type of TokenizerBinding.
  private static Function<String, NativeTokenizer> unpackAndBind(List<String> resources)
      throws IOException, ReflectiveOperationException {
    Path directory = Files.createTempDirectory(parentDirectory(), UNPACKED).toAbsolutePath();
    try {
      List<Path> files = new ArrayList<>();
      for (String resource : resources) {
        Path file = directory.resolve(resource.substring(resource.lastIndexOf('/') + 1));
        try (InputStream in = TokenizerLibrary.class.getResourceAsStream(resource)) {
          Files.copy(in, file);
        }
        files.add(file);
      }
      return (Function<String, NativeTokenizer>)
          new BindingLoader().loadClass(BINDING).getConstructor(List.class).newInstance(files);
    } finally {
      NativeDirectory.deleteUnlessLoaded(directory.toFile());
    }
  }

  private static Path parentDirectory() throws IOException {
    String stated =
        System.getenv().getOrDefault(CACHE_DIRECTORY, System.getProperty(CACHE_DIRECTORY, ""));
    Path parent =
        !stated.isEmpty()
            ? Files.createDirectories(Path.of(stated))
            : OperatingSystem.isWindows()
                ? NativeDirectory.own().orElseGet(NativeDirectory::find)
                : NativeDirectory.find();
    if (OperatingSystem.isWindows()) {
      NativeDirectory.deleteLeftovers(parent, name -> name.matches(UNPACKED + "\\d+"));
    }
    return parent;
  }

  /** Defines the binding's classes itself, and leaves all others to Tributary's loader. */
  private static final class BindingLoader extends ClassLoader {
    BindingLoader() {
      super("tributary-tokenizer", TokenizerLibrary.class.getClassLoader());
    }

    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve)
        throws ClassNotFoundException {
      boolean ours = name.startsWith(BINDING);
      if (!(ours || name.startsWith("ai.djl.")) || findLoadedClass(name) != null) {
        return super.loadClass(name, resolve);
      }
      try (InputStream in =
          TokenizerLibrary.class.getResourceAsStream(
              (ours ? "/" : RESOURCES) + name.replace('.', '/') + ".class")) {
        if (in == null) {
          throw new ClassNotFoundException(name);
        }
        byte[] bytes = in.readAllBytes();
        return defineClass(name, bytes, 0, bytes.length);
      } catch (IOException e) {
        throw new ClassNotFoundException(name, e);
      }
    }
  }
}
