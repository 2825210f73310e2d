package io.tributary.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The main sources of all modules. All names here follow {@code io.tributary.} */
final class MainSources {
  static final Path REPOSITORY = Path.of("..");

  private static final Pattern QUALIFIED =
      Pattern.compile("io\\.tributary\\.((?:[a-z0-9]+\\.)+[A-Z]\\w*)");

  private MainSources() {}

  /** Returns the text of each file, by the name of its class. */
  static Map<String, String> read() throws IOException {
    Map<String, String> sources = new TreeMap<>();
    try (Stream<Path> top = Files.list(REPOSITORY);
        Stream<Path> packaging = Files.list(REPOSITORY.resolve("packaging"))) {
      for (Path root :
          Stream.concat(top, packaging)
              .map(module -> module.resolve("src/main/java/io/tributary"))
              .filter(Files::isDirectory)
              .toList()) {
        for (Path file : filesBelow(root, ".java")) {
          String name = root.relativize(file).toString().replace(".java", "");
          sources.put(
              name.replace(root.getFileSystem().getSeparator(), "."), Files.readString(file));
        }
      }
    }
    return sources;
  }

  static List<Path> filesBelow(Path directory, String ending) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(file -> file.toString().endsWith(ending)).toList();
    }
  }

  /** Returns our classes that a source imports or names in full. Javadoc does not count. */
  static List<String> namedIn(String source) {
    return source
        .lines()
        .filter(line -> line.contains("io.tributary.") && !line.matches("\\s*/?\\*.*"))
        .flatMap(line -> QUALIFIED.matcher(line).results())
        .map(name -> name.group(1))
        .toList();
  }

  static String packageOf(String name) {
    return name.substring(0, name.lastIndexOf('.'));
  }

  static String simpleName(String name) {
    return name.substring(name.lastIndexOf('.') + 1);
  }
}
