package io.tributary.lab.releases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Programs written against a release compile unchanged and run. Beside each program of b11c14c lies
 * what it answered on that release's own libraries.
 */
@Timeout(300)
class ReleasedProgramsTest {
  private static final Path PROGRAMS = Path.of("src/test/resources/programs/b11c14c");

  @TempDir Path classes;
  @TempDir Path home;

  static Collection<JavaBaseline> releasesWithANewExample() throws IOException {
    Map<String, JavaBaseline> bySource = new LinkedHashMap<>();
    for (JavaBaseline release : JavaBaseline.all()) {
      bySource.putIfAbsent(Files.readString(release.file("TwoSites.java")), release);
    }
    return bySource.values();
  }

  @ParameterizedTest
  @MethodSource("releasesWithANewExample")
  void theLibraryExampleCompiles(JavaBaseline release) {
    Javac.compile(release.file("TwoSites.java"), classes);
  }

  @Tag("slow")
  @ParameterizedTest
  @MethodSource("releasesWithANewExample")
  void theLibraryExampleFindsItsLine(JavaBaseline release) throws Exception {
    Object line =
        call(release.file("TwoSites.java"), "io.tributary.examples.library.TwoSites", "train");
    assertThat((float[]) line).containsExactly(new float[] {2, 1}, within(0.02f));
  }

  @Test
  void jobRecordsAnswerAsTheyDid() throws Exception {
    requireRecordedAnswers("JobRecords");
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(strings = {"TextModels", "Trainers"})
  void modelsAndTrainersAnswerAsTheyDid(String program) throws Exception {
    requireRecordedAnswers(program);
  }

  private void requireRecordedAnswers(String program) throws Exception {
    List<?> answers = (List<?>) call(PROGRAMS.resolve(program + ".java"), program, "answers");
    assertThat(answers.stream().map(String::valueOf))
        .containsExactlyElementsOf(Files.readAllLines(PROGRAMS.resolve(program + ".txt")));
  }

  private Object call(Path source, String type, String method) throws Exception {
    Javac.compile(source, classes);
    ClassLoader libraries =
        new ClassLoader(getClass().getClassLoader()) {
          @Override
          protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (name.startsWith(type)) { // today's example has the same name
              throw new ClassNotFoundException(name);
            }
            return super.loadClass(name, resolve);
          }
        };
    try (URLClassLoader loader =
        new URLClassLoader(new URL[] {classes.toUri().toURL()}, libraries)) {
      Method entry = loader.loadClass(type).getDeclaredMethod(method, Path.class);
      entry.setAccessible(true);
      return entry.invoke(null, home);
    }
  }
}
