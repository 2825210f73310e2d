package io.tributary.cli.progress;

import io.tributary.common.access.Passes;
import io.tributary.common.config.OneLine;
import io.tributary.common.page.PageServer;
import io.tributary.common.store.DurableFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;

/** Tells people where a live page is. */
public final class PageLink {
  private PageLink() {}

  /** Whether a person reads what is printed; else it may be a log, which must hold no code. */
  public static boolean onTerminal() {
    return Screen.isWatched();
  }

  /**
   * Prints the link of the process that runs in a home. A log gets the bare address, and so does a
   * page that takes no links.
   */
  public static void tell(PrintWriter out, Path home, boolean open) {
    Optional<String> signOn = Passes.onlySignOn(home);
    out.println(
        "Watch it live: "
            + signOn.orElseGet(
                () -> onTerminal() ? PageServer.link(home, true) : PageServer.address(home)));
    out.flush();
    if (open) {
      open(out, home, signOn.orElseGet(() -> PageServer.link(home, true)));
    }
  }

  /**
   * Has the desktop show the page. The code goes by a file: other users can read a command line.
   */
  public static void open(PrintWriter out, Path directory, String link) {
    String system = System.getProperty("os.name");
    String opener =
        System.getenv()
            .getOrDefault(
                "BROWSER",
                system.startsWith("Mac")
                    ? "open"
                    : system.startsWith("Windows") ? "explorer" : "xdg-open");
    Path file = directory.resolve("open.html").toAbsolutePath();
    try {
      DurableFiles.writeOwnerOnly(
          file,
          ("<!doctype html><meta http-equiv=refresh content='0;url=" + link + "'>")
              .getBytes(StandardCharsets.UTF_8));
      var unused =
          new ProcessBuilder(opener, file.toString())
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
    } catch (IOException e) {
      out.println(
          "No browser was opened ("
              + OneLine.of(e.getMessage())
              + "): open the link yourself, or name one in BROWSER.");
    }
  }
}
