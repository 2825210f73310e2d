package io.tributary.cli.options;

import io.tributary.cli.Output;
import io.tributary.cli.Verb;
import io.tributary.client.SiteConfig;
import java.nio.file.Path;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** What every question about one site has in common. */
public abstract class SiteQuestion extends Verb {
  @Mixin protected Output output;

  @Option(names = "--config", required = true, description = "The site's YAML file.")
  protected Path config;

  protected final SiteConfig site() {
    return SiteConfig.read(config);
  }
}
