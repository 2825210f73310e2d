package io.tributary.client.storage;

import io.tributary.client.train.LocalEvaluation;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.Checks;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.Scores;
import io.tributary.common.measures.Measure;
import io.tributary.common.measures.Measured;
import io.tributary.common.measures.ScoreWords;
import io.tributary.common.measures.Scored;
import io.tributary.common.page.Sheet;
import io.tributary.common.scores.RightAnswers;
import io.tributary.common.store.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How the latest checkpoints did on this site's validation data. Any of them may become the
 * finished model, which then gets its scores. The totals stay with the coordinator, because with
 * two sites they would tell each the other's.
 *
 * <p>A run's evaluations are lines of {@code scores/RUN.jsonl}, until its model has come.
 */
@NullMarked
public final class OwnScores {
  private static final Logger LOG = LoggerFactory.getLogger(OwnScores.class);
  private static final String FILE = "own-scores.json";

  /** Format 1 has only the loss and the summary. */
  private static final int FORMAT = 2;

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

    /** Returns the main score, beside that of the job's first model. */
    public String brief() {
      if (scores == null || scores.isEmpty()) {
        return summary == null ? "loss " + Sheet.number(loss) : summary;
      }
      Score main = scores.getFirst();
      return main.name()
          + " "
          + main.value()
          + (main.before() == null ? "" : ", before training " + main.before().brief());
    }
  }

  /**
   * One score, of which the first is the main one.
   *
   * @param before that of the job's first model, if this site has evaluated it
   */
  public record Score(String name, Measured value, @Nullable Measured before) {}

  /** One evaluation, of the weights that have this digest. */
  record Line(int round, String digest, Entry entry) {}

  private final Path directory;

  OwnScores(Path directory) {
    this.directory = directory;
  }

  private Path fileOf(String run) {
    return directory.resolve(run + ".jsonl");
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
    List<Score> all =
        Stream.concat(Stream.of(now.main(job)), Measure.of(job).stream())
            .distinct()
            .filter(measure -> measure.isScore() || measure == Measure.LOSS)
            .flatMap(measure ->
                now.get(measure).map(value -> new Score(measure.head(job), value, null)).stream())
            .toList();
    Line line = new Line(round, digest, new Entry(FORMAT, loss, examples, summary(job, now), all));
    try {
      DurableFiles.createOwnerOnlyDirectories(directory);
      // The break comes first, so that a line which a crash has cut does not take the next along.
      Files.writeString(
          fileOf(run),
          "\n" + new String(ConfigReader.toCanonicalJson(line), StandardCharsets.UTF_8),
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
    } catch (IOException e) { // the job does not depend on them
      LOG.warn("run={} this site's own scores are not kept: {}", run, OneLine.of(e));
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

  /** Does nothing if this site has not evaluated that checkpoint. */
  synchronized void writeBeside(Path model, String run, String digest) throws IOException {
    if (Files.notExists(fileOf(run))) {
      return;
    }
    List<Line> lines =
        Files.readAllLines(fileOf(run), StandardCharsets.ISO_8859_1).stream()
            .flatMap(text -> parsed(text).stream())
            .toList();
    Optional<Entry> first =
        lines.stream().filter(line -> line.round() == 0).map(Line::entry).findFirst();
    Optional<Entry> own =
        lines.reversed().stream()
            .filter(line -> line.digest().equals(digest))
            .map(Line::entry)
            .findFirst();
    if (own.isPresent()) {
      DurableFiles.writeOwnerOnly(
          model.resolve(FILE), ConfigReader.toCanonicalJson(comparedWith(own.get(), first)));
    }
  }

  private static Optional<Line> parsed(String text) {
    try {
      return Optional.of(
          ConfigReader.readJson(text.getBytes(StandardCharsets.ISO_8859_1), Line.class, FILE));
    } catch (UserErrorException cutByACrash) {
      return Optional.empty();
    }
  }

  private static Entry comparedWith(Entry own, Optional<Entry> first) {
    Map<String, Measured> before = new HashMap<>();
    first
        .map(Entry::scores)
        .ifPresent(scores -> scores.forEach(score -> before.put(score.name(), score.value())));
    return Kinds.with(
        own,
        "scores",
        Objects.requireNonNull(own.scores()).stream()
            .map(score -> new Score(score.name(), score.value(), before.get(score.name())))
            .toList());
  }

  synchronized void forget(String run) throws IOException {
    if (Files.exists(fileOf(run))) {
      Files.delete(fileOf(run));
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
