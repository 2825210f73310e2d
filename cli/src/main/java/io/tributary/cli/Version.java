package io.tributary.cli;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import picocli.CommandLine.IVersionProvider;

/** The version of this build, from the jar's manifest. */
public final class Version implements IVersionProvider {
  public static final String SOFTWARE = "tributary/" + number();

  private static String number() {
    String version = Version.class.getPackage().getImplementationVersion();
    return version == null ? "development" : version;
  }

  /** As {@code src/main/assembly/Commit.java} has written it during the build. */
  private static String commit() {
    try (InputStream written = Version.class.getResourceAsStream("commit")) {
      return written == null
          ? "unknown"
          : new String(written.readAllBytes(), StandardCharsets.UTF_8).strip();
    } catch (IOException e) {
      return "unknown";
    }
  }

  @Override
  public String[] getVersion() {
    return new String[] {
      "tributary " + number(),
      "Java " + Runtime.version() + " (" + System.getProperty("os.arch") + ")",
      "commit " + commit() // last: scripts read the lines above by their place
    };
  }
}
