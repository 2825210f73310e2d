package io.tributary.simulation.run;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.client.SitePolicy;
import io.tributary.client.internal.consent.PolicyChecks;
import io.tributary.client.internal.task.CheckAnswers;
import io.tributary.client.train.internal.data.PooledRows;
import io.tributary.common.base.BalancedRounds;
import io.tributary.common.base.ProseRule;
import io.tributary.common.base.StatedJob;
import io.tributary.common.base.Submission;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.exchange.PooledState;
import io.tributary.common.history.PlanNote;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.job.internal.ValidationJob;
import io.tributary.common.program.Trait;
import io.tributary.common.tls.SiteName;
import io.tributary.common.usage.Require;
import io.tributary.common.wire.v1.CheckAnswer;
import io.tributary.coordinator.internal.planning.Answers;
import io.tributary.coordinator.internal.planning.Facts;
import io.tributary.coordinator.internal.planning.Plan;
import io.tributary.coordinator.internal.planning.Planner;
import io.tributary.coordinator.internal.planning.SiteAnswer;
import io.tributary.coordinator.internal.planning.Willingness;
import io.tributary.coordinator.round.Attendance;
import io.tributary.simulation.virtual.FittedContext;
import io.tributary.simulation.virtual.NamedSites;
import io.tributary.simulation.virtual.OutDirectory;
import io.tributary.simulation.virtual.Partition;
import io.tributary.simulation.virtual.SimulatedData;
import io.tributary.simulation.virtual.SimulationRules;
import io.tributary.simulation.virtual.SiteTerms;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Has the coordinator's {@link Planner} plan a job for a scenario's sites. */
record ScenarioPlan(
    Scenario scenario,
    ScenarioData data,
    SimulatedData dealt,
    Path out,
    RunListener listener,
    Consumer<String> warn) {
  private static final String DEFAULT = "default";

  record Planned(JobSpec job, SiteTerms terms) {}

  /**
   * Sites that stand for real ones have the default policy. If real sites would not run the job, it
   * runs without, as it did in earlier releases.
   *
   * @param begun the job of a fine-tuning run that goes on
   */
  Planned of(Submission written, Optional<JobSpec> begun, int workers) throws IOException {
    boolean ownTrainer = scenario.trainer != null || scenario.network != null;
    Require.that(
        !ownTrainer || scenario.policy == null || scenario.policy.equals(SiteTerms.NO_POLICY),
        "--policy does not go with --trainer or --network: leave it out");
    Submission job = fitted(written);
    JobSpec longer =
        FittedContext.applies(job.job(), job.stated().orElseThrow())
            ? dealt.fitContext(job.job(), workers, out)
            : job.job();
    String asked = scenario.policy;
    if (asked == null || asked.equals(SiteTerms.NO_POLICY)) {
      boolean standIn = scenario.sites == null && !ownTrainer;
      boolean older =
          standIn && OutDirectory.beganWithoutPolicy(out, data.name(false), data.sites());
      if (older && asked == null) {
        listener.warning(
            "this run began without a policy, as runs of earlier releases do, so real sites may give another result. To simulate theirs, name a new --out");
      }
      asked = standIn && !older ? Objects.requireNonNullElse(asked, DEFAULT) : null;
    }
    if (asked != null && !asked.equals(SiteTerms.NO_POLICY)) {
      SitePolicy policy = asked.equals(DEFAULT) ? SitePolicy.DEFAULT : read(Path.of(asked));
      asked =
          policy.equals(SitePolicy.DEFAULT)
              ? DEFAULT
              : new String(ConfigReader.toCanonicalJson(policy), StandardCharsets.UTF_8);
      Plan.Decided plan =
          plan(
              job,
              (each, site) ->
                  CheckAnswers.simulated(
                      site.getKey(),
                      each,
                      policy,
                      site.getValue().data().get(),
                      job.takesValues()));
      Optional<String> refusal =
          plan instanceof Plan.Run
              ? tooFewCases(plan.outline())
              : Optional.of(tooFewSites(plan.outline()));
      if (refusal.isEmpty()) {
        FittedContext.warning(job.job(), longer, false).ifPresent(warn);
        return told(plan.outline(), job.job(), asked, SiteTerms.inRounds(policy));
      }
      refused(job.job(), "real sites would not run this job: " + refusal.get());
    }
    FittedContext.warning(job.job(), longer, true).ifPresent(listener::warning);
    return withoutPolicy(
        longer.equals(job.job()) ? job : job.mapped(each -> FittedContext.like(longer, each)),
        begun,
        asked);
  }

  /** Such sites accept everything, so only their sizes and their kind of texts count. */
  private Planned withoutPolicy(Submission all, Optional<JobSpec> begun, @Nullable String asked) {
    Optional<Submission> prose = all.forProse().filter(any -> ProseRule.appliesTo(all.job()));
    Submission job =
        new Submission(
            all.job(), prose.map(Submission::job).stream().toList(), Set.of(), all.stated());
    SitePolicy none = SiteTerms.NONE.policy();
    if (begun.isPresent() || !Planner.mayChange(job)) {
      JobSpec kept = begun.orElse(job.job());
      Optional<Submission> onProse = prose.filter(any -> !BalancedRounds.areIn(kept));
      onProse.ifPresent(
          any ->
              listener.note(
                  PlanNote.of(PlanNote.Kind.PROSE, List.of(), List.of(), null, null).text()));
      return new Planned(
          onProse.orElse(job).sizedAs(kept).job(), new SiteTerms(asked, none, Set.of(), List.of()));
    }
    Map<SiteName, CheckAnswer> answers = new HashMap<>();
    return told(
        plan(
                job,
                (each, site) ->
                    answers.computeIfAbsent(
                        site.getKey(),
                        any -> CheckAnswers.withoutPolicy(each, site.getValue().data().get())))
            .outline(),
        job.job(),
        asked,
        none);
  }

  private Plan.Decided plan(
      Submission job,
      BiFunction<JobSpec, Map.Entry<SiteName, SimulatedData.Site>, CheckAnswer> answer) {
    var sites =
        deal(job.job()).entrySet().stream()
            .filter(site -> ValidationJob.trainsAt(job.job(), site.getKey().value()))
            .toList();
    return Planner.planNow(
        Facts.Purpose.PREVIEW,
        job,
        sites.stream().map(site -> site.getKey().value()).toList(),
        asked -> {
          SortedMap<String, SiteAnswer> answers = new TreeMap<>();
          for (var site : sites) {
            String name = site.getKey().value();
            if (ValidationJob.trainsAt(asked, name)) { // an alternative may name fewer sites
              answers.put(name, SiteAnswer.of(answer.apply(asked, site), asked));
            }
          }
          return new Answers(answers);
        });
  }

  private Planned told(
      Plan.Outline plan, JobSpec before, @Nullable String asked, SitePolicy policy) {
    // A simulation has the data, and counts for itself what a real site would not report.
    List<PlanNote> notes =
        plan.notes().stream()
            .filter(note -> note.kind() != PlanNote.Kind.CONVERSATIONS_UNCOUNTED)
            .toList();
    notes.forEach(
        note -> (note.warns() ? warn : (Consumer<String>) listener::note).accept(note.text()));
    plan.alternatives()
        .forEach(other -> listener.note(Plan.Alternative.advice(other.action(), other.keys())));
    JobSpec job = plan.job();
    Set<String> declining = Set.copyOf(plan.answers().sites(answer -> !answer.mayAccept()));
    if (scenario.dropout > 0) { // its lower quorum stays
      job =
          job.with(
              job.seed(),
              job.rounds(),
              job.round()
                  .withCohort(
                      job.round().cohort(),
                      Math.max(
                          job.masksUpdates() ? PrivacyRules.FEWEST_MEMBERS : 1,
                          Math.min(job.round().quorum(), before.round().quorum()))));
    }
    return new Planned(job, new SiteTerms(asked, policy, declining, notes));
  }

  /** A real job finds this out by secure aggregation, and then fails. */
  private Optional<String> tooFewCases(Plan.Outline plan) {
    JobSpec job = plan.job();
    if (!Trait.POOLED_CELLS.holdsFor(job)) {
      return Optional.empty();
    }
    List<String> sites = plan.answers().sites(Willingness::mayAccept);
    List<long[]> counts =
        deal(job).entrySet().stream()
            .filter(site -> sites.contains(site.getKey().value()))
            .map(site -> new PooledRows(job, site.getValue().data().get(), List.of()).counts())
            .toList();
    return PooledState.failure(
        job,
        IntStream.range(0, PooledState.classes(job))
            .filter(
                label ->
                    counts.stream().mapToLong(own -> own[label]).sum() >= job.privacy().leastCell())
            .count());
  }

  private static String tooFewSites(Plan.Outline plan) {
    SortedMap<String, String> reasons = new TreeMap<>();
    plan.answers()
        .bySite()
        .forEach(
            (site, answer) ->
                Optional.ofNullable(answer.check().refusal())
                    .ifPresent(why -> reasons.put(site, why)));
    return "it needs %d of them, and %d of %d decline (%s)"
        .formatted(
            plan.job().round().quorum(),
            reasons.size(),
            plan.answers().bySite().size(),
            Attendance.listed(reasons));
  }

  private void refused(JobSpec job, String why) {
    if (scenario.policy != null) {
      throw UserErrorException.refused(why + ". Change the job, or --policy");
    } else if (job.analysis() == null) { // an analysis names each broken rule by itself
      warn.accept(why + ". The simulation goes on without their policy");
    }
  }

  /** Simulated sites have no certificates, so they trust each other. */
  private static SitePolicy read(Path file) {
    Require.that(
        Files.isRegularFile(file),
        "--policy is " + file + " but must be default, none or a YAML file");
    ObjectNode keys = ConfigReader.readYamlKeys(file);
    JsonNode policy = keys.path("policy");
    Require.that(
        policy.isObject() || (policy.isMissingNode() && keys.has("coordinator")),
        "--policy "
            + file
            + " has no group of keys named policy: write it as in a site's file, such as `policy: {least-cell: 5}`");
    ObjectNode stated = keys.withObjectProperty("policy");
    stated.remove("trusted-sites");
    return PolicyChecks.asStated(
        ConfigReader.readJson(
            stated.toString().getBytes(StandardCharsets.UTF_8),
            SitePolicy.class,
            file + ", under policy"),
        stated);
  }

  /** Applies the scenario's options to the job, and to each fallback that can take them. */
  private Submission fitted(Submission written) {
    JobSpec job = written.job();
    Require.range("--sites", data.sites(), 1, Partition.MAX_SITES);
    List<String> names = List.of();
    if (job.sites() != null || job.validationSites() != null) {
      names = deal(job).keySet().stream().map(SiteName::value).toList();
      NamedSites.requireValidationSites(job, names);
    }
    StatedJob stated = written.stated().orElseThrow();
    JobSpec first = fitted(NamedSites.among(job, names, warn), stated);
    List<JobSpec> fallbacks = new ArrayList<>();
    for (JobSpec fallback : written.fallbacks()) {
      try {
        fallbacks.add(fitted(NamedSites.among(fallback, names, toldAbove -> {}), stated));
      } catch (UserErrorException e) {
        LoggerFactory.getLogger(ScenarioPlan.class).debug("the options rule a fallback out", e);
      }
    }
    return new Submission(
        first,
        fallbacks,
        scenario.cohort == null && scenario.quorum == null ? written.openKeys() : Set.of(),
        written.stated());
  }

  private JobSpec fitted(JobSpec job, StatedJob stated) {
    return SimulationRules.fit(
        BalancedRounds.areIn(job) && !stated.states("server")
            ? SimulationRules.fitBalanced(
                job, stated, data.sites(), scenario.dropout, scenario.cohort)
            : job,
        data.sites(),
        scenario.dropout,
        scenario.seed,
        scenario.rounds,
        scenario.cohort,
        scenario.quorum);
  }

  private SortedMap<SiteName, SimulatedData.Site> deal(JobSpec job) {
    return dealt.deal(job, data.partition(), data.sites(), scenario.threads);
  }
}
