package io.tributary.client;

import io.tributary.client.internal.privacy.SpendAccount;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * A site's account of its private releases: what each run has spent of the privacy budget. Safe on
 * any thread.
 */
public final class PrivacyAccount {
  private final SpendAccount account;

  /**
   * What {@code client budget} shows; each epsilon is at this delta.
   *
   * @param spentWithoutTrust by this site's own noise alone; null unless a run has shared its noise
   */
  public record Statement(
      Double budget,
      double delta,
      double spent,
      double withRunsUnderWay,
      List<Entry> runs,
      Double spentWithoutTrust) {
    /** For runs that share no noise. */
    public Statement(
        Double budget, double delta, double spent, double withRunsUnderWay, List<Entry> runs) {
      this(budget, delta, spent, withRunsUnderWay, runs, null);
    }
  }

  /** One run; the missing rounds are not among the others. */
  public record Entry(
      String run,
      long updates,
      long evaluations,
      long missingRounds,
      double epsilon,
      boolean underWay) {}

  PrivacyAccount(SpendAccount account) {
    this.account = account;
  }

  /** Reads a site's account to look at it, also while its client runs. */
  public static PrivacyAccount read(SiteConfig site) {
    return new PrivacyAccount(SpendAccount.read(site));
  }

  /**
   * Runs whose log a home has, but no receipt and no line: it took no part, or was restored from
   * before them. Runs that its audit has from their beginning, with its answer, are left out.
   */
  public List<String> strangeRuns(Path home) throws IOException {
    return account.strangeRuns(home);
  }

  /**
   * Enters a use of the data that this home does not know of; the site's client must not run.
   *
   * @param judgeSigma noise of one evaluation a round; null for none
   */
  public static void add(
      SiteConfig site,
      String name,
      int rounds,
      double sigma,
      double rate,
      int steps,
      Double judgeSigma) {
    SpendAccount.add(site, name, rounds, sigma, rate, steps, judgeSigma);
  }

  /** The runs in which this site has sent more than its spend file says. */
  public List<String> lostRuns() {
    return account.lostRuns();
  }

  // ---- the lines ----

  /** What is spent, run by run. */
  public Statement statement() {
    return account.statement();
  }

  /** The same of the budget that covers a named data set. */
  public Statement statement(String dataset) {
    return account.statement(dataset);
  }

  /** A delta as people write it. */
  public static String shown(double delta) {
    return SpendAccount.shown(delta);
  }
}
