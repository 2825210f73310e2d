package io.tributary.ci;

import com.tngtech.archunit.core.domain.JavaAnnotation;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaMethod;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Lists the tests in compiled classes, also those that Maven or JUnit would overlook. A line has
 * the module, {@code Class#method}, the engine and the tags, with tabs between them.
 */
public final class TestList {
  private static final String TEST_ANNOTATION =
      "org\\.junit\\..*\\.(Test|ParameterizedTest|RepeatedTest|TestFactory|TestTemplate)"
          + "|net\\.jqwik\\.api\\.(Property|Example)";

  private TestList() {}

  /** Takes the file to write, and then the modules' directories. */
  public static void main(String[] arguments) throws IOException {
    Set<String> lines = new TreeSet<>();
    for (String module : List.of(arguments).subList(1, arguments.length)) {
      // A module that the build has left out has no such directory, and must not pass as empty.
      Path classes = Path.of(module, "target/test-classes").toRealPath();
      new ClassFileImporter()
          .importPath(classes).stream()
              .filter(type -> !isAbstract(type) || type.getAllSubclasses().isEmpty())
              .flatMap(type -> type.getAllMethods().stream().flatMap(test -> describe(type, test)))
              .forEach(line -> lines.add(module + "\t" + line));
    }
    Files.write(Path.of(arguments[0]), lines);
  }

  private static boolean isAbstract(JavaClass type) {
    return type.getModifiers().contains(JavaModifier.ABSTRACT);
  }

  /** Returns nothing for a method that is no test. */
  private static Stream<String> describe(JavaClass type, JavaMethod method) {
    String name = type.getName().replaceFirst(".*\\.", "") + "#" + method.getName();
    return method.getAnnotations().stream()
        .filter(annotation -> annotation.getRawType().getName().matches(TEST_ANNOTATION))
        .map(test -> String.join("\t", name, engine(test), String.join(" ", tags(type, method))));
  }

  private static List<String> tags(JavaClass type, JavaMethod method) {
    return Stream.concat(method.getAnnotations().stream(), annotations(type))
        .flatMap(TestList::tags)
        .distinct()
        .sorted()
        .toList();
  }

  /** Each engine has its own annotation for tags, so a tag is written as {@code engine:tag}. */
  private static Stream<String> tags(JavaAnnotation<?> annotation) {
    Object value = annotation.get("value").orElse("");
    if (value instanceof JavaAnnotation<?>[] repeated) {
      return Stream.of(repeated).flatMap(TestList::tags);
    }
    return annotation.getRawType().getSimpleName().equals("Tag")
        ? Stream.of(engine(annotation) + ":" + value)
        : Stream.empty();
  }

  private static Stream<JavaAnnotation<?>> annotations(JavaClass type) {
    return Stream.concat(
        type.getClassHierarchy().stream().flatMap(each -> each.getAnnotations().stream()),
        type.getEnclosingClass().stream().flatMap(TestList::annotations));
  }

  private static String engine(JavaAnnotation<?> annotation) {
    return annotation.getRawType().getName().startsWith("net.jqwik.") ? "jqwik" : "junit";
  }
}
