package io.tributary.coordinator.job;

import io.tributary.common.program.HeadState;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.RoundStep;
import io.tributary.common.program.SummedScores;
import io.tributary.common.wire.Manifest;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.Optional;

/**
 * A published model: immutable, so a site may fetch it while the next is being made.
 *
 * @param round of the ledger, which counts the exchanges of a solved head too
 * @param digest SHA-256 of the weights, in hex
 * @param weights little-endian floats in layout order
 * @param manifest of what sites are offered
 * @param offered the weights, or a file in which the vector of an algorithm follows them
 * @param ending of a program that needs no further round
 * @param next what sites do with it
 * @param solve that has ended with it
 * @param untrained the head's outputs of which the sums show no record, if they tell
 * @param scores of this model, if the sums hold its validation
 */
public record ModelReference(
    int round,
    String digest,
    Path weights,
    Manifest manifest,
    Path offered,
    Optional<RoundProgram.Ending> ending,
    RoundStep next,
    Optional<HeadState.Solve> solve,
    Optional<BitSet> untrained,
    Optional<SummedScores> scores) {
  /** Whether it is the result of a round or of a solve, and not a step on the way. */
  boolean isResult() {
    return (!next.isExchange() && next.roundsDone() > 0) || solve.isPresent();
  }
}
