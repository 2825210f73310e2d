package io.tributary.simulation.virtual;

import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.data.texts.TextDataset;
import io.tributary.client.data.texts.TextDatasets;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.data.Datasets;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.stated.StatedJob;
import io.tributary.training.finetune.MemoryNeed;
import io.tributary.training.jobs.JobOutline;
import io.tributary.training.pretrained.checkpoint.Checkpoint;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Finds the context in which the texts of a simulation fit, for a {@code model.from} job that
 * states none.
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
  static JobSpec of(JobSpec job, TextRecords texts, int workers, Path out) throws IOException {
    int length =
        OutDirectory.contextLength(out).orElseGet(() -> length(lengthened(job, texts, workers)));
    return length <= length(job) ? job : withLength(job, length);
  }

  /** Says what the texts need, in a run that takes the longer context or that keeps the default. */
  public static Optional<String> warning(JobSpec job, JobSpec longer, boolean taken) {
    String effect =
        taken
            ? "this run has model.context-length: %d. Set that in the job before real sites run it"
            : "they are cut or left out, here as at real sites. To read them, set model.context-length: %d";
    return longer.equals(job)
        ? Optional.empty()
        : Optional.of(
            "some texts are longer than the default of "
                + length(job)
                + " tokens, so "
                + effect.formatted(length(longer)));
  }

  /**
   * Doubles the context while texts are cut off, the model has more positions, and so many workers
   * have memory.
   */
  private static JobSpec lengthened(JobSpec job, TextRecords texts, int workers) {
    int max = Math.min(MAX_TOKENS, positions(job.model().base()));
    boolean runningText =
        job.model().textConfig().head().languageModel()
            && texts.parts().values().stream().noneMatch(part -> part.conversations().isPresent());
    if (length(job) >= max || runningText) {
      return job;
    }
    SiteData longest =
        SiteTexts.of(
            longest(
                TextDatasets.concat(
                    texts.parts().values().stream().map(FittedContext::longest).toList())));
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

  private static TextDataset longest(TextDataset all) {
    // Among equally long texts the first ones count.
    int[] chosen =
        IntStream.range(0, all.textCount())
            .mapToLong(i -> ((long) -all.annotated(i).text().length() << Integer.SIZE) | i)
            .sorted()
            .limit(MEASURED)
            .mapToInt(key -> (int) key)
            .sorted()
            .toArray();
    return TextDatasets.select(all, chosen);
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
