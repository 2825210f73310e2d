package io.tributary.client.storage;

import io.tributary.client.train.LocalEvaluation;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.Checks;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.Scores;
import io.tributary.common.measures.Measure;
import io.tributary.common.measures.Measured;
import io.tributary.common.measures.ScoreWords;
import io.tributary.common.measures.Scored;
import io.tributary.common.scores.RightAnswers;
import io.tributary.common.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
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

  /** Format 1 has only the loss and the summary. */
  private static final int FORMAT = 2;

  private static final int MAX_CHECKPOINTS = 1_024;

  /**
   * One checkpoint's.
   *
   * @param examples over which the loss is a mean; of a language model, tokens
   * @param summary its other scores in words; null if it has none
   */
  public record Entry(
      int format,
      double loss,
      long examples,
      @Nullable String summary,
      @Nullable List<Score> scores) {
    public Entry {
      Checks.range("format", format, 1, FORMAT);
    }
  }

  /**
   * One score, of which the first is the main one.
   *
   * @param before that of the job's first model, if this process has evaluated it
   */
  public record Score(String name, Measured value, @Nullable Measured before) {}

  private final Map<String, Scored> firstByRun = new HashMap<>();
  private final Map<String, Entry> byCheckpoint = new LinkedHashMap<>();

  /** Two jobs may pass through the same weights, and validate on other records. */
  private static String key(String run, String digest) {
    return run + "/" + digest;
  }

  /** Notes an evaluation of the weights that have this digest. */
  public synchronized void note(
      String run, int round, String digest, JobSpec job, LocalEvaluation found) {
    long examples = found.exampleCount();
    double loss = found.lossTotal() / (double) examples;
    // The scores of several labels depend on a threshold, which is fitted later.
    Scores scores =
        job.objective() == Objective.MULTI_LABEL ? null : found.answers().scores(job, examples);
    Scored now = new Scored(examples, loss, null, scores, found.rightAnswers(), Map.of(), null);
    Scored first = firstByRun.getOrDefault(run, Scored.NOTHING);
    if (round == 0) {
      firstByRun.putIfAbsent(run, now);
    }
    List<Score> all =
        Stream.concat(Stream.of(now.main(job)), Measure.of(job).stream())
            .distinct()
            .filter(measure -> measure.isScore() || measure == Measure.LOSS)
            .flatMap(measure ->
                now
                    .get(measure)
                    .map(value ->
                        new Score(measure.head(job), value, first.get(measure).orElse(null)))
                    .stream())
            .toList();
    byCheckpoint.put(key(run, digest), new Entry(FORMAT, loss, examples, summary(job, now), all));
    if (byCheckpoint.size() > MAX_CHECKPOINTS) {
      byCheckpoint.remove(byCheckpoint.keySet().iterator().next());
    }
  }

  private static @Nullable String summary(JobSpec job, Scored scored) {
    RightAnswers answers = scored.answers();
    if (answers != null) {
      return answers.right() + " of " + answers.total() + " answers are exactly right";
    }
    Scores scores = scored.scores();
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
