package io.tributary.lab;

import io.tributary.simulation.Launcher;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Programs of the tests in the place of a coordinator or a site. */
public final class TestPrograms {
  private TestPrograms() {}

  /**
   * Starts a main class through the distribution's launcher. Only the launcher can use the archive
   * of classes, and loading classes is most of a short life.
   */
  public static Launcher launcher(Class<?> main, String... words) {
    List<String> command =
        new ArrayList<>(
            List.of(
                "env",
                "TRIBUTARY_MAIN=" + main.getName(),
                "TRIBUTARY_CLASSES=" + System.getProperty("java.class.path"),
                "TRIBUTARY_LIMITS=-Xmx64m -XX:+UseSerialGC",
                "TRIBUTARY_LOG_LEVEL=WARN",
                "TRIBUTARY_JAVA_OPTS="
                    + System.getenv().getOrDefault("TRIBUTARY_JAVA_OPTS", "")
                    + " -XX:TieredStopAtLevel=1",
                Path.of(System.getProperty("tributary.dist"), "bin", "tributary").toString()));
    command.addAll(List.of(words));
    return new Launcher(command);
  }
}
