package io.tributary.coordinator.store;

import io.tributary.common.algorithm.AggregationRefusedException;
import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.SumFormat;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.masks.MaskedSum;
import io.tributary.common.masks.SummedValues;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.FloatFile;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.UploadRow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Makes the next state of an analysis from a round's sums, for the job and for its replay. */
final class AnalysisStep {
  private AnalysisStep() {}

  /** Writes the state after a round, and returns its {@link FloatFile#checksum}. */
  static long write(Ledger ledger, JobRow job, int round, Path base, MaskedSum sum, Path next)
      throws IOException {
    AnalysisPlan plan = SummedValues.plan(job.spec());
    List<String> sites =
        ledger.uploads(job.runId(), round).stream()
            .filter(
                row ->
                    row.state() == UploadRow.State.COMMITTED
                        || row.state() == UploadRow.State.FOLDED)
            .map(row -> row.site().value())
            .distinct()
            .sorted()
            .toList();
    AnalysisState before = round == 1 ? AnalysisState.first(plan, sites) : AnalysisState.read(base);
    if (sites.size() != plan.sites() || !sites.equals(before.header().sites())) {
      throw new AggregationRefusedException(
          "the sums are of %s, not of the analysis's %s sites".formatted(sites, plan.sites()));
    }
    float[] weights = before.after(new SumFormat(plan.sites()).join(sum.sums())).weights();
    ModelDirectory.write(next, weights);
    return FloatFile.checksum(0, weights, 0, weights.length);
  }
}
