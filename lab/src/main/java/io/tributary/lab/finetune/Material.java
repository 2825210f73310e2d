package io.tributary.lab.finetune;

import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.files.FileFormats;
import io.tributary.client.data.files.Rows;
import io.tributary.client.data.images.ImageListing;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.store.Json;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A model, and a site's data for it.
 *
 * @param model as in {@code model.from}
 * @param file JSON Lines with {@code messages}, plain text, or CSV with {@code text} and {@code
 *     label}; or a directory with a folder of images for each class
 */
public record Material(String model, String file, boolean labelled) {
  /** The default for conversations and plain text. */
  public static final String CHAT_MODEL = "HuggingFaceTB/SmolLM2-135M-Instruct";

  /** The default for labelled texts. */
  public static final String TEXT_MODEL = "sentence-transformers/all-MiniLM-L6-v2";

  /** The default for images. */
  public static final String IMAGE_MODEL = "facebook/dinov2-small";

  static final Map<String, String> COLUMNS =
      Map.of("format", "csv", "text", "text", "label", "label");

  /** Makes the paths absolute, since other processes read them. */
  public Material {
    model = Files.isDirectory(Path.of(model)) ? Path.of(model).toAbsolutePath().toString() : model;
    file = Path.of(file).toAbsolutePath().toString();
  }

  /** Whether it is JSON Lines, whose rows then have a prompt and perhaps a completion. */
  public static boolean holdsPrompts(Path file) {
    return file.toString().endsWith(".jsonl");
  }

  /** Whether its rows have messages in place of a prompt. */
  boolean holdsConversations() throws IOException {
    if (!holdsPrompts(Path.of(file))) {
      return false;
    }
    try (Stream<String> lines = Files.lines(Path.of(file))) {
      return Json.MAPPER.readTree(lines.findFirst().orElse("{}")).has("messages");
    }
  }

  private boolean holdsImages() {
    return labelled && FileFormats.at(Path.of(file)) == DataFormat.IMAGES;
  }

  private DataSource source() throws IOException {
    Map<String, String> keys = new HashMap<>(labelled && !holdsImages() ? COLUMNS : Map.of());
    keys.put("path", file);
    return ConfigReader.readJson(Json.MAPPER.writeValueAsBytes(keys), DataSource.class, file);
  }

  SiteData read() throws IOException {
    return SiteData.read(source(), null);
  }

  /** In the order in which a site reads them. */
  List<ImageListing.Listed> images() throws IOException {
    return ImageListing.of(source(), DataLimits.standard(), null);
  }

  List<String> sortedClasses() throws IOException {
    Stream<String> labels =
        holdsImages()
            ? images().stream().map(ImageListing.Listed::label)
            : ((SiteTexts) read())
                .by(TextModelConfig.BYTES).orElseThrow().textsByLabel().keySet().stream();
    return labels.distinct().sorted().toList();
  }

  /** Returns a column of the CSV or JSON Lines file. */
  List<String> column(String name) {
    List<String> cells = new ArrayList<>();
    Rows.ofTable(
        DataSource.of(file),
        DataLimits.standard(),
        names -> {
          int at = Rows.column(names, name, "the benchmark");
          return (path, line, row) -> cells.add(row[at]);
        });
    return cells;
  }

  ExampleSource examples(JobSpec job) throws IOException {
    try (ModelTrainer trainer = new ModelTrainer(read())) {
      return trainer.examples(job);
    } catch (TaskRefusedException e) {
      throw UserErrorException.failed(file + ": " + e.getMessage(), e);
    }
  }

  /** A job whose round is one turn of a workload. */
  JobSpec job(Workload workload) throws IOException {
    Map<String, ?> keys =
        Map.of(
            "name",
            "bench",
            "seed",
            0,
            "rounds",
            1,
            "model",
            Map.of(
                "from",
                model,
                "tuning",
                Map.of("kind", workload == Workload.FULL ? "full" : "lora")),
            "data",
            labelled ? Map.of("classes", sortedClasses()) : Map.of(),
            "round",
            Map.of("cohort", 1),
            "local",
            // At the default rate, so small a batch of images diverges, and the losses compare
            // nothing.
            workload == Workload.IMAGES
                ? Map.of(
                    "batch-size", workload.batch, "steps", workload.steps, "learning-rate", 1e-4)
                : Map.of("batch-size", workload.batch, "steps", workload.steps));
    return JobFiles.fromYaml(Json.MAPPER.writeValueAsString(keys), Path.of(""), "the benchmark");
  }
}
