package io.tributary.client.internal.task;

import static java.util.Objects.requireNonNull;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataProblem.Severity;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Records;
import io.tributary.client.data.SiteData;
import io.tributary.client.data.internal.files.DataProblems;
import io.tributary.client.internal.terms.DatasetNames;
import io.tributary.client.internal.terms.SiteDatasets;
import io.tributary.client.train.DataForJob;
import io.tributary.client.train.ModelTrainer;
import io.tributary.client.train.PrivateData;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.internal.data.Dataset;
import io.tributary.client.train.internal.data.Datasets;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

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
      Dataset dataset = Datasets.atSite(job, data, true);
      List<DataProblem> problems = new ArrayList<>(dataset.warnings());
      problems.addAll(
          job.protectsRecords()
              ? ofRecords(new ModelTrainer(null, data).records(job), "data.person")
              : dataset.findings());
      return problems.stream().filter(problem -> problem.severity() == Severity.WARNING).toList();
    } catch (TaskRefusedException toldByTheSimulation) {
      return List.of();
    }
  }

  /** Lists the problems under a job without DP-SGD. Data of another kind has none. */
  public static List<DataProblem> of(JobSpec job, SiteData data) {
    try {
      return Datasets.atSite(job, data, true).findings();
    } catch (TaskRefusedException toldByThePlan) {
      return List.of();
    }
  }

  static List<DataProblem> ofRecords(PrivateData data, String person) {
    List<DataProblem> findings = new ArrayList<>(data.findings().get());
    Records records = data.records();
    if (records.copies() > 0) {
      findings.add(
          DataProblems.warning(
              "%d of %d records are copies of others, and each is protected by itself: if they are one person's, state data.person"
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

  /** Warns of each data set under another privacy budget that has persons of the job's data. */
  public static List<DataProblem> ofSharedPersons(
      SiteDatasets datasets, JobSpec job, SiteData data) {
    Map<String, SiteDatasets.Entry> others = new TreeMap<>(datasets.byName());
    SiteDatasets.Entry own = requireNonNull(others.remove(SiteDatasets.nameIn(job)));
    others.values().removeIf(other -> own.ownBudget() == null && other.ownBudget() == null);
    Set<Long> persons =
        others.isEmpty() ? Set.of() : data.persons().boxed().collect(Collectors.toSet());
    List<DataProblem> problems = new ArrayList<>();
    others.forEach(
        (name, other) -> {
          DataSource source = other.source();
          if (persons.isEmpty() || source == null || source.person() == null) {
            return;
          }
          try {
            long shared =
                SiteData.read(source, null).persons().filter(persons::contains).distinct().count();
            if (shared > 0) {
              problems.add(
                  DataProblems.warning(
                      "%d of %d persons are also in %s, under another privacy budget, so they would give away the sum of both: state one budget for the whole site"
                          .formatted(shared, persons.size(), DatasetNames.keyOf(name))));
            }
          } catch (UserErrorException e) {
            problems.add(
                DataProblems.warning(
                    "the persons of %s cannot be compared with these: %s"
                        .formatted(DatasetNames.keyOf(name), e.getMessage())));
          }
        });
    return problems;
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
