import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Says what one archive holds: java -cp 'TREE/lib/*' Contents.java TREE BOM. It writes the build's
 * SBOM without what this archive leaves out and with what its jars have built in, each library's
 * licence, and each file's checksum. A library that the SBOM lacks, or knows no licence of, fails
 * the release.
 */
class Contents {
  public static void main(String[] words) throws Exception {
    Path tree = Path.of(words[0]);
    ObjectMapper json = new ObjectMapper();
    ObjectNode bom = (ObjectNode) json.readTree(Path.of(words[1]).toFile());
    ArrayNode components = bom.withArray("components");
    JsonNode program = bom.at("/metadata/component");

    Map<String, String> jars = new TreeMap<>(sums(tree));
    jars.keySet().removeIf(file -> !file.endsWith(".jar") || !file.startsWith("lib/"));
    keep(components, one -> jars.containsValue(sha256(one)));
    StringBuilder licences = new StringBuilder("| file | licence |\n| --- | --- |\n");
    for (var jar : jars.entrySet()) {
      JsonNode known = jar.getKey().contains(program.get("name").asText()) ? program : null;
      for (JsonNode one : components) {
        known = sha256(one).equals(jar.getValue()) ? one : known;
      }
      if (known == null || known.path("licenses").isEmpty()) {
        System.err.println(jar.getKey() + " has no entry with a licence in " + words[1]);
        System.exit(1);
      }
      List<String> names = new ArrayList<>();
      for (JsonNode one : known.get("licenses")) {
        String name = one.at("/license/name").asText(one.path("expression").asText());
        names.add(one.at("/license/id").asText(name));
      }
      licences.append("| " + jar.getKey() + " | " + String.join("; ", names) + " |\n");
    }

    Set<String> kept = new HashSet<>(components.findValuesAsText("bom-ref"));
    kept.add(program.get("bom-ref").asText());
    keep(bom.withArray("dependencies"), one -> kept.contains(one.get("ref").asText()));
    for (JsonNode one : bom.withArray("dependencies")) {
      keep(one.withArray("dependsOn"), other -> kept.contains(other.asText()));
    }
    for (var jar : jars.entrySet()) {
      for (JsonNode one :
          components.valueStream().filter(each -> sha256(each).equals(jar.getValue())).toList()) {
        addBuiltIn(tree.resolve(jar.getKey()), one, bom);
      }
    }
    if (Files.exists(tree.resolve("runtime"))) {
      Properties java = new Properties();
      java.load(Files.newBufferedReader(tree.resolve("runtime/release")));
      String version = java.getProperty("JAVA_VERSION").replace("\"", "");
      String licence = "GPL-2.0-only WITH Classpath-exception-2.0";
      components
          .addObject()
          .put("type", "platform")
          .put("name", "openjdk")
          .put("cpe", "cpe:2.3:a:oracle:openjdk:" + version + ":*:*:*:*:*:*:*")
          .put("version", version)
          .putArray("licenses")
          .addObject()
          .put("expression", licence);
      licences.append("| runtime | " + licence + " |\n");
    }
    json.writerWithDefaultPrettyPrinter().writeValue(tree.resolve("sbom.cdx.json").toFile(), bom);
    Files.writeString(tree.resolve("licenses/libraries.md"), licences);

    StringBuilder lines = new StringBuilder();
    sums(tree).forEach((file, sum) -> lines.append(sum + "  " + file + "\n"));
    Files.writeString(tree.resolve("SHA256SUMS"), lines);
  }

  /**
   * Lists the libraries that a jar says it holds. They stand at the top level, since some scanners
   * read no nested components.
   */
  private static void addBuiltIn(Path jar, JsonNode outer, ObjectNode bom) throws IOException {
    String outerRef = outer.get("bom-ref").asText();
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      for (ZipEntry entry :
          zip.stream()
              .filter(each -> each.getName().matches("META-INF/maven/.*/pom\\.properties"))
              .toList()) {
        Properties stated = new Properties();
        stated.load(zip.getInputStream(entry));
        String group = stated.getProperty("groupId");
        String name = stated.getProperty("artifactId");
        String version = stated.getProperty("version");
        if (outer.get("name").asText().equals(name)) {
          continue;
        }
        String purl = "pkg:maven/" + group + "/" + name + "@" + version;
        String ref = outerRef + "|" + purl;
        bom.withArray("components")
            .addObject()
            .put("type", "library")
            .put("bom-ref", ref)
            .put("group", group)
            .put("name", name)
            .put("version", version)
            .put("description", "Built into " + jar.getFileName())
            .put("purl", purl);
        for (JsonNode one : bom.withArray("dependencies")) {
          if (one.get("ref").asText().equals(outerRef)) {
            one.<ArrayNode>withArray("dependsOn").add(ref);
          }
        }
      }
    }
  }

  private static void keep(ArrayNode all, Predicate<JsonNode> wanted) {
    for (int i = all.size() - 1; i >= 0; i--) {
      if (!wanted.test(all.get(i))) {
        all.remove(i);
      }
    }
  }

  private static String sha256(JsonNode component) {
    for (JsonNode hash : component.path("hashes")) {
      if (hash.get("alg").asText().equals("SHA-256")) {
        return hash.get("content").asText();
      }
    }
    return "";
  }

  /** Without Java's archives of classes: two builds differ in them, and `prepare` renews one. */
  private static Map<String, String> sums(Path tree) throws Exception {
    Map<String, String> sums = new TreeMap<>();
    try (Stream<Path> files = Files.walk(tree)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        byte[] sum = MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(file));
        sums.put(tree.relativize(file).toString(), HexFormat.of().formatHex(sum));
      }
    }
    sums.keySet().removeIf(file -> file.endsWith(".jsa") || file.equals("SHA256SUMS"));
    return sums;
  }
}
