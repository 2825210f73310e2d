import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.LocalDateTime;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * Packs tributary.py as a wheel, so that the build needs no Python: java Wheel.java CHECKOUT
 * VERSION DIRECTORY.
 */
class Wheel {
  public static void main(String[] words) throws Exception {
    String name = "tributary-" + words[1];
    String info = name + ".dist-info/";
    Map<String, String> files = new LinkedHashMap<>();
    files.put("tributary.py", Files.readString(Path.of(words[0], "examples/python/tributary.py")));
    files.put(info + "LICENSE", Files.readString(Path.of(words[0], "LICENSE")));
    files.put(
        info + "WHEEL",
        "Wheel-Version: 1.0\nGenerator: tributary\nRoot-Is-Purelib: true\nTag: py3-none-any\n");
    files.put(
        info + "METADATA",
        """
        Metadata-Version: 2.1
        Name: tributary
        Version: %s
        Summary: Simulate and steer Tributary's federated learning from Python
        License: Apache-2.0
        Requires-Python: >=3.9
        """
            .formatted(words[1]));
    StringBuilder record = new StringBuilder();
    for (var file : files.entrySet()) {
      byte[] bytes = file.getValue().getBytes(UTF_8);
      String hash =
          Base64.getUrlEncoder()
              .withoutPadding()
              .encodeToString(MessageDigest.getInstance("SHA-256").digest(bytes));
      record.append(file.getKey() + ",sha256=" + hash + "," + bytes.length + "\n");
    }
    files.put(info + "RECORD", record + info + "RECORD,,\n");
    Path wheel = Files.createDirectories(Path.of(words[2])).resolve(name + "-py3-none-any.whl");
    try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(wheel))) {
      for (var file : files.entrySet()) {
        ZipEntry entry = new ZipEntry(file.getKey());
        entry.setTimeLocal(LocalDateTime.of(2026, 1, 1, 0, 0)); // two builds, the same bytes
        zip.putNextEntry(entry);
        zip.write(file.getValue().getBytes(UTF_8));
      }
    }
  }
}
