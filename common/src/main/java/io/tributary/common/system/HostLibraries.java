package io.tributary.common.system;

import io.tributary.common.config.UserErrorException;
import java.lang.reflect.Member;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Names the libraries of which a host's build has chosen too old a version. It looks for the newest
 * member that we use of each, because merged jars do not tell their versions.
 */
@NullMarked
public final class HostLibraries {
  private record Need(String artefact, String oldest, String type, String member) {
    boolean isMet() {
      try {
        Class<?> found = Class.forName(type, false, HostLibraries.class.getClassLoader());
        return equals(PROTOBUF)
            ? Runtime.Version.parse(
                        "%s.%s.%s.1"
                            .formatted(
                                found.getField("MAJOR").get(null),
                                found.getField("MINOR").get(null),
                                found.getField(member).get(null)))
                    .compareTo(Runtime.Version.parse(oldest))
                > 0
            : Stream.<Member>concat(Stream.of(found.getFields()), Stream.of(found.getMethods()))
                .anyMatch(each -> each.getName().equals(member));
      } catch (ReflectiveOperationException | LinkageError e) {
        return false;
      }
    }
  }

  /** Its generated code refuses an older version, whatever members that has. */
  private static final Need PROTOBUF =
      new Need(
          "com.google.protobuf:protobuf-java",
          "4.34.2",
          "com.google.protobuf.RuntimeVersion",
          "PATCH");

  private static final String JACKSON_BOM = "com.fasterxml.jackson:jackson-bom";
  private static final Need JACKSON =
      new Need(JACKSON_BOM, "2.19.0", "com.fasterxml.jackson.databind.JsonNode", "valueStream");
  private static final Need ANNOTATIONS =
      new Need(
          JACKSON_BOM, "2.19.0", "com.fasterxml.jackson.annotation.JsonProperty", "isRequired");
  private static final Need YAML =
      new Need("org.yaml:snakeyaml", "2.4", "org.yaml.snakeyaml.LoaderOptions", "setTagInspector");
  private static final Need NETTY =
      new Need(
          "io.netty:netty-bom",
          "4.1.121.Final",
          "io.netty.handler.ssl.OpenSslContextOption",
          "GROUPS");
  private static final Need SQLITE =
      new Need(
          "org.xerial:sqlite-jdbc", "3.49.1.0", "org.sqlite.SQLiteConfig", "setGetGeneratedKeys");

  private HostLibraries() {}

  public static void requireForPredictor() {
    require(JACKSON, ANNOTATIONS, YAML);
  }

  public static void requireForSite() {
    if (HostLibraries.class.getResource("/io/tributary/certs/CertificateAuthority.class") == null) {
      throw UserErrorException.failed(
          "a site needs the dependency tributary-client, in place of tributary-predict");
    }
    require(JACKSON, ANNOTATIONS, YAML, NETTY, PROTOBUF);
  }

  public static void requireForCoordinator() {
    require(JACKSON, ANNOTATIONS, YAML, NETTY, PROTOBUF, SQLITE);
  }

  private static void require(Need... needs) {
    if (System.getProperty("tributary.dist") != null) {
      return; // Our own program has its own libraries, and starts sooner without the check.
    }
    String lacking =
        Stream.of(needs)
            .filter(need -> !need.isMet())
            .map(need -> need.artefact() + " " + need.oldest())
            .distinct()
            .collect(Collectors.joining(", "));
    if (!lacking.isEmpty()) {
      throw UserErrorException.failed(
          "a library on the class path is too old for Tributary, or missing: declare at least "
              + lacking
              + " in your build. Spring Boot has such versions from 3.5 on. `mvn dependency:tree` or `gradle dependencies` shows what it has now");
    }
  }
}
