package io.tributary.client;

import com.fasterxml.jackson.annotation.JsonFormat;
import io.tributary.common.algorithm.QFedAvg;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.Checks;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.job.Statistics;
import io.tributary.common.job.TaskJobs;
import io.tributary.common.masks.Members;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ExternalConfig;
import io.tributary.common.model.Feature;
import io.tributary.common.store.Sha256;
import io.tributary.common.tls.SiteName;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What a site lets a coordinator ask of it; part of {@link SiteConfig}. A coordinator may be
 * careless or hostile: a job beyond these bounds is refused with the reason, before anything of it
 * is stored or computed.
 *
 * @param maxModelBytes largest model, 1 to 8 GiB; default 1 GiB
 * @param maxStepsPerTask most optimizer steps in one task; default 10 million
 * @param oneClass whether a table with one class only takes part, which tells the coordinator the
 *     class of every row; default false
 * @param columns the only ones of a table that a job may read, by the job's names; default: all
 * @param trustedSites a file with a name and a key's fingerprint in each line: whom this site knows
 *     to be real
 * @param leastSum refuses jobs without masks, and masked ones with a smaller quorum
 * @param repeatMasked allows a model again from which a masked round was published; default false
 * @param jobs the only ones that are taken: digests, or names with {@code *} for any text
 * @param models likewise: presets, or digests of models, of their programs or of their base models
 * @param maxRounds most updates for one job
 * @param maxBytes of all updates for one job
 * @param maxHours of training and evaluating for one job
 * @param leastCohort fewest updates with which a job may close a round
 * @param maxEpsilon refuses jobs that do not protect records, or with a larger epsilon
 * @param metrics the only ones that may leave; default: all
 * @param quietHours such as {@code mon-fri 07:00-18:00 Europe/Berlin}: no task is begun then
 * @param approval whether a person has to approve each job
 * @param statistics whether they are given; default: unless a budget, max-epsilon, least-sum,
 *     models or metrics restricts what leaves
 * @param leastCell fewest records in a count of statistics or of an analysis; default 10
 * @param analyses the only methods that are answered; default: all, where statistics are given
 * @param pooledCells whether the coordinator is trusted to apply the disclosure rules to masked
 *     sums; default false
 * @param unmaskedHistograms whether sums that may be of single rows leave without masks; default
 *     false
 * @param maxBaseBytes largest model with its base model; default: max-model-bytes if that is
 *     stated, else 33 GiB
 */
public record SitePolicy(
    Long maxModelBytes,
    Long maxStepsPerTask,
    Boolean oneClass,
    List<String> columns,
    String trustedSites,
    Integer leastSum,
    Boolean repeatMasked,
    List<String> jobs,
    List<String> models,
    Integer maxRounds,
    Long maxBytes,
    Double maxHours,
    Integer leastCohort,
    Double maxEpsilon,
    List<String> metrics,
    @JsonFormat(with = JsonFormat.Feature.ACCEPT_SINGLE_VALUE_AS_ARRAY) List<String> quietHours,
    Approval approval,
    Boolean statistics,
    Integer leastCell,
    List<AnalysisRules.Method> analyses,
    Boolean pooledCells,
    Boolean unmaskedHistograms,
    Long maxBaseBytes) {
  static final String NO_STATISTICS =
      "statistics have no noise and no masks, and epsilon does not cover them: this site gives them only with policy.statistics: true";
  static final String LOSS = "held-out-loss";
  static final String SCORES = "scores";
  private static final List<String> METRICS =
      List.of(JobSpec.TRAINING_METRICS.get(0), JobSpec.HELD_OUT_ACCURACY, LOSS, SCORES);
  private static final List<String> DAYS = List.of("mon", "tue", "wed", "thu", "fri", "sat", "sun");
  private static final Pattern QUIET =
      Pattern.compile(
          "(?:(DAY)(?:-(DAY))? )?(\\d\\d:\\d\\d)-(\\d\\d:\\d\\d)(?: (\\S+))?"
              .replace("DAY", String.join("|", DAYS)));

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
  public static final SitePolicy DEFAULT = new SitePolicy(null, null);

  private static final int MAX_TRUSTED_BYTES = 1 << 20;
  private static final long GIB = 1L << 30;
  // A flat vector has at most 2^31 - 1 floats.
  private static final long MOST_MODEL_BYTES = 8 * GIB;
  private static final long MOST_STEPS = 1_000_000_000_000L;

  /** A policy that says nothing of analyses. */
  public SitePolicy(
      Long maxModelBytes,
      Long maxStepsPerTask,
      Boolean oneClass,
      List<String> columns,
      String trustedSites,
      Integer leastSum,
      Boolean repeatMasked,
      List<String> jobs,
      List<String> models,
      Integer maxRounds,
      Long maxBytes,
      Double maxHours,
      Integer leastCohort,
      Double maxEpsilon,
      List<String> metrics,
      List<String> quietHours,
      Approval approval,
      Boolean statistics,
      Integer leastCell) {
    this(
        maxModelBytes,
        maxStepsPerTask,
        oneClass,
        columns,
        trustedSites,
        leastSum,
        repeatMasked,
        jobs,
        models,
        maxRounds,
        maxBytes,
        maxHours,
        leastCohort,
        maxEpsilon,
        metrics,
        quietHours,
        approval,
        statistics,
        leastCell,
        null,
        null,
        null,
        null);
  }

  /** A policy of bounds alone. */
  public SitePolicy(Long maxModelBytes, Long maxStepsPerTask) {
    this(
        maxModelBytes,
        maxStepsPerTask,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null);
  }

  /** Fills defaults and checks all bounds. */
  public SitePolicy {
    approval = approval == null ? Approval.AUTOMATIC : approval;
    leastCell = leastCell == null ? 10 : leastCell;
    positive("least-cell", leastCell);
    analyses = analyses == null ? null : analyses.stream().toList();
    jobs = words(jobs);
    models = words(models);
    metrics = words(metrics);
    quietHours = words(quietHours);
    if (metrics != null && !METRICS.containsAll(metrics)) {
      throw new IllegalArgumentException(
          "policy.metrics is %s but must name some of %s".formatted(metrics, METRICS));
    }
    for (String hours : quietHours == null ? List.<String>of() : quietHours) {
      var unusedChecked = covers(hours, Instant.EPOCH);
    }
    positive("max-rounds", maxRounds);
    positive("max-bytes", maxBytes);
    positive("max-hours", maxHours);
    positive("least-cohort", leastCohort);
    positive("max-epsilon", maxEpsilon);
    oneClass = oneClass != null && oneClass;
    repeatMasked = Boolean.TRUE.equals(repeatMasked);
    if (leastSum != null) {
      Checks.atLeast("policy.least-sum", leastSum, PrivacyRules.FEWEST_MEMBERS);
    }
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

  /**
   * Why this site will not take the job, whatever its data is. Cheap even for a job made to be
   * costly: a job cannot have more layers than {@link
   * io.tributary.common.model.TransformerConfig#MAX_LAYERS}.
   */
  Optional<String> objectionToModel(JobSpec job) {
    if (columns != null) {
      List<String> others = columnsOf(job).filter(name -> !columns.contains(name)).toList();
      if (!others.isEmpty()) {
        return Optional.of("this site's policy.columns does not allow " + others);
      }
    }
    long bytes = modelBytes(job);
    if (job.model().base() != null && bytes + job.model().base().bytes() > maxBaseBytes) {
      return Optional.of(
          "the model has %s bytes with its base model, but this site's policy.max-base-bytes, or else its policy.max-model-bytes, is %s"
              .formatted(bytes + job.model().base().bytes(), maxBaseBytes));
    }
    return bytes > maxModelBytes
        ? Optional.of(
            "the model has %s bytes but this site's policy.max-model-bytes is %s"
                .formatted(bytes, maxModelBytes))
        : objectionToSum(job).or(() -> objectionToTerms(job));
  }

  static Stream<String> columnsOf(JobSpec job) {
    if (job.analysis() != null) {
      return job.analysis().variables().stream().map(AnalysisRules.Variable::name);
    }
    if (job.asksStatistics()) {
      return job.data().columns().stream().map(Statistics.Column::name);
    }
    return job.data().features() == null
        ? Stream.empty()
        : Stream.concat(
            job.data().features().stream().map(Feature::name),
            Stream.of(job.data().label().name()));
  }

  private Optional<String> objectionToTerms(JobSpec job) {
    String why = null;
    boolean trains = !job.asksStatistics() && job.analysis() == null;
    ExternalConfig external = job.model().external();
    if (jobs != null && !allows(jobs, job.name(), List.of(Sha256.hex(job.toJson())))) {
      why = "this site's policy.jobs has neither the job's name nor its digest";
    } else if (job.asksStatistics() && !givesStatistics()) {
      why = NO_STATISTICS;
    } else if (models != null
        && trains
        && !allows(
            models,
            Objects.toString(job.model().preset(), ""),
            List.of(
                modelDigest(job),
                external == null ? "" : external.program(),
                job.model().base() == null ? "" : job.model().base().digest()))) {
      why = "this site's policy.models has neither the model's preset nor its digest";
    } else if (job.algorithmUsed() instanceof QFedAvg && !lets(JobSpec.TRAINING_METRICS.get(0))) {
      why =
          "q-fedavg sends the training loss, and this site's policy.metrics does not let it leave";
    } else if (leastCohort != null && job.round().quorum() < leastCohort) {
      why =
          "a round may close with %d updates (round.quorum) but this site's policy.least-cohort is %d"
              .formatted(job.round().quorum(), leastCohort);
    } else if (maxEpsilon != null
        && trains
        && !(job.protectsRecords() && job.privacy().epsilon() <= maxEpsilon)) {
      why =
          "this site's policy.max-epsilon is %s: state privacy.protect: record, and no larger epsilon"
              .formatted(maxEpsilon);
    }
    return Optional.ofNullable(why)
        .or(() -> AnalysisPolicy.objection(this, job))
        .or(() -> objectionToUpdates(job, job.rounds()));
  }

  /** Why this site will not make so many updates for one job, if so. */
  Optional<String> objectionToUpdates(JobSpec job, long updates) {
    if (maxRounds != null && updates > maxRounds) {
      return Optional.of(
          "the job asks for %d updates but this site's policy.max-rounds is %d"
              .formatted(updates, maxRounds));
    }
    return Optional.ofNullable(maxBytes)
        .map(any -> updates * (job.updateBytes() + Members.mostTrailerBytes(job)))
        .filter(bytes -> bytes > maxBytes)
        .map(
            bytes ->
                "%d updates have %d bytes but this site's policy.max-bytes is %d"
                    .formatted(updates, bytes, maxBytes));
  }

  /** Of the job's {@code model} block. */
  static String modelDigest(JobSpec job) {
    return Sha256.hex(ConfigReader.toCanonicalJson(job.model()));
  }

  /** No name is as long as a digest, so none can pass for one. */
  private static boolean allows(List<String> entries, String name, List<String> digests) {
    return entries.stream()
        .anyMatch(
            entry ->
                !entry.isEmpty()
                    && (digests.contains(entry)
                        || name.matches(Pattern.quote(entry).replace("*", "\\E.*\\Q"))));
  }

  boolean lets(String metric) {
    return metrics == null || metrics.contains(TaskJobs.metric(metric));
  }

  /** The quiet hours in which an instant lies. */
  Optional<String> quietAt(Instant now) {
    return Stream.ofNullable(quietHours)
        .flatMap(List::stream)
        .filter(hours -> covers(hours, now))
        .findFirst();
  }

  /** Hours over midnight belong to the day on which they begin. */
  private static boolean covers(String hours, Instant now) {
    Matcher parts = QUIET.matcher(hours);
    try {
      var unusedOrNoGroups = parts.matches();
      LocalTime from = LocalTime.parse(parts.group(3));
      LocalTime to = LocalTime.parse(parts.group(4).replace("24:00", "00:00"));
      LocalDateTime shifted =
          LocalDateTime.ofInstant(
                  now, parts.group(5) == null ? ZoneId.systemDefault() : ZoneId.of(parts.group(5)))
              .minusSeconds(from.toSecondOfDay());
      int first = DAYS.indexOf(Objects.toString(parts.group(1), "mon"));
      int last =
          DAYS.indexOf(Objects.toString(parts.group(2), Objects.toString(parts.group(1), "sun")));
      return Math.floorMod(shifted.getDayOfWeek().getValue() - 1 - first, DAYS.size())
              <= Math.floorMod(last - first, DAYS.size())
          && (from.equals(to)
              || shifted.toLocalTime().isBefore(to.minusSeconds(from.toSecondOfDay())));
    } catch (DateTimeException | IllegalStateException e) {
      throw new IllegalArgumentException(
          "policy.quiet-hours has "
              + hours
              + ": write it as 22:00-06:00, or as mon-fri 07:00-18:00 Europe/Berlin",
          e);
    }
  }

  private static List<String> words(List<String> stated) {
    return stated == null ? null : stated.stream().map(word -> Objects.toString(word, "")).toList();
  }

  private static void positive(String key, Number value) {
    if (value != null) {
      Checks.positive("policy." + key, value.doubleValue());
    }
  }

  /** Why this site's update would be hidden among too few, if so. */
  Optional<String> objectionToSum(JobSpec job) {
    return leastSum == null
            || job.rounds() == 0
            || (job.masksUpdates() && job.round().quorum() >= leastSum)
        ? Optional.empty()
        : Optional.of(
            "%s but this site's policy.least-sum is %d: state privacy.masked: true and a round.quorum of at least that"
                .formatted(
                    job.masksUpdates()
                        ? "round.quorum is " + job.round().quorum()
                        : "the job is not masked",
                    leastSum));
  }

  /** Reads the trusted sites' fingerprints, by name. */
  Map<String, String> trusted() {
    Map<String, String> trusted = new HashMap<>();
    try {
      for (String line :
          new String(
                  BoundedFile.read(Path.of(trustedSites), MAX_TRUSTED_BYTES),
                  StandardCharsets.UTF_8)
              .lines()
              .toList()) {
        String[] words = line.replaceFirst("#.*", "").strip().split("\\s+", -1);
        if (!words[0].isEmpty()
            && (words.length != 2
                || SiteName.ifValid(words[0]).isEmpty()
                || !words[1].matches("\\p{XDigit}{64}")
                || trusted.put(words[0], words[1].toLowerCase(Locale.ROOT)) != null)) {
          throw UserErrorException.usage(
              "policy.trusted-sites %s has the line \"%s\": write each site once, as its name and the 64 hexadecimal digits that `tributary client explain` prints there"
                  .formatted(trustedSites, OneLine.of(line)));
        }
      }
    } catch (IOException e) {
      throw UserErrorException.failed(
          "policy.trusted-sites "
              + trustedSites
              + " cannot be read: name a text file of at most 1 MiB that this user may read",
          e);
    }
    return trusted;
  }

  /** Why this site will not do so many steps in one task, if so. */
  Optional<String> objectionToSteps(long steps) {
    return steps > maxStepsPerTask
        ? Optional.of(
            "a task takes %s steps here but this site's policy.max-steps-per-task is %s"
                .formatted(steps, maxStepsPerTask))
        : Optional.empty();
  }

  /** Length of the job's model blob: its flat vector as floats. */
  static long modelBytes(JobSpec job) {
    return (long) job.modelConfig().layout().parameterCount() * Float.BYTES;
  }

  /** Whether exact counts may leave: as statistics, or in the answer to a check. */
  boolean givesStatistics() {
    return Objects.requireNonNullElse(
        statistics, maxEpsilon == null && leastSum == null && metrics == null && models == null);
  }

  /** The same at a site with a privacy budget. */
  SitePolicy underBudget() {
    return statistics == null ? Kinds.with(this, "statistics", false) : this;
  }
}
