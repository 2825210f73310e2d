package io.tributary.simulation.virtual;

import io.tributary.client.data.SiteData;
import io.tributary.client.data.TextDataset;
import io.tributary.client.data.TextDatasets;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.internal.data.Datasets;
import io.tributary.common.base.StatedJob;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.finetune.MemoryNeed;
import io.tributary.training.jobs.JobOutline;
import io.tributary.training.pretrained.Checkpoint;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Lengthens the context of a {@code model.from} job that states none, until the texts of a
 * simulation fit.
 */
@NullMarked
public final class FittedContext {

  /** Attention's cost grows with the square of the length, so a job must ask for more. */
  private static final int MAX_TOKENS = 4096;

  /** Only so many of the texts with the most characters are tokenized. */
  private static final int MEASURED = 200;

  private FittedContext() {}

  /**
   * Whether the data may choose. It never does under DP-SGD: the length would tell of its longest
   * record.
   */
  public static boolean applies(JobSpec job, StatedJob stated) {
    return !job.protectsRecords()
        && job.model().initialWeights() == null
        && stated.states("model.from")
        && !stated.states("model.context-length");
  }

  /**
   * The job with its context. A run that has begun in {@code out} keeps its own, whatever memory
   * there is now.
   */
  static JobSpec of(
      JobSpec job, TextRecords texts, int workers, Path out, Consumer<String> warnings)
      throws IOException {
    int length =
        OutDirectory.contextLength(out).orElseGet(() -> length(lengthened(job, texts, workers)));
    if (length <= length(job)) {
      return job;
    }
    warnings.accept(
        "some texts are longer than the default of %d tokens, so this run has model.context-length: %d. State that in the job before real sites run it"
            .formatted(length(job), length));
    return withLength(job, length);
  }

  /**
   * Doubles the context while texts are cut off, the model has more positions, and so many workers
   * have memory.
   */
  private static JobSpec lengthened(JobSpec job, TextRecords texts, int workers) {
    int max = Math.min(MAX_TOKENS, positions(job.model().base()));
    if (length(job) >= max) {
      return job;
    }
    SiteData longest = longest(TextDatasets.concat(texts.parts().values()));
    JobSpec fitted = job;
    while (length(fitted) < max && cuts(fitted, longest)) {
      JobSpec longer = withLength(job, Math.min(max, 2 * length(fitted)));
      MemoryNeed need = JobOutline.of((TransformerConfig) longer.modelConfig()).toTrain();
      if (need.objection().isPresent() || need.enginesThatFit() < workers) {
        break;
      }
      fitted = longer;
    }
    return fitted;
  }

  private static int length(JobSpec job) {
    return job.model().textConfig().contextLength();
  }

  private static JobSpec withLength(JobSpec job, int length) {
    return Kinds.with(job, "model", Kinds.with(job.model(), "context-length", length));
  }

  private static boolean cuts(JobSpec job, SiteData texts) {
    try {
      return Datasets.of(job, texts).fit().truncated() > 0;
    } catch (TaskRefusedException toldByTheSimulation) {
      return false;
    }
  }

  private static SiteData longest(TextDataset all) {
    int[] lengths =
        IntStream.range(0, all.textCount()).map(i -> all.annotated(i).text().length()).toArray();
    int[] chosen =
        IntStream.range(0, lengths.length)
            .boxed()
            .sorted(Comparator.comparingInt(i -> -lengths[i]))
            .limit(MEASURED)
            .mapToInt(i -> i)
            .sorted()
            .toArray();
    return SiteData.of(TextDatasets.select(all, chosen));
  }

  private static int positions(BaseModel base) {
    if (base.architecture() != null) {
      return base.architecture().positions();
    }
    try (Checkpoint checkpoint = Checkpoint.of(base)) {
      return checkpoint.positions();
    }
  }
}
