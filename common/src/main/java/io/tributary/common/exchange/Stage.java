package io.tributary.common.exchange;

import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.v1.JobStage;
import io.tributary.common.wire.v1.TaskOffer;

/**
 * What sites do in one round of the ledger.
 *
 * @param round of the job; 0 while the head is solved before the first
 * @param exchange of the current solve, from 1; 0 for training
 */
public record Stage(Kind kind, int round, int exchange) {
  /** The kinds of work. */
  public enum Kind {
    /** What every job without a solved head does. */
    TRAINING,
    /** Training with a frozen head. */
    TUNING,
    CENSUS,
    GRADIENT
  }

  public static Stage training(int round) {
    return new Stage(Kind.TRAINING, round, 0);
  }

  public boolean isExchange() {
    return isCensus() || kind == Kind.GRADIENT;
  }

  public boolean isCensus() {
    return kind == Kind.CENSUS;
  }

  /** Reads an offer's stage. */
  public static Stage of(TaskOffer offer) {
    if (!offer.hasStage()) {
      return training(offer.getKey().getRound());
    }
    JobStage stage = offer.getStage();
    Kind kind =
        switch (stage.getKind()) {
          case KIND_TRAINING -> Kind.TRAINING;
          case KIND_TUNING -> Kind.TUNING;
          case KIND_CENSUS -> Kind.CENSUS;
          case KIND_GRADIENT -> Kind.GRADIENT;
          case KIND_UNSPECIFIED, UNRECOGNIZED ->
              throw new ProtocolException("the stage of a task is unknown");
        };
    return new Stage(kind, stage.getRound(), stage.getExchange());
  }

  public JobStage toProto() {
    return JobStage.newBuilder()
        .setKind(JobStage.Kind.valueOf("KIND_" + kind.name()))
        .setRound(round)
        .setExchange(exchange)
        .build();
  }
}
