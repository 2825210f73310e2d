import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.time.LocalDateTime;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * Packs the Python package, for Maven, which needs no Python, and for pip. It prints the name of
 * what it has written into OUT.
 *
 * <pre>
 * java Wheel.java full CHECKOUT OUT DISTRIBUTION   with the program, for its platform
 * java Wheel.java small CHECKOUT OUT               without: it lies in a distribution, and runs that
 * java Wheel.java editable CHECKOUT OUT            a pointer to the checkout
 * java Wheel.java metadata CHECKOUT OUT            no wheel, only its .dist-info/METADATA
 * </pre>
 */
class Wheel {
  private static final String PROGRAM = "tributary/_program/";

  /** Not manylinux: docs/reference/deployment.md says what each library asks of the system. */
  private static final Map<String, String> TAGS =
      Map.of(
          "linux-x86_64", "linux_x86_64",
          "linux-arm64", "linux_aarch64",
          "macosx-x86_64", "macosx_10_15_x86_64",
          "macosx-arm64", "macosx_11_0_arm64",
          "windows-x86_64", "win_amd64");

  private interface Content {
    InputStream open() throws IOException;
  }

  private final Map<String, Content> files = new LinkedHashMap<>();
  private final Path root;
  private final Project project;
  private final String info;

  private Wheel(Path root) throws IOException {
    this.root = root;
    project = Project.read(root);
    info = project.stem() + ".dist-info";
  }

  public static void main(String[] words) throws Exception {
    Wheel wheel = new Wheel(Path.of(words[1]).toRealPath());
    Path out = Files.createDirectories(Path.of(words[2]));
    System.out.println(
        switch (words[0]) {
          case "full" -> {
            Path distribution = Path.of(words[3]);
            yield wheel.addPackage().addProgram(distribution).write(out, platform(distribution));
          }
          case "small" -> wheel.addPackage().write(out, "any");
          case "editable" ->
              wheel.add("tributary.pth", wheel.root.resolve("python") + "\n").write(out, "any");
          case "metadata" -> {
            Path directory = Files.createDirectories(out.resolve(wheel.info));
            Files.writeString(directory.resolve("METADATA"), wheel.project.metadata());
            yield wheel.info;
          }
          default -> throw new IllegalArgumentException("no kind of wheel: " + words[0]);
        });
  }

  private Wheel add(String name, String text) {
    files.put(name, () -> new ByteArrayInputStream(text.getBytes(UTF_8)));
    return this;
  }

  private Wheel add(String name, Path file) {
    files.put(name, () -> Files.newInputStream(file));
    return this;
  }

  private Wheel addPackage() throws IOException {
    below(root.resolve("python/tributary"), ".*\\.(py|pyi|typed)")
        .forEach((name, file) -> add("tributary/" + name, file));
    // Git for Windows checks the link out as a line of text.
    return add("tributary/_core.py", root.resolve("examples/python/tributary.py"));
  }

  private Wheel addProgram(Path distribution) throws IOException {
    // An archive of classes fits only one Java, and jars whose dates are kept, which pip does not.
    below(distribution, "(?!python/|SHA256SUMS|.*\\.jsa).*")
        .forEach((name, file) -> add(PROGRAM + name, file));
    below(distribution.resolve("licenses"), ".*")
        .forEach((name, file) -> add(info + "/licenses/bundled/" + name, file));
    return this;
  }

  private static Map<String, Path> below(Path directory, String names) throws IOException {
    Map<String, Path> found = new TreeMap<>();
    try (Stream<Path> all = Files.walk(directory)) {
      all.filter(Files::isRegularFile)
          .forEach(
              file -> found.put(directory.relativize(file).toString().replace('\\', '/'), file));
    }
    found.keySet().removeIf(name -> !name.matches(names));
    return found;
  }

  /** By the native libraries that are there, which need not be this machine's. */
  private static String platform(Path distribution) throws IOException {
    for (var tag : TAGS.entrySet()) {
      if (!below(distribution.resolve("lib/engine"), "nd4j-.*" + tag.getKey() + ".*").isEmpty()) {
        return tag.getValue();
      }
    }
    throw new IllegalArgumentException(distribution + " has ND4J for none of " + TAGS.keySet());
  }

  private String write(Path out, String platform) throws Exception {
    String tag = "py3-none-" + platform;
    add(info + "/licenses/LICENSE", root.resolve("LICENSE"));
    add(info + "/METADATA", project.metadata());
    add(info + "/entry_points.txt", project.entryPoints());
    add(
        info + "/WHEEL",
        "Wheel-Version: 1.0\nGenerator: tributary\nRoot-Is-Purelib: %s\nTag: %s\n"
            .formatted(platform.equals("any"), tag));
    String name = project.stem() + "-" + tag + ".whl";
    Path part = out.resolve(name + ".part");
    long directory;
    try (var zip =
        new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(part), 1 << 16))) {
      StringBuilder record = new StringBuilder();
      for (var file : files.entrySet()) {
        begin(zip, file.getKey());
        MessageDigest digest = MessageDigest.getInstance("SHA-256");
        try (InputStream in = new DigestInputStream(file.getValue().open(), digest)) {
          long bytes = in.transferTo(zip);
          String hash = Base64.getUrlEncoder().withoutPadding().encodeToString(digest.digest());
          record.append(file.getKey() + ",sha256=" + hash + "," + bytes + "\n");
        }
      }
      begin(zip, info + "/RECORD");
      zip.write((record + info + "/RECORD,,\n").getBytes(UTF_8));
      zip.closeEntry();
      zip.flush();
      directory = Files.size(part);
    }
    setModes(part, directory);
    Files.move(part, out.resolve(name), StandardCopyOption.REPLACE_EXISTING);
    return name;
  }

  private static void begin(ZipOutputStream zip, String name) throws IOException {
    ZipEntry entry = new ZipEntry(name);
    entry.setTimeLocal(LocalDateTime.of(2026, 1, 1, 0, 0)); // two builds, the same bytes
    zip.putNextEntry(entry);
    zip.setLevel(name.endsWith(".jar") ? Deflater.NO_COMPRESSION : Deflater.DEFAULT_COMPRESSION);
  }

  /** Writes Unix modes into the zip's central directory: the JDK cannot, and pip goes by them. */
  private static void setModes(Path zip, long directory) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(zip.toFile(), "rw")) {
      byte[] bytes = new byte[Math.toIntExact(file.length() - directory)];
      file.seek(directory);
      file.readFully(bytes);
      ByteBuffer headers = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
      for (int at = 0; headers.getInt(at) == ZipEntry.CENSIG; ) {
        int nameBytes = headers.getChar(at + ZipEntry.CENNAM);
        String name = new String(bytes, at + ZipEntry.CENHDR, nameBytes, UTF_8);
        int mode = name.startsWith(PROGRAM + "bin/") ? 0100755 : 0100644;
        headers.put(at + ZipEntry.CENVEM + 1, (byte) 3); // made on Unix
        headers.putInt(at + ZipEntry.CENATX, mode << 16);
        at += ZipEntry.CENHDR + nameBytes + headers.getChar(at + ZipEntry.CENEXT);
      }
      file.seek(directory);
      file.write(bytes);
    }
  }

  /** What pyproject.toml and pom.xml say. A line that is not understood fails the build. */
  private record Project(String stem, String metadata, String entryPoints) {
    private static final Pattern TEXT = Pattern.compile("\"([^\"\\\\;]*)\"");
    private static final Pattern LINE =
        Pattern.compile("([a-z-]+) = (%1$s|\\[%1$s(, %1$s)*])".formatted(TEXT));
    private static final Map<String, String> FIELDS =
        Map.of(
            "name", "Name",
            "description", "Summary",
            "license", "License",
            "requires-python", "Requires-Python");

    static Project read(Path root) throws IOException {
      String version = Files.readString(root.resolve("pom.xml")).split("</?version>", 3)[1];
      version = version.replace("-SNAPSHOT", ".dev0");
      StringBuilder metadata = new StringBuilder("Metadata-Version: 2.2\n");
      StringBuilder scripts = new StringBuilder("[console_scripts]\n");
      String table = "";
      for (String line : Files.readAllLines(root.resolve("pyproject.toml"))) {
        table = line.startsWith("[") ? line : table;
        if (!table.startsWith("[project") || line.matches("([#\\[].*)?")) {
          continue;
        }
        Matcher parts = LINE.matcher(line);
        if (!parts.matches()) {
          throw notUnderstood(line);
        }
        String key = parts.group(1);
        List<String> values = TEXT.matcher(line).results().map(text -> text.group(1)).toList();
        if (table.equals("[project.scripts]")) {
          scripts.append(key + " = " + values.get(0) + "\n");
        } else if (table.equals("[project.optional-dependencies]")) {
          metadata.append("Provides-Extra: " + key + "\n");
          values.forEach(
              one -> metadata.append("Requires-Dist: %s; extra == \"%s\"\n".formatted(one, key)));
        } else if (table.equals("[project]") && FIELDS.containsKey(key)) {
          metadata.append(FIELDS.get(key) + ": " + values.get(0) + "\n");
        } else if (table.equals("[project]") && key.equals("dependencies")) {
          values.forEach(one -> metadata.append("Requires-Dist: " + one + "\n"));
        } else if (line.equals("dynamic = [\"version\"]")) {
          metadata.append("Version: " + version + "\n");
        } else {
          throw notUnderstood(line);
        }
      }
      metadata.append("\nA wheel for one platform bundles libraries under licences of their own:");
      metadata.append(" see licenses/bundled/README.md beside this file.\n");
      return new Project("tributary-" + version, metadata.toString(), scripts.toString());
    }

    private static IllegalArgumentException notUnderstood(String line) {
      return new IllegalArgumentException("teach Wheel.java this line of pyproject.toml: " + line);
    }
  }
}
