package io.tributary.cli.client;

import io.tributary.cli.options.PageCommand;
import io.tributary.client.SiteConfig;
import io.tributary.common.access.Accounts;
import io.tributary.common.access.Passes;
import io.tributary.common.access.Role;
import io.tributary.common.access.Visitor;
import java.nio.file.Path;
import java.time.Clock;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code client page}. A site names its own stewards: no certificate of the coordinator's authority
 * counts here.
 */
@Command(name = "page")
final class SitePageCommand extends PageCommand {
  @Option(
      names = "--config",
      required = true,
      description = "The YAML file of the running process.")
  private Path config;

  @Override
  public Integer call() {
    SiteConfig site = SiteConfig.read(config);
    return atHome(site.homePath(), site.audit(Clock.systemUTC()));
  }

  @Override
  protected String admit(Path home, String name) {
    Role role = viewOnly ? Role.VIEWER : Role.STEWARD;
    return Passes.code(
        home, new Accounts(home).admit(name, new Visitor(role + " " + name, role, null, null), ""));
  }
}
