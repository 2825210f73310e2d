package io.tributary.client.train.data;

import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import java.util.List;
import java.util.Map;

/**
 * What a job makes of a site's data, for the site's own eyes: it names labels.
 *
 * @param job its name
 * @param objective what is learned
 * @param contextLength most tokens that its model reads at once; null if the site does not know
 * @param trainingExamples windows or texts: the weight of an update; null if unknown
 * @param predictions that an evaluation on the held-out part asks for; null if unknown
 * @param stepsPerRound optimizer steps; null if unknown
 * @param textsCut texts that are longer than a model reads: classification alone
 * @param missingLabels classes of the job that no text here has
 * @param unknownLabels labels here that are no class of the job, with the number of texts of each
 * @param refusal why the site would refuse the job, as the coordinator would hear it, or null
 */
public record DataForJob(
    String job,
    String objective,
    Integer contextLength,
    Long trainingExamples,
    Long predictions,
    Long stepsPerRound,
    Integer textsCut,
    List<String> missingLabels,
    Map<String, Integer> unknownLabels,
    String refusal) {

  /** Looks at the data as a task of the job would; loads no numerical engine. */
  public static DataForJob of(JobSpec job, SiteData data) {
    Dataset.Fit fit = Dataset.Fit.NO_FINDINGS;
    if (job.objective() == Objective.CUSTOM) {
      // What a network of strangers makes of the data, only its trainer can say.
      return unplanned(job, null, fit, null);
    }
    int contextLength = 0;
    try {
      Dataset dataset = Datasets.atSite(job, data);
      contextLength = dataset.contextLength();
      fit = dataset.fit();
      LocalPlan plan = dataset.split().plan(job);
      return new DataForJob(
          job.name(),
          job.objective().toString(),
          contextLength,
          plan.exampleCount(),
          plan.evaluationExamples(),
          plan.steps(),
          fit.truncated(),
          fit.absentClasses(),
          fit.unknownLabels(),
          null);
    } catch (TaskRefusedException e) {
      return unplanned(job, contextLength, fit, e.getMessage());
    }
  }

  private static DataForJob unplanned(
      JobSpec job, Integer contextLength, Dataset.Fit fit, String refusal) {
    return new DataForJob(
        job.name(),
        job.objective().toString(),
        contextLength,
        null,
        null,
        null,
        null,
        fit.absentClasses(),
        fit.unknownLabels(),
        refusal);
  }

  /** What the site itself objects to, beside its data. */
  public DataForJob refusedFor(String objection) {
    return Kinds.with(this, "refusal", objection);
  }
}
