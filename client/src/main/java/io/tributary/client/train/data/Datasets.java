package io.tributary.client.train.data;

import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.train.Outlook;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.training.TrainingEngine;
import java.util.Optional;

/** Chooses the {@link Dataset} for a job and a site's data, and refuses data of another kind. */
public final class Datasets {
  private Datasets() {}

  /** Takes data that was read for this job, as in a simulation or a test. */
  public static Dataset of(JobSpec job, SiteData data) {
    if (!(job.modelConfig() instanceof TextModelConfig)) {
      return job.data().image() == null
          ? new RowData(job, (SiteTable) data)
          : new PixelData(job, (SiteTable) data);
    } else if (job.finetunesOnImages()) {
      return new ImageData(job, data);
    }
    SiteTexts texts = (SiteTexts) data;
    if (texts.texts().conversations().isPresent()) {
      return new ConversationData(job, texts);
    }
    return job.readsAnnotations()
        ? new AnnotatedTextData(job, texts)
        : new PlainTextData(job, texts);
  }

  /**
   * Takes a site's own data, which may be of any kind.
   *
   * @throws TaskRefusedException if the job reads another kind
   */
  public static Dataset atSite(JobSpec job, SiteData data) {
    if (job.modelConfig() instanceof TableConfig model) {
      if (model.convolves()) {
        requireEngine();
      }
      requireTable(job, data);
    } else if (job.finetunesOnImages()) {
      require(
          data.images().isPresent(),
          "the job reads images but this site has none: its file must name folders of them as data, or a table that lists them, with its column data.image");
      requireEngine();
    } else {
      require(
          job.objective() != Objective.CUSTOM && !job.asksStatistics(),
          "the job's model is an external network but this site has a trainer for models of the family only: the site must name a trainer for model.external.program in its own file");
      require(data.images().isEmpty(), "the job reads texts but this site's data is images");
      require(
          data instanceof SiteTexts,
          "the job reads texts but this site's data is a table: data.text is missing in the site's file, which names the column with the text. Conversations need data.chat");
      if (job.method().isAnalysis()) {
        requireTable(job, data);
      }
    }
    return of(job, data);
  }

  /** Takes a site's table for a report, which says what a model of rows misses in any table. */
  public static Optional<Dataset> toReview(JobSpec job, SiteTable table) {
    try {
      return Optional.of(
          job.modelConfig() instanceof TableConfig ? of(job, table) : atSite(job, table));
    } catch (TaskRefusedException toldByTheAdmission) {
      return Optional.empty();
    }
  }

  /** Refuses data that an analysis, or a model of rows or pixels, cannot read. */
  public static void requireTable(JobSpec job, SiteData data) {
    boolean images = data instanceof SiteTable && data.images().isPresent();
    require(
        images == (job.data().image() != null),
        images
            ? "the job reads a table but this site's data is pictures"
            : "the job reads images but this site has none: its file must name folders of them as data, perhaps with data.format: images");
    require(
        Conversations.of(data).isEmpty(),
        "the job reads a table but this site's data is taken as conversations: if it is a table, set data.columns: {} in the site's file");
    require(
        data instanceof SiteTable,
        "the job reads a table but this site's data is texts: its file must name a CSV or JSON Lines file as data, without data.text (for a directory of them, set data.format)");
  }

  private static void requireEngine() {
    TrainingEngine.missingLibrary().ifPresent(why -> require(false, why));
  }

  private static void require(boolean suited, String otherwise) {
    if (!suited) {
      throw new TaskRefusedException(otherwise, Outlook.UNSUITED.cause(null));
    }
  }
}
