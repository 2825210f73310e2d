package io.tributary.client.train;

import io.tributary.client.chat.Conversations;
import io.tributary.client.data.SiteData;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.training.TrainingEngine;
import io.tributary.training.examples.ExampleSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** A site's conversations as a job's task sees them, or why they cannot serve the job. */
final class ChatTasks {
  private ChatTasks() {}

  /** Empty if the data is no conversations. */
  static Optional<ExampleSource> examples(JobSpec job, SiteData data) {
    return asked(data, all -> all.split(job));
  }

  /** The same for a private job; refuses for nothing that a conversation holds. */
  static Optional<PrivateData> records(JobSpec job, SiteData data, TrainingEngine engine) {
    return asked(data, all -> all.records(job))
        .map(
            records ->
                new PrivateData(
                    data.textRecords(),
                    List.of(),
                    List::of,
                    (weights, work) -> work.accept(engine.use(job).byRecord(weights, records))));
  }

  /** The same for the site's own eyes. */
  static Optional<DataForJob> forJob(JobSpec job, SiteData data) {
    return Conversations.of(data)
        .map(
            all -> {
              int cut = all.report(job).cut();
              int context = job.model().textConfig().contextLength();
              try {
                LocalPlan plan = ModelTrainer.plan(job, data);
                return new DataForJob(
                    job.name(),
                    job.objective().toString(),
                    context,
                    plan.exampleCount(),
                    plan.evaluationExamples(),
                    plan.steps(),
                    cut,
                    0,
                    List.of(),
                    Map.of(),
                    null);
              } catch (TaskRefusedException e) {
                return DataForJob.unplanned(job, context, List.of(), Map.of(), e.getMessage());
              }
            });
  }

  private static <T> Optional<T> asked(SiteData data, Function<Conversations, T> question) {
    try {
      return Conversations.of(data).map(question);
    } catch (UserErrorException | IllegalArgumentException e) {
      throw new TaskRefusedException(e.getMessage(), e);
    }
  }
}
