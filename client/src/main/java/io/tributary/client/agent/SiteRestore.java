package io.tributary.client.agent;

import io.tributary.client.SiteConfig;
import io.tributary.client.config.SiteSetup;
import io.tributary.client.home.SpendFile;
import io.tributary.client.privacy.NoisePlan;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.client.storage.ClientStorage;
import io.tributary.client.task.TaskRunner;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.program.JointSteps;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.receipts.Receipt;
import io.tributary.common.receipts.StatementBodies;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.receipts.StatementVerifier;
import io.tributary.common.store.HomeLock;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.v1.PrivateReleases;
import java.io.IOException;
import java.time.Clock;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that a site's spend file is an older copy: the coordinator shows releases that it lacks.
 * A site with a budget then refuses every private task until its steward has them charged. One
 * without a budget has nothing to overspend, and charges them at once.
 */
public final class SiteRestore {
  private static final Logger LOG = LoggerFactory.getLogger(SiteRestore.class);

  private final SiteSetup setup;
  private final ClientStorage storage;
  private final StatementVerifier verifier;
  private final Audit audit;

  SiteRestore(SiteSetup setup, ClientStorage storage, StatementVerifier verifier, Audit audit) {
    this.setup = setup;
    this.storage = storage;
    this.verifier = verifier;
    this.audit = audit;
  }

  /**
   * Holds the coordinator's word on a run against the spend file; on the agent's thread.
   *
   * @throws ProtocolException if its signed statements do not bear it out
   */
  void compare(PrivateReleases releases) {
    SpendAccount account = storage.account(setup.site());
    try {
      String run = StatementBodies.entry(releases.getFirstEntry().getBody()).runId();
      if (!account.lacks(run, releases.getUpdates(), releases.getEvaluations())) {
        return;
      }
      SpendFile.Lost lost = verified(releases);
      String finding =
          "This state directory is an older backup, or a new one: the coordinator shows %d updates and %d evaluations of this site in run %s, and its spend file has fewer."
              .formatted(lost.updates(), lost.evaluations(), run);
      if (!account.lostRuns().contains(run)) {
        audit.note("site " + setup.site(), "noticed-restore", "run", run, "reason", finding);
        audit.event("restored", "", finding);
      }
      account.shown(lost);
      if (releases.getEnded()) {
        account.ended(run);
      }
      if (!account.budgets().boundsAnything()) {
        account.chargeLost();
        LOG.warn("site={} {} They are charged now", setup.site(), finding);
      } else {
        LOG.error(
            "site={} {} It takes no private task. Stop the client, and put the newest backup back or run `tributary client accept-restore --config FILE`",
            setup.site(),
            finding);
      }
      if (releases.hasReceipt()) {
        var unusedKept =
            storage.keepReceipt(
                releases.getReceipt(), verifier.receipt(releases.getReceipt()).task());
      }
    } catch (StatementException | UserErrorException e) {
      throw new ProtocolException("the releases of a private run do not hold: " + e.getMessage());
    } catch (IOException e) {
      LOG.error(
          "site={} cannot write into its state directory ({}): {}",
          setup.site(),
          OneLine.of(e),
          TaskRunner.MEND_DISK);
    }
  }

  private SpendFile.Lost verified(PrivateReleases releases) throws StatementException {
    LogEntry first = verifier.entry(releases.getFirstEntry());
    byte[] json = releases.getJobJson().toByteArray();
    if (!first.jobDigest().equals(Digest.sha256(json))) {
      throw new StatementException("the job is not the one that the log names");
    }
    JobSpec job = JobSpec.fromJson(json);
    int trained = 0;
    double rate = JointSteps.chargedRate(job, 1); // of a site that has only evaluated
    if (releases.hasReceipt()) {
      Receipt receipt = verifier.receipt(releases.getReceipt());
      if (!receipt.site().equals(setup.site()) || !receipt.task().runId().equals(first.runId())) {
        throw new StatementException("the receipt is of another site or run");
      }
      trained = receipt.task().round();
      rate = JointSteps.chargedRate(job, receipt.weight());
    }
    int last = releases.getLastRound();
    if (!job.protectsRecords()
        || releases.getUpdates() > trained
        || trained > last
        || last > RoundProgram.of(job).maxSequence()
        || releases.getEvaluations() > last + 1) {
      throw new StatementException("they are more than the job and the receipt allow");
    }
    // A job of no rounds is one evaluation, and is planned without any noise for steps.
    SpendFile.Plan plan =
        NoisePlan.ofLost(
            job,
            first.jobDigest().hex(),
            rate,
            storage.account(setup.site()).budgets().covering(job));
    return new SpendFile.Lost(
        first.runId(),
        releases.getUpdates(),
        releases.getEvaluations(),
        last,
        job.rounds() == 0 ? Kinds.with(plan, "steps", 0) : plan);
  }

  /**
   * Charges what the coordinator has shown, so that the site works again within what is left. Its
   * client must not run.
   *
   * @return the runs that were charged
   * @throws UserErrorException if no restore was noticed
   */
  public static List<String> accept(SiteConfig site, Clock clock) {
    if (site.readAccount().lostRuns().isEmpty()) {
      throw UserErrorException.refused(
          "the coordinator has shown nothing that the spend file lacks, so nothing was changed: start the client, which compares the two when it connects");
    }
    try (HomeLock lock = HomeLock.acquire(site.homePath());
        Audit audit = site.audit(clock)) {
      SpendAccount account = SpendAccount.open(lock.home(), site.budgets(), clock);
      List<String> runs = account.lostRuns();
      runs.forEach(run -> audit.require(Audit.user(), "accepted-restore", "run", run));
      account.chargeLost();
      return runs;
    } catch (IOException e) {
      throw UserErrorException.failed(
          "the spend file in %s cannot be written (%s): check its disk, and run this again"
              .formatted(site.home(), OneLine.of(e)),
          e);
    }
  }
}
