package io.tributary.client.privacy;

import io.tributary.client.config.SiteBudget;
import io.tributary.client.home.SpendFile.Plan;
import io.tributary.client.privacy.SpendAccount.Statement;
import io.tributary.client.terms.PrivateTerms;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.DraftedSettings;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.page.Sheet;
import io.tributary.common.privacy.Accountant;
import io.tributary.common.program.Exchanges;
import io.tributary.common.program.PrivateOutlook;
import io.tributary.common.program.Trait;
import io.tributary.training.PrivateSteps;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.function.IntToDoubleFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Says in words what a job would cost a site, given how its account stands.
 *
 * @param promised what other runs have spent or reserved, by order
 * @param fits whether the budget has room for a further cost
 * @param hasSplit whether the site has drawn the secret of its split
 */
@NullMarked
record SpendForecast(
    @Nullable SiteBudget budget,
    Statement now,
    IntToDoubleFunction promised,
    IntToDoubleFunction spentWithoutTrust,
    Predicate<IntToDoubleFunction> fits,
    boolean hasSplit) {
  String cost(Plan plan) {
    IntToDoubleFunction cost = costOf(plan);
    String total = String.format(Locale.ROOT, "brings this site's total to %.2f", together(cost));
    String effect;
    if (budget == null) {
      effect = total + ", and this site has no budget";
    } else {
      effect =
          (fits.test(cost) ? total + " of its" : "does not fit the rest of this site's")
              + " budget of "
              + Sheet.number(budget.epsilon());
    }
    return String.format(
        Locale.ROOT,
        "It costs epsilon %.2f (delta %s), which %s.",
        Accountant.epsilon(cost, now.delta()),
        PrivateTerms.shown(now.delta()),
        effect);
  }

  private static IntToDoubleFunction costOf(Plan plan) {
    return order -> new RunSpending().with(plan, plan.length(), order);
  }

  private double together(IntToDoubleFunction cost) {
    return Accountant.epsilon(
        order -> promised.applyAsDouble(order) + cost.applyAsDouble(order), now.delta());
  }

  List<String> lines(PrivateTerms terms, Plan plan) {
    JobSpec job = terms.job();
    IntToDoubleFunction cost = costOf(plan);
    List<String> lines = new ArrayList<>();
    lines.add(
        String.format(
            Locale.ROOT,
            "Private: each of %,d records, epsilon %.2f (delta %s) for %s.",
            terms.data().records().count(),
            job.privacy().epsilon(),
            PrivateTerms.shown(job.privacy().delta()),
            job.rounds() == 0
                ? "one evaluation"
                : String.format(
                    Locale.ROOT,
                    "%d rounds; noise %.2f times what one record can add",
                    job.rounds(),
                    plan.sums() == null ? plan.sigma() : plan.sums().sigma())));
    lines.add(
        String.format(
            Locale.ROOT,
            "Budget: %.2f of %s spent (delta %s); this job %.2f, together %.2f.",
            now.spent(),
            budget == null ? "no bound" : String.format(Locale.ROOT, "%.2f", budget.epsilon()),
            PrivateTerms.shown(now.delta()),
            Accountant.epsilon(cost, now.delta()),
            together(cost)));
    if (plan.rate() < 1 && sampledSteps(plan) > 0) {
      lines.add(
          String.format(
              Locale.ROOT,
              "This job's epsilon relies on secret samples. If the time of its tasks shows when a record is drawn, it is %.2f; without sampling it is %.2f.",
              epsilonAt(terms, plan, order -> costOfKnownDraw(plan, order)),
              epsilonAt(terms, plan, order -> Accountant.cost(1, plan.sigma(), order))));
    }
    lines.add(
        terms.validates()
            ? String.format(
                Locale.ROOT,
                "Each validation loss of this site has a noise of about %.2f.",
                PrivateSteps.lossSpread(job, NoisePlan.lossSigma(plan.judgeSigma()))
                    / PrivateSteps.LOSS_UNITS
                    / terms.split().heldOut().length)
            : "With this split the site has no validation record, so it trains and reports no loss. With another split, a loss with noise leaves.");
    lines.add(
        terms.data().records().arePersons()
            ? "A record is a person, with all of that person's rows."
            : "A record is ONE row or text. If a person has several, set data.person in the"
                + " site's file.");
    if (Exchanges.shareNoiseSafely(job)) {
      double own = plan.sums() == null ? plan.ownSigma() : plan.sums().ownSigma();
      Plan alone =
          plan.sums() == null
              ? Kinds.with(plan, "sigma", own)
              : Kinds.with(plan, "sums", Kinds.with(plan.sums(), "sigma", own));
      IntToDoubleFunction withoutTrust =
          order ->
              new RunSpending().with(alone, alone.length(), order)
                  + spentWithoutTrust.applyAsDouble(order);
      lines.add(
          String.format(
              Locale.ROOT,
              "These epsilons rely on the trusted sites. This site's own noise is %.2f, by which what is spent and this job come to %.2f.",
              own,
              Accountant.epsilon(withoutTrust, now.delta())));
    }
    PrivateOutlook.warning(
            job, Collections.nCopies(job.round().cohort(), (long) terms.split().training().length))
        .ifPresent(why -> lines.add("Warning, if no other site is larger: " + why));
    if (budget != null && !fits.test(cost) && budget.partial() && plan.sums() == null) {
      lines.add(
          "The budget lasts for %d of these rounds. If round.quorum needs this site, the job then fails, and what was spent stays spent."
              .formatted(
                  IntStream.range(1, job.rounds())
                      .takeWhile(
                          rounds -> fits.test(order -> new RunSpending().with(plan, rounds, order)))
                      .count()));
    }
    if (plan.sums() != null) {
      lines.add(
          String.format(
              Locale.ROOT,
              "To enter the cost of all its exchanges in another state directory, give `client budget --add` these: --rate 1 --steps %d --noise %.2f",
              plan.sums().schedule().unitsIn(plan.length()),
              plan.sums().sigma()));
    }
    if (job.method() == Method.JOINT_STEPS) {
      lines.add(
          String.format(
              Locale.ROOT,
              "As options of `client budget --add`: --rate %s --steps 1 --rounds %d --noise %.2f --judge-noise %.2f",
              plan.rate(),
              plan.rounds(),
              plan.sigma(),
              plan.judgeSigma()));
    } else if (Trait.LOCAL_STEPS.holdsFor(job)) {
      lines.add(
          String.format(
              Locale.ROOT,
              "As options of `client budget --add`: --records %d --batch-size %d --steps %d --rounds"
                  + " %d --noise %.2f --judge-noise %.2f",
              terms.split().training().length,
              job.local().batchSize(),
              plan.steps(),
              plan.rounds(),
              plan.sigma(),
              plan.judgeSigma()));
    }
    DraftedSettings.caveat(DraftedSettings.of(job)).ifPresent(lines::add);
    if (!hasSplit) {
      lines.add(
          "The split is drawn when the site first starts: counts and noise will differ a little.");
    }
    return lines;
  }

  private static double sampledSteps(Plan plan) {
    return (double) plan.steps()
        * (plan.sums() == null ? plan.rounds() : plan.sums().schedule().adapterRounds());
  }

  /** Returns the epsilon of the training if each sampled step had this cost. */
  private static double epsilonAt(PrivateTerms terms, Plan plan, IntToDoubleFunction ofStep) {
    return Accountant.epsilon(
        order ->
            plan.costOfLast(plan.length(), order)
                + sampledSteps(plan)
                    * (ofStep.applyAsDouble(order)
                        - Accountant.cost(plan.rate(), plan.sigma(), order)),
        terms.job().privacy().delta());
  }

  /**
   * The Rényi cost of a step that is a plain Gaussian with the chance q, and else tells nothing.
   */
  private static double costOfKnownDraw(Plan plan, int order) {
    double whole = Accountant.cost(1, plan.sigma(), order);
    double q = plan.rate();
    return whole + Math.log(q + (1 - q) * Math.exp(-(order - 1) * whole)) / (order - 1);
  }
}
