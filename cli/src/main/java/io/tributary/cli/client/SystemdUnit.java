package io.tributary.cli.client;

import static io.tributary.common.config.UserErrorException.failed;

import io.tributary.cli.Distribution;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.SiteName;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;

/** Runs a site's client as a service. */
public final class SystemdUnit {
  private static final long SYSTEMCTL_SECONDS = 30;

  private SystemdUnit() {}

  /**
   * Writes the distribution's unit with this site's paths: the system's for root, else the user's
   * own.
   */
  static void install(SiteName site, Path file, PrintWriter out) throws IOException {
    boolean system = System.getProperty("user.name").equals("root");
    Path units =
        system
            ? Path.of("/etc/systemd/system")
            : Path.of(
                System.getenv()
                    .getOrDefault("XDG_CONFIG_HOME", System.getProperty("user.home") + "/.config"),
                "systemd/user");
    Path unit = Files.createDirectories(units).resolve("tributary-" + site + ".service");
    DurableFiles.write(
        unit, unit(Distribution.path(), file, system).getBytes(StandardCharsets.UTF_8));
    String scope = system ? "--system" : "--user";
    List<String> command =
        List.of("systemctl", scope, "enable", "--now", unit.getFileName().toString());
    try {
      Process process = new ProcessBuilder(command).inheritIO().start();
      if (process
              .onExit()
              .completeOnTimeout(process, SYSTEMCTL_SECONDS, TimeUnit.SECONDS)
              .join()
              .isAlive()
          || process.exitValue() != 0) {
        process.destroy();
        throw new IOException("systemctl did not succeed");
      }
    } catch (IOException e) {
      throw failed(
          "the site has joined and %s is written, but it is not started (%s). Where systemd runs: %s"
              .formatted(unit, e.getMessage(), String.join(" ", command)),
          e);
    }
    out.printf("%s is started. Its log: journalctl %s -u %s%n", unit, scope, unit.getFileName());
    if (!system) {
      out.println("To keep it running when you log out: loginctl enable-linger");
    }
  }

  public static String unit(Path distribution, Path file, boolean system) throws IOException {
    UnaryOperator<String> quoted =
        word -> '"' + word.replace("\\", "\\\\").replace("\"", "\\\"").replace("%", "%%") + '"';
    String start =
        "ExecStart="
            + quoted.apply(
                distribution.resolve("bin/tributary").toAbsolutePath().normalize().toString())
            + " client start --config "
            + quoted.apply(file.toAbsolutePath().normalize().toString().replace("$", "$$"));
    String python = System.getenv().getOrDefault("TRIBUTARY_PYTHON", "");
    if (!python.isBlank()) {
      start += "\nEnvironment=" + quoted.apply("TRIBUTARY_PYTHON=" + python);
    }
    return Files.readString(distribution.resolve("deploy/tributary-client.service"))
        .replaceAll("(?m)^(#|User=|StateDirectory=|Protect|Private).*\n", "")
        .replaceFirst("(?m)^ExecStart=.*", Matcher.quoteReplacement(start))
        .replace("multi-user.target", system ? "multi-user.target" : "default.target");
  }
}
