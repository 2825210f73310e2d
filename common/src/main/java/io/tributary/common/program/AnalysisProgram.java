package io.tributary.common.program;

import io.tributary.common.algorithm.AggregationRefusedException;
import io.tributary.common.analysis.AnalysisFormat;
import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.SumFormat;
import io.tributary.common.analysis.methods.Analyses;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.masks.SummedValues;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.FloatFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * An exact analysis. Its state takes the place of a model, and each round adds the sites' sums.
 *
 * @param screened false only to replay a round of a release that withheld less
 */
public record AnalysisProgram(JobSpec job, boolean screened) implements RoundProgram {
  @Override
  public boolean has(Trait trait) {
    return false;
  }

  @Override
  public boolean sends(Payload payload) {
    return payload == Payload.ANALYSIS_SUMS;
  }

  @Override
  public List<Release> releases() {
    return List.of(new Release(Payload.ANALYSIS_SUMS, job.rounds(), job.sizes().updateBytes()));
  }

  @Override
  public Evaluation evaluation() {
    return Evaluation.ROLL_CALL;
  }

  @Override
  public RoundStep step(int sequence, Stage stage) {
    SumFormat format = new SumFormat(maxSites());
    int words = sequence > job.rounds() ? 0 : Analyses.of(plan(job)).words(sequence);
    SummedValues values = new SummedValues(format.masks(), format.values(words));
    return RoundStep.ofSums(
        sequence, stage, Payload.ANALYSIS_SUMS, values, new RoundStep.RollCall());
  }

  @Override
  public Position after(int sequence, Checkpoint checkpoint) throws IOException {
    Optional<AnalysisState.Header> header =
        sequence == 0
            ? Optional.empty()
            : Optional.of(AnalysisState.read(checkpoint.model()).header());
    return new Position(
        step(sequence + 1, Stage.training(sequence + 1)),
        Optional.empty(),
        header.filter(AnalysisState.Header::ended).map(last -> new Ending(last.failure())));
  }

  @Override
  public Written advance(RoundStep step, Checkpoint from, Uploads uploads, Path model, Path state)
      throws IOException {
    List<String> sites = uploads.sites();
    AnalysisState before =
        step.sequence() == 1
            ? AnalysisState.first(plan(job), sites)
            : AnalysisState.read(from.model());
    if (sites.size() != maxSites() || !sites.equals(before.header().sites())) {
      throw new AggregationRefusedException(
          "the sums are of %s, not of the analysis's %s sites".formatted(sites, maxSites()));
    }
    float[] weights =
        before
            .after(new SumFormat(maxSites()).join(uploads.total().orElseThrow().sums()), screened)
            .weights();
    ModelDirectory.write(model, weights);
    return new Written(FloatFile.checksum(0, weights, 0, weights.length), 0);
  }

  /** The plan of a job with an analysis. */
  public static AnalysisPlan plan(JobSpec job) {
    return AnalysisPlan.of(
        job.analysis(),
        job.round().cohort(),
        job.masksUpdates(),
        job.seed(),
        AnalysisFormat.of(job.analysis(), job.model().external()));
  }

  /** A job as a new run gets it: the clone of an old analysis must not inherit its format. */
  public static JobSpec inNewestFormat(JobSpec job) {
    if (!job.method().isAnalysis()) {
      return job;
    }
    Map<String, Object> stated = Kinds.parameters(job);
    stated.keySet().removeAll(Set.of("model", "rounds"));
    return Kinds.create(JobSpec.class, stated);
  }
}
