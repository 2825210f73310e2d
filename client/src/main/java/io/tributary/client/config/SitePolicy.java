package io.tributary.client.config;

import com.fasterxml.jackson.annotation.JsonFormat;
import io.tributary.client.train.data.CoarseRows;
import io.tributary.common.config.Checks;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.Requirement;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.BaseModel;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/**
 * What a site lets a coordinator ask of it; part of {@link io.tributary.client.SiteConfig}. A
 * coordinator may be careless or hostile: a job beyond these bounds is refused with the reason,
 * before anything of it is stored or computed.
 *
 * @param require the protection that every job must have; default: differential privacy beside a
 *     budget, else {@code TRIBUTARY_REQUIRE}, else differential privacy
 * @param maxModelBytes largest model, 1 to 8 GiB; default 1 GiB
 * @param maxStepsPerTask most optimizer steps in one task; default 10 million
 * @param columns the only ones of a table that a job may read, by the job's names; default: all
 * @param trustedSites a file with a name and a key's fingerprint in each line: whom this site knows
 *     to be real
 * @param jobs the only ones that are taken: digests, or names with {@code *} for any text
 * @param models likewise: presets, or digests of models, of their programs or of their base models
 * @param maxRounds most updates for one job
 * @param maxBytes of all updates for one job
 * @param maxHours of training and evaluating for one job
 * @param leastCohort fewest updates with which a job may close a round
 * @param metrics the only ones that may leave; default: all
 * @param quietHours such as {@code mon-fri 07:00-18:00 Europe/Berlin}: no task is begun then
 * @param approval whether a person has to approve each job
 * @param statistics whether they are given; default: unless require, models or metrics restricts
 *     what leaves
 * @param leastCell fewest records in a count of statistics or of an analysis, or in an exact sum of
 *     a table; default 10
 * @param analyses the only methods that are answered, also by solving a table's model; default: all
 *     unless differential privacy, statistics, models or metrics restricts what leaves
 * @param maxBaseBytes largest model with its base model; default: max-model-bytes if that is
 *     stated, else 33 GiB
 * @param listNames whether the coordinator may list the names of data sets and columns; default
 *     false
 * @param sharedNoise whether jobs may rely on the noise of the trusted sites; default false
 * @param sendLabels whether the names of the labels that a job lacks leave without a steward, from
 *     a site that requires nothing; default false
 */
public record SitePolicy(
    Requirement require,
    Long maxModelBytes,
    Long maxStepsPerTask,
    List<String> columns,
    String trustedSites,
    List<String> jobs,
    List<String> models,
    Integer maxRounds,
    Long maxBytes,
    Double maxHours,
    Integer leastCohort,
    List<String> metrics,
    @JsonFormat(with = JsonFormat.Feature.ACCEPT_SINGLE_VALUE_AS_ARRAY) List<String> quietHours,
    Approval approval,
    Boolean statistics,
    Integer leastCell,
    List<AnalysisRules.Method> analyses,
    Long maxBaseBytes,
    Boolean listNames,
    Boolean sharedNoise,
    Boolean sendLabels) {
  /** Who lets a job in that is within all bounds. */
  public enum Approval {
    /** Nobody has to. */
    AUTOMATIC,
    /** A person at the site. */
    STEWARD;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** 1 GiB, 10 million steps. */
  public static final SitePolicy DEFAULT = builder().build();

  private static final long GIB = 1L << 30;
  // A flat vector has at most 2^31 - 1 floats.
  private static final long MOST_MODEL_BYTES = 8 * GIB;
  private static final long MOST_STEPS = 1_000_000_000_000L;

  /** Fills defaults and checks all bounds. */
  public SitePolicy {
    approval = approval == null ? Approval.AUTOMATIC : approval;
    leastCell = leastCell == null ? CoarseRows.DEFAULT_LEAST_CELL : leastCell;
    positive("least-cell", leastCell);
    analyses = analyses == null ? null : analyses.stream().toList();
    jobs = words(jobs);
    models = words(models);
    metrics = words(metrics);
    quietHours = words(quietHours);
    if (metrics != null && !MetricNames.ALL.containsAll(metrics)) {
      throw new IllegalArgumentException(
          "policy.metrics is %s but must name some of %s".formatted(metrics, MetricNames.ALL));
    }
    for (String hours : quietHours == null ? List.<String>of() : quietHours) {
      var unusedChecked = QuietHours.covers(hours, Instant.EPOCH);
    }
    positive("max-rounds", maxRounds);
    positive("max-bytes", maxBytes);
    positive("max-hours", maxHours);
    positive("least-cohort", leastCohort);
    columns = columns == null ? null : columns.stream().toList();
    maxBaseBytes =
        maxBaseBytes != null
            ? maxBaseBytes
            : Objects.requireNonNullElse(maxModelBytes, BaseModel.MAX_BYTES + GIB);
    maxModelBytes = maxModelBytes == null ? GIB : maxModelBytes;
    Checks.range("policy.max-model-bytes", maxModelBytes, 1, MOST_MODEL_BYTES);
    Checks.range("policy.max-base-bytes", maxBaseBytes, 1, BaseModel.MAX_BYTES + MOST_MODEL_BYTES);
    maxStepsPerTask = maxStepsPerTask == null ? 10_000_000L : maxStepsPerTask;
    Checks.range("policy.max-steps-per-task", maxStepsPerTask, 1, MOST_STEPS);
  }

  private static List<String> words(List<String> stated) {
    return stated == null ? null : stated.stream().map(word -> Objects.toString(word, "")).toList();
  }

  private static void positive(String key, Number value) {
    if (value != null) {
      Checks.positive("policy." + key, value.doubleValue());
    }
  }

  /** Returns what is stated, else {@code TRIBUTARY_REQUIRE}, else differential privacy. */
  @Override
  public Requirement require() {
    return require != null
        ? require
        : Requirement.ofEnvironment().orElse(Requirement.DIFFERENTIAL_PRIVACY);
  }

  /** The same with this requirement, unless it states one. */
  public SitePolicy orRequiring(Requirement otherwise) {
    return require != null ? this : Kinds.with(this, "require", otherwise);
  }

  /** The same beside a stated budget, or null: whoever states one means differential privacy. */
  public SitePolicy beside(SiteBudget budget) {
    return orRequiring(budget == null ? require() : Requirement.DIFFERENTIAL_PRIVACY);
  }

  /** Returns a builder, whose callers need no change when this record gets another component. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Sets the components of {@link SitePolicy} by name. A key that is not set gets the default that
   * it has in a file.
   */
  public static final class Builder {
    private Requirement require;
    private Long maxModelBytes;
    private Long maxStepsPerTask;
    private List<String> columns;
    private String trustedSites;
    private List<String> jobs;
    private List<String> models;
    private Integer maxRounds;
    private Long maxBytes;
    private Double maxHours;
    private Integer leastCohort;
    private List<String> metrics;
    private List<String> quietHours;
    private Approval approval;
    private Boolean statistics;
    private Integer leastCell;
    private List<AnalysisRules.Method> analyses;
    private Long maxBaseBytes;
    private Boolean listNames;
    private Boolean sharedNoise;
    private Boolean sendLabels;

    private Builder() {}

    public Builder require(Requirement require) {
      this.require = require;
      return this;
    }

    public Builder maxModelBytes(Long maxModelBytes) {
      this.maxModelBytes = maxModelBytes;
      return this;
    }

    public Builder maxStepsPerTask(Long maxStepsPerTask) {
      this.maxStepsPerTask = maxStepsPerTask;
      return this;
    }

    public Builder columns(List<String> columns) {
      this.columns = columns;
      return this;
    }

    public Builder trustedSites(String trustedSites) {
      this.trustedSites = trustedSites;
      return this;
    }

    public Builder jobs(List<String> jobs) {
      this.jobs = jobs;
      return this;
    }

    public Builder models(List<String> models) {
      this.models = models;
      return this;
    }

    public Builder maxRounds(Integer maxRounds) {
      this.maxRounds = maxRounds;
      return this;
    }

    public Builder maxBytes(Long maxBytes) {
      this.maxBytes = maxBytes;
      return this;
    }

    public Builder maxHours(Double maxHours) {
      this.maxHours = maxHours;
      return this;
    }

    public Builder leastCohort(Integer leastCohort) {
      this.leastCohort = leastCohort;
      return this;
    }

    public Builder metrics(List<String> metrics) {
      this.metrics = metrics;
      return this;
    }

    public Builder quietHours(List<String> quietHours) {
      this.quietHours = quietHours;
      return this;
    }

    public Builder approval(Approval approval) {
      this.approval = approval;
      return this;
    }

    public Builder statistics(Boolean statistics) {
      this.statistics = statistics;
      return this;
    }

    public Builder leastCell(Integer leastCell) {
      this.leastCell = leastCell;
      return this;
    }

    public Builder analyses(List<AnalysisRules.Method> analyses) {
      this.analyses = analyses;
      return this;
    }

    public Builder maxBaseBytes(Long maxBaseBytes) {
      this.maxBaseBytes = maxBaseBytes;
      return this;
    }

    public Builder listNames(Boolean listNames) {
      this.listNames = listNames;
      return this;
    }

    public Builder sharedNoise(Boolean sharedNoise) {
      this.sharedNoise = sharedNoise;
      return this;
    }

    public Builder sendLabels(Boolean sendLabels) {
      this.sendLabels = sendLabels;
      return this;
    }

    /** Makes the record, with the checks of its constructor. */
    public SitePolicy build() {
      return new SitePolicy(
          require,
          maxModelBytes,
          maxStepsPerTask,
          columns,
          trustedSites,
          jobs,
          models,
          maxRounds,
          maxBytes,
          maxHours,
          leastCohort,
          metrics,
          quietHours,
          approval,
          statistics,
          leastCell,
          analyses,
          maxBaseBytes,
          listNames,
          sharedNoise,
          sendLabels);
    }
  }
}
