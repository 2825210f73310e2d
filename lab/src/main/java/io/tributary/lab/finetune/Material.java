package io.tributary.lab.finetune;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.SiteData;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.store.Json;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * A model, and a site's data for it.
 *
 * @param model as in {@code model.from}
 * @param file JSON Lines with {@code messages}, plain text, or CSV with {@code text} and {@code
 *     label}
 */
public record Material(String model, String file, boolean labelled) {
  /** The default for conversations and plain text. */
  public static final String CHAT_MODEL = "HuggingFaceTB/SmolLM2-135M-Instruct";

  /** The default for labelled texts. */
  public static final String TEXT_MODEL = "sentence-transformers/all-MiniLM-L6-v2";

  static final Map<String, String> COLUMNS =
      Map.of("format", "csv", "text", "text", "label", "label");

  /** Makes the paths absolute, since other processes read them. */
  public Material {
    model = Files.isDirectory(Path.of(model)) ? Path.of(model).toAbsolutePath().toString() : model;
    file = Path.of(file).toAbsolutePath().toString();
  }

  SiteData read() throws IOException {
    Map<String, String> keys = new HashMap<>(labelled ? COLUMNS : Map.of());
    keys.put("path", file);
    return SiteData.read(
        ConfigReader.readJson(Json.MAPPER.writeValueAsBytes(keys), DataSource.class, file), null);
  }

  /** The job with Tributary's defaults. */
  JobSpec job(Workload workload, int sites, int rounds) throws IOException {
    Map<String, ?> keys =
        Map.of(
            "name",
            "bench",
            "rounds",
            rounds,
            "model",
            Map.of(
                "from",
                model,
                "tuning",
                Map.of("kind", workload == Workload.FULL ? "full" : "lora")),
            "data",
            labelled
                ? Map.of(
                    "classes",
                    read().by(TextModelConfig.BYTES).orElseThrow().textsByLabel().keySet())
                : Map.of(),
            "round",
            Map.of("cohort", sites),
            "local",
            Map.of("batch-size", workload.batch, "steps", workload.steps));
    return JobFiles.fromYaml(Json.MAPPER.writeValueAsString(keys), Path.of(""), "the benchmark");
  }
}
