package io.tributary.cli.doctor;

import static io.tributary.common.config.UserErrorException.failed;
import static io.tributary.common.config.UserErrorException.usage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The results of a self-test, for people outside the site. The trials read no data, but an error of
 * a library may name a path, the user or the machine.
 */
final class ReportFile {
  private static final String HIDDEN = "[hidden]";

  /** An absolute path, a URL, or the rest of a path whose beginning is hidden. */
  private static final Pattern PATH =
      Pattern.compile("(\\[hidden]|(?<!\\w)(\\w+:)?)[/\\\\][^\\s'\"]*[^\\s'\",:;)]");

  private ReportFile() {}

  /** Refuses a file that cannot be made, before the trials take their minutes. */
  static void requireNew(Path file) {
    Path directory = file.toAbsolutePath().resolveSibling(".");
    if (Files.exists(file) || !Files.isWritable(directory)) {
      throw usage(
          "--report is " + file + " but must be a new file in a directory that you can write to");
    }
  }

  static void write(Path file, Map<String, Object> facts, Optional<String> python) {
    List<String> names = localNames();
    python.ifPresent(names::add);
    List<String> lines = new ArrayList<>();
    facts.forEach(
        (name, value) -> lines.add("%-17s %s".formatted(name, hide(value.toString(), names))));
    try {
      Files.write(file, lines, StandardOpenOption.CREATE_NEW);
    } catch (IOException e) {
      throw failed("the report cannot be written to " + file + ": " + e.getMessage(), e);
    }
  }

  /** Takes out these names, each with a domain that follows it, and all paths. */
  static String hide(String text, List<String> names) {
    for (String name :
        names.stream().sorted(Comparator.comparingInt(String::length).reversed()).toList()) {
      if (name.length() > 1) {
        text =
            text.replaceAll("(?i)(?<!\\w)" + Pattern.quote(name) + "(?!\\w)(\\.[\\w-]+)*", HIDDEN);
      }
    }
    return PATH.matcher(text).replaceAll(HIDDEN);
  }

  /** The directories are among them because no pattern finds the end of a path with spaces. */
  private static List<String> localNames() {
    List<String> names = new ArrayList<>();
    Stream.of("user.name", "user.home", "user.dir", "java.home", "java.io.tmpdir", "tributary.dist")
        .forEach(property -> names.add(System.getProperty(property, "")));
    names.add(hostName().split("\\.", -1)[0]);
    return names;
  }

  /** Java's own way would ask a name server. */
  private static String hostName() {
    try {
      return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
    } catch (IOException notLinux) {
      Map<String, String> variables = System.getenv();
      return variables.getOrDefault("COMPUTERNAME", variables.getOrDefault("HOSTNAME", ""));
    }
  }
}
