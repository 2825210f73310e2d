package io.tributary.common.job;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.config.UserErrorException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntSupplier;

/**
 * The defaults of a model of a table. A job that states its rounds, its rate and its steps gets
 * none for its training.
 */
public final class TableDefaults {
  /** The cohort where nobody knows the sites yet. */
  public static final int UNKNOWN_SITES = 2;

  private static final String USUAL = "default for a table";

  private final ObjectNode job;
  private final Map<String, String> reasons = new LinkedHashMap<>();

  private TableDefaults(ObjectNode job) {
    this.job = job;
  }

  /**
   * Fills the open keys, and returns the reason of each.
   *
   * @param maySolve whether a linear model is solved by default
   * @param sites how many there are; asked only if the job leaves its cohort to them
   */
  public static Map<String, String> fillIn(JsonNode stated, boolean maySolve, IntSupplier sites) {
    if (!(stated instanceof ObjectNode job)) {
      return Map.of();
    }
    TableDefaults defaults = new TableDefaults(job);
    if (JobKeys.has(job, "data.image") && !JobKeys.hasAllDefaults(job)) {
      defaults.fill("data.patient-ids", true, "default for images");
    }
    if (!isTable(job)) {
      return defaults.reasons;
    }
    if (takesAllSites(job)) {
      defaults.fillCohort(sites.getAsInt());
    }
    if (job.path("rounds").asInt(1) != 0
        && (!job.hasNonNull("local") || job.get("local").isObject())
        && !(job.hasNonNull("rounds") && isSized(job) && JobKeys.has(job, "local.learning-rate"))) {
      boolean solves =
          isLinear(job) && (asksToSolve(job) || (maySolve && whyTrained(job).isEmpty()));
      solves = solves && canBeSolved(job);
      if (solves && defaults.isPrivate()) {
        String why = "default under a noisy head";
        defaults.fill("local.head-version", 2, why);
        defaults.fill("data.held-out-share", PrivateScore.HELD_OUT_SHARE, why);
      }
      defaults.fillTraining(solves);
    }
    return defaults.reasons;
  }

  private static boolean isTable(JsonNode job) {
    return JobKeys.has(job, "data.features") && !job.hasNonNull("analysis");
  }

  /** Whether the job of a table leaves its cohort to the sites. */
  public static boolean takesAllSites(JsonNode job) {
    return isTable(job)
        && (!job.hasNonNull("round") || job.get("round").isObject())
        && !JobKeys.has(job, "round.cohort")
        && !job.hasNonNull("sites");
  }

  /** Names the stated key that makes training the default, in words that can follow "because". */
  public static Optional<String> whyTrained(JsonNode job) {
    if (job.at("/local/head").asText().equals("trained")) {
      return Optional.of("the job sets local.head: trained");
    }
    return JobKeys.names(job)
        .filter(key -> key.matches("rounds|stop-after|(server|update|local)\\..*"))
        .filter(key -> !key.matches("local\\.(head|class-weights).*") && JobKeys.has(job, key))
        .findFirst()
        .map(key -> "the job sets " + key + ". To fit it from sums, add local.head: solved");
  }

  private static boolean asksToSolve(JsonNode job) {
    return Set.of("solved", "noisy", "continued").contains(job.at("/local/head").asText());
  }

  private static boolean isLinear(JsonNode job) {
    return Set.of("logistic-regression", "linear-regression")
        .contains(job.at("/model/preset").asText());
  }

  private static boolean isSized(JsonNode job) {
    return JobKeys.has(job, "local.steps") || JobKeys.has(job, "local.epochs");
  }

  /** A job drops its solved head if another key rules it out, and must then have real rounds. */
  private static boolean canBeSolved(ObjectNode stated) {
    ObjectNode tried = stated.deepCopy();
    new TableDefaults(tried).fillTraining(true);
    try {
      return JobKeys.job(tried, "the job").method().solvesHead();
    } catch (UserErrorException reportedByTheReader) {
      return false;
    }
  }

  private boolean isPrivate() {
    return job.at("/privacy/protect").asText().equals("record");
  }

  private void fillCohort(int sites) {
    int min =
        Math.max(
            job.at("/round/quorum").asInt(),
            job.at("/privacy/masked").asBoolean() ? PrivacyRules.FEWEST_MEMBERS : 1);
    int cohort = Math.max(min, Math.min(RoundRules.MAX_COHORT, sites));
    fill("round.cohort", cohort, "default: all sites");
    fill("round.quorum", JobKeys.majority(cohort, min), "default: a majority of the sites");
  }

  private void fillTraining(boolean solves) {
    if (solves) {
      String why = "default for a linear model of a table";
      fill("rounds", 1, why);
      fill("aggregation", AggregationRules.UNBOUNDED, why);
      fill("local.head", "solved", why);
      job.withObjectProperty("local").put("head", isPrivate() ? "noisy" : "continued");
    }
    fill("rounds", 20, USUAL);
    fill("data.held-out-share", 0.2, USUAL);
    fill("local.batch-size", 64, USUAL);
    if (!isSized(job)) {
      fill("local.steps", 20, USUAL);
    }
    if (!JobKeys.has(job, "local.learning-rate")) {
      double rate =
          job.at("/local/optimizer").asText().equals("sgd") ? 0.5 : isLinear(job) ? 0.05 : 0.005;
      String why = USUAL + " with this model and optimizer";
      fill("local.learning-rate", rate, why);
      fill("local.final-learning-rate", rate / 10, why);
    }
    if (JobKeys.canKeepBest(job)) {
      fill("keep", "best", USUAL);
    }
  }

  private void fill(String key, Object value, String why) {
    if (JobKeys.fill(job, key, value)) {
      reasons.put(key, why);
    }
  }
}
