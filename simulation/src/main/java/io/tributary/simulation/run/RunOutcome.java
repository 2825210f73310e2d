package io.tributary.simulation.run;

import io.tributary.client.scoring.ModelComparison;
import io.tributary.common.analysis.report.AnalysisReport;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Scores;
import io.tributary.common.measures.Measure;
import io.tributary.common.measures.ScoreWords;
import io.tributary.common.measures.Scored;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.page.ReportOrigin;
import io.tributary.common.page.Sheet;
import io.tributary.common.scores.RightAnswers;
import io.tributary.common.store.Json;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.coordinator.page.JobReport;
import io.tributary.coordinator.results.ComparisonResult;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.store.HomeLedger;
import io.tributary.coordinator.views.HomeJobs;
import io.tributary.simulation.custom.CentralScores;
import io.tributary.simulation.virtual.SimulationOptions;
import io.tributary.simulation.virtual.SimulationResult;
import io.tributary.training.ModelEngines;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A simulation that has ended.
 *
 * @param model the directory of its model
 * @param test null without a test set, or if the job failed
 * @param refusals by site, why it would refuse an analysis under the default policy
 * @param warnings that a reader of the result must know, such as of a test set that the sites have
 *     too
 * @param comparison null unless it was asked for and the job completed
 * @param externalValidation null unless the job names validation sites and completed
 */
public record RunOutcome(
    SimulationOptions options,
    SimulationResult result,
    @Nullable String siteColumn,
    Path model,
    @Nullable OnTest test,
    Map<String, List<String>> refusals,
    List<String> warnings,
    @Nullable ModelComparison comparison,
    @Nullable JobDetails externalValidation,
    RealSites realSites) {
  /** How the finished model does on the test set. */
  public record OnTest(
      @Nullable Double loss, @Nullable Scores scores, @Nullable RightAnswers rightAnswers) {
    public Scored scored() {
      return new Scored(null, loss, null, scores, rightAnswers, Map.of(), null);
    }
  }

  /** The fields of {@code --output json}, and of a study's {@code result.json}. */
  public Map<String, Object> fields() {
    Map<String, Object> json = Json.fields(result);
    if (siteColumn != null) {
      json.put("partition", "column:" + siteColumn);
    }
    backend().ifPresent(backend -> json.put("backend", backend));
    history().ifPresent(known -> json.put("modelHistory", known.fields()));
    json.put("takenBySitesRequiring", realSites.taking().stream().map(Object::toString).toList());
    if (comparison != null) {
      json.put("comparison", comparison.fields());
    }
    if (externalValidation != null) {
      json.put("externalValidation", externalValidation);
    }
    if (test != null) {
      json.put("testLoss", test.loss());
      json.put("testScores", test.scores());
      if (test.rightAnswers() != null) {
        json.put("testRightAnswers", test.rightAnswers());
      }
      json.put("testMetrics", test.scored().metrics());
    }
    if (options.job().method().isAnalysis()) {
      json.put("defaultPolicyRefusals", refusals);
    }
    if (options.job().method().isAnalysis() || !warnings.isEmpty()) {
      json.put("warnings", warnings);
    }
    modelComparison().ifPresent(found -> json.put(ComparisonResult.KEY, found));
    analysis().ifPresent(report -> json.put(AnalysisReport.KEY, report.result()));
    return json;
  }

  /** The result of a comparison, or of the one that has followed the job. */
  public Optional<ComparisonResult> modelComparison() {
    JobSpec job = options.job();
    return Optional.of(options.out().resolve("coordinator"))
        .filter(_ -> job.compare() != null || job.compareAfter() != null)
        .map(home -> new HomeJobs(home).job(job.name()).modelComparison());
  }

  /** The history of its model, in which the sites are only counted. */
  public Optional<ModelHistory> history() {
    return HistoryFile.read(model.resolve(HistoryFile.NAME))
        .map(file -> file.history().withoutSiteNames());
  }

  /** What computed a model with a base: cpu, nd4j or pytorch. */
  public Optional<String> backend() {
    return options.job().model().base() == null
        ? Optional.empty()
        : Optional.of(ModelEngines.localBackend(options.job().modelConfig()));
  }

  /** The back end with its precision. That of a cluster's machines is not known here. */
  public Optional<String> computation() {
    return Scenario.runningCluster().isEmpty()
            && options.job().modelConfig() instanceof TransformerConfig tuned
            && tuned.base() != null
        ? Optional.of(ModelEngines.describeLocal(tuned, options.usedPrecision()))
        : backend();
  }

  /** The result, if the job is a completed analysis. */
  public Optional<AnalysisReport> analysis() {
    return options.job().method().isAnalysis() && result.isCompleted()
        ? AnalysisReport.in(model)
        : Optional.empty();
  }

  /** Writes {@code report.html} into the simulation's directory, and returns it. */
  public Path writeReport() {
    Path out = options.out();
    String how =
        "%d sites, partition %s, dropout %s, %d threads%s, data %s"
            .formatted(
                options.sites(),
                fields().get("partition"),
                options.dropout(),
                options.threadsPerWorker(),
                computation().map(name -> ", back end " + name).orElse(""),
                options.dataName());
    Map<String, Sheet.Cell> about = ReportOrigin.facts(how);
    Path home = out.resolve("coordinator");
    X509Certificate root =
        TlsMaterial.loadRoot(out.resolve("certs").resolve(CertificateFiles.ROOT));
    List<Sheet.Section> results =
        new ArrayList<>(comparison == null ? List.of() : comparison.sections());
    if (!warnings.isEmpty()) {
      results.add(0, new Sheet.Prose("Warnings", Sheet.Look.WARN, warnings));
    }
    if (options.functions() != null) {
      CentralScores.table(out).ifPresent(results::add);
    }
    if (test != null && !options.job().evaluatesOnTest()) {
      Map<String, Sheet.Cell> facts =
          Sheet.facts(
              "loss",
              test.loss(),
              "scores",
              test.scores() == null ? null : ScoreWords.sentence(options.job(), test.scores()));
      for (Measure share : Measure.counted(options.job())) {
        test.scored()
            .get(share)
            .ifPresent(value -> facts.put(share.head(options.job()), Sheet.Cell.of(value)));
      }
      results.add(new Sheet.Facts("The finished model on the test set", facts));
    }
    return HomeLedger.read(
            home,
            ledger ->
                new JobReport(home, ledger, options.job().name(), root)
                    .write(about, results, out.resolve("report.html"), true))
        .get(0);
  }
}
