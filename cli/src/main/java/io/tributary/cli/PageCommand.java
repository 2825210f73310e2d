package io.tributary.cli;

import io.tributary.cli.progress.PageLink;
import io.tributary.client.SiteConfig;
import io.tributary.common.page.PageServer;
import io.tributary.coordinator.CoordinatorConfig;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code coordinator page} and {@code client page}. */
@Command(
    name = "page",
    description = "Print a link to the live page. It works once, within an hour.",
    footer = {"", "Example:", "  ${COMMAND-FULL-NAME} --config FILE --open"})
abstract class PageCommand extends Verb {
  @Option(
      names = "--config",
      required = true,
      description = "The YAML file of the running process.")
  Path config;

  @Option(names = "--view-only", description = "Make a link that can look, but change nothing.")
  private boolean viewOnly;

  @Option(names = "--open", description = "Also open it in a browser.")
  private boolean open;

  abstract Path home();

  @Override
  public Integer call() {
    PageServer.requireListening(home());
    out().println(PageServer.link(home(), !viewOnly));
    if (open) {
      PageLink.open(err(), home(), !viewOnly);
    }
    return 0;
  }

  @Command(name = "page")
  static final class OfCoordinator extends PageCommand {
    @Override
    Path home() {
      return Path.of(CoordinatorConfig.read(config).home());
    }
  }

  @Command(name = "page")
  static final class OfClient extends PageCommand {
    @Override
    Path home() {
      return SiteConfig.read(config).homePath();
    }
  }
}
