package io.tributary.cli.options;

import io.tributary.cli.Usage;
import io.tributary.cli.Verb;
import io.tributary.cli.progress.PageLink;
import io.tributary.common.access.Accounts;
import io.tributary.common.access.Passes;
import io.tributary.common.audit.Audit;
import io.tributary.common.page.PageServer;
import io.tributary.common.store.HomeLock;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code coordinator page} and {@code client page}. */
@Command(
    name = "page",
    description = "Print a link to the live page. It works once, within an hour.",
    footer = {
      "",
      "Examples:",
      "  ${COMMAND-FULL-NAME} --config FILE --open",
      "  ${COMMAND-FULL-NAME} --config FILE --person ada"
    })
public abstract class PageCommand extends Verb {
  @Option(names = "--view-only", description = "Make a read-only link.")
  protected boolean viewOnly;

  @Option(
      names = "--person",
      paramLabel = "NAME",
      description =
          "Make a personal link. At a site, the person is a steward. At the coordinator, their certificate sets the role.")
  protected @Nullable String person;

  @Option(
      names = "--revoke",
      paramLabel = "NAME",
      description = "Make no link, but end this person's links and sign-ins.")
  protected @Nullable String revoked;

  @Option(names = "--open", description = "Also open it in a browser.")
  private boolean open;

  /** Admits a person, and returns the code of their link. */
  protected abstract String admit(Path home, String name);

  /** Does what was asked, for the page of a home on this machine. */
  protected final int atHome(Path home, Audit audit) {
    if (person != null || revoked != null) {
      HomeLock.requireOwner(home);
    }
    if (revoked != null) {
      Usage.require(
          person == null && !viewOnly && !open,
          "--revoke makes no link: leave out --person, --view-only and --open");
      new Accounts(home).remove(revoked);
      audit.note(Audit.user(), "revoked-links", "person", revoked);
      out().println("the links and sign-ins of " + revoked + " have ended");
      return 0;
    }
    PageServer.requireListening(home);
    Passes.requireLinks(home);
    String name = person;
    if (name == null) {
      return show(home, () -> PageServer.link(home, Passes.code(home, !viewOnly)));
    }
    return show(
        home,
        () -> {
          String code = admit(home, name);
          audit.require(Audit.user(), "made-link", "person", name);
          return PageServer.link(home, code);
        });
  }

  /** Prints a link. The browser gets another, by a file in the directory. */
  protected final int show(Path directory, Supplier<String> links) {
    String link = links.get();
    out().println(link);
    if (isForAnotherMachine() && !link.startsWith("https:")) {
      err()
          .println(
              "note: this page listens on loopback only. For other machines set admin.https, or use an SSH tunnel.");
    }
    if (open) {
      PageLink.open(err(), directory, links.get());
    }
    return 0;
  }

  /** Whether the link will probably be opened elsewhere than where the page runs. */
  protected boolean isForAnotherMachine() {
    return person != null;
  }
}
