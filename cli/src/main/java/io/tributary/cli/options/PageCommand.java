package io.tributary.cli.options;

import io.tributary.cli.Verb;
import io.tributary.cli.progress.PageLink;
import io.tributary.common.page.PageServer;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code coordinator page} and {@code client page}. */
@Command(
    name = "page",
    description = "Print a link to the live page. It works once, within an hour.",
    footer = {"", "Example:", "  ${COMMAND-FULL-NAME} --config FILE --open"})
public abstract class PageCommand extends Verb {
  @Option(
      names = "--config",
      required = true,
      description = "The YAML file of the running process.")
  protected Path config;

  @Option(names = "--view-only", description = "Make a link that can look, but change nothing.")
  private boolean viewOnly;

  @Option(names = "--open", description = "Also open it in a browser.")
  private boolean open;

  protected abstract Path home();

  @Override
  public Integer call() {
    PageServer.requireListening(home());
    out().println(PageServer.link(home(), !viewOnly));
    if (open) {
      PageLink.open(err(), home(), !viewOnly);
    }
    return 0;
  }
}
