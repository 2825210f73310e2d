package io.tributary.common.masks;

import io.tributary.common.algorithm.FoldInput;
import io.tributary.common.algorithm.MaskFormat;
import io.tributary.common.analysis.AnalysisFormat;
import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.SumFormat;
import io.tributary.common.analysis.methods.Analyses;
import io.tributary.common.config.Kinds;
import io.tributary.common.exchange.Exchanges;
import io.tributary.common.exchange.Stage;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ExternalConfig;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The whole numbers that each site uploads in a round of a masked job or of an analysis: their
 * format, and how many.
 */
public record SummedValues(MaskFormat format, int count) {
  /** Those of a round or an exchange. */
  public static SummedValues of(JobSpec job, Stage stage) {
    if (stage.isExchange()) {
      return new SummedValues(
          Exchanges.format(job).masks(), Exchanges.values(job, stage.isCensus()));
    }
    if (job.analysis() == null) {
      return new SummedValues(job.maskFormat(), job.updateLayout().trainableCount());
    }
    SumFormat words = new SumFormat(job.round().cohort());
    return new SummedValues(
        words.masks(), words.values(Analyses.of(plan(job)).words(stage.round())));
  }

  /** Whether a job's uploads are such numbers. */
  public static boolean areSentIn(JobSpec job) {
    return job.masksUpdates() || job.analysis() != null;
  }

  /** The same for an upload whose length is that which its round asks for. */
  public static boolean areSentIn(JobSpec job, long uploadBytes) {
    return areSentIn(job) || (Exchanges.areIn(job) && uploadBytes != job.updateBytes());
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
    if (job.analysis() == null) {
      return job;
    }
    Map<String, Object> stated = Kinds.parameters(job);
    stated.keySet().removeAll(Set.of("model", "rounds"));
    return Kinds.create(JobSpec.class, stated);
  }

  /** A job in format 3 as sites without that format can run it; empty for any other job. */
  public static Optional<JobSpec> forOlderSites(JobSpec job) {
    if (job.analysis() == null || !plan(job).has(AnalysisFormat.V3)) {
      return Optional.empty();
    }
    ExternalConfig older =
        Kinds.with(job.model().external(), "program", AnalysisFormat.V2.program());
    return Optional.of(Kinds.with(job, "model", Kinds.with(job.model(), "external", older)));
  }

  /** Their length on the wire. */
  public long bytes() {
    return (long) count * MaskFormat.VALUE_BYTES;
  }

  /** Their sum over these uploads; the masks are null where there are none. */
  public MaskedSum sum(MaskedRound masks, List<FoldInput> uploads) {
    return new MaskedSum(masks, format, count, uploads);
  }
}
