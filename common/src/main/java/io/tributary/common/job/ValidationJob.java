package io.tributary.common.job;

import io.tributary.common.config.Kinds;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The job that scores another job's finished model at its {@code validation-sites}.
 *
 * <p>It is an ordinary job without rounds, which exists only once the training is over. So its
 * scores cannot choose anything, its sites cannot hold up a round, and their stewards, policies and
 * privacy accounts see exactly what is asked of them. The sites that train never hear of it.
 */
public final class ValidationJob {
  public static final String KEY = "validation-sites";
  public static final String SUFFIX = "-validation";

  /** The folder in a simulated job's directory in which its validation is simulated. */
  public static final String SIMULATED_IN = "validation";

  /** Stands for the digest of a model that is not trained yet. */
  private static final String NO_MODEL_YET = "0".repeat(64);

  private ValidationJob() {}

  /** Returns the sites that only validate a job's model. */
  public static List<String> sites(JobSpec job) {
    return job.validationSites() == null ? List.of() : job.validationSites();
  }

  /** Whether a job itself is offered to a site. */
  public static boolean trainsAt(JobSpec job, String site) {
    return (job.namedSites().isEmpty() || job.namedSites().contains(site))
        && !sites(job).contains(site);
  }

  /**
   * Returns the job that a site gets for this one: the planned validation, if it only validates.
   */
  public static JobSpec at(JobSpec job, Supplier<String> site) {
    return job.validationSites() != null && sites(job).contains(site.get()) ? planned(job) : job;
  }

  public static String name(JobSpec job) {
    return job.name() + SUFFIX;
  }

  /** Whether a job scores a finished model, which it must take as it is. */
  public static boolean isOne(JobSpec job) {
    return job.name().endsWith(SUFFIX) && job.rounds() == 0 && job.data().heldOutShare() == 1;
  }

  /** Returns the validation as it will be, but for the digest of the model. */
  public static JobSpec planned(JobSpec job) {
    return of(job, NO_MODEL_YET);
  }

  /** Returns the validation of the model with this digest. */
  public static JobSpec of(JobSpec job, String modelDigest) {
    Map<String, Object> keys = Kinds.parameters(job);
    keys.keySet()
        .removeAll(
            List.of(
                KEY,
                "aggregation",
                "server",
                "algorithm",
                "keep",
                "stop-after",
                "evaluate",
                ComparisonJob.AFTER));
    keys.put("name", name(job));
    keys.put("rounds", 0);
    keys.put("sites", sites(job));
    keys.put("model", Kinds.with(job.model(), "initial-weights", modelDigest));
    keys.put("data", Kinds.with(job.data(), "held-out-share", 1.0));
    keys.put("round", waitingAs(job.round(), sites(job).size()));
    keys.remove("privacy"); // secure aggregation hides only updates
    if (job.protectsRecords()) {
      PrivacyRules rules = job.privacy();
      keys.put("privacy", new PrivacyRules(rules.protect(), rules.epsilon(), rules.delta()));
    }
    return Kinds.create(JobSpec.class, keys);
  }

  /** One site's scores are better than none, and the result names those that are missing. */
  private static RoundRules waitingAs(RoundRules training, int sites) {
    return RoundRules.builder()
        .cohort(sites)
        .quorum(1)
        .evaluationQuorum(0.01)
        .deadlineMillis(training.deadlineMillis())
        .evaluationDeadlineMillis(training.evaluationDeadlineMillis())
        .rejoinGraceMillis(training.rejoinGraceMillis())
        .startWaitMillis(training.startWaitMillis())
        .stallMillis(training.stallMillis())
        .build();
  }
}
