import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Exits with 0 if {@code tributary.cmd} has built a checkout since its sources last changed: {@code
 * java UpToDate.java ROOT}. It is in Java because cmd.exe cannot compare dates.
 */
final class UpToDate {
  public static void main(String[] arguments) throws IOException {
    Path root = Path.of(arguments[0]);
    List<Path> sources = new ArrayList<>();
    Stream.of("pom.xml", ".mvn", "examples/jobs").map(root::resolve).forEach(sources::add);
    try (Stream<Path> modules =
        Stream.concat(Files.list(root), Files.list(root.resolve("packaging")))) {
      modules.forEach(
          module -> sources.addAll(List.of(module.resolve("pom.xml"), module.resolve("src/main"))));
    }
    long built = root.resolve("cli/target/built").toFile().lastModified();
    boolean upToDate =
        Files.exists(root.resolve("cli/target/tributary/bin/tributary.cmd"))
            && sources.stream().noneMatch(source -> changedSince(built, source.toFile()));
    System.exit(upToDate ? 0 : 1);
  }

  private static boolean changedSince(long time, File file) {
    File[] children = file.listFiles();
    return file.lastModified() > time
        || (children != null && Stream.of(children).anyMatch(child -> changedSince(time, child)));
  }
}
