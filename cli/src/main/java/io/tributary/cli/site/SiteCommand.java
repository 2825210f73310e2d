package io.tributary.cli.site;

import io.tributary.cli.Noun;
import io.tributary.cli.options.CoordinatorQuestion;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.HomeLock;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.sites.SiteView;
import io.tributary.coordinator.store.EjectedSites;
import io.tributary.coordinator.store.HomeLedger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code tributary site}: who may take part, whether a coordinator runs on this machine or not. */
@Command(name = "site", description = "At the coordinator: list, eject and readmit sites.")
final class SiteCommand extends Noun {
  SiteCommand() {
    super(ListAll.class, Eject.class, Readmit.class);
  }

  /** Asks about sites, or changes who may take part. */
  abstract static class Question extends CoordinatorQuestion {
    /** Asks the coordinator that runs, or else does it in its home. */
    final <T> T ask(Function<AdminClient, T> running, Function<EjectedSites, T> standing) {
      if (isRemote()) {
        return running.apply(coordinator());
      }
      Path home = home();
      if (!Files.isDirectory(home)) {
        throw new UserErrorException(
            UserErrorException.Kind.FAILED,
            "there is no coordinator's state directory "
                + home
                + " yet: start the coordinator first");
      }
      HomeLock lock;
      try {
        lock = HomeLock.acquire(home);
      } catch (UserErrorException e) {
        if (e.kind() != UserErrorException.Kind.REFUSED) {
          throw e;
        }
        return running.apply(new AdminClient(home)); // a coordinator has it
      }
      try (lock) {
        return standing.apply(new EjectedSites(home));
      }
    }
  }

  /** Asks about one site. */
  abstract static class OneSite extends Question {
    @Parameters(paramLabel = "NAME", description = "The site's name, as its certificate says.")
    String name;

    final Integer print(SiteView site, String what) {
      return output.print(site, out -> out.println("site " + name + " is " + what));
    }
  }

  /** {@code site list}. */
  @Command(
      name = "list",
      description = "Show every site that is connected or ejected.",
      footer = {"", "Example:", "  tributary site list --config coordinator.yaml"})
  static final class ListAll extends Question {
    @Override
    public Integer call() {
      List<SiteView> sites =
          ask(
              AdminClient::sites,
              ejected ->
                  ejected.names().stream()
                      .map(site -> new SiteView(site.value(), false, true, null))
                      .toList());
      return output.print(sites, out -> out.println(text(sites)));
    }

    private static String text(List<SiteView> sites) {
      return sites.isEmpty()
          ? "no site is connected, and none is ejected"
          : sites.stream().map(ListAll::line).collect(Collectors.joining("\n"));
    }

    private static String line(SiteView site) {
      return "%-24s %s"
          .formatted(site.site(), site.ejected() ? "ejected" : "connected from " + site.address());
    }
  }

  /** {@code site eject}. */
  @Command(
      name = "eject",
      description = {
        "Refuse a site from now on, until it is readmitted.",
        "Its connection is closed and its task given up. Accepted updates still count.",
        "You can eject a site that has never connected. Exit 1 if the name looks like"
            + " a typing error for a known site."
      },
      footer = {"", "Example:", "  tributary site eject --config coordinator.yaml north"})
  static final class Eject extends OneSite {
    @Override
    public Integer call() {
      SiteName site = new SiteName(name);
      SiteView view =
          ask(
              admin -> admin.eject(site),
              ejected -> {
                CoordinatorConfig.read(config)
                    .audit(Clock.systemUTC())
                    .require(Audit.user(), "asked", "request", "site eject", "site", site);
                ejected.eject(site);
                return SiteView.ejectedAway(site, known(site), ejected);
              });
      int printed = print(view, "ejected" + consequence(view));
      return view.similar() == null ? printed : UserErrorException.Kind.FAILED.exitCode();
    }

    /** Sites that jobs have asked; a ledger that cannot be read is no reason to let a site in. */
    private Set<SiteName> known(SiteName ejected) {
      try {
        return HomeLedger.read(home(), Ledger::sites);
      } catch (UserErrorException e) {
        return Set.of(ejected); // so nothing is said about its name
      }
    }

    private static String consequence(SiteView view) {
      if (view.connected()) {
        return ": its connection is closed and its task given up";
      }
      if (view.known()) {
        return ": it is not connected, and will be refused when it comes";
      }
      return view.similar() == null
          ? ": it is not connected, no job ever asked a site of this name, and it will be refused"
              + " when it comes"
          : ", but NO SUCH SITE is known here. Did you mean "
              + view.similar()
              + "? That one is NOT ejected: eject it by its name";
    }
  }

  /** {@code site readmit}. */
  @Command(
      name = "readmit",
      description = "Let an ejected site connect again.",
      footer = {"", "Example:", "  tributary site readmit --config coordinator.yaml north"})
  static final class Readmit extends OneSite {
    @Override
    public Integer call() {
      SiteName site = new SiteName(name);
      SiteView view =
          ask(
              admin -> admin.readmit(site),
              ejected -> {
                CoordinatorConfig.read(config)
                    .audit(Clock.systemUTC())
                    .require(Audit.user(), "asked", "request", "site readmit", "site", site);
                ejected.readmit(site);
                return new SiteView(name, false, false, null);
              });
      return print(view, "readmitted: its next attempt to connect succeeds");
    }
  }
}
