package io.tributary.cli.manual;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** The checkout's pages and sources, as the tests of the manual read them. */
final class Manual {
  static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  static final Path DOCS = ROOT.resolve("docs");

  private Manual() {}

  static List<Path> pages() throws IOException {
    return files(DOCS, ".*\\.md");
  }

  /** The files of all modules whose path from the root matches. */
  static List<Path> sources(String pattern) throws IOException {
    List<Path> sources = new ArrayList<>();
    for (String module :
        matches("<module>(.+?)</module>", Files.readString(ROOT.resolve("pom.xml")))) {
      sources.addAll(files(ROOT.resolve(module), pattern));
    }
    return sources;
  }

  /** A source's text, with concatenated string literals joined. */
  static String joined(Path source) throws IOException {
    return Files.readString(source).replaceAll("\"\\s*\\+\\s*\"", "");
  }

  /** The code spans in the first column of the tables whose first heading is the given one. */
  static List<String> firstColumn(String page, String heading) throws IOException {
    List<String> spans = new ArrayList<>();
    boolean inside = false;
    for (String line : Files.readAllLines(DOCS.resolve(page))) {
      inside = line.startsWith(inside ? "|" : "| " + heading + " |");
      if (inside) {
        spans.addAll(matches("`([^`]+)`", line.substring(0, line.indexOf('|', 1))));
      }
    }
    return spans;
  }

  /** The first group of every match. */
  static List<String> matches(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().map(match -> match.group(1)).toList();
  }

  private static List<Path> files(Path directory, String pattern) throws IOException {
    List<Path> files = new ArrayList<>();
    Files.walkFileTree(
        directory,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path below, BasicFileAttributes attributes) {
            return below.endsWith("target")
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (ROOT.relativize(file).toString().replace('\\', '/').matches(pattern)) {
              files.add(file);
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return files;
  }
}
