package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.cli.Main;
import io.tributary.client.SiteConfig;
import io.tributary.lab.link.FaultyLink;
import io.tributary.simulation.Launcher;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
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
                // Not this process's class path: its hundred jars would be opened at every start.
                "TRIBUTARY_CLASSES="
                    + Path.of("target/test-classes").toAbsolutePath()
                    + ":"
                    + Path.of("target/classes").toAbsolutePath(),
                "TRIBUTARY_LIMITS=-Xmx64m -XX:+UseSerialGC",
                "TRIBUTARY_LOG_LEVEL=WARN",
                "TRIBUTARY_JAVA_OPTS="
                    + System.getenv().getOrDefault("TRIBUTARY_JAVA_OPTS", "")
                    + " -XX:TieredStopAtLevel=1",
                Path.of(System.getProperty("tributary.dist"), "bin", "tributary").toString()));
    command.addAll(List.of(words));
    return new Launcher(command);
  }

  /** Runs a command in this process, and requires that it succeeds. */
  public static void succeeds(String... words) {
    StringWriter said = new StringWriter();
    PrintWriter out = new PrintWriter(said, true);
    assertThat(Main.commandLine(words).setOut(out).setErr(out).execute(words))
        .as("%s%n%s", List.of(words), said)
        .isZero();
  }

  /** Has a site dial the link in place of the coordinator. */
  public static void dialThrough(FaultyLink link, Path config) throws IOException {
    String port = "port: " + SiteConfig.read(config).coordinator().port();
    assertThat(config).content().containsOnlyOnce(port);
    Files.writeString(config, Files.readString(config).replace(port, "port: " + link.port()));
  }
}
