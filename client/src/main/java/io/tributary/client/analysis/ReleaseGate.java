package io.tributary.client.analysis;

import io.tributary.client.analysis.OpenedTotals.Total;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.home.RepeatQuestions;
import io.tributary.client.terms.RecentKeys;
import io.tributary.client.terms.TaskOrder;
import io.tributary.client.train.Outlook;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.data.CommonValues;
import io.tributary.common.audit.Audit;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Requirement;
import io.tributary.common.job.SiteValues;
import io.tributary.common.program.Stage;
import io.tributary.common.program.Trait;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.SiteCheck;
import io.tributary.common.wire.TaskId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Every release without noise passes here before it leaves. It is a <em>near repeat</em> if its
 * difference to an earlier one could show a few persons, or one or two sites. A near repeat waits
 * for a person, unless the site requires nothing. See docs/reference/exact-sums.md.
 */
@NullMarked
public final class ReleaseGate {
  /** That of a simulated site, which remembers nothing. */
  public static final ReleaseGate NONE = new ReleaseGate(null);

  /** The fewest sites that a masked total needs. */
  private static final int LEAST_SITES = 3;

  private static final Logger LOG = LoggerFactory.getLogger(ReleaseGate.class);

  /** A trainer that checks a job knows neither its run nor its digest. */
  private static final ScopedValue<List<ExactRelease>> EXAMINED = ScopedValue.newInstance();

  private record Home(ReleaseFiles files, OpenedTotals totals, RepeatQuestions questions) {}

  private final @Nullable Home home;
  private final Audit audit;
  private final Function<JobSpec, Optional<SiteData>> newest;
  private final Function<JobSpec, Optional<SiteData>> planned;
  private final Function<JobSpec, Optional<long[]>> networks;

  /** The digest of each run's rows that are on disk, so that its next task compares nothing. */
  private final Map<String, Long> kept = Collections.synchronizedMap(RecentKeys.map());

  /** A request to open a total does not say what it is of. */
  private final Map<String, Stage> stages = Collections.synchronizedMap(RecentKeys.map());

  private volatile @Nullable TaskOrder atHand;

  /** Creates a gate without an audit, for a caller that brings each release. */
  public ReleaseGate(@Nullable Path home) {
    this(
        home,
        Audit.NONE,
        job -> Optional.empty(),
        job -> Optional.empty(),
        job -> Optional.empty());
  }

  /**
   * Creates the gate of a running site.
   *
   * @param home null in a simulation
   * @param newest the data that a new job would read
   * @param planned the data that the task at hand reads
   * @param networks a hash of each person in the table of a job's network
   */
  public ReleaseGate(
      @Nullable Path home,
      Audit audit,
      Function<JobSpec, Optional<SiteData>> newest,
      Function<JobSpec, Optional<SiteData>> planned,
      Function<JobSpec, Optional<long[]>> networks) {
    this.networks = networks;
    this.home =
        home == null
            ? null
            : new Home(
                new ReleaseFiles(home.resolve("used-rows")),
                new OpenedTotals(home),
                new RepeatQuestions(home, audit));
    this.audit = audit;
    this.newest = newest;
    this.planned = planned;
  }

  /** Tells a steward which earlier release would show a few persons together with this one. */
  public Optional<String> warning(ExactRelease release) {
    return near("", release)
        .map(near ->
            "%s of the job %s, and the two results together can show those persons. So the job waits for an approval."
                .formatted(near.difference(), near.run()));
  }

  /** Returns the values that a job lacks, unless their names would be a near repeat. */
  public Map<String, List<String>> commonValues(JobSpec job, SitePolicy policy, SiteTable data) {
    Map<String, List<String>> values =
        new TreeMap<>(
            CommonValues.of(job, data, Math.max(SiteCheck.LEAST_COUNT, policy.leastCell())));
    List<String> columns =
        Stream.concat(values.keySet().stream(), Stream.of(SiteValues.label(job)))
            .distinct()
            .toList();
    if (values.isEmpty()
        || near("", ExactRelease.ofStatistics(job, policy, data.table(), columns)).isPresent()) {
      return Map.of();
    }
    audit.note(
        "site", "named-values", "name", job.name(), "columns", String.join(", ", values.keySet()));
    return Collections.unmodifiableMap(values);
  }

  /** Whether this site has begun to answer this run of an analysis. */
  public boolean hasAnalysis(String run) {
    return home != null && home.files.has(run);
  }

  public Optional<SiteData> plannedData(JobSpec job) {
    return planned.apply(job);
  }

  /** Examines an announced run, and asks a person if a {@link #check} finds a near repeat. */
  public <T> T examining(String run, Digest job, Supplier<T> examination) {
    List<ExactRelease> releases = new ArrayList<>();
    T found = ScopedValue.where(EXAMINED, releases).call(examination::get);
    if (home != null && releases.stream().allMatch(release -> passes(run, job, release))) {
      home.questions.withdraw(job.hex(), RepeatQuestions.Kind.REPEAT);
    }
    return found;
  }

  /** Says what a job would release. Outside {@link #examining}, nobody is asked about it. */
  public void check(ExactRelease release) {
    if (EXAMINED.isBound()) {
      EXAMINED.get().add(release);
    }
  }

  /** The same for a model's job that a trainer has checked. */
  public SiteCheck checkSolving(
      @Nullable String run, JobSpec job, SitePolicy policy, SiteCheck found) {
    if (found.refusal() == null) {
      ofModel(job, policy, newest, Objects.requireNonNullElse(found.usableRows(), 0L))
          .ifPresent(this::check);
    }
    return found;
  }

  /** Refuses an offered task for as long as it waits for a person, and remembers nothing. */
  public void requireNoRepeat(TaskOrder order, SitePolicy policy) {
    if (policy.require() != Requirement.NOTHING) {
      ofTask(order, policy).ifPresent(release -> admit(order, release, false));
    }
  }

  /** Lets a task begin, on its thread. Statistics and analyses then bring their own release. */
  public void begin(TaskOrder order, SitePolicy policy) {
    if (home != null) {
      atHand = order;
      stages.put(stepOf(order.id()), order.stage());
      ofTask(order, policy).ifPresent(this::admit);
    }
  }

  /** Compares the rows of the task at hand, and has them on disk before anything leaves. */
  public void admit(ExactRelease release) {
    if (home != null) {
      TaskOrder order = Objects.requireNonNull(atHand);
      admit(order, release, order.id().round() > 0 || release.job.rounds() == 0);
    }
  }

  private void admit(TaskOrder order, ExactRelease release, boolean leaves) {
    String run = order.id().runId();
    if (home == null || Objects.equals(kept.get(run), release.rows().digest())) {
      return;
    }
    if (!passes(run, order.jobDigest(), release)) {
      throw new TaskRefusedException(
          "this site waits for the approval of a near repeat", Outlook.PASSING.cause(null));
    }
    try {
      if (leaves) {
        home.files.keep(run, release.rows());
        kept.put(run, release.rows().digest());
      }
    } catch (IOException e) {
      LOG.error("run={} cannot remember its rows: {}", run, e.toString());
      throw new TaskRefusedException(
          "this site cannot write used-rows/ in its state directory: its log says why",
          Outlook.PASSING.cause(e));
    }
  }

  private Optional<ExactRelease> ofTask(TaskOrder order, SitePolicy policy) {
    JobSpec job = order.terms().job();
    return order.terms().privacy() != null
        ? Optional.empty()
        : ofModel(job, policy, planned, order.terms().plan().exampleCount());
  }

  private Optional<ExactRelease> ofModel(
      JobSpec job, SitePolicy policy, Function<JobSpec, Optional<SiteData>> data, long examples) {
    return home == null || !ExactRelease.isOfModel(job)
        ? Optional.empty()
        : ExactRelease.ofModel(job, policy, data)
            .or(() ->
                networks.apply(job).map(persons -> ExactRelease.ofNetwork(job, policy, persons)))
            .or(() -> Optional.of(ExactRelease.ofCount(job, policy, examples)));
  }

  private Optional<ReleaseFiles.Near> near(String run, ExactRelease release) {
    return home == null || release.policy.require() == Requirement.NOTHING
        ? Optional.empty()
        : home.files.near(run, release.rows(), release.policy.leastCell());
  }

  /** The question names neither a count nor a column, because the coordinator hears it. */
  private boolean passes(String run, Digest job, ExactRelease release) {
    return near(run, release)
        .map(near ->
            "its difference to the job %s could show fewer than %s persons"
                .formatted(near.run(), release.policy.leastCell()))
        .map(sentence -> isApproved(job, release.job, sentence))
        .orElse(true);
  }

  private boolean isApproved(Digest digest, JobSpec job, String sentence) {
    return Objects.requireNonNull(home)
        .questions
        .ask(digest.hex(), job.name(), RepeatQuestions.Kind.REPEAT, sentence);
  }

  /**
   * Lets this member help to open a total of these sites, or says why it waits. If this site's
   * records are the same in two totals, it takes those of the other sites to be so too.
   */
  public Optional<String> objectionToTotal(
      TaskId task, JobSpec job, Digest digest, Digest base, List<String> sites, SitePolicy policy)
      throws IOException {
    Stage stage = stages.get(stepOf(task));
    if (home == null
        || job.protectsRecords()
        || (stage != null && stage.kind() == Stage.Kind.ROLL_CALL)) {
      return Optional.empty();
    }
    boolean sums =
        job.method().isAnalysis()
            || Trait.EXACT_TABLE_MODEL.holdsFor(job)
            || (stage == null
                ? Trait.SINGLE_PASS.holdsFor(job)
                : stage.isExchange() && stage.kind() != Stage.Kind.SCORES);
    String name =
        sums && task.kind() == TaskId.Kind.TRAIN
            ? OpenedTotals.SUMS
            : OpenedTotals.from(task.kind(), task.round(), base);
    home.totals.recallEarlierThan(task.runId(), home.files);
    Total total = new Total(task.runId(), sites.stream().sorted().toList());
    List<Total> earlier = home.totals.read(name);
    if (earlier.contains(total)) {
      return Optional.empty();
    }
    Optional<String> objection =
        policy.require() == Requirement.NOTHING
            ? Optional.empty()
            : shownBy(total, earlier, home.files).filter(why -> !isApproved(digest, job, why));
    if (objection.isEmpty()) {
      home.totals.add(name, total);
    }
    return objection;
  }

  private static Optional<String> shownBy(Total total, List<Total> earlier, ReleaseFiles files) {
    List<UsedRows> own = files.of(total.run());
    Set<String> shown = new HashSet<>();
    Optional<String> unknown = Optional.empty();
    for (Total other : earlier.reversed()) {
      Set<String> apart = total.apartFrom(other);
      if (apart.size() >= LEAST_SITES && !other.sites().isEmpty()) {
        continue;
      }
      List<UsedRows> its = files.of(other.run());
      if (!own.isEmpty()
          && !its.isEmpty()
          && own.stream().noneMatch(rows -> its.stream().anyMatch(rows::sharesASetWith))) {
        continue;
      }
      if (apart.isEmpty()) {
        return Optional.empty(); // such a total is known already
      } else if (other.sites().isEmpty()) {
        unknown = Optional.of(other.run());
      } else {
        shown.addAll(apart);
      }
    }
    return shown.isEmpty()
        ? unknown.map(
            "the job %s, from before this site's upgrade, may have had a site more or fewer, whose sums would show"
                ::formatted)
        : Optional.of(RepeatQuestions.aboutSites(shown));
  }

  private static String stepOf(TaskId task) {
    return task.runId() + " " + task.kind() + " " + task.round();
  }
}
