package io.tributary.simulation.run;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.client.consent.ToldLimits;
import io.tributary.client.task.CheckAnswers;
import io.tributary.client.train.data.PooledRows;
import io.tributary.common.algorithm.Custom;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.PlanNote;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.job.Requirement;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.program.PooledState;
import io.tributary.common.program.Trait;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import io.tributary.common.tls.SiteName;
import io.tributary.common.usage.Require;
import io.tributary.common.wire.v1.CheckAnswer;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.planning.Answers;
import io.tributary.coordinator.planning.Facts;
import io.tributary.coordinator.planning.Plan;
import io.tributary.coordinator.planning.Planner;
import io.tributary.coordinator.planning.SiteAnswer;
import io.tributary.coordinator.planning.Willingness;
import io.tributary.coordinator.round.Attendance;
import io.tributary.coordinator.store.StoredPlans;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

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
   * runs without.
   *
   * @param begun the job that the directory holds. If the scenario means it, it goes on unchanged
   */
  Planned of(Submission written, Optional<Submission> begun, int workers) throws IOException {
    Submission job = fitted(written);
    StatedJob stated = written.stated().orElseThrow();
    Optional<JobSpec> stored =
        begun.filter(run -> goesOn(job.maskedAs(run.job()), run)).map(Submission::job);
    if (stored.isPresent()) {
      Path home = out.resolve("coordinator");
      String run = AdminClient.orHome(home).job(stored.get().name()).job().runId();
      SiteTerms terms = planned(Submission.of(stored.get()), stored.get(), true).terms();
      return told(
          stored.get(),
          new SiteTerms(
              terms.asked(), terms.policy(), terms.declining(), new StoredPlans(home).notes(run)));
    }
    JobSpec longer =
        FittedContext.applies(job.job(), stated)
            ? dealt.fitContext(job.job(), workers, out)
            : job.job();
    Planned plan = planned(job, longer, false);
    return new Planned(withFunctions(plan.job(), stated), plan.terms());
  }

  private JobSpec withFunctions(JobSpec job, StatedJob stated) {
    return scenario.functions == null ? job : scenario.functions.into(job, stated);
  }

  /** The scenario's options and functions count as stated, and so does leaving one out. */
  private boolean goesOn(Submission job, Submission begun) {
    JobSpec wanted = withFunctions(job.job(), job.stated().orElseThrow());
    JobSpec stored = begun.job();
    boolean custom =
        Stream.of(wanted, stored).anyMatch(each -> Custom.isIn(each.aggregation(), each.server()));
    return job.goesOnWith(begun)
        && wanted.seed().equals(stored.seed())
        && (!job.stated().orElseThrow().states("rounds") || wanted.rounds().equals(stored.rounds()))
        && wanted.round().cohort().equals(stored.round().cohort())
        && (job.openKeys().contains(Submission.QUORUM)
            || wanted.round().quorum().equals(stored.round().quorum()))
        && (!custom
            || (wanted.aggregation().equals(stored.aggregation())
                && wanted.server().equals(stored.server())))
        && job.stated()
            .map(StatedJob::impliedHead)
            .equals(begun.stated().or(job::stated).map(StatedJob::impliedHead));
  }

  /**
   * @param longer the job with the context that fits the data, for sites without a policy
   */
  private Planned planned(Submission job, JobSpec longer, boolean begun) throws IOException {
    boolean ownTrainer = scenario.trainer != null || scenario.network != null;
    Require.that(
        !ownTrainer || scenario.policy == null || scenario.policy.equals(SiteTerms.NO_POLICY),
        "--policy does not go with --trainer or --network: leave it out");

    String asked = scenario.policy;
    if (asked == null || asked.equals(SiteTerms.NO_POLICY)) {
      boolean standIn = scenario.sites == null && !ownTrainer;
      boolean older =
          standIn && OutDirectory.beganWithoutPolicy(out, data.name(false), data.sites());
      if (older && asked == null) {
        listener.warning(
            "this run began without a policy, so real sites may give another result. To simulate theirs, name a new --out");
      }
      asked = standIn && !older ? Objects.requireNonNullElse(asked, DEFAULT) : null;
    }
    if (asked != null && !asked.equals(SiteTerms.NO_POLICY)) {
      SitePolicy stated = policy(asked);
      SitePolicy policy = SiteTerms.simulated(stated);
      asked =
          stated.equals(SitePolicy.DEFAULT)
              ? DEFAULT
              : new String(ConfigReader.toCanonicalJson(stated), StandardCharsets.UTF_8);
      Plan.Decided plan =
          plan(
              job,
              policy,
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
        return told(plan.outline(), job.job(), asked, SiteTerms.inRounds(policy), begun);
      }
      refused(job.job(), "real sites would not run this job: " + refusal.get());
    }
    FittedContext.warning(job.job(), longer, true).ifPresent(listener::warning);
    return withoutPolicy(job.with(longer), begun, asked);
  }

  /** Such sites accept everything, so only their sizes count. */
  private Planned withoutPolicy(Submission all, boolean begun, @Nullable String asked) {
    Submission job = new Submission(all.job(), Set.of(), all.stated());
    SitePolicy none = SiteTerms.NONE.policy();
    if (none.require() == Requirement.NOTHING
        && !job.hasOpenRounds()
        && !job.hasOpenSteps()
        && !job.hasOpenRate()) {
      return new Planned(job.job(), new SiteTerms(asked, none, Set.of(), List.of()));
    }
    Map<SiteName, CheckAnswer> answers = new HashMap<>();
    Plan.Decided plan =
        plan(
            job,
            none,
            (each, site) ->
                PolicyChecks.objectionToModel(none, each)
                    .filter(any -> none.require() != Requirement.NOTHING)
                    .map(why -> CheckAnswer.newBuilder().setReason(why).build())
                    .orElseGet(() ->
                        answers.computeIfAbsent(
                            site.getKey(),
                            any ->
                                CheckAnswers.withoutPolicy(each, site.getValue().data().get()))));
    if (plan.outline().answers().sites(Willingness::mayAccept).isEmpty()) {
      throw UserErrorException.refused(
          "%s is %s, so the simulated sites do not run this job: %s"
              .formatted(Requirement.VARIABLE, none.require(), tooFewSites(plan.outline())));
    }
    return told(plan.outline(), job.job(), asked, none, begun);
  }

  private static SitePolicy policy(String asked) {
    return asked.equals(DEFAULT)
        ? SitePolicy.DEFAULT
        : Stream.of(Requirement.values())
            .filter(word -> word.toString().equals(asked))
            .findFirst()
            .map(SitePolicy.DEFAULT::orRequiring)
            .orElseGet(() -> read(Path.of(asked)));
  }

  private Plan.Decided plan(
      Submission job,
      SitePolicy policy,
      BiFunction<JobSpec, Map.Entry<SiteName, SimulatedData.Site>, CheckAnswer> answer) {
    var sites =
        deal(job.job()).entrySet().stream()
            .filter(site -> ValidationJob.trainsAt(job.job(), site.getKey().value()))
            .toList();
    return Planner.planNow(
        Facts.Purpose.PREVIEW,
        job,
        sites.stream()
            .map(site ->
                new Facts.Site(
                    site.getKey().value(),
                    Facts.Presence.CONNECTED,
                    "",
                    Optional.empty(),
                    Optional.of(ToldLimits.simulated(policy, job.job()))))
            .toList(),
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

  private Planned told(JobSpec job, SiteTerms terms) {
    terms
        .notes()
        .forEach(
            note -> (note.warns() ? warn : (Consumer<String>) listener::note).accept(note.text()));
    return new Planned(job, terms);
  }

  private Planned told(
      Plan.Outline plan, JobSpec before, @Nullable String asked, SitePolicy policy, boolean begun) {
    Set<String> declining = Set.copyOf(plan.answers().sites(answer -> !answer.mayAccept()));
    if (begun) { // its notes are stored
      return new Planned(before, new SiteTerms(asked, policy, declining, List.of()));
    }
    // A simulation has the data, and counts for itself what a real site would not report.
    List<PlanNote> notes =
        plan.notes().stream()
            .filter(note -> note.kind() != PlanNote.Kind.CONVERSATIONS_UNCOUNTED)
            .toList();
    JobSpec job = plan.job();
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
    Planned planned = told(job, new SiteTerms(asked, policy, declining, notes));
    plan.alternatives()
        .forEach(other -> listener.note(Plan.Alternative.advice(other.action(), other.keys())));
    return planned;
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
            .filter(label ->
                counts.stream().mapToLong(own -> own[label]).sum() >= job.privacy().leastCell())
            .count());
  }

  private static String tooFewSites(Plan.Outline plan) {
    Optional<PlanNote> unmet =
        plan.notes().stream()
            .filter(note -> note.kind() == PlanNote.Kind.REQUIREMENT_UNMET)
            .findFirst();
    if (unmet.isPresent()) {
      return "they require " + unmet.get().reason();
    }
    SortedMap<String, String> reasons = new TreeMap<>();
    plan.answers()
        .bySite()
        .forEach((site, answer) ->
            Optional.ofNullable(answer.check().refusal()).ifPresent(why -> reasons.put(site, why)));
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
    } else if (!job.method().isAnalysis()) { // an analysis names each broken rule by itself
      warn.accept(why + ". The simulation goes on without their policy");
    }
  }

  /** Simulated sites have no certificates, so they trust each other. */
  private static SitePolicy read(Path file) {
    Require.that(
        Files.isRegularFile(file),
        "--policy is "
            + file
            + " but must be default, none, a value of policy.require or a YAML file");
    ObjectNode keys = ConfigReader.readYamlKeys(file);
    JsonNode policy = keys.path("policy");
    Require.that(
        policy.isObject() || (policy.isMissingNode() && keys.has("coordinator")),
        "--policy "
            + file
            + " has no group of keys named policy: write it as in a site's file, such as `policy: {least-cell: 5}`");
    ObjectNode stated = keys.withObjectProperty("policy");
    stated.remove("trusted-sites");
    SitePolicy read =
        ConfigReader.readJson(
            stated.toString().getBytes(StandardCharsets.UTF_8),
            SitePolicy.class,
            file + ", under policy");
    return keys.hasNonNull("privacy") ? read.orRequiring(Requirement.DIFFERENTIAL_PRIVACY) : read;
  }

  /** Applies the scenario's options to the job. */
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

    return new Submission(
        first,
        scenario.cohort == null && scenario.quorum == null ? written.openKeys() : Set.of(),
        written.stated());
  }

  private JobSpec fitted(JobSpec job, StatedJob stated) {
    return SimulationRules.fit(
        job.method() == Method.BALANCED_ROUNDS && !stated.states("server")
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
