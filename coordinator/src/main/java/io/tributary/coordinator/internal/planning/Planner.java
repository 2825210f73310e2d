package io.tributary.coordinator.internal.planning;

import io.tributary.common.base.BalancedRounds;
import io.tributary.common.base.FittedRounds;
import io.tributary.common.base.ProseRule;
import io.tributary.common.base.Submission;
import io.tributary.common.config.OneLine;
import io.tributary.common.exchange.JointSteps;
import io.tributary.common.history.PlanNote;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.internal.ValidationJob;
import io.tributary.common.job.internal.keys.JobKeys;
import io.tributary.common.job.internal.keys.SiteValues;
import io.tributary.common.older.StatedTimes;
import io.tributary.common.program.Trait;
import io.tributary.common.store.Json;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Plans a job for the coordinator, {@code job check}, the page and a simulation. It is a pure
 * function: whoever gets a {@link Plan.Ask} adds the answers to the facts, and calls it again.
 *
 * <pre>
 *   wait ─► values ─► small sites ─► prose ─► rounds ─► releases ─► cohort ─► policies ─► approvals
 *   ─► absent sites
 * </pre>
 */
public final class Planner {
  private final Facts facts;
  private final boolean wantsValues;
  private final AbsentSites absent;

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
    this.absent = new AbsentSites(job, facts);
  }

  public static Plan plan(Submission job, Facts facts) {
    try {
      return facts
          .clocks()
          .filter(
              any -> mayChange(job) || (job.takesValues() && SiteValues.hasOpenCategory(job.job())))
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
      Collection<String> sites,
      Function<JobSpec, Answers> ask) {
    Facts facts =
        new Facts(
            purpose,
            sites.stream().map(Facts.Site::connected).toList(),
            new HashMap<>(),
            Optional.empty());
    Plan plan = plan(job, facts);
    for (; plan instanceof Plan.Ask question; plan = plan(job, facts)) {
      facts.answers().put(question, ask.apply(question.job()));
    }
    return (Plan.Decided) plan;
  }

  /** Whether its sites can change any of a job's keys. */
  public static boolean mayChange(Submission job) {
    return !job.fallbacks().isEmpty()
        || job.takesAllSites()
        || job.hasOpenRounds()
        || job.hasOpenSteps()
        || job.hasOpenRate();
  }

  /** Returns the job that would run if all connected sites accepted it. */
  public static JobSpec draft(Submission job, Facts facts) {
    Planner planner = new Planner(job, facts);
    return planner.cohort(job).draft(planner.knownToAll(job).get(0));
  }

  private Plan.Decided decide(Submission submitted) {
    PlanNotes notes = new PlanNotes();
    Submission job = withSiteValues(submitted, notes);
    PlanNotes withoutMasks = notes.copy();
    Optional<Submission> pooled = SmallSites.pooled(job, draft(job, facts), this::askDraft, notes);
    Optional<Plan.Outline> unmasked =
        pooled
            .filter(any -> facts.purpose() == Facts.Purpose.START && !job.job().masksUpdates())
            .map(any -> decide(submitted, job, withoutMasks, Optional.empty()))
            .filter(Plan.Run.class::isInstance)
            .map(Plan.Decided::outline);
    return decide(submitted, pooled.orElse(job), notes, unmasked);
  }

  private Plan.Decided decide(
      Submission submitted, Submission job, PlanNotes notes, Optional<Plan.Outline> unmasked) {
    JobSpec found = draft(job, facts);
    Answers objections = Answers.NONE;
    if (Submission.hasDefaults(job.job())) {
      Optional<Submission> prose =
          job.forProse()
              .filter(
                  other ->
                      ProseRule.appliesTo(draft(submitted, facts))
                          && askDraft(submitted).haveOnlyProse()
                          && askDraft(submitted).holdFor(askDraft(other))
                          && absent.holdFor(drafts(submitted), drafts(other)));
      prose.ifPresent(any -> notes.add(PlanNote.Kind.PROSE, List.of(), List.of(), null));
      job = prose.orElse(job);
      Submission sized = sized(job);
      List<JobSpec> choices = knownToAll(sized);
      found = allowed(sized);
      if (choices.size() > 1) {
        objections = ask(cohort(sized).settle(choices.get(0), this::ask));
      }
    }
    Submission settled = job.settledAs(found.round()).sizedAs(found);
    List<JobSpec> known = knownToAll(settled);
    JobSpec chosen = known.contains(found) ? found : known.get(0);
    // The notes need the answers to tell what sites merge, and whom a fallback has won.
    boolean asks =
        facts.purpose() != Facts.Purpose.START
            || Trait.EXACT_TABLE_MODEL.holdsFor(chosen)
            || !chosen.equals(known.get(0));
    Answers answers =
        asks
            ? ask(chosen)
            : facts
                .answers()
                .getOrDefault(new Plan.Ask(chosen, Set.of(), wantsValues), Answers.NONE);
    notes.olderSites(settled, facts.sites());
    notes.absentSites(known.get(0), chosen, absent.gains(known.get(0), chosen));
    notes.objections(known.get(0), chosen, objections, answers);
    notes.attendance(answers, facts.away());
    notes.cappedCounts(chosen, answers, facts.sites());
    if (chosen.schedule() != null && chosen.schedule().rareTokenPasses() == 1) {
      notes.add(PlanNote.Kind.RARE_TOKENS, List.of(), List.of(), null);
    }
    notes.conversations(chosen, answers, facts.purpose() == Facts.Purpose.PREVIEW);
    Plan.Outline outline =
        new Plan.Outline(chosen, answers, facts.away(), notes.all(), List.of(), unmasked);
    if (facts.purpose() == Facts.Purpose.PREVIEW) {
      outline =
          new Plan.Outline(
              chosen,
              answers,
              facts.away(),
              notes.all(),
              new Alternatives(submitted, facts, this::decideEdited).to(outline),
              unmasked);
    }
    int declining =
        (int)
            facts.sites().stream()
                .filter(site -> !site.isAway())
                .flatMap(site -> Stream.ofNullable(answers.bySite().get(site.name())))
                .filter(answer -> !answer.willingness().mayAccept())
                .count();
    return facts.sites().size() - declining < chosen.round().quorum()
        ? new Plan.Refuse(outline)
        : new Plan.Run(outline);
  }

  /** Adds the sites' common categories and classes, unless a site accepts only the job as it is. */
  private Submission withSiteValues(Submission job, PlanNotes notes) {
    Answers before = wantsValues ? askDraft(job) : Answers.NONE;
    Map<String, List<String>> values = before.values();
    if (values.isEmpty()) {
      return job;
    }
    // An older site may take further values for another coding. A lacking class costs a whole site.
    Map<String, List<String>> classes = new TreeMap<>(values);
    classes.keySet().retainAll(Set.of(SiteValues.label(job.job())));
    Submission grown =
        Stream.of(values, classes)
            .map(more -> job.mapped(each -> SiteValues.added(each, more)))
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
    return SmallSites.pooled(job, draft(job, facts), this::askDraft, new PlanNotes()).orElse(job);
  }

  /**
   * A site may have pinned a fallback, which changes too. One that is here outweighs absent ones.
   */
  private boolean losesNoSite(Submission job, Submission changed) {
    if (!askDraft(job).holdFor(askDraft(changed))) {
      return false;
    }
    Answers before = ask(allowed(job));
    Answers after = ask(allowed(changed));
    return before.holdFor(after)
        && (after.willing() > before.willing() || absent.holdFor(drafts(job), drafts(changed)));
  }

  private List<JobSpec> drafts(Submission job) {
    return knownToAll(job).stream().map(cohort(job)::draft).toList();
  }

  /**
   * Fits an open sample rate to all sites, or open rounds and a small site's steps to the largest.
   */
  private Submission sized(Submission job) {
    if (job.hasOpenRate() && JointSteps.areIn(draft(job, facts))) {
      return sizedIfAllowed(
          job,
          JointSteps.withRate(job.job(), JointSteps.rateFor(job.job(), askDraft(job).records())));
    }
    Submission fitted =
        job.hasOpenRounds()
            ? sizedIfAllowed(
                job,
                FittedRounds.of(
                    job.stated().orElseThrow(), draft(job, facts), askDraft(job).largestSite()))
            : job;
    JobSpec draft = draft(fitted, facts);
    return fitted.hasOpenSteps() && draft.schedule() != null
        ? sizedIfAllowed(fitted, BalancedRounds.besideLargest(draft, askDraft(fitted).sizes()))
        : fitted;
  }

  /** A site may accept only the job as it is. */
  private Submission sizedIfAllowed(Submission job, JobSpec wanted) {
    Submission sized = job.sizedAs(wanted);
    Answers after = askDraft(sized);
    return askDraft(job).holdFor(after)
            && !after.has(Willingness.OVER_LIMIT)
            && absent.holdFor(drafts(job), drafts(sized))
        ? sized
        : job;
  }

  /** Returns the first job that all sites' releases can run, and the fallbacks after it. */
  private List<JobSpec> knownToAll(Submission job) {
    List<JobSpec> choices = job.choices();
    return choices.subList(
        facts.sites().stream().mapToInt(site -> site.firstKnown(choices)).max().orElse(0),
        choices.size());
  }

  /** Returns the choice that the connected sites allow, and of those the best for absent ones. */
  private JobSpec allowed(Submission job) {
    JobSpec best = mostAllowed(job, knownToAll(job));
    for (JobSpec choice : knownToAll(job.settledAs(best.round()))) {
      if (absent.prefer(choice, best) && ask(best).holdFor(ask(choice))) {
        best = choice;
      }
    }
    return best;
  }

  /** Returns the first choice, unless a policy declines it and more sites accept a later one. */
  private JobSpec mostAllowed(Submission job, List<JobSpec> choices) {
    JobSpec first = cohort(job).settle(choices.get(0), this::ask);
    List<JobSpec> fallbacks = choices.subList(1, choices.size());
    if (fallbacks.isEmpty()) {
      return first;
    }
    Answers answers = ask(first);
    // Training in place of solving costs more than a few small sites add.
    int needed =
        job.takesAllSites()
            ? JobKeys.majority(answers.bySite().size(), job.minSites())
            : first.round().quorum();
    if (!answers.has(Willingness.OVER_LIMIT)
        && !(answers.has(Willingness.TOO_SMALL) && answers.willing() < needed)) {
      return fallbacks.stream()
          .map(cohort(job)::draft)
          .filter(other -> isAgreed(other, answers))
          .findFirst()
          .orElse(first);
    }
    JobSpec later = mostAllowed(job, fallbacks);
    Answers again = ask(later);
    // Passing another refusal, such as that of a repeated sum, is no reason to change the job.
    boolean liftsALimit =
        !answers
            .changing(
                again,
                (was, is) -> !was.mayAccept() && was != Willingness.DECLINES && is.mayAccept())
            .isEmpty();
    return again.willing() > answers.willing() && liftsALimit ? later : first;
  }

  /**
   * Whether a steward has approved a fallback, or a policy lists its model, and it loses no site.
   * The other sites are asked last, because they read their data for each answer.
   */
  private boolean isAgreed(JobSpec fallback, Answers answers) {
    Set<Willingness> open = Set.of(Willingness.UNAPPROVED, Willingness.OTHER_MODEL);
    Set<String> doubtful = Set.copyOf(answers.sites(open::contains));
    return !doubtful.isEmpty()
        && !answers
            .changing(
                answered(new Plan.Ask(fallback, doubtful, wantsValues)),
                (was, is) ->
                    open.contains(was)
                        && is != was
                        && (is == Willingness.ACCEPTS || is == Willingness.UNAPPROVED))
            .isEmpty()
        && answers.holdFor(ask(fallback));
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
    return new Planner(job, own).decide(job.mapped(StatedTimes::unmarked));
  }

  private OpenCohort cohort(Submission job) {
    return new OpenCohort(job, facts.connected(), facts.away().size());
  }

  private Answers askDraft(Submission job) {
    return ask(draft(job, facts));
  }

  private Answers ask(JobSpec job) {
    return answered(new Plan.Ask(job, Set.of(), wantsValues));
  }

  private Answers answered(Plan.Ask question) {
    return Optional.ofNullable(facts.answers().get(question))
        .orElseThrow(() -> new Unanswered(question));
  }
}
