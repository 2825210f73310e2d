package io.tributary.common.history;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.tributary.common.job.internal.DraftedSettings;
import java.math.BigDecimal;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What may be said of a model's privacy. Every place that states a model's epsilon prints this.
 *
 * @param epsilon null unless the model is private
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record ModelPrivacy(
    Status status, @Nullable Double epsilon, @Nullable Double delta, String statement) {
  /** Whether an epsilon holds. */
  public enum Status {
    @JsonProperty("private")
    PRIVATE,
    @JsonProperty("not-private")
    NOT_PRIVATE,
    @JsonProperty("unknown")
    UNKNOWN
  }

  static ModelPrivacy of(Origin origin, List<TrainingJob> jobs) {
    List<String> plain = names(jobs, TrainingJob.Noise.NONE);
    List<String> noisy = names(jobs, TrainingJob.Noise.DP_SGD);
    String beyond =
        noisy.isEmpty() ? "" : " The epsilon of %s does not cover that.".formatted(listed(noisy));
    if (!plain.isEmpty()) {
      return new ModelPrivacy(
          Status.NOT_PRIVATE,
          null,
          null,
          "not private: Tributary added no noise in %s.%s".formatted(listed(plain), beyond));
    } else if (origin.kind() == Origin.Kind.CHANGED) {
      return unknown("another program has changed the weights." + beyond);
    } else if (origin.kind() == Origin.Kind.UNKNOWN || noisy.size() < jobs.size()) {
      return unknown("some of its training was not recorded, as by an earlier release." + beyond);
    } else if (jobs.isEmpty()) {
      return unknown("no job is known to have trained it.");
    }
    return composed(origin, jobs);
  }

  private static ModelPrivacy unknown(String why) {
    return new ModelPrivacy(Status.UNKNOWN, null, null, "unknown: " + why);
  }

  /**
   * Adds up epsilons and deltas. A tighter bound needs each site's noise, which only the site
   * knows. Jobs at different sites add up too, because they may hold the same person.
   */
  private static ModelPrivacy composed(Origin origin, List<TrainingJob> jobs) {
    BigDecimal epsilon = BigDecimal.ZERO;
    BigDecimal delta = BigDecimal.ZERO;
    Set<String> settings = new LinkedHashSet<>();
    DpSgd before = null;
    boolean restored = false;
    for (TrainingJob job : jobs) {
      DpSgd promise = Objects.requireNonNull(job.dpSgd());
      if (before == null || !before.covers(job.run(), promise)) {
        epsilon = epsilon.add(BigDecimal.valueOf(promise.epsilon()));
        delta = delta.add(BigDecimal.valueOf(promise.delta()));
      } else {
        restored = true;
      }
      settings.addAll(promise.dataSettings());
      before = promise;
    }
    String statement =
        "private: "
            + DpSgd.text(epsilon.doubleValue(), delta.doubleValue())
            + " for each record"
            + (jobs.size() > 1 ? ", over its " + jobs.size() + " jobs together." : ".")
            + (restored
                ? " The job after a restore adds nothing, because it used what the stopped job had left. That holds if each site still had as many records."
                : "")
            + (origin.kind() == Origin.Kind.OUTSIDE
                ? " Epsilon does not cover the initial weights, which came from outside."
                : "")
            + DraftedSettings.caveat(settings).map(caveat -> " " + caveat).orElse("");
    return new ModelPrivacy(Status.PRIVATE, epsilon.doubleValue(), delta.doubleValue(), statement);
  }

  private static List<String> names(List<TrainingJob> jobs, TrainingJob.Noise noise) {
    return jobs.stream().filter(job -> job.noise() == noise).map(TrainingJob::name).toList();
  }

  private static String listed(List<String> names) {
    return (names.size() == 1 ? "job " : "jobs ") + String.join(", ", names);
  }

  /** Returns the statement for a place where no heading says that it is about privacy. */
  public String line() {
    return (status == Status.UNKNOWN ? "privacy " : "") + statement;
  }
}
