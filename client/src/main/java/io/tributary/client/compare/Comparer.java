package io.tributary.client.compare;

import io.tributary.client.answers.AskedQuestions;
import io.tributary.client.answers.Question;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.predict.AskedModel;
import io.tributary.client.predict.GenerationPredictor;
import io.tributary.client.predict.LanguageModel;
import io.tributary.client.train.ComparisonTask;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.data.Conversations;
import io.tributary.client.train.data.FittedRows;
import io.tributary.client.train.data.ScoringSet;
import io.tributary.client.train.data.SharedRecords;
import io.tributary.common.analysis.FittedModel;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelToCompare;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.Feature;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.scores.ComparedScore;
import io.tributary.common.scores.ComparisonCounts;
import io.tributary.common.scores.PairedSums;
import io.tributary.common.store.FloatFile;
import io.tributary.training.TrainingEngine;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.scoring.ScoredExample;
import io.tributary.training.scoring.ScoredRecords;
import io.tributary.training.scoring.ScoringProgress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Does one comparison at a site. It holds one model in memory at a time. */
public final class Comparer {
  private final JobSpec job;
  private final SharedRecords records;
  private final TrainingEngine engine;
  private final Function<ModelConfig, DecodingEngine.Factory> decoders;
  private final int leastCell;
  private final boolean mainScoreOnly;
  private @Nullable AskedQuestions questions; // drawn for the first model, and asked of all

  public Comparer(
      ComparisonTask task,
      SiteData data,
      TrainingEngine engine,
      Function<ModelConfig, DecodingEngine.Factory> decoders,
      int leastCell) {
    this.job = task.job();
    this.records = new SharedRecords(task, data);
    this.engine = engine;
    this.decoders = decoders;
    this.leastCell = leastCell;
    this.mainScoreOnly = task.mainScoreOnly();
  }

  /** Returns the scores that every model has, and that are over enough records. */
  public ComparisonCounts counts(TaskControl control) {
    List<RecordScores> models = new ArrayList<>();
    for (ModelToCompare model : job.compare()) {
      long before = (long) models.size() * records.count();
      long all = (long) job.compare().size() * records.count();
      models.add(
          score(
              model,
              (_, done, total) ->
                  control.progress(before + done * records.count() / Math.max(1, total), all),
              // A batch's answers may all end together, later than a task may go without progress.
              () -> control.progress(0, 0)));
    }
    RecordScores first = models.getFirst();
    SortedMap<ComparedScore, List<PairedSums>> scores = new TreeMap<>();
    for (ComparedScore score : first.parts().keySet()) {
      if (first.parts().get(score).size() >= leastCell
          && models.stream().allMatch(model -> model.parts().containsKey(score))) {
        scores.put(
            score,
            models.stream().map(own -> own.beside(first, score, records.areStretches())).toList());
      }
    }
    if (scores.isEmpty()) {
      throw new TaskRefusedException(
          "no score of this site would be over %d records, its policy.least-cell%s"
              .formatted(
                  leastCell,
                  records.areAValidationSet()
                      ? ". It scores only its validation set: name a test set by dataset"
                      : ""));
    }
    return new ComparisonCounts(
        records.count(),
        records.areAValidationSet(),
        job.compare().stream().map(records::trainedOn).toList(),
        scores);
  }

  private RecordScores score(ModelToCompare model, ScoringProgress progress, Runnable beforeStep) {
    JobSpec reading = model.reading(job.name(), job.dataset());
    float[] weights = weights(model, reading);
    ScoringSet read = records.of(model);
    if (Conversations.of(records.data()).isPresent()) {
      return generated(model, reading, weights, read, progress, beforeStep);
    }
    ScoredRecords scored =
        model.fittedBytes() == null
            ? read.score(engine, weights, progress).at(Optional.ofNullable(model.threshold()))
            : fitted(reading, weights, read);
    if (!scored.isFinite()) {
      throw new TaskRefusedException("the model " + model.name() + " answers NaN or infinity");
    }
    return RecordScores.of(scored, leastCell, mainScoreOnly);
  }

  private static float[] weights(ModelToCompare model, JobSpec reading) {
    if (model.weights().isEmpty()) {
      return InitialWeights.create(reading.modelConfig().layout(), reading.seed());
    }
    try (FloatFile file = FloatFile.open(BaseFiles.locate(model.weights().get()))) {
      float[] weights = new float[Math.toIntExact(model.weights().get().bytes() / Float.BYTES)];
      file.read(0, weights, 0, weights.length);
      return weights;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private RecordScores generated(
      ModelToCompare model,
      JobSpec reading,
      float[] weights,
      ScoringSet read,
      ScoringProgress progress,
      Runnable beforeStep) {
    AskedModel asked =
        new AskedModel(
                Path.of(""),
                ModelDescription.of(job.name(), 0, "0".repeat(64), reading.modelConfig()),
                () -> weights)
            .thinking(model.thinks() != null);
    if (questions == null) {
      questions =
          AskedQuestions.draw(
              asked,
              Question.ofRecords(
                  ((SiteTexts) records.data()).texts().conversations().orElseThrow(),
                  read.records(),
                  _ -> ""),
              null);
    }
    engine.close(); // or an earlier job's model would stay in memory beside this one
    try (GenerationPredictor predictor =
        new GenerationPredictor(
            new LanguageModel(
                asked, decoders.apply(reading.modelConfig()), engine.threads(), beforeStep),
            true,
            Math.max(
                questions.maxTokens(),
                asked.thinks() ? GenerationPredictor.usualMaxTokens(asked) : 1))) {
      return RecordScores.of(questions.ask(predictor, progress));
    }
  }

  /** The site's policy has seen the job's columns, so the analysis may read no others. */
  private ScoredRecords fitted(JobSpec reading, float[] state, ScoringSet read) {
    AnalysisState analysis;
    try {
      analysis = AnalysisState.of(state);
    } catch (IOException e) {
      throw new TaskRefusedException("a compared analysis cannot be read", e);
    }
    AnalysisRules.Variable outcome = analysis.header().plan().rules().outcome();
    FittedModel model =
        analysis
            .model()
            .filter(own ->
                outcome.name().equals(reading.data().label().name())
                    && own.inputs().stream()
                        .map(AnalysisRules.Variable::name)
                        .toList()
                        .equals(reading.data().features().stream().map(Feature::name).toList()))
            .orElseThrow(() ->
                new TaskRefusedException("a compared analysis has other columns than its job"));
    SiteTable site = (SiteTable) records.data();
    FittedRows table = new FittedRows(model, outcome, site.table(), _ -> {});
    int[] rows = site.rows().toArray();
    List<ScoredExample> all =
        IntStream.of(rows).mapToObj(table::score).flatMap(Optional::stream).toList();
    if (all.size() < rows.length) {
      throw new TaskRefusedException("a compared analysis has no answer for some rows here");
    }
    return new ScoredRecords(
        reading.objective(),
        read.records().stream()
            .map(record -> IntStream.of(record).mapToObj(all::get).toList())
            .toList());
  }
}
