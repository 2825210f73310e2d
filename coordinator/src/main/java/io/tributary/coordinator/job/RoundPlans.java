package io.tributary.coordinator.job;

import static java.util.function.Predicate.not;

import io.tributary.common.algorithm.Algorithm;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.job.RoundRules;
import io.tributary.common.masks.Members;
import io.tributary.common.program.PooledState;
import io.tributary.common.program.RoundStep;
import io.tributary.common.program.Trait;
import io.tributary.common.stated.FittedRounds;
import io.tributary.common.time.Timeout;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.MaskRow;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.coordinator.round.EvaluationPlan;
import io.tributary.coordinator.round.Overtime;
import io.tributary.coordinator.round.Recovered;
import io.tributary.coordinator.round.RoundEffect;
import io.tributary.coordinator.round.RoundPlan;
import io.tributary.coordinator.round.SiteState;
import io.tributary.coordinator.round.SiteTask.Patience;
import io.tributary.coordinator.round.SiteTasks;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Decides how many sites a step or an evaluation asks, and how long it waits for them. */
@NullMarked
public final class RoundPlans {
  private static final int AWAITED_ROUNDS = 12;

  /**
   * What decides a step's sites beside the job itself.
   *
   * @param chooser names each round's sites in place of the draw
   * @param takesAllSites whether the cohort grows with sites that are enrolled later
   * @param smallSites those for which the plan has added secure aggregation
   */
  public record Selection(
      Optional<SiteChooser> chooser, boolean takesAllSites, List<String> smallSites) {}

  private final JobContext context;
  private final RoundHistory history;
  private final Selection selection;
  private final Set<SiteName> askedToSolve = new HashSet<>();
  private Set<SiteName> connected = Set.of();
  private boolean forgetsRefusals;
  private int expected; // by the step after a hold

  RoundPlans(JobContext context, RoundHistory history, Selection selection) {
    this.context = context;
    this.history = history;
    this.selection = selection;
  }

  /** Lets the next step gather so many sites, which may be busy with another job. */
  void expect(int sites) {
    expected = sites;
  }

  /** Takes a live view of the job's connected sites. */
  void watch(Set<SiteName> sites) {
    connected = sites;
  }

  void forgetRefusals() {
    forgetsRefusals = true;
  }

  /** Returns what an interrupted step goes on from. */
  Recovered resumed(RoundStep step, Recovered known) {
    return step.sites() instanceof RoundStep.RollCall || forgetsRefusals
        ? known.withoutRefusals()
        : known;
  }

  /** Returns the sites whose uploads count in a step. */
  public static Set<SiteName> sitesOf(Ledger ledger, JobRow job, int sequence) {
    return ledger.uploads(job.runId(), sequence).stream()
        .filter(row ->
            row.state() == UploadRow.State.COMMITTED || row.state() == UploadRow.State.FOLDED)
        .map(UploadRow::site)
        .collect(Collectors.toSet());
  }

  /**
   * Whether so many uploads are not of the required sites. Their sum is then neither opened nor
   * used. Only a later solve's census may have further sites, three or more.
   */
  public static boolean lacksASite(Ledger ledger, JobRow job, RoundStep step, int uploads) {
    if (!(step.sites() instanceof RoundStep.SameAs same)) {
      return false;
    }
    Set<SiteName> required = required(ledger, job, step, same);
    int further = uploads - required.size();
    return !(further == 0 || (further >= PrivacyRules.FEWEST_MEMBERS && isLaterCensus(step, same)))
        || !sitesOf(ledger, job, step.sequence()).containsAll(required);
  }

  private static boolean isLaterCensus(RoundStep step, RoundStep.SameAs same) {
    return step.stage().isCensus() && step.round() > 0 && same.sequence() == 1 && !same.waits();
  }

  /** A job of solves alone may have lost or won sites, so its newest total counts. */
  private static Set<SiteName> required(
      Ledger ledger, JobRow job, RoundStep step, RoundStep.SameAs same) {
    int sequence = same.sequence();
    if (isLaterCensus(step, same) && Trait.SINGLE_PASS.holdsFor(job.spec())) {
      sequence = step.sequence() - 1;
      while (sequence > 1 && ledger.masks(job.runId(), sequence, MaskRow.Kind.OPENED).isEmpty()) {
        sequence--;
      }
    }
    return sitesOf(ledger, job, sequence);
  }

  /**
   * Whether sites are asked for their own scores beside a masked total. The difference is the total
   * of the small sites, so they must be enough for secure aggregation.
   */
  boolean asksOwnScores(int sequence) {
    Set<SiteName> sites = sitesOf(context.ledger(), context.job(), sequence);
    long small =
        sites.stream().filter(site -> selection.smallSites().contains(site.value())).count();
    return !context.gateway().waitsForSites() // a simulation
        || (small >= PrivacyRules.FEWEST_MEMBERS && small < sites.size());
  }

  /** Returns the only sites of the step after a model; empty if any will do. */
  Optional<Set<SiteName>> sites(ModelReference base) {
    RoundStep step = base.next();
    if (step.sites() instanceof RoundStep.SameAs same) {
      Set<SiteName> required = required(context.ledger(), context.job(), step, same);
      return Optional.of(withLateSites(step, required));
    } else if (step.isExchange()) {
      askedToSolve.addAll(connected);
    }
    return selection.chooser().flatMap(chooser -> chooser.choose(base));
  }

  /**
   * Lets late sites join a masked solve, if they are enough to hide each other in the difference of
   * two totals. A step in the middle of a solve then has no total, and the solve begins anew.
   */
  private Set<SiteName> withLateSites(RoundStep step, Set<SiteName> sites) {
    JobSpec job = context.spec();
    boolean isOpen =
        Trait.POOLED_CELLS.holdsFor(job)
            ? step.sequence() <= PooledState.MAX_EXCHANGES
            : step.stage().isCensus() && step.round() > 0;
    context.masks().ifPresent(masks -> masks.joining().clear());
    if (!isOpen || context.masks().isEmpty() || Members.hasOneSet(job)) {
      return sites;
    }
    askedToSolve.addAll(sites);
    Set<SiteName> all = new HashSet<>(sites);
    context
        .ledger()
        .attempt(context.runId(), step.sequence())
        .ifPresentOrElse(
            begun -> begun.tasks().forEach(task -> all.add(task.site())),
            () -> connected.stream().filter(not(askedToSolve::contains)).forEach(all::add));
    if (all.size() < sites.size() + PrivacyRules.FEWEST_MEMBERS
        || all.size() > context.program().maxSites()) {
      return sites;
    }
    askedToSolve.addAll(all);
    all.stream().filter(not(sites::contains)).forEach(context.masks().get().joining()::add);
    return all;
  }

  RoundPlan round(
      RoundStep step,
      Optional<Set<SiteName>> chosen,
      Optional<Recovered> recovered,
      Set<SiteName> here,
      int absent) {
    int connected = here.size();
    int asked =
        Math.max(
            Math.max(connected, expected), recovered.map(known -> known.tasks().size()).orElse(0));
    expected = 0;
    RoundRules stated = withNewSites(asked);
    RoundRules rules =
        chosen
            .filter(any -> !step.isExchange())
            .map(sites -> forCohort(stated, sites.size()))
            .orElse(stated);
    int cohort = rules.cohort();
    int quorum = rules.quorum();
    Set<SiteName> unresponsive = context.progress().unresponsive();
    Set<SiteName> responsive = new HashSet<>(here);
    responsive.removeAll(unresponsive);
    boolean fitted = FittedRounds.isFitted(context.spec());
    boolean flexible = context.isFlexible(Timeout.DEADLINE, rules.deadlineMillis());
    // A small site ends a short round at once, so a site that is not awaited never counts again.
    if ((fitted && !flexible)
        || ((fitted || context.spec().method() == Method.BALANCED_ROUNDS)
            && lacksMostData(responsive))) {
      unresponsive = Set.of();
    }
    var masks = context.masks().map(JobMasks::plan);
    Overtime overtime =
        context.overtime(Timeout.DEADLINE, rules.deadlineMillis(), new Overtime(quorum));
    // A resumed job has all its attempts again. At their default, the machine sees to that.
    int attempts =
        rules.maxAttempts()
            + (forgetsRefusals && !context.outlastsLostSites()
                ? recovered.map(Recovered::endedAttempts).orElse(0)
                : 0);
    if (step.sites() instanceof RoundStep.Present present) {
      // Within a solve, only the first exchange after a site's loss waits for it.
      int before =
          step.stage().exchange() > 1 && !step.stage().isCensus()
              ? sitesOf(context.ledger(), context.job(), step.sequence() - 1).size()
              : history.sitesLately();
      cohort = Math.max(quorum, Math.min(Math.max(asked, before), present.max()));
    } else if (step.sites() instanceof RoundStep.SameAs same) {
      cohort = chosen.orElseThrow().size();
      // Cutting a first solve short gains nothing if the rounds after it must wait anyway.
      int fewest = masks.isPresent() && step.round() == 0 ? Math.min(quorum, cohort) : 1;
      quorum = same.waits() ? cohort : fewest;
      unresponsive = Set.of();
      // Members may be among the sites that it does not ask, so only the opening waits for them.
      masks = masks.map(plan -> Kinds.with(plan, "threshold", 0));
      overtime = overtime.until(cohort);
    } else if (step.sites() instanceof RoundStep.RollCall) {
      attempts = Integer.MAX_VALUE; // it pauses instead
    }
    Pace pace = context.pace();
    long gatherMillis =
        absent > 0 && connected + absent >= rules.selectedSites() ? 0 : pace.gatherMillis();
    if (fitted && flexible && lacksMostData(here)) {
      gatherMillis = rules.startWaitMillis();
    }
    return new RoundPlan(
        step.sequence(),
        context.spec().seed(),
        cohort,
        step.isExchange() ? cohort : rules.selectedSites(),
        quorum,
        rules.deadlineMillis(),
        rules.rejoinGraceMillis(),
        Math.min(
            step.isExchange() ? rules.rejoinGraceMillis() : gatherMillis, rules.startWaitMillis()),
        rules.startWaitMillis(),
        pace.retryPauseMillis(),
        pace.aggregationLimitMillis(),
        attempts,
        unresponsive,
        masks,
        stillWorking(step),
        /* asksLostSitesAgain= */ step.isExchange(),
        overtime,
        /* resumable= */ context.gateway().waitsForSites());
  }

  /**
   * Without the large sites, short rounds would race by on the small ones. So each waits, until
   * those sites have missed a dozen.
   */
  private boolean lacksMostData(Set<SiteName> present) {

    List<RoundRecord> recent = history.recent();
    Map<String, Long> weights = new HashMap<>();
    recent.stream()
        .skip(Math.max(0, recent.size() - AWAITED_ROUNDS))
        .filter(record -> record.round() > 0)
        .flatMap(record -> record.sites().stream())
        .filter(site -> site.weight() != null)
        .forEach(site -> weights.put(site.site(), site.weight()));
    return weights.entrySet().stream()
            .mapToLong(site ->
                present.contains(new SiteName(site.getKey())) ? site.getValue() : -site.getValue())
            .sum()
        < 0;
  }

  private Set<SiteName> stillWorking(RoundStep step) {
    return context.spec().needs(Algorithm.Need.LATE_WORK)
        ? context
            .ledger()
            .attempt(context.runId(), step.sequence() - 1)
            .map(AttemptRows::late)
            .orElse(Set.of())
        : Set.of();
  }

  /**
   * Returns the job's rules with room for all sites that are here, or were asked before a restart.
   * Sums have one spare bit, so the cohort can nearly double. Masks and algorithms are made for the
   * job's own number.
   */
  private RoundRules withNewSites(int asked) {
    JobSpec job = context.spec();
    RoundRules rules = job.round();
    int max = Math.min(2 * rules.cohort() - 1, job.aggregator().mostUpdates());
    int sites = Math.min(max, asked);
    return selection.takesAllSites()
            && sites > rules.selectedSites()
            && !job.masksUpdates()
            && job.algorithm() == null
        ? rules.withCohort(sites, rules.quorum())
        : rules;
  }

  /** The quorum keeps its share of the cohort. */
  private static RoundRules forCohort(RoundRules rules, int cohort) {
    return rules.withCohort(
        cohort, (int) Math.max(1, (long) rules.quorum() * cohort / rules.cohort()));
  }

  /**
   * The rules of the next evaluation.
   *
   * @param wantedSites to wait for before it starts
   * @param gatherMillis how long
   * @param committed the attempt whose model it is; none for the initial weights
   */
  EvaluationPlan evaluation(
      int round,
      int wantedSites,
      long gatherMillis,
      Optional<RoundEffect.RecordAttempt> committed) {
    Patience others = committed.isPresent() ? Patience.SHORT : Patience.FULL;
    Map<SiteName, Patience> patience = new HashMap<>();
    committed
        .map(RoundEffect.RecordAttempt::tasks)
        .orElse(SiteTasks.EMPTY)
        .forEach((site, task) -> {
          if (task.state() instanceof SiteState.Folded) {
            patience.put(site, Patience.FULL);
          }
        });
    Map<SiteName, Patience> trained = Map.copyOf(patience);
    context.progress().lessen(patience, others);
    RoundRules rules = context.spec().round();
    if (context.isFlexible(Timeout.EVALUATION_DEADLINE, rules.evaluationDeadlineMillis())) {
      patience.putAll(trained); // or the slowest site would never count again after one miss
    }
    // Round 0 is the whole of a job without rounds, and it collects the keys of secure aggregation.
    boolean needsAll = round == 0 && (context.spec().rounds() == 0 || context.masks().isPresent());
    return new EvaluationPlan(
        round,
        wantedSites,
        gatherMillis,
        rules.evaluationDeadlineMillis(),
        rules.rejoinGraceMillis(),
        rules.evaluationShare(),
        patience,
        others,
        context.overtime(
            Timeout.EVALUATION_DEADLINE,
            rules.evaluationDeadlineMillis(),
            needsAll ? Overtime.FOR_ALL_SITES : new Overtime(rules.quorum())));
  }
}
