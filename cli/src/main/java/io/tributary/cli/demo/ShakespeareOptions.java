package io.tributary.cli.demo;

import io.tributary.common.config.Checks;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.examples.shakespeare.RoleSites;
import picocli.CommandLine.Option;

/** What the user chooses for {@link ShakespeareDemo}. */
public final class ShakespeareOptions extends DemoOptions {
  @Option(
      names = "--sites",
      description =
          "Number of sites: the largest roles, and one for all others. Default: ${DEFAULT-VALUE}.")
  int sites = 9;

  @Option(names = "--rounds", description = "Number of rounds. Default: ${DEFAULT-VALUE}.")
  int rounds = 10;

  @Option(
      names = "--seed",
      description = "Seed of weights, selection, splits and batches. Default: ${DEFAULT-VALUE}.")
  long seed = 42;

  @Option(names = "--no-kill", description = "Kill no site.")
  boolean noKill;

  @Option(names = "--no-baseline", description = "Skip the comparison with the largest site alone.")
  boolean noBaseline;

  /** Checks the numbers that no record checks. */
  public ShakespeareOptions checked() {
    Checks.range("--rounds", rounds, 1, JobSpec.MAX_ROUNDS);
    Checks.range("--sites", sites, PrivacyRules.FEWEST_MEMBERS, RoleSites.MAX_SITES);
    return this;
  }
}
