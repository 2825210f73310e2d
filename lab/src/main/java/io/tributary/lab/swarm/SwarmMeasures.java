package io.tributary.lab.swarm;

import io.tributary.common.job.JobSpec;
import io.tributary.lab.limits.MachineLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Turns the times of a swarm's rounds into its result.
 *
 * @param job what was done
 * @param updateValues of an update
 * @param warmupRounds that came before
 * @param times of the rounds that count
 * @param roundSeconds of the same rounds, by the coordinator's records
 * @param peakResidentBytes of the coordinator
 * @param handshakesPerSecond at the start
 * @param receipts that were checked
 * @param modelsChecked that were recomputed
 * @param before the rounds
 * @param after the rounds
 */
record SwarmMeasures(
    JobSpec job,
    long updateValues,
    int warmupRounds,
    List<RoundTimes> times,
    List<Double> roundSeconds,
    long peakResidentBytes,
    double handshakesPerSecond,
    int receipts,
    int modelsChecked,
    MachineLimits before,
    MachineLimits after) {

  SwarmResult result() {
    int clients = job.round().cohort();
    long updateBytes = job.sizes().updateBytes();
    double roundMegabytes = clients * updateBytes / 1e6;
    List<Double> cpuSeconds = cpuSeconds();
    MachineLimits limits = before.smaller(after);
    double ingest =
        Median.of(times.stream().map(round -> roundMegabytes / round.ingestSeconds()).toList());
    return new SwarmResult(
        clients,
        updateValues,
        warmupRounds,
        times.size(),
        job.aggregation().name(),
        job.server().optimizer().name(),
        updateBytes,
        Median.of(roundSeconds),
        roundSeconds,
        ingest,
        times.stream().map(RoundTimes::ingestSeconds).toList(),
        roundMegabytes / Median.of(roundSeconds),
        Median.of(
            times.stream().map(round -> round.modelBytes / 1e6 / round.egressSeconds()).toList()),
        times.stream().map(RoundTimes::egressSeconds).toList(),
        Median.of(times.stream().map(RoundTimes::foldSeconds).toList()),
        1e3 * Median.of(cpuSeconds) / roundMegabytes,
        cpuSeconds,
        cpuSecondsPerGigabyte(round -> round.firstOffer, round -> round.lastReceipt),
        cpuSecondsPerGigabyte(round -> round.lastReceipt, round -> round.firstEvaluationOffer),
        cpuSecondsPerGigabyte(round -> round.firstEvaluationOffer, round -> round.lastEvaluation),
        peakResidentBytes,
        handshakesPerSecond,
        limits.tlsLoopbackMegabytesPerSecond(),
        limits.tlsSha256LoopbackMegabytesPerSecond(),
        limits.diskWriteFsyncMegabytesPerSecond(),
        limits.memoryMegabytesPerSecond(),
        ingest / limits.ingestLimit(),
        receipts,
        modelsChecked,
        before,
        after);
  }

  /** Of each round, what came after its last evaluation included. */
  private List<Double> cpuSeconds() {
    List<Double> seconds = new ArrayList<>();
    for (int i = 0; i < times.size(); i++) {
      RoundTimes.Moment end =
          i + 1 < times.size() ? times.get(i + 1).firstOffer : times.get(i).lastEvaluation;
      seconds.add(times.get(i).firstOffer.cpuSecondsUntil(end));
    }
    return seconds;
  }

  private double cpuSecondsPerGigabyte(
      Function<RoundTimes, RoundTimes.Moment> from, Function<RoundTimes, RoundTimes.Moment> to) {
    double roundGigabytes = job.round().cohort() * job.sizes().updateBytes() / 1e9;
    return Median.of(
        times.stream()
            .map(round -> from.apply(round).cpuSecondsUntil(to.apply(round)) / roundGigabytes)
            .toList());
  }
}
