package io.tributary.coordinator.job;

import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.exchange.HeadState;
import io.tributary.common.exchange.Stage;
import io.tributary.common.wire.Manifest;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A published model: immutable, so a site may fetch it while the next is being made.
 *
 * @param round of the ledger, which counts the exchanges of a solved head too
 * @param digest SHA-256 of the weights, in hex
 * @param weights little-endian floats in layout order
 * @param manifest of what sites are offered
 * @param offered the weights, or a file in which the vector of an algorithm follows them
 * @param analysis where an analysis stands, from round 1 on
 * @param next what sites do with it
 * @param solve that has ended with it
 */
public record ModelReference(
    int round,
    String digest,
    Path weights,
    Manifest manifest,
    Path offered,
    Optional<AnalysisState.Header> analysis,
    Stage next,
    Optional<HeadState.Solve> solve) {
  /** Whether it is the result of a round or of a solve, and not a step on the way. */
  boolean isResult() {
    return !next.isExchange() || solve.isPresent();
  }
}
