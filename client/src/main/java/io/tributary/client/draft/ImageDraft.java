package io.tributary.client.draft;

import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.Markup;
import io.tributary.client.data.images.ImageCorpus;
import io.tributary.client.data.images.SiteImages;
import io.tributary.client.data.texts.LabelLayout;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.Objective;
import io.tributary.common.usage.Require;
import io.tributary.training.hub.Hub;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.formats.Modality;
import io.tributary.training.pretrained.formats.SourceFiles;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes a first job that fine-tunes a pretrained model on images. */
@NullMarked
public final class ImageDraft {
  /** It has 22 million parameters, and its frozen vectors serve many kinds of images. */
  public static final String DEFAULT_MODEL = "facebook/dinov2-small";

  private ImageDraft() {}

  /**
   * The text of the job. The images are checked, so that a damaged one is named now.
   *
   * @param name null for one after the data
   * @param sites null to leave the cohort open
   */
  public static String of(
      ImageCorpus corpus,
      Path from,
      FineTuningDraft.Wanted wanted,
      @Nullable String model,
      @Nullable String name,
      @Nullable Integer sites,
      RareValues rare) {
    Consumer<String> remarks = rare.tell();
    Require.that(
        !wanted.pairs(), "--pairs is for texts, but " + from + " holds images: leave it out");
    Require.that(
        model == null || !model.isBlank(),
        "--model is empty: name a model, such as " + DEFAULT_MODEL);
    if (model != null) {
      requireImageModel(model, from, remarks);
    }
    List<String> doubts = corpus.doubts();
    Require.that(doubts.isEmpty(), String.join("\n  ", doubts));
    LabelLayout layout = LabelLayout.of(corpus.parts(null).values());
    SiteImages images = SiteImages.concat(corpus.read(null, remarks).values());
    images.blankWarning(null).ifPresent(remarks);
    long[] persons = images.persons().toArray();
    int[] labelled =
        IntStream.range(0, images.count())
            .filter(image -> !images.label(image).isEmpty())
            .toArray();
    List<AnnotatedText> labels =
        IntStream.of(labelled)
            .mapToObj(images::label)
            .map(label -> new AnnotatedText("", label, Markup.NONE))
            .toList();
    Require.that(
        !labels.isEmpty(),
        from
            + " has no image with a label: put them into a folder for each class, or name a table that lists them");
    TaskDraft task =
        new TaskDraft(
            labels::stream,
            IntStream.of(labelled).mapToLong(image -> persons[image]),
            layout,
            from,
            rare);
    Objective objective = task.objective(wanted.objective());
    return """
    # A draft: read it before it goes anywhere. Every site and the coordinator will see it.
    # %s. See docs/how-to/images.md
    name: %s
    # head-only encodes each image once. lora also adapts the encoder: it takes much
    # longer, and helps most with images that are unlike photographs.
    model: {from: %s, tuning: {kind: head-only}}
    """
            .formatted(
                FineTuningDraft.advice(objective),
                FineTuningDraft.validName(name, from, sites),
                FineTuningDraft.modelName(model == null ? DEFAULT_MODEL : model))
        + FineTuningDraft.taskKeys(task, objective, wanted.label(), false, from, model, sites)
        + (objective == Objective.MULTI_LABEL
                && labels.stream()
                    .anyMatch(each -> each.label().matches("(?i)no findings?|none|normal"))
            ? "# WARNING: one class seems to mean that there is no finding. Take it out, and map it to \"[]\" in the sites' data.labels\n"
            : "")
        + (IntStream.range(0, images.count()).anyMatch(image -> images.patientId(image) != 0)
            ? "# Each DICOM file is seen through its own window. For CT, give all one: add window: {centre: 40, width: 400} to data\n"
            : "");
  }

  /** Only the model's configuration is fetched. A draft can be made without it. */
  private static void requireImageModel(String model, Path from, Consumer<String> remarks) {
    Path directory;
    try {
      directory =
          !Hub.isName(model) || Files.exists(Path.of(model))
              ? Path.of(model)
              : Hub.fromEnvironment().waitingAtMost(Duration.ZERO).fetchConfig(model, null);
    } catch (UserErrorException | InvalidPathException e) {
      remarks.accept("--model is not checked: " + e.getMessage());
      return;
    }
    Path config = directory.resolve(SourceFiles.CONFIG);
    Require.that(
        !Files.exists(config) || Modality.of(HuggingFaceConfig.read(config)) == Modality.IMAGES,
        "--model %s reads texts, but %s holds images: name a model of images, such as %s. For the texts of a table, name their column by --text"
            .formatted(model, from, DEFAULT_MODEL));
  }
}
