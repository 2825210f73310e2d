package io.tributary.common.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class JavaOptionsTest {
  private static List<String> all() {
    return List.of(
        JavaOptions.heap(), JavaOptions.nativeMemory(), JavaOptions.temporaryDirectory());
  }

  @Test
  void theLaunchersVariablesAreAdvisedOnlyUnderTheLauncher() {
    assertThat(all()).allMatch(name -> name.contains("Java's option"));
    System.setProperty("tributary.dist", "somewhere");
    try {
      assertThat(all())
          .containsExactly(
              "-Xmx by TRIBUTARY_JAVA_OPTS",
              "TRIBUTARY_MEMORY",
              "TRIBUTARY_JAVA_OPTS=-Djava.io.tmpdir=DIR");
    } finally {
      System.clearProperty("tributary.dist");
    }
  }
}
