package io.tributary.common.algorithm;

import com.fasterxml.jackson.annotation.JsonRootName;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import io.tributary.common.config.Kinds;
import java.util.List;
import java.util.Map;

/**
 * How the updates of a round become one: the job's {@code aggregation}, a rule with its parameters.
 * See {@code docs/reference/algorithms.md} for when to use which.
 *
 * <p>A parameter that its rule does not use is an error, so that no job seems to have a protection
 * that is not there.
 *
 * @param rule default {@link WeightedMean}
 */
@JsonRootName("aggregation")
@JsonSerialize(using = Kinds.Writer.class)
@JsonDeserialize(using = Kinds.Reader.class)
public record AggregationRules(Aggregator rule) {
  /** The weighted mean, within bounds that one lying site cannot get past. */
  public static final AggregationRules DEFAULT = new AggregationRules(null);

  /** The weighted mean without bounds on a site. */
  public static final AggregationRules UNBOUNDED = DEFAULT.unbounded();

  /**
   * Smallest cohort whose sites bound each other. The job decides, not how many updates came: else
   * a site that drops out would free a liar.
   */
  public static final int FEWEST_BOUNDED = 4;

  /** Fills the default. */
  public AggregationRules {
    rule = rule == null ? new WeightedMean(null, null) : rule;
  }

  /** Names of all built-in rules. */
  public static List<String> names() {
    return Custom.builtIn(Aggregator.class);
  }

  /**
   * The rule of that name.
   *
   * @param offered parameters by their keys; those that the rule does not have are not used
   * @throws IllegalArgumentException if there is no such rule, or a parameter does not fit
   */
  public static AggregationRules of(String name, Map<String, ?> offered) {
    return new AggregationRules(Kinds.make(Aggregator.class, name, offered));
  }

  /** The rule's name in a job. */
  public String name() {
    return rule.name();
  }

  /** The same rule without the bounds that hold one site against the others. */
  public AggregationRules unbounded() {
    return new AggregationRules(rule.unbounded());
  }

  /** The aggregator of all rounds with such a cohort, which says whether sites bound each other. */
  public Aggregator forCohort(int cohort) {
    return cohort < FEWEST_BOUNDED ? rule.unbounded() : rule;
  }
}
