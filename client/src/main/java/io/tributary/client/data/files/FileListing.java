package io.tributary.client.data.files;

import io.tributary.client.data.DataLimits;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.runtime.JavaOptions;
import java.io.IOException;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Lists a site's files in the order that {@code DataFiles} describes, within the limits. */
public final class FileListing {

  private static final Pattern LITTER =
      Pattern.compile(
          "(?s)(\\.|~\\$).*|(?i:(eh)?thumbs\\.db|desktop\\.ini)|__MACOSX|@eaDir|Icon\r|_SUCCESS|(_common)?_metadata");

  private FileListing() {}

  public static List<Path> at(Path path, DataLimits limits) {
    Objects.requireNonNull(path, "path");
    if (!Files.exists(path)) {
      throw new UserErrorException(
          Kind.FAILED, "data path " + path + " does not exist: name a file or a directory");
    }
    if (!Files.isDirectory(path) && !Files.isRegularFile(path)) {
      // Reading a pipe or a device could wait for ever.
      throw new UserErrorException(
          Kind.FAILED,
          "data path "
              + path
              + " is neither a directory nor a regular file: name a file or a directory");
    }
    return Files.isDirectory(path) ? below(path, limits) : List.of(path);
  }

  /** The folder of a data directory that a file lies in, at any depth; null if it lies in none. */
  public static @Nullable String folder(Path directory, Path file) {
    Path within = directory.relativize(file); // empty for a file that is the data path itself
    return within.getNameCount() < 2 ? null : within.getName(0).toString();
  }

  private static List<Path> below(Path directory, DataLimits limits) {
    List<Path> files = new ArrayList<>();
    try {
      Files.walkFileTree(
          directory,
          EnumSet.noneOf(FileVisitOption.class),
          limits.maxDepth(),
          new Visitor(directory, limits, files));
    } catch (IOException e) {
      throw DataErrors.unreadable(directory, e);
    }
    return files.stream()
        .map(file -> Map.entry(relativeName(directory, file), file))
        .sorted(Map.Entry.comparingByKey())
        .map(Map.Entry::getValue)
        .collect(Collectors.toCollection(ArrayList::new));
  }

  private static String relativeName(Path directory, Path file) {
    return directory.relativize(file).toString().replace(file.getFileSystem().getSeparator(), "/");
  }

  /** Lists what is not hidden at the top of a directory; nothing for a file. */
  public static List<Path> entries(Path directory) {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.filter(entry -> !hidden(entry)).sorted().toList();
    } catch (IOException e) {
      throw DataErrors.unreadable(directory, e);
    }
  }

  /** Names a site after its folder, or after its file without the ending. */
  public static String siteName(Path part) {
    String name = String.valueOf(part.toAbsolutePath().normalize().getFileName());
    return Files.isDirectory(part) ? name : name.replaceFirst("(?i)\\.[^.]*(\\.gz)?$", "");
  }

  public static boolean hidden(Path path) {
    Path name = path.getFileName();
    return name != null && LITTER.matcher(name.toString()).matches();
  }

  private static final class Visitor extends SimpleFileVisitor<Path> {
    private final Path directory;
    private final DataLimits limits;
    private final List<Path> files;

    private Visitor(Path directory, DataLimits limits, List<Path> files) {
      this.directory = directory;
      this.limits = limits;
      this.files = files;
    }

    @Override
    public FileVisitResult preVisitDirectory(Path entered, BasicFileAttributes attributes) {
      return !entered.equals(directory) && hidden(entered)
          ? FileVisitResult.SKIP_SUBTREE
          : FileVisitResult.CONTINUE;
    }

    @Override
    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
      // A link to a file is read; a link to a directory could lead in a circle.
      if (!hidden(file) && Files.isRegularFile(file)) {
        if (files.size() == MemoryBounds.maxFiles(limits)) {
          throw new UserErrorException(
              Kind.FAILED,
              "data path "
                  + directory
                  + " holds more than "
                  + MemoryBounds.maxFiles(limits)
                  + " files: join some, or name a smaller directory"
                  + (files.size() < limits.maxFiles() ? ", or raise " + JavaOptions.heap() : ""));
        }
        files.add(file);
      } else if (Files.isDirectory(file, LinkOption.NOFOLLOW_LINKS)) {
        throw new UserErrorException(
            Kind.FAILED,
            "data directory " + file + " is nested deeper than " + limits.maxDepth() + " levels");
      }
      return FileVisitResult.CONTINUE;
    }
  }
}
