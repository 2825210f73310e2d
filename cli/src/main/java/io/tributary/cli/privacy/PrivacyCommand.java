package io.tributary.cli.privacy;

import static io.tributary.common.config.UserErrorException.usage;

import io.tributary.cli.Noun;
import io.tributary.cli.Output;
import io.tributary.cli.Verb;
import io.tributary.cli.options.SiteQuestion;
import io.tributary.cli.progress.Counted;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.SiteConfig;
import io.tributary.client.config.DatasetNames;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.client.terms.PrivateTerms;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.config.Checks;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.privacy.Accountant;
import io.tributary.common.program.Exchanges;
import io.tributary.common.program.NoisySchedule;
import io.tributary.common.tls.SiteName;
import io.tributary.common.usage.Require;
import io.tributary.simulation.attack.EpsilonAudit;
import io.tributary.simulation.attack.HeadAudit;
import io.tributary.simulation.attack.SharedNoiseAudit;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Locale;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tributary privacy}, and {@code client budget}: the accountant at hand. */
@Command(
    name = "privacy",
    description = "Plan a privacy budget, and test what updates and models reveal.")
public final class PrivacyCommand extends Noun {
  PrivacyCommand() {
    super(Plan.class, AttackCommand.class, Audit.class, RecallCommand.class);
  }

  /** Steps with noise, as options. */
  static final class Steps {
    @Option(
        names = "--rate",
        description = "The sampling rate: each record's chance of being in a batch.")
    private Double rate;

    @Option(
        names = "--records",
        description = "The number of training records. With --batch-size, in place of --rate.")
    private Integer records;

    @Option(names = "--batch-size", description = "The expected batch size.")
    private Integer batchSize;

    @Option(
        names = "--noise",
        description =
            "The noise multiplier (sigma): the noise's standard deviation, divided by the clipping norm.")
    private Double noise;

    @Option(names = "--steps", description = "Training steps in each round.")
    private Integer steps;

    @Option(names = "--rounds", description = "The number of rounds. Default: ${DEFAULT-VALUE}.")
    private int rounds = 1;

    /** Checks all options. */
    double rate() {
      Require.that(
          steps != null
              && (rate == null
                  ? records != null && batchSize != null
                  : records == null && batchSize == null),
          "give --steps, and either --rate, or --records and --batch-size");
      return Require.checked(() -> {
        Checks.range("--steps", steps, 1, LocalTraining.MAX_STEPS);
        Checks.range("--rounds", rounds, 1, JobSpec.MAX_ROUNDS);
        requireNoise("--noise", noise);
        if (rate != null) {
          Checks.range("--rate", rate, 1e-9, 1);
          return rate;
        }
        Checks.atLeast("--records", records, 1);
        Checks.atLeast("--batch-size", batchSize, 1);
        return Math.min(1, (double) batchSize / records);
      });
    }
  }

  private static void requireNoise(String option, Double noise) {
    Require.that(
        noise == null || (noise >= 0.01 && noise <= Accountant.MAX_NOISE),
        option + " is " + noise + " but must be 0.01 to " + Accountant.MAX_NOISE);
  }

  /** {@code privacy plan}. */
  @Command(
      name = "plan",
      description =
          "Compute DP-SGD's epsilon from a noise multiplier, or the multiplier for a target epsilon.",
      footer = {
        "",
        "Examples:",
        "  tributary privacy plan --rate 0.01 --noise 1.1 --steps 1000 --delta 1e-5",
        "  tributary privacy plan --epsilon 3 --records 400 --batch-size 16 --steps 800"
      })
  static final class Plan extends Verb {
    @Mixin private Output output;
    @Mixin private Steps steps;

    @Option(names = "--epsilon", description = "The epsilon to reach, in place of --noise.")
    private Double epsilon;

    @Option(
        names = "--delta",
        description = "The chance that the bound fails. Default: ${DEFAULT-VALUE}.")
    private double delta = 1e-5;

    private record Answer(double epsilon, double delta, double noise, double rate, long steps) {}

    @Override
    public Integer call() {
      double rate = steps.rate();
      Require.that((epsilon == null) != (steps.noise == null), "give either --noise or --epsilon");
      try {
        PrivacyRules.requireBounds(epsilon == null ? 1 : epsilon, delta, "");
      } catch (IllegalArgumentException e) {
        throw usage(String.valueOf(e.getMessage()).replace("privacy.", "--"), e);
      }
      Require.that(
          steps.records == null || delta * steps.records < 1,
          "--delta is " + delta + " but must be below 1 / --records: lower it");
      long all = (long) steps.steps * steps.rounds;
      double noise =
          epsilon == null
              ? steps.noise
              : Accountant.leastNoise(epsilon, delta, rate, all)
                  .orElseThrow(() ->
                      usage(
                          "no noise up to "
                              + Accountant.MAX_NOISE
                              + " is enough: raise --epsilon, or take fewer --steps"));
      Answer answer =
          new Answer(
              Accountant.epsilon(order -> all * Accountant.cost(rate, noise, order), delta),
              delta,
              noise,
              rate,
              all);
      return output.print(
          answer,
          out ->
              out.printf(
                  Locale.ROOT,
                  "epsilon %.3f (delta %s) with noise %s, for %d steps at rate %.4g%n",
                  answer.epsilon(),
                  PrivateTerms.shown(delta),
                  noise,
                  all,
                  rate));
    }
  }

  /** {@code privacy audit}. */
  @Command(
      name = "audit",
      description = {
        "Measure a lower bound of a job's epsilon, and compare it with the accountant's.",
        "1,000 invented records (canaries) go through a site's DP-SGD steps, or through the sums of a noisy head. The exit code is 1 if more leaks than the accountant allows. See docs/reference/attacks.md."
      },
      footer = {"", "Example:", "  tributary privacy audit --job examples/attacks/audit.yaml"})
  static final class Audit extends Verb {
    @Mixin private Output output;

    @Option(
        names = "--job",
        required = true,
        description =
            "A job with privacy.protect: record. Its rounds, steps and batch size are used.")
    private Path job;

    @Option(
        names = "--noise",
        description = "The noise multiplier. Default: the one that the job's epsilon needs.")
    private Double noise;

    @Option(
        names = "--values",
        description =
            "The length of each canary's gradient; the job's model is not used. Short gradients make the audit weaker. Default: ${DEFAULT-VALUE}.")
    private int values = 100_000;

    @Override
    public Integer call() {
      requireNoise("--noise", noise);
      Require.range("--values", values, 1, 500_000);
      JobSpec stated = JobFiles.read(job);
      Require.that(
          stated.protectsRecords() && stated.rounds() > 0,
          job + " has no epsilon to audit: set privacy.protect: record, and rounds");
      EpsilonAudit.Result found = audited(stated);
      LiveLine.finish();
      int unused =
          output.print(
              found,
              out -> {
                out.printf(
                    Locale.ROOT,
                    "%d canaries, %d steps at rate %.4g with noise %s%s.%n",
                    EpsilonAudit.CANARIES,
                    found.steps(),
                    found.rate(),
                    (float) found.noise(),
                    stated.method() == Method.NOISY_HEAD
                            && Exchanges.shareNoiseSafely(stated)
                            && !found.refutes()
                        ? " from each site that shares it. This audits the epsilon with trust"
                        : "");
                out.printf(
                    "Of %d guesses, %d were right.%s%n",
                    EpsilonAudit.GUESSES,
                    found.right(),
                    stated.method() == Method.NOISY_HEAD && found.rate() == 1
                        ? ""
                        : " Guessing from the job's public seed got "
                            + found.rightBySeed()
                            + " right.");
                out.printf(
                    Locale.ROOT,
                    "epsilon is at least %.2f by this audit (95 %% sure), and at most %.2f by the accountant (delta %s).%n",
                    found.lowerBound(),
                    found.epsilon(),
                    PrivateTerms.shown(found.delta()));
                out.println(
                    found.refutes()
                        ? "THE AUDIT HAS FOUND MORE THAN THE ACCOUNTANT ALLOWS: do not use this build for private jobs, and report it as SECURITY.md says."
                        : found.epsilon() >= found.mostShown()
                            ? String.format(
                                Locale.ROOT,
                                "This proves nothing: an audit can show %.2f at most. Audit with a smaller privacy.epsilon.",
                                found.mostShown())
                            : "The audit has found no defect. That is no proof that there is none.");
              });
      return found.refutes() ? UserErrorException.Kind.FAILED.exitCode() : 0;
    }

    /**
     * Audits the adapters, a site's noisy sums and the shared noise, as far as the job has them.
     * Returns the first audit that fails, or the last.
     */
    private EpsilonAudit.Result audited(JobSpec stated) {
      Counted shown = new Counted();
      LiveLine.show(shown);
      if (!Exchanges.areAllOf(stated)) {
        EpsilonAudit.Result ofSteps =
            new EpsilonAudit(Exchanges.withOwnNoise(stated), values, new SecureRandom())
                .run(
                    noise,
                    done ->
                        shown.at(
                            "auditing: step",
                            done,
                            (long) stated.rounds() * stated.local().steps()));
        if (ofSteps.refutes() || stated.method() != Method.NOISY_HEAD) {
          return ofSteps;
        }
      }
      int exchanges = NoisySchedule.of(stated).exchanges();
      boolean shared = Exchanges.shareNoiseSafely(stated);
      EpsilonAudit.Result ofSite =
          new HeadAudit(
                  shared ? stated : Exchanges.withOwnNoise(stated), values, new SecureRandom())
              .run(noise, done -> shown.at("auditing: exchange", done, exchanges));
      return ofSite.refutes() || !shared
          ? ofSite
          : new SharedNoiseAudit(stated, new SecureRandom())
              .run(noise, done -> shown.at("auditing the shared noise: exchange", done, exchanges));
    }
  }

  /** {@code client budget}. */
  @Command(
      name = "budget",
      description = "Show how much privacy (epsilon) this site has spent, run by run.",
      footer = {
        "",
        "Examples:",
        "  tributary client budget --config site.yaml",
        "  tributary client budget --config site.yaml --add study-2025 \\",
        "      --rate 0.01 --noise 1.1 --steps 1000"
      })
  public static final class Budget extends SiteQuestion {
    @Mixin private Steps steps;

    @Option(
        names = "--add",
        paramLabel = "NAME",
        description =
            "Record privacy that was spent on this data elsewhere, given by --noise, --steps"
                + " and --rate. This cannot be undone. Stop the client first.")
    private String add;

    @Option(
        names = "--judge-noise",
        description = "With --add: the noise multiplier of each round's validation loss.")
    private Double judgeNoise;

    @Option(
        names = "--dataset",
        paramLabel = "NAME",
        description = "Show the budget that covers this data set. Default: the site's.")
    private String dataset;

    @Override
    public Integer call() throws IOException {
      SiteConfig site = site();
      if (dataset != null) {
        var unusedUnlessUnknown = site.forDataset(dataset);
      }
      Require.that(
          add == null || dataset == null, "--add counts against every budget: leave --dataset out");
      if (add != null) {
        Require.that(
            SiteName.ifValid(add).isPresent() && steps.noise != null,
            "--add needs --noise, and a name of 1 to 63 of a-z 0-9 . _ -");
        requireNoise("--judge-noise", judgeNoise);
        SpendAccount.add(
            site.home(),
            site.training(),
            site.budgets(),
            add,
            steps.rounds,
            steps.noise,
            steps.rate(),
            steps.steps,
            judgeNoise);
      } else {
        Require.that(
            steps.noise == null && steps.steps == null && judgeNoise == null,
            "--noise and --steps go with --add NAME: nothing was entered");
      }
      SpendAccount account = site.readAccount();
      SpendAccount.Statement statement =
          dataset == null ? account.statement() : account.statement(dataset);
      site.datasets()
          .forEach((name, each) -> {
            if (dataset == null && each.privacy() != null) {
              err().printf("The data set %s has a budget of its own: see --dataset %1$s.%n", name);
            }
          });
      for (String run : account.strangeRuns(site.homePath())) {
        err()
            .printf(
                "This site has the log of run %s, but no record of work for it. That is normal"
                    + " if it took no part. If it did, and its state directory was restored from a backup"
                    + " since, enter the run by --add %1$s.%n",
                run);
      }
      if (!account.lostRuns().isEmpty()) {
        err()
            .printf(
                "WARNING: this state directory is an older backup, and lacks what was spent in %s. Run `client accept-restore`.%n",
                String.join(", ", account.lostRuns()));
      }
      if (statement.budget() != null && statement.spent() > statement.budget()) {
        err().println("WARNING: the budget is exceeded.");
      }
      return output.print(
          statement,
          out -> {
            out.printf(
                "%-32s %8s %12s %15s %8s%n",
                "run", "updates", "evaluations", "missing rounds", "epsilon");
            statement
                .runs()
                .forEach(run ->
                    out.printf(
                        Locale.ROOT,
                        "%-32s %8d %12d %15d %8.2f%s%n",
                        run.run(),
                        run.updates(),
                        run.evaluations(),
                        run.missingRounds(),
                        run.epsilon(),
                        run.underWay() ? "  under way" : ""));
            out.printf(
                Locale.ROOT,
                "Spent: epsilon %.2f (delta %s); %.2f when the runs under way are done. Runs"
                    + " together cost less than the sum of their epsilons.%n",
                statement.spent(),
                PrivateTerms.shown(statement.delta()),
                statement.withRunsUnderWay());
            if (statement.spentWithoutTrust() != null) {
              out.printf(
                  Locale.ROOT,
                  "That relies on the noise of trusted sites. Without that trust, epsilon %.2f is spent, which no budget limits.%n",
                  statement.spentWithoutTrust());
            }
            out.println(
                statement.budget() == null
                    ? "This site has no budget: it also takes jobs without privacy, which no"
                        + " epsilon covers."
                    : "Budget: " + statement.budget() + ". Jobs without privacy are not covered.");
            if (statement.budget() != null) {
              out.printf(
                  Locale.ROOT,
                  "One more job of epsilon %.2f fits. With DP-SGD, it may need more room.%n",
                  account.largestJobThatFits(
                      Objects.requireNonNullElse(dataset, DatasetNames.DEFAULT)));
            }
          });
    }
  }
}
