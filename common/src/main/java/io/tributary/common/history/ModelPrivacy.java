package io.tributary.common.history;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.tributary.common.job.DraftedSettings;
import io.tributary.common.privacy.Accountant;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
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
   * Adds up the jobs. Jobs at different sites add up too, because they may hold the same person.
   */
  private static ModelPrivacy composed(Origin origin, List<TrainingJob> jobs) {
    List<DpSgd> counted = new ArrayList<>();
    Set<String> settings = new LinkedHashSet<>();
    DpSgd before = null;
    boolean restored = false;
    for (TrainingJob job : jobs) {
      DpSgd promise = Objects.requireNonNull(job.dpSgd());
      if (before == null || !before.covers(job.run(), promise)) {
        counted.add(promise);
      } else {
        restored = true;
      }
      settings.addAll(promise.dataSettings());
      before = promise;
    }
    BigDecimal epsilon = epsilonOf(counted);
    BigDecimal delta = sum(counted, DpSgd::delta);
    String statement =
        "private: "
            + DpSgd.text(epsilon.doubleValue(), delta.doubleValue())
            + " for each record"
            + (jobs.size() > 1 ? ", over its " + jobs.size() + " jobs together." : ".")
            + trust(counted, epsilon)
            + unit(jobs)
            + (restored
                ? " The job after a restore adds nothing, because it used what the stopped job had left. That holds if each site still had as many records."
                : "")
            + (origin.kind() == Origin.Kind.OUTSIDE
                ? " Epsilon does not cover the initial weights, which came from outside."
                : "")
            + DraftedSettings.caveat(settings).map(caveat -> " " + caveat).orElse("");
    return new ModelPrivacy(Status.PRIVATE, epsilon.doubleValue(), delta.doubleValue(), statement);
  }

  /** Jobs whose Rényi costs are known cost less together than the sum of their epsilons. */
  private static BigDecimal epsilonOf(List<DpSgd> jobs) {
    BigDecimal added = sum(jobs, DpSgd::epsilon);
    List<DpSgd> known =
        jobs.stream()
            .filter(job -> job.renyiCosts() != null && job.interruption() == null)
            .toList();
    if (known.size() < 2) {
      return added;
    }
    double together =
        Accountant.epsilon(
            order ->
                known.stream()
                    .mapToDouble(job ->
                        Objects.requireNonNull(job.renyiCosts())
                            .get(Accountant.ORDERS.indexOf(order)))
                    .sum(),
            sum(known, DpSgd::delta).doubleValue());
    return added.min(
        added
            .subtract(sum(known, DpSgd::epsilon))
            .add(
                BigDecimal.valueOf(Math.min(together, added.doubleValue()))
                    .setScale(2, RoundingMode.CEILING)));
  }

  private static BigDecimal sum(List<DpSgd> jobs, Function<DpSgd, Double> part) {
    return jobs.stream()
        .map(part)
        .map(BigDecimal::valueOf)
        .reduce(BigDecimal.ZERO, BigDecimal::add);
  }

  private static String trust(List<DpSgd> jobs, BigDecimal withoutTrust) {
    return jobs.stream().allMatch(job -> job.epsilonWithTrust() == null)
        ? ""
        : " That needs no trust. With trust in secure aggregation and in the sites that shared their noise, epsilon is %s."
            .formatted(
                withoutTrust
                    .min(
                        sum(
                            jobs,
                            job ->
                                Objects.requireNonNullElse(job.epsilonWithTrust(), job.epsilon())))
                    .doubleValue());
  }

  private static String unit(List<TrainingJob> jobs) {
    List<Optional<Boolean>> persons =
        jobs.stream().map(job -> Optional.ofNullable(job.dpSgd()).map(DpSgd::persons)).toList();
    if (persons.contains(Optional.of(false))) {
      return " At some or all sites a record is one row, text or image, so a person with several is protected less.";
    } else if (jobs.get(jobs.size() - 1).sites() == null) {
      return ""; // a history from the settings alone has not asked
    }
    return persons.contains(Optional.<Boolean>empty())
        ? " It is not known whether a record is a person or a row."
        : " A record is a person.";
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
