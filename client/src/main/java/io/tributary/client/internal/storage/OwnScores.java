package io.tributary.client.internal.storage;

import io.tributary.client.train.LocalEvaluation;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.Checks;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.Scores;
import io.tributary.common.job.internal.ScoreWords;
import io.tributary.common.scores.RightAnswers;
import io.tributary.common.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * How the latest checkpoints did on this site's validation data. Any of them may become the
 * finished model, which then gets its scores. The totals stay with the coordinator, because with
 * two sites they would tell each the other's.
 */
@NullMarked
public final class OwnScores {
  private static final String FILE = "own-scores.json";
  private static final int FORMAT = 1;
  private static final int MAX_CHECKPOINTS = 1_024;

  /**
   * One checkpoint's.
   *
   * @param examples over which the loss is a mean; of a language model, tokens
   * @param summary its other scores in words; null if it has none
   */
  public record Entry(int format, double loss, long examples, @Nullable String summary) {
    public Entry {
      Checks.range("format", format, FORMAT, FORMAT);
    }
  }

  private final Map<String, Entry> byCheckpoint = new LinkedHashMap<>();

  /** Two jobs may pass through the same weights, and validate on other records. */
  private static String key(String run, String digest) {
    return run + "/" + digest;
  }

  /** Notes an evaluation of the weights that have this digest. */
  public synchronized void note(String run, String digest, JobSpec job, LocalEvaluation scored) {
    long examples = scored.exampleCount();
    byCheckpoint.put(
        key(run, digest),
        new Entry(FORMAT, scored.lossTotal() / (double) examples, examples, summary(job, scored)));
    if (byCheckpoint.size() > MAX_CHECKPOINTS) {
      byCheckpoint.remove(byCheckpoint.keySet().iterator().next());
    }
  }

  private static @Nullable String summary(JobSpec job, LocalEvaluation scored) {
    RightAnswers answers = scored.rightAnswers();
    if (answers != null) {
      return answers.right() + " of " + answers.total() + " answers are exactly right";
    }
    // The scores of several labels depend on a threshold, which is fitted later.
    Scores scores =
        job.objective() == Objective.MULTI_LABEL
            ? null
            : scored.answers().scores(job, scored.exampleCount());
    return scores == null ? null : ScoreWords.sentence(job, scores);
  }

  /** Does nothing if this process has not evaluated that checkpoint. */
  synchronized void writeBeside(Path model, String run, String digest) throws IOException {
    Entry entry = byCheckpoint.get(key(run, digest));
    if (entry != null) {
      DurableFiles.writeOwnerOnly(model.resolve(FILE), ConfigReader.toCanonicalJson(entry));
    }
  }

  /** Reads those of a finished model. */
  public static Optional<Entry> beside(Path model) throws IOException {
    Path file = model.resolve(FILE);
    return Files.exists(file)
        ? Optional.of(
            ConfigReader.readJson(
                BoundedFile.read(file, ConfigReader.MAX_CONFIG_BYTES),
                Entry.class,
                file.toString()))
        : Optional.empty();
  }
}
