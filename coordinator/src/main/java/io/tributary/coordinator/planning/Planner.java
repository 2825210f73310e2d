package io.tributary.coordinator.planning;

import io.tributary.common.config.OneLine;
import io.tributary.common.history.PlanNote;
import io.tributary.common.job.FixedSplit;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.job.Objective;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.job.RoundRules;
import io.tributary.common.job.SiteValues;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.program.JointSteps;
import io.tributary.common.program.Trait;
import io.tributary.common.stated.BalancedRounds;
import io.tributary.common.stated.FittedRounds;
import io.tributary.common.stated.MaskedJobs;
import io.tributary.common.stated.Submission;
import io.tributary.common.stated.TrainedTable;
import io.tributary.common.store.Json;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Plans a job for the coordinator, {@code job check}, the page and a simulation. It is a pure
 * function: whoever gets a {@link Plan.Ask} adds the answers to the facts, and calls it again.
 *
 * <pre>
 *   wait ─► masks ─► values ─► small sites ─► rounds ─► cohort ─► exact sums
 * </pre>
 *
 * <p>A site changes the job by requiring masks, but not by its release or its other limits. It is
 * then left out, and the plan says what would let it in.
 */
public final class Planner {
  /** Stands for the least cell of a site that has not told its own. */
  private static final int USUAL_LEAST_CELL = 10;

  private final Facts facts;
  private final Requirements required;
  private final boolean wantsValues;

  /** Ends a pass at its first open question, so that the rules can be written as plain calls. */
  private static final class Unanswered extends RuntimeException {
    final transient Plan.Ask question;

    Unanswered(Plan.Ask question) {
      super(null, null, false, false);
      this.question = question;
    }
  }

  private Planner(Submission job, Facts facts) {
    this.wantsValues = job.takesValues();
    this.facts = facts;
    this.required = new Requirements(facts.sites());
  }

  public static Plan plan(Submission job, Facts facts) {
    try {
      return facts
          .clocks()
          .filter(any -> mayChange(job, facts))
          .flatMap(clocks -> clocks.of(job, facts))
          .orElseGet(() -> new Planner(job, facts).decide(job));
    } catch (Unanswered e) {
      return e.question;
    }
  }

  /** Plans for sites that are all here, and answer at once. */
  public static Plan.Decided planNow(
      Facts.Purpose purpose,
      Submission job,
      List<Facts.Site> sites,
      Function<JobSpec, Answers> ask) {
    Facts facts = new Facts(purpose, sites, new HashMap<>(), Optional.empty());
    Plan plan = plan(job, facts);
    for (; plan instanceof Plan.Ask question; plan = plan(job, facts)) {
      facts.answers().put(question, ask.apply(question.job()));
    }
    return (Plan.Decided) plan;
  }

  /** Whether a site's requirement could add masks to a job. */
  public static boolean mayMask(Submission job) {
    return MaskedJobs.isPlain(job.job()) && MaskedJobs.obstacle(job).isEmpty();
  }

  /** Whether sites that are not here could change any of a job's keys. */
  private static boolean mayChange(Submission job, Facts facts) {
    RoundRules rules = job.job().round();
    int expected = Math.clamp(facts.sites().size(), rules.quorum(), rules.cohort());
    return Trait.EXACT_TABLE_MODEL.holdsFor(job.job())
        || job.takesAllSites()
        || job.hasOpenRounds()
        || job.hasOpenSteps()
        || job.hasOpenRate()
        || (job.takesValues() && SiteValues.hasOpenCategory(job.job()))
        || (facts.seen() < expected && mayMask(job));
  }

  /** Returns the job that would run if all connected sites accepted it. */
  private JobSpec draft(Submission job) {
    return cohort(job).draft(job.job());
  }

  /** Meets the strictest site, unless the job could only run without it. */
  private Plan.Decided decide(Submission submitted) {
    if (required.needingMasks(submitted.job()).isEmpty()) {
      return decide(submitted, submitted, Optional.empty());
    } else if (submitted.job().masksUpdates()) {
      return decide(submitted, withPooledCells(submitted), Optional.empty());
    }
    Optional<String> obstacle = MaskedJobs.obstacle(submitted);
    if (obstacle.isPresent()) {
      return decide(submitted, submitted, obstacle);
    }
    Plan.Decided masked =
        decide(submitted, withPooledCells(MaskedJobs.of(submitted)), Optional.empty());
    boolean wins = !required.wonBy(masked.outline().job(), masked.outline().answers()).isEmpty();
    // Every site can take a validation without masks, so they must cost it none.
    if (submitted.job().rounds() == 0
        && !(wins
            && masked instanceof Plan.Run
            && askDraft(submitted).holdFor(masked.outline().answers()))) {
      return decide(submitted, submitted, Optional.empty());
    } else if (wins && masked instanceof Plan.Run) {
      return masked;
    }
    Plan.Decided plain =
        decide(
            submitted,
            submitted,
            Optional.of(
                wins
                    ? "fewer than %d sites can take the job with it. Add sites"
                        .formatted(masked.outline().job().round().quorum())
                    : "the job is declined there with it too"));
    // Of two refusals, that with masks shows what else is in the way, and can be resumed.
    return plain instanceof Plan.Run || facts.sites().size() < PrivacyRules.FEWEST_MEMBERS
        ? plain
        : masked;
  }

  /** A site that requires masks shows none of its own cells, so the totals get the least cell. */
  private Submission withPooledCells(Submission form) {
    Submission masked = withFixedSplit(form);
    JobSpec job = masked.job();
    if (job.privacy().leastCell() != null
        || job.method().isAnalysis()
        || job.objective() == Objective.LANGUAGE_MODEL) {
      return masked;
    }
    Answers answers = askDraft(masked);
    boolean allTell =
        answers.saying(answer -> answer.leastCell() > 0).size() >= facts.sites().size();
    int leastCell = Math.max(SmallSites.leastCell(answers), allTell ? 0 : USUAL_LEAST_CELL);
    return masked.with(MaskedJobs.pooling(job, leastCell));
  }

  /** A site of an earlier release keeps its place in the job. */
  private Submission withFixedSplit(Submission masked) {
    if (!FixedSplit.suits(masked.job())) {
      return masked;
    }
    JobSpec fixed = FixedSplit.set(masked.job(), true);
    boolean allKnowIt =
        facts.sites().stream()
            .flatMap(site -> site.version().stream())
            .allMatch(version -> version.objection(fixed).equals(version.objection(masked.job())));
    return allKnowIt ? masked.with(fixed) : masked;
  }

  /**
   * @param form the submitted job, with or without masks
   */
  private Plan.Decided decide(Submission submitted, Submission form, Optional<String> whyNoMasks) {
    PlanNotes notes = new PlanNotes();
    Submission valued = withSiteValues(form, notes);
    Submission job = SmallSites.pooled(valued, draft(valued), this::askDraft, notes).orElse(valued);
    JobSpec wanted = draft(job);
    JobSpec chosen = wanted;
    if (Submission.hasDefaults(job.job())) {
      Submission sized = sized(job);
      wanted = cohort(sized).settle(sized.job(), this::ask);
      chosen = allowed(sized);
    }
    // The notes need the answers to tell whom the job loses, and what the others merge.
    boolean asks =
        facts.purpose() != Facts.Purpose.START
            || Trait.EXACT_TABLE_MODEL.holdsFor(wanted)
            || required.bearOn(wanted)
            || (job.takesAllSites() && job.openKeys().contains(Submission.QUORUM));
    Answers answers =
        asks
            ? ask(chosen)
            : facts
                .answers()
                .getOrDefault(new Plan.Ask(chosen, Set.of(), wantsValues), Answers.NONE);
    if (!chosen.equals(wanted)) {
      notes.trained(wanted, chosen, ask(wanted), answers);
    }
    List<Facts.Site> away = awayFrom(chosen);
    List<String> strict =
        form.job().masksUpdates() && !submitted.job().masksUpdates()
            ? required.wonBy(chosen, answers)
            : List.of();
    if (!strict.isEmpty()) {
      notes.add(PlanNote.Kind.MASKED, strict, List.of(), null);
    }
    required.unmet(chosen, answers, whyNoMasks).forEach(notes::add);
    notes.attendance(answers, away);
    if (chosen.method() == Method.BALANCED_ROUNDS && chosen.schedule().rareTokenPasses() == 1) {
      notes.add(PlanNote.Kind.RARE_TOKENS, List.of(), List.of(), null);
    }
    notes.conversations(chosen, answers, facts.purpose() == Facts.Purpose.PREVIEW);
    Plan.Outline outline = new Plan.Outline(chosen, answers, away, notes.all(), List.of());
    if (facts.purpose() == Facts.Purpose.PREVIEW) {
      outline =
          new Plan.Outline(
              chosen,
              answers,
              away,
              notes.all(),
              new Alternatives(submitted, facts, this::decideEdited).to(outline));
    }
    int declining =
        (int)
            facts.sites().stream()
                .filter(site -> !site.isAway())
                .flatMap(site -> Stream.ofNullable(answers.bySite().get(site.name())))
                .filter(answer -> !answer.willingness().mayAccept())
                .count();
    int quorum = chosen.round().quorum();
    return facts.sites().size() - declining < quorum
        ? new Plan.Refuse(outline, chosen.round().cohort() - declining < quorum)
        : new Plan.Run(outline);
  }

  private List<Facts.Site> awayFrom(JobSpec job) {
    return facts.away().stream().map(site -> site.awayFrom(job)).toList();
  }

  /** Adds the sites' common categories and classes, unless a site accepts only the job as it is. */
  private Submission withSiteValues(Submission job, PlanNotes notes) {
    Answers before = wantsValues ? askDraft(job) : Answers.NONE;
    Map<String, List<String>> values = before.values();
    if (values.isEmpty()) {
      return job;
    }
    // Where categories would lose a site, the classes alone may still win one.
    Map<String, List<String>> classes = new TreeMap<>(values);
    classes.keySet().retainAll(Set.of(SiteValues.label(job.job())));
    Submission grown =
        Stream.of(values, classes)
            .map(more -> job.with(SiteValues.added(job.job(), more)))
            .filter(other -> losesNoSite(asItWillRun(job), asItWillRun(other)))
            .findFirst()
            .orElse(job);
    Answers left = askDraft(grown);
    Predicate<SiteAnswer> names = answer -> !answer.values().isEmpty();
    List<String> added =
        values.keySet().stream().filter(column -> !left.values().containsKey(column)).toList();
    if (!added.isEmpty()) {
      notes.add(PlanNote.Kind.VALUES_ADDED, before.saying(names), added, null);
    }
    if (!left.values().isEmpty()) {
      notes.add(
          PlanNote.Kind.VALUES_LACKING,
          left.saying(names),
          List.copyOf(left.values().keySet()),
          OneLine.of(Json.of(left.values()), 2_000));
    }
    return grown;
  }

  /** Added values draw other validation rows, which can leave a site with too few cases. */
  private Submission asItWillRun(Submission job) {
    return SmallSites.pooled(job, draft(job), this::askDraft, new PlanNotes()).orElse(job);
  }

  private boolean losesNoSite(Submission job, Submission changed) {
    return askDraft(job).holdFor(askDraft(changed))
        && ask(allowed(job)).holdFor(ask(allowed(changed)));
  }

  /**
   * Fits an open sample rate to all sites, or open rounds and a small site's steps to the largest.
   */
  private Submission sized(Submission job) {
    if (job.hasOpenRate() && draft(job).method() == Method.JOINT_STEPS) {
      return sizedIfAllowed(
          job,
          JointSteps.withRate(job.job(), JointSteps.rateFor(job.job(), askDraft(job).records())));
    }
    Submission fitted =
        job.hasOpenRounds()
            ? sizedIfAllowed(
                job,
                FittedRounds.of(
                    job.stated().orElseThrow(), draft(job), askDraft(job).largestSite()))
            : job;
    JobSpec draft = draft(fitted);
    return fitted.hasOpenSteps() && draft.method() == Method.BALANCED_ROUNDS
        ? sizedIfAllowed(fitted, BalancedRounds.besideLargest(draft, askDraft(fitted).sizes()))
        : fitted;
  }

  /** A site may accept only the job as it is. */
  private Submission sizedIfAllowed(Submission job, JobSpec wanted) {
    Submission sized = job.sizedAs(wanted);
    Answers after = askDraft(sized);
    return askDraft(job).holdFor(after) && !after.has(Willingness.OVER_LIMIT) ? sized : job;
  }

  /**
   * Returns the job with its cohort. A table's model is trained in place of solved if that wins
   * connected sites which cannot give exact sums.
   */
  private JobSpec allowed(Submission job) {
    JobSpec wanted = cohort(job).settle(job.job(), this::ask);
    if (!Trait.EXACT_TABLE_MODEL.holdsFor(wanted)) {
      return wanted;
    }
    Answers answers = ask(wanted);
    List<String> overLimit = answers.sites(Willingness.OVER_LIMIT::equals);
    List<String> withoutSums =
        facts.sites().stream()
            .filter(site -> overLimit.contains(site.name()))
            // A site of 0.5.0 tells its limits only once it has read its tables.
            .filter(
                site -> site.limits().isEmpty() || new KnownLimits(site).givesNoExactSums(wanted))
            .map(Facts.Site::name)
            .collect(Collectors.toCollection(ArrayList::new));
    // Training in place of solving costs more than a few small sites add.
    int needed =
        job.takesAllSites()
            ? JobKeys.majority(answers.bySite().size(), job.minSites())
            : wanted.round().quorum();
    if (answers.willing() < needed) {
      withoutSums.addAll(answers.sites(Willingness.TOO_SMALL::equals));
    }
    if (withoutSums.isEmpty()) {
      return wanted;
    }
    // Cells that are pooled only for the sake of masks are no reason to solve.
    boolean forMasks =
        Trait.POOLED_CELLS.holdsFor(wanted) && !required.needingMasks(wanted).isEmpty();
    return TrainedTable.inPlaceOf(forMasks ? job.with(MaskedJobs.unpooled(job.job())) : job)
        .map(trained ->
            forMasks ? MaskedJobs.pooling(trained, wanted.privacy().leastCell()) : trained)
        .map(trained -> cohort(job).settle(trained, this::ask))
        .filter(trained -> ask(trained).willing() > answers.willing())
        .filter(trained ->
            !Collections.disjoint(withoutSums, ask(trained).sites(Willingness::mayAccept)))
        .orElse(wanted);
  }

  private Plan.Decided decideEdited(Submission job) {
    Facts own =
        new Facts(
            Facts.Purpose.SIMULATION,
            facts.sites().stream()
                .filter(site -> ValidationJob.trainsAt(job.job(), site.name()))
                .toList(),
            facts.answers(),
            Optional.empty());
    return new Planner(job, own).decide(job);
  }

  private OpenCohort cohort(Submission job) {
    return new OpenCohort(job, facts.connected(), facts.away().size());
  }

  private Answers askDraft(Submission job) {
    return ask(draft(job));
  }

  private Answers ask(JobSpec job) {
    return answered(new Plan.Ask(job, Set.of(), wantsValues));
  }

  private Answers answered(Plan.Ask question) {
    return Optional.ofNullable(facts.answers().get(question))
        .orElseThrow(() -> new Unanswered(question));
  }
}
