package io.tributary.client;

import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.Checks;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.model.Feature;
import io.tributary.common.model.TableConfig;
import io.tributary.common.tls.SiteName;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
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
 */
public record SitePolicy(
    Long maxModelBytes,
    Long maxStepsPerTask,
    Boolean oneClass,
    List<String> columns,
    String trustedSites,
    Integer leastSum,
    Boolean repeatMasked) {
  /** 1 GiB, 10 million steps. */
  public static final SitePolicy DEFAULT = new SitePolicy(null, null);

  private static final int MAX_TRUSTED_BYTES = 1 << 20;
  private static final long GIB = 1L << 30;
  // A flat vector has at most 2^31 - 1 floats.
  private static final long MOST_MODEL_BYTES = 8 * GIB;
  private static final long MOST_STEPS = 1_000_000_000_000L;

  /** A policy of bounds alone. */
  public SitePolicy(Long maxModelBytes, Long maxStepsPerTask) {
    this(maxModelBytes, maxStepsPerTask, null, null, null, null, null);
  }

  /** Fills defaults and checks both bounds. */
  public SitePolicy {
    oneClass = oneClass != null && oneClass;
    repeatMasked = Boolean.TRUE.equals(repeatMasked);
    if (leastSum != null) {
      Checks.atLeast("policy.least-sum", leastSum, PrivacyRules.FEWEST_MEMBERS);
    }
    columns = columns == null ? null : columns.stream().toList();
    maxModelBytes = maxModelBytes == null ? GIB : maxModelBytes;
    Checks.range("policy.max-model-bytes", maxModelBytes, 1, MOST_MODEL_BYTES);
    maxStepsPerTask = maxStepsPerTask == null ? 10_000_000L : maxStepsPerTask;
    Checks.range("policy.max-steps-per-task", maxStepsPerTask, 1, MOST_STEPS);
  }

  /**
   * Why this site will not hold the job's model, if so. Cheap even for a job made to be costly: a
   * job cannot have more layers than {@link
   * io.tributary.common.model.TransformerConfig#MAX_LAYERS}.
   */
  Optional<String> objectionToModel(JobSpec job) {
    if (columns != null && job.modelConfig() instanceof TableConfig table) {
      List<String> others =
          Stream.concat(
                  table.features().stream().map(Feature::name), Stream.of(table.label().name()))
              .filter(name -> !columns.contains(name))
              .toList();
      if (!others.isEmpty()) {
        return Optional.of("this site's policy.columns does not allow " + others);
      }
    }
    long bytes = modelBytes(job);
    return bytes > maxModelBytes
        ? Optional.of(
            "the model has %s bytes but this site's policy.max-model-bytes is %s"
                .formatted(bytes, maxModelBytes))
        : objectionToSum(job);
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
}
