package io.tributary.common.program;

import io.tributary.common.head.LastLayer;
import io.tributary.common.head.NoisyQuery;
import io.tributary.common.head.Standardization;
import io.tributary.common.job.JobSpec;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.v1.JobStage;
import io.tributary.common.wire.v1.TaskOffer;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;

/**
 * What sites do in one round of the ledger.
 *
 * @param round of the job; 0 while the head is solved before the first
 * @param exchange of the current solve, from 1; 0 for training, and for the count of a {@link
 *     CountingProgram}
 * @param standardization of the vectors in a noisy or continued exchange; else empty
 * @param offsets of the logits, under a continued head; else empty
 */
public record Stage(
    Kind kind,
    int round,
    int exchange,
    List<Float> standardization,
    List<Float> offsets,
    Pool pool,
    Retreat retreat) {

  /**
   * What sites are told if the least cell applies to their totals.
   *
   * @param seed stands for the sites of the solve.
   * @param enough for each cell that has been counted, whether it has enough persons
   */
  public record Pool(long seed, List<Boolean> enough) {
    static final Pool NONE = new Pool(0, List.of());
  }

  public Stage(Kind kind, int round, int exchange) {
    this(kind, round, exchange, List.of(), List.of(), Pool.NONE);
  }

  public Stage(
      Kind kind,
      int round,
      int exchange,
      List<Float> standardization,
      List<Float> offsets,
      Pool pool) {
    this(kind, round, exchange, standardization, offsets, pool, Retreat.NONE);
  }

  /** The kinds of work. */
  public enum Kind {
    /** What every job without a solved head does. */
    TRAINING,
    /** Training with a frozen head. */
    TUNING,
    CENSUS,
    GRADIENT,
    CENTRE,
    SCALE,
    BIAS,
    UNBIASED_GRADIENT,
    SPREAD,
    /** This and the following are only for a least cell that applies to the totals. */
    ROLL_CALL,
    CLASSES,
    CELLS,
    SCORES
  }

  public static Stage training(int round) {
    return new Stage(Kind.TRAINING, round, 0);
  }

  public boolean isExchange() {
    return kind != Kind.TRAINING && kind != Kind.TUNING;
  }

  /** Returns what a noisy exchange asks. */
  public NoisyQuery query() {
    return NoisyQuery.valueOf(kind.name());
  }

  public Stage asking(NoisyQuery query, List<Float> centreAndScale) {
    return new Stage(
        Kind.valueOf(query.name()), round, exchange, centreAndScale, offsets, Pool.NONE, retreat);
  }

  /** Returns it with the news of which classes have enough persons. */
  Stage told(List<Boolean> enough) {
    return new Stage(kind, round, exchange, standardization, offsets, new Pool(0, enough), retreat);
  }

  /** Returns the classes, or the cells, that have too few persons at all sites together. */
  public BitSet leftOut() {
    BitSet small = new BitSet();
    for (int i = 0; i < pool.enough().size(); i++) {
      small.set(i, !pool.enough().get(i));
    }
    return small;
  }

  public Stage withOffsets(List<Float> others, Standardization along) {
    return others.isEmpty()
        ? this
        : new Stage(kind, round, exchange, along.values(), others, pool, retreat);
  }

  /** Returns the parameters with which a site computes its sums, or trains its adapters. */
  public float[] shifted(JobSpec job, float[] parameters) {
    if (offsets.isEmpty()) {
      return parameters;
    }
    LastLayer layer = Exchanges.layer(job);
    return layer.with(
        parameters,
        Standardization.of(layer.shape(), standardization)
            .shifted(layer.read(parameters), offsets));
  }

  public Optional<String> objectionToOffsets(JobSpec job) {
    return offsets.isEmpty()
            || (offsets.size() == Exchanges.layer(job).shape().outputs()
                && kind != Kind.TRAINING
                && hasStandardization(job))
        ? Optional.empty()
        : Optional.of("the task's logit offsets do not fit the job's head");
  }

  public boolean hasStandardization(JobSpec job) {
    return standardization.size()
        == Standardization.length(Exchanges.layer(job).shape(), Exchanges.noisyVersion(job));
  }

  public boolean isCensus() {
    return kind == Kind.CENSUS;
  }

  /** Reads an offer's stage. */
  public static Stage of(TaskOffer offer) {
    return offer.hasStage() ? of(offer.getStage()) : training(offer.getKey().getRound());
  }

  public static Stage of(JobStage stage) {
    Kind kind =
        switch (stage.getKind()) {
          case KIND_TRAINING -> Kind.TRAINING;
          case KIND_TUNING -> Kind.TUNING;
          case KIND_CENSUS -> Kind.CENSUS;
          case KIND_GRADIENT -> Kind.GRADIENT;
          case KIND_CENTRE -> Kind.CENTRE;
          case KIND_SCALE -> Kind.SCALE;
          case KIND_BIAS -> Kind.BIAS;
          case KIND_UNBIASED_GRADIENT -> Kind.UNBIASED_GRADIENT;
          case KIND_SPREAD -> Kind.SPREAD;
          case KIND_ROLL_CALL -> Kind.ROLL_CALL;
          case KIND_CLASSES -> Kind.CLASSES;
          case KIND_CELLS -> Kind.CELLS;
          case KIND_SCORES -> Kind.SCORES;
          case KIND_UNSPECIFIED, UNRECOGNIZED ->
              throw new ProtocolException("the stage of a task is unknown");
        };
    return new Stage(
        kind,
        stage.getRound(),
        stage.getExchange(),
        stage.getStandardizationList(),
        stage.getLogitOffsetsList(),
        new Pool(stage.getSampleSeed(), stage.getEnoughList()),
        new Retreat(stage.getRetreats(), stage.getLastRetreat()));
  }

  public JobStage toProto() {
    return JobStage.newBuilder()
        .setKind(JobStage.Kind.valueOf("KIND_" + kind.name()))
        .setRound(round)
        .setExchange(exchange)
        .addAllStandardization(standardization)
        .addAllLogitOffsets(offsets)
        .setSampleSeed(pool.seed())
        .addAllEnough(pool.enough())
        .setRetreats(retreat.count())
        .setLastRetreat(retreat.round())
        .build();
  }

  /** Sites find their stored answers by this text, so it must not change. */
  @Override
  public String toString() {
    return "Stage[kind=%s, round=%s, exchange=%s, standardization=%s, offsets=%s]"
        .formatted(kind, round, exchange, standardization, offsets);
  }
}
