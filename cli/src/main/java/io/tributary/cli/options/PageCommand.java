package io.tributary.cli.options;

import io.tributary.cli.Verb;
import io.tributary.cli.progress.PageLink;
import io.tributary.common.access.Passes;
import io.tributary.common.access.SignIns;
import io.tributary.common.audit.Audit;
import io.tributary.common.page.PageServer;
import io.tributary.common.store.HomeLock;
import io.tributary.common.usage.Require;
import java.nio.file.Path;
import java.time.Clock;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Set;
import java.util.Stack;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterConsumer;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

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
          "Make a personal link, which also acts from other machines. At a site, the person is a steward. At the coordinator, their certificate sets the role.")
  protected @Nullable String person;

  @Option(
      names = "--revoke",
      parameterConsumer = AnyWord.class,
      paramLabel = "NAME",
      description =
          "Make no link, but end this person's links and sign-ins at once. Give their name, or the subject that --list shows.")
  protected @Nullable String revoked;

  @Option(
      names = "--list",
      description =
          "Make no link, but list who is signed in. It needs --config, as --person and --revoke do.")
  protected boolean list;

  @Option(names = "--open", description = "Also open it in a browser.")
  private boolean open;

  /** Admits a person, and returns the code of their link. */
  protected abstract String admit(Path home, String name);

  /** What else can end a person's access. */
  protected Passes.Rules rules(Path home) {
    return new Passes.Rules() {};
  }

  /** Does what was asked, for the page of a home on this machine. */
  protected final int atHome(Path home, Audit audit) {
    if (person != null || revoked != null || list) {
      HomeLock.requireOwner(home);
    }
    SignIns signIns = new SignIns(home, Clock.systemUTC());
    if (list) {
      Require.that(
          person == null && revoked == null && !viewOnly && !open,
          "--list only lists: leave out --person, --revoke, --view-only and --open");
      List<SignIns.SignIn> all = signIns.list(rules(home));
      if (all.isEmpty()) {
        out().println("nobody is signed in");
      }
      all.forEach(each ->
          out().printf("%s  until %s%n", each.who(), each.until().truncatedTo(ChronoUnit.SECONDS)));
      return 0;
    }
    if (revoked != null) {
      Require.that(
          person == null && !viewOnly && !open,
          "--revoke makes no link: leave out --person, --view-only and --open");
      Set<String> signedOn = signIns.revoke(revoked);
      audit.note(Audit.user(), "revoked-links", "person", revoked);
      out().println("the links and sign-ins of " + revoked + " have ended");
      for (String who : signedOn) {
        audit.note(Audit.user(), "revoked-sign-on", "person", who);
        out()
            .println(
                who
                    + " can sign on again while the provider allows it: end their session there, or take them out of the group");
      }
      out()
          .println(
              "still signed in: "
                  + signIns.list(rules(home)).stream()
                      .map(SignIns.SignIn::who)
                      .distinct()
                      .reduce((some, next) -> some + ", " + next)
                      .orElse("nobody"));
      return 0;
    }
    PageServer.requireListening(home);
    Passes.requireLinks(home);
    String name = person;
    if (name == null) {
      return show(
          home,
          () ->
              viewOnly
                  ? PageServer.link(home, Passes.code(home, false))
                  : PageServer.link(home, true));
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

  /** A provider's subject may look like an option, such as -hV7. */
  static final class AnyWord implements IParameterConsumer {
    @Override
    public void consumeParameters(Stack<String> words, ArgSpec option, CommandSpec command) {
      if (words.isEmpty()
          || command.optionsMap().containsKey(words.peek())
          || option.getValue() != null) {
        throw new ParameterException(command.commandLine(), "--revoke takes one name or subject");
      }
      option.setValue(words.pop());
    }
  }
}
