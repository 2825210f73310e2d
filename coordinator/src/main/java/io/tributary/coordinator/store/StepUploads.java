package io.tributary.coordinator.store;

import io.tributary.common.algorithm.FoldCounts;
import io.tributary.common.algorithm.FoldInput;
import io.tributary.common.algorithm.ModelAggregator;
import io.tributary.common.algorithm.ServerStep;
import io.tributary.common.masks.MaskedSum;
import io.tributary.common.program.Payload;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.RoundStep;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Digest;
import io.tributary.coordinator.job.JobMasks;
import io.tributary.coordinator.job.RoundPlans;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The uploads of one step as its program reads them, in the job and in its replay. */
@NullMarked
abstract class StepUploads implements RoundProgram.Uploads {
  private final Ledger ledger;
  private final JobRow job;
  private final RoundStep step;
  private final Digest base;
  private final List<FoldInput> inputs;

  /** How the uploads have counted, once the program has read them. */
  FoldCounts counts = new FoldCounts(1, Map.of());

  StepUploads(Ledger ledger, JobRow job, RoundStep step, Digest base, List<FoldInput> inputs) {
    this.ledger = ledger;
    this.job = job;
    this.step = step;
    this.base = base;
    this.inputs = inputs;
  }

  @Override
  public List<String> sites() {
    return RoundPlans.sitesOf(ledger, job, step.sequence()).stream()
        .map(SiteName::value)
        .sorted()
        .toList();
  }

  @Override
  public Optional<MaskedSum> total() {
    return RoundPlans.lacksASite(ledger, job, step, inputs.size())
        ? Optional.empty()
        : Optional.of(opened());
  }

  /** Aggregates the updates by the job's own rule. */
  FoldCounts fold(ModelAggregator aggregator, Path from, Path to, ServerStep server)
      throws IOException {
    if (step.summed().isEmpty()) {
      return aggregator.fold(from, inputs, to, server);
    }
    aggregator.apply(from, opened(), to, server);
    return counts;
  }

  private MaskedSum opened() {
    MaskedSum sum = JobMasks.sum(ledger, job, step, base, inputs);
    // A site has weighed its noisy sums itself, so they count with all the records that it claims.
    counts =
        step.payload() == Payload.NOISY_HEAD_SUMS || step.payload() == Payload.NOISY_GRADIENTS
            ? new FoldCounts(job.spec().update().maxWeight(), sum.counts().factors())
            : sum.counts();
    return sum;
  }
}
