package io.tributary.simulation.virtual;

import io.tributary.client.data.files.DataFiles;
import io.tributary.client.train.data.ScoringSet;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.Scores;
import io.tributary.common.model.HeadRules;
import io.tributary.common.store.FloatFile;
import io.tributary.common.store.Json;
import io.tributary.common.store.Sha256;
import io.tributary.coordinator.job.ModelReference;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.training.Evaluation;
import io.tributary.training.TrainingEngine;
import io.tributary.training.scoring.Estimate;
import io.tributary.training.scoring.Metric;
import io.tributary.training.scoring.ScoredRecords;
import io.tributary.training.scoring.ScoringProgress;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Records that no site has, on which a simulation evaluates its models.
 *
 * @param path their file or directory
 */
@NullMarked
public record TestSet(ScoringSet records, Path path) {
  private static final int PIECE_ROWS = 1_024;

  /** Rows are evaluated in pieces and from sums alone, even by the driver of a cluster. */
  public Optional<ScoringSet.OfRows> rows() {
    return records instanceof ScoringSet.OfRows rows ? Optional.of(rows) : Optional.empty();
  }

  /** Evaluates a finished model. */
  public RoundRecord.HeldOut evaluate(
      JobSpec job,
      TrainingEngine engine,
      float[] weights,
      Optional<Double> threshold,
      ScoringProgress progress) {
    if (records instanceof ScoringSet.OfSequences sequences) {
      var both = sequences.evaluateAndScore(engine, weights, progress);
      return summed(job, threshold, List.of(both.sums()), both.scored());
    }
    return summed(job, threshold, List.of(records.evaluate(engine, weights, progress)), null);
  }

  /** Evaluates a round's model. The number of workers changes no bit. */
  RoundRecord.HeldOut evaluate(JobSpec job, ModelReference model, WorkerPool workers) {
    float[] weights;
    try {
      weights = FloatFile.values(ByteBuffer.wrap(Files.readAllBytes(model.weights())));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    ScoringProgress silent = ScoringProgress.SILENT;
    if (rows().isEmpty()) {
      return WorkerPool.resultOf(
          workers.compute(0, engine -> evaluate(job, engine, weights, Optional.empty(), silent)));
    }
    List<WorkerPool.Piece<Evaluation>> parts = new ArrayList<>();
    for (ScoringSet piece : pieces(rows().orElseThrow())) {
      parts.add(workers.compute(parts.size(), engine -> piece.evaluate(engine, weights, silent)));
    }
    return summed(job, Optional.empty(), parts.stream().map(WorkerPool::resultOf).toList(), null);
  }

  private static List<ScoringSet> pieces(ScoringSet.OfRows all) {
    List<ScoringSet> pieces = new ArrayList<>();
    for (int first = 0; first < all.records().size(); first += PIECE_ROWS) {
      int end = Math.min(first + PIECE_ROWS, all.records().size());
      pieces.add(new ScoringSet.OfRows(all.model(), all.rows(), all.records().subList(first, end)));
    }
    return pieces;
  }

  private RoundRecord.HeldOut summed(
      JobSpec job,
      Optional<Double> threshold,
      List<Evaluation> parts,
      @Nullable ScoredRecords byRecord) {
    double loss = parts.stream().mapToDouble(Evaluation::totalLoss).reduce(0, Double::sum);
    long targets = parts.stream().mapToLong(Evaluation::targetCount).sum();
    if (!Double.isFinite(loss / targets)) {
      return new RoundRecord.HeldOut(
          null, 0, 0, "no loss: on the test data it is " + loss / targets, List.of());
    }
    HeadRules head = rows().isPresent() ? null : job.model().textConfig().head();
    AnswerSums answers =
        head != null && head.languageModel()
            ? new AnswerSums(List.of(parts.get(0).rightCount()), List.of())
            : parts.stream().map(Evaluation::answers).reduce(AnswerSums.NONE, AnswerSums::plus);
    Scores scores = answers.scores(job, targets, threshold.orElse(null));
    if (scores != null
        && byRecord != null
        && (job.objective() == Objective.CLASSIFICATION
            || job.objective() == Objective.MULTI_LABEL)) {
      scores = asEvaluated(scores, byRecord.at(threshold), job.data().classes());
    }
    return new RoundRecord.HeldOut(
        loss / targets,
        loss,
        targets,
        "on the test data",
        List.of(),
        scores,
        null,
        null,
        null,
        parts.get(0).rightAnswers());
  }

  /** Takes the scores that {@code evaluate} computes from single records. */
  private static Scores asEvaluated(Scores summed, ScoredRecords scored, List<String> classes) {
    Map<Metric, Estimate> exact = scored.scores(classes.size(), () -> {});
    Estimate auc = exact.get(Metric.AUC);
    Estimate macroF1 = exact.get(Metric.MACRO_F1);
    Map<String, @Nullable Object> fields = new HashMap<>(Json.fields(summed));
    fields.put("auc", auc == null ? null : auc.value());
    fields.put("aucInterval", auc == null ? null : auc.interval());
    for (Metric metric : List.of(Metric.AVERAGE_PRECISION, Metric.BRIER)) {
      fields.put(
          metric.key(), Optional.ofNullable(exact.get(metric)).map(Estimate::value).orElse(null));
    }
    fields.put("macroF1", macroF1 == null ? null : macroF1.value());
    if (summed.byClass() != null) {
      Map<String, Double> aucs = scored.aucByLabel(classes);
      fields.put(
          "byClass",
          summed.byClass().stream()
              .map(of ->
                  new Scores.OfClass(
                      of.name(),
                      of.support(),
                      of.f1(),
                      of.precision(),
                      of.recall(),
                      aucs.get(of.name())))
              .toList());
    }
    return Json.MAPPER.convertValue(fields, Scores.class);
  }

  /** Stored runs have a digest of the values of rows, and of the files of all other data. */
  String digest() throws IOException {
    MessageDigest all = Sha256.begin();
    ScoringSet.OfRows table = rows().orElse(null);
    if (table != null) {
      float[] values = new float[table.model().inputs() + 1];
      for (int row = 0; row < table.rows().count(); row++) {
        table.rows().source().read(row, values);
        all.update(FloatFile.bytes(values).array());
      }
      return Sha256.hex(all);
    }
    for (Path file : DataFiles.at(path)) {
      try (InputStream in = Files.newInputStream(file)) {
        all.update((path.relativize(file) + Sha256.hex(in)).getBytes(StandardCharsets.UTF_8));
      }
    }
    return Sha256.hex(all);
  }
}
