package io.tributary.client.train;

import io.tributary.client.data.SiteData;
import io.tributary.client.data.SiteImages;
import io.tributary.client.data.internal.images.StoredImage;
import io.tributary.client.refusals.Outlook;
import io.tributary.client.targets.TargetImages;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.training.TrainingEngine;
import io.tributary.training.examples.ExampleSource;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A site's images as the task of a pretrained model sees them, or why they cannot serve the job.
 * Refusals travel to the coordinator, so they name neither a file nor a label of the site.
 */
@NullMarked
final class ImageTasks {
  private static final Logger LOG = LoggerFactory.getLogger(ImageTasks.class);

  private ImageTasks() {}

  static ExampleSource examples(JobSpec job, SiteData data) {
    TargetImages images = new TargetImages(job, images(data));
    images.misfits().explanation().ifPresent(why -> LOG.warn("job={} {}", job.name(), why));
    images
        .misfits()
        .refusal()
        .ifPresent(
            why -> {
              throw new TaskRefusedException("at this site " + why);
            });
    try {
      return images.examples();
    } catch (IllegalArgumentException e) {
      throw new TaskRefusedException(e.getMessage(), e);
    }
  }

  /** The same for a private job; refuses for nothing that an image or its label holds. */
  static PrivateData records(JobSpec job, SiteData data, TrainingEngine engine) {
    SiteImages all = images(data);
    TargetImages images = new TargetImages(job, all);
    return new PrivateData(
        all.records(),
        List.of(),
        () ->
            ModelTrainer.unusable(
                "images", IntStream.range(0, all.count()).filter(image -> !images.isUsable(image))),
        (weights, work) -> work.accept(engine.use(job).byRecord(weights, images)));
  }

  private static SiteImages images(SiteData data) {
    SiteImages images =
        data.images()
            .orElseThrow(
                () ->
                    new TaskRefusedException(
                        "the job reads images but this site has none: its file must name folders of them as data, or a table that lists them, with its column data.image",
                        Outlook.UNSUITED.cause(null)));
    TrainingEngine.missingLibrary()
        .ifPresent(
            why -> {
              throw new TaskRefusedException(why, Outlook.UNSUITED.cause(null));
            });
    return images;
  }

  /** The refusal for an image that has gone or changed during a task; any other error as it is. */
  static RuntimeException withoutFileName(JobSpec job, UserErrorException error) {
    if (!(error.getCause() instanceof StoredImage.Unreadable)) {
      return error;
    }
    LOG.warn(
        "job={} {}", job.name(), OneLine.of(String.valueOf(error.getMessage()), Integer.MAX_VALUE));
    return new TaskRefusedException(
        "an image of this site is gone or has changed: its log names it",
        Outlook.PASSING.cause(error));
  }
}
