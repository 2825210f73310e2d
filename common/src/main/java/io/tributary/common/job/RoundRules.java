package io.tributary.common.job;

import io.tributary.common.algorithm.Aggregator;
import io.tributary.common.config.Checks;
import io.tributary.common.time.Timeout;
import java.math.BigDecimal;
import java.math.RoundingMode;

/**
 * Who takes part in a round and how long it waits.
 *
 * <p>A default deadline or wait gives way to a slow or absent site that the round needs, and a
 * stated one does not. To tell them apart, a file and the {@link Builder} give a stated time that
 * equals a default one more millisecond, which the coordinator takes off again. The constructors
 * add nothing.
 *
 * @param cohort updates wanted a round
 * @param overSelection factor by which more sites are asked than wanted; default 1
 * @param quorum updates that must be there for a round to count; default: the cohort
 * @param deadlineMillis of the training phase; default 10 minutes
 * @param rejoinGraceMillis how long a selected site may be away before the round stops waiting for
 *     it; default 30 seconds
 * @param evaluationDeadlineMillis of the evaluation phase; default 2 minutes
 * @param startWaitMillis how long a round waits for enough sites before the job fails; default 10
 *     minutes
 * @param maxAttempts attempts at one round before the job fails; default 3
 * @param stallMillis how long a task may make no progress before it is given up and another site is
 *     asked; default ten times the longest pause that the site has shown, at least a minute
 * @param evaluationQuorum share of the asked sites that must answer for a held-out loss to count;
 *     default a half
 * @param openingMillis how long a masked round waits for its members before the job is paused;
 *     default an hour
 */
public record RoundRules(
    Integer cohort,
    Double overSelection,
    Integer quorum,
    Long deadlineMillis,
    Long rejoinGraceMillis,
    Long evaluationDeadlineMillis,
    Long startWaitMillis,
    Integer maxAttempts,
    Long stallMillis,
    Double evaluationQuorum,
    Long openingMillis) {

  /** Most sites in one cohort. */
  public static final int MAX_COHORT = Aggregator.MAX_UPDATES;

  /** Longest wait of any kind: thirty days. */
  public static final long MAX_WAIT_MILLIS = 30L * 24 * 60 * 60 * 1000;

  private static final double EVALUATION_QUORUM = 0.5;

  /** Fills defaults and checks every value and the values together. */
  public RoundRules {
    Checks.required("round.cohort", cohort);
    Checks.range("round.cohort", cohort, 1, MAX_COHORT);
    overSelection = overSelection == null ? 1.0 : overSelection;
    Checks.range("round.over-selection", overSelection, 1, 100);
    quorum = quorum == null ? cohort : quorum;
    if (quorum > cohort) {
      throw new IllegalArgumentException(
          "round.quorum is %s but round.cohort is %s: lower round.quorum or raise round.cohort"
              .formatted(quorum, cohort));
    }
    Checks.range("round.quorum", quorum, 1, MAX_COHORT);
    deadlineMillis = Timeout.DEADLINE.orDefault(deadlineMillis);
    Checks.range("round.deadline-millis", deadlineMillis, 1, MAX_WAIT_MILLIS);
    rejoinGraceMillis = rejoinGraceMillis == null ? 30_000L : rejoinGraceMillis;
    Checks.range("round.rejoin-grace-millis", rejoinGraceMillis, 0, MAX_WAIT_MILLIS);
    evaluationDeadlineMillis = Timeout.EVALUATION_DEADLINE.orDefault(evaluationDeadlineMillis);
    Checks.range("round.evaluation-deadline-millis", evaluationDeadlineMillis, 1, MAX_WAIT_MILLIS);
    startWaitMillis = Timeout.START_WAIT.orDefault(startWaitMillis);
    Checks.range("round.start-wait-millis", startWaitMillis, 1, MAX_WAIT_MILLIS);
    maxAttempts = maxAttempts == null ? 3 : maxAttempts;
    Checks.range("round.max-attempts", maxAttempts, 1, 1000);
    if (openingMillis != null) {
      Checks.range("round.opening-millis", openingMillis, 1, MAX_WAIT_MILLIS);
    }
    if (stallMillis != null) {
      Checks.range("round.stall-millis", stallMillis, 1, MAX_WAIT_MILLIS);
    }
    if (evaluationQuorum != null) {
      Checks.range("round.evaluation-quorum", evaluationQuorum, 0.01, 1);
    }
  }

  /**
   * Rules with the defaults of the last three: they are absent then from the job's canonical form.
   */
  public RoundRules(
      Integer cohort,
      Double overSelection,
      Integer quorum,
      Long deadlineMillis,
      Long rejoinGraceMillis,
      Long evaluationDeadlineMillis,
      Long startWaitMillis,
      Integer maxAttempts) {
    this(
        cohort,
        overSelection,
        quorum,
        deadlineMillis,
        rejoinGraceMillis,
        evaluationDeadlineMillis,
        startWaitMillis,
        maxAttempts,
        null,
        null,
        null);
  }

  /** The same waits for another cohort and quorum. */
  public RoundRules withCohort(int otherCohort, int otherQuorum) {
    return new RoundRules(
        otherCohort,
        overSelection,
        otherQuorum,
        deadlineMillis,
        rejoinGraceMillis,
        evaluationDeadlineMillis,
        startWaitMillis,
        maxAttempts,
        stallMillis,
        evaluationQuorum,
        openingMillis);
  }

  /** The share of the asked sites that must answer for a held-out loss to count. */
  public double evaluationShare() {
    return evaluationQuorum == null ? EVALUATION_QUORUM : evaluationQuorum;
  }

  /** How many sites are asked: ⌈cohort · overSelection⌉. */
  public int selectedSites() {
    // Exact decimal arithmetic: 10 · 1.1 is 11, not the 12 that doubles give.
    return BigDecimal.valueOf(overSelection)
        .multiply(BigDecimal.valueOf(cohort))
        .setScale(0, RoundingMode.CEILING)
        .intValueExact();
  }

  /** How long a masked round waits for its members. */
  public long longestOpeningMillis() {
    return openingMillis == null ? 3_600_000 : openingMillis;
  }

  /** Returns a builder, whose callers need no change when this record gets another component. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Sets the components of {@link RoundRules} by name. A key that is not set gets the default that
   * it has in a file.
   */
  public static final class Builder {
    private Integer cohort;
    private Double overSelection;
    private Integer quorum;
    private Long deadlineMillis;
    private Long rejoinGraceMillis;
    private Long evaluationDeadlineMillis;
    private Long startWaitMillis;
    private Integer maxAttempts;
    private Long stallMillis;
    private Double evaluationQuorum;
    private Long openingMillis;

    private Builder() {}

    public Builder cohort(Integer cohort) {
      this.cohort = cohort;
      return this;
    }

    public Builder overSelection(Double overSelection) {
      this.overSelection = overSelection;
      return this;
    }

    public Builder quorum(Integer quorum) {
      this.quorum = quorum;
      return this;
    }

    public Builder deadlineMillis(Long deadlineMillis) {
      this.deadlineMillis = deadlineMillis;
      return this;
    }

    public Builder rejoinGraceMillis(Long rejoinGraceMillis) {
      this.rejoinGraceMillis = rejoinGraceMillis;
      return this;
    }

    public Builder evaluationDeadlineMillis(Long evaluationDeadlineMillis) {
      this.evaluationDeadlineMillis = evaluationDeadlineMillis;
      return this;
    }

    public Builder startWaitMillis(Long startWaitMillis) {
      this.startWaitMillis = startWaitMillis;
      return this;
    }

    public Builder maxAttempts(Integer maxAttempts) {
      this.maxAttempts = maxAttempts;
      return this;
    }

    public Builder stallMillis(Long stallMillis) {
      this.stallMillis = stallMillis;
      return this;
    }

    public Builder evaluationQuorum(Double evaluationQuorum) {
      this.evaluationQuorum = evaluationQuorum;
      return this;
    }

    public Builder openingMillis(Long openingMillis) {
      this.openingMillis = openingMillis;
      return this;
    }

    /** Makes the record, with the checks of its constructor. */
    public RoundRules build() {
      return new RoundRules(
          cohort,
          overSelection,
          quorum,
          deadlineMillis,
          rejoinGraceMillis,
          evaluationDeadlineMillis,
          startWaitMillis,
          maxAttempts,
          stallMillis,
          evaluationQuorum,
          openingMillis);
    }
  }
}
