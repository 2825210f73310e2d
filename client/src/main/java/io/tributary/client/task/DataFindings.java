package io.tributary.client.task;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataProblem.Severity;
import io.tributary.client.data.Records;
import io.tributary.client.data.files.DataProblems;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.PrivateData;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.data.CoarseRows;
import io.tributary.client.train.data.DataForJob;
import io.tributary.client.train.data.Dataset;
import io.tributary.client.train.data.Datasets;
import io.tributary.client.train.data.Split;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.program.Trait;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What a site's owner should know of its data under a job. {@code client data} and {@code simulate}
 * both ask here.
 */
public final class DataFindings {
  private DataFindings() {}

  /**
   * The warnings for a simulated site, which has no policy and no budget. Those of reading the
   * files are not among them.
   */
  public static List<DataProblem> warnings(JobSpec job, SiteData data) {
    try {
      Dataset dataset = Datasets.atSite(job, data);
      List<DataProblem> problems = new ArrayList<>(dataset.warnings());
      problems.addAll(
          job.protectsRecords()
              ? ofRecords(new ModelTrainer(null, data).records(job), "data.person")
              : dataset.findings());
      // A site's refusal names no cell of its table, so the simulation's user gets those here.
      return problems.stream()
          .filter(
              problem -> problem.severity() == Severity.WARNING || job.data().features() != null)
          .toList();
    } catch (TaskRefusedException toldByTheSimulation) {
      return List.of();
    }
  }

  /**
   * Returns a table's rows as a site with this least cell would sum them, if the job has exact
   * sums.
   */
  public static Optional<CoarseRows> coarseRows(JobSpec job, SiteData data, int leastCell) {
    try {
      return Trait.EXACT_TABLE_MODEL.holdsFor(job)
              && !Trait.POOLED_CELLS.holdsFor(job)
              && Datasets.atSite(job, data).split() instanceof Split.OfRows rows
          ? Optional.of(new CoarseRows(rows.scaled(), rows.training(), rows.persons(), leastCell))
          : Optional.empty();
    } catch (TaskRefusedException toldByThePlan) {
      return Optional.empty();
    }
  }

  /** Lists the problems under a job without DP-SGD. Data of another kind has none. */
  public static List<DataProblem> of(JobSpec job, SiteData data) {
    try {
      return Datasets.atSite(job, data).findings();
    } catch (TaskRefusedException toldByThePlan) {
      return List.of();
    }
  }

  public static List<DataProblem> ofRecords(PrivateData data, String person) {
    List<DataProblem> findings = new ArrayList<>(data.findings().get());
    Records records = data.records();
    if (records.copies() > 0) {
      findings.add(
          DataProblems.warning(
              "%d of %d records are copies of others, and each is protected by itself: if they are one person's, set data.person"
                  .formatted(records.copies(), records.count())));
    }
    if (records.nameless() > 0) {
      findings.add(
          DataProblems.warning(
              "%d rows have a missing value in %s and are not used; the others are of %d persons"
                  .formatted(records.nameless(), person, records.count())));
    }
    return findings;
  }

  /** Lists why a job on texts could not be planned. */
  public static List<DataProblem> ofPlan(DataForJob job) {
    List<DataProblem> problems = new ArrayList<>();
    if (job.refusal() != null) {
      problems.add(new DataProblem(Severity.REFUSED, null, null, job.refusal()));
    }
    if (!job.unknownLabels().isEmpty()) {
      problems.add(
          new DataProblem(
              Severity.REFUSED,
              null,
              null,
              "labels that are %s, with their texts: "
                      .formatted(
                          job.objective().equals(Objective.REGRESSION.toString())
                              ? "no number"
                              : "no class of the job")
                  + DataProblems.some(job.unknownLabels().entrySet())
                  + "; map them by data.labels, or take their texts away"));
    }
    if (job.contextLength() == null) {
      problems.add(
          DataProblems.warning(
              "the job's network is external: what it makes of this, its trainer knows"));
    }
    return problems;
  }
}
