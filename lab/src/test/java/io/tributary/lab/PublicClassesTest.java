package io.tributary.lab;

import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A class joins the Java API only by a line in {@code packaging/bom/public-classes}. */
class PublicClassesTest {
  private static final String ROOT = "io.tributary.";
  private static List<String> today;

  @BeforeAll
  static void importAll() {
    today =
        publicIn(
            new ClassFileImporter()
                .withImportOption(location -> !location.contains("/test-classes/"))
                .importPackages("io.tributary"));
  }

  /** The lines of a file in {@code bom}, without its comments. */
  static List<String> lines(String file) throws IOException {
    return Files.readAllLines(Path.of("../packaging/bom", file)).stream()
        .filter(line -> !line.startsWith("#"))
        .toList();
  }

  private static List<String> publicIn(JavaClasses classes) {
    return classes.stream()
        .filter(PublicClassesTest::isReachable)
        .map(type -> type.getName().substring(ROOT.length()))
        .toList();
  }

  private static boolean isReachable(JavaClass type) {
    return (type.getModifiers().contains(JavaModifier.PUBLIC)
            || type.getModifiers().contains(JavaModifier.PROTECTED))
        && type.getEnclosingClass().map(PublicClassesTest::isReachable).orElse(true);
  }

  /** The public classes that lack a line, although their package or their outer class is API. */
  private static List<String> missingFrom(List<String> listed) throws IOException {
    List<String> packages =
        lines("public-packages").stream()
            .flatMap(line -> Stream.of(line.split(" ", -1)).skip(1))
            .toList();
    return today.stream()
        .filter(
            name ->
                packages.contains(name.substring(0, name.lastIndexOf('.')))
                    || listed.contains(name.replaceFirst("\\$.*", "")))
        .filter(name -> !listed.contains(name))
        .toList();
  }

  @Test
  void publicPackagesHaveNoOtherPublicClass() throws IOException {
    assertThat(missingFrom(lines("public-classes")))
        .as(
            "hide the class, move it below internal, or promise it for ever in packaging/bom/public-classes")
        .isEmpty();
  }

  @Test
  void aClassWithoutALineIsFoundAlsoIfItIsNested() throws IOException {
    List<String> removed =
        List.of("client.ClientAgent", "client.SiteConfig$Tls", "coordinator.job.RoundRecord$Site");
    List<String> listed = new ArrayList<>(lines("public-classes"));
    listed.removeAll(removed);
    assertThat(missingFrom(listed)).containsAll(removed);
  }

  @Test
  void theListIsSortedAndNamesOnlyPublicClassesOutsideInternal() throws IOException {
    assertThat(lines("public-classes"))
        .isSorted()
        .doesNotHaveDuplicates()
        .isSubsetOf(today)
        .noneMatch(name -> name.contains(".internal."));
  }

  @ParameterizedTest
  @MethodSource("io.tributary.lab.Release#all")
  void theListHasAllThatAReleaseOffered(Release release) throws IOException {
    try (JarFile jar = new JarFile("../packaging/bom/baseline/" + release.commit() + "/api.jar")) {
      assertThat(publicIn(new ClassFileImporter().importJar(jar)))
          .contains("common.job.JobSpec")
          .isSubsetOf(lines("public-classes"));
    }
  }
}
