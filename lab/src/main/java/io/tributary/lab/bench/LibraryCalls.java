package io.tributary.lab.bench;

import com.fasterxml.jackson.core.type.TypeReference;
import io.tributary.client.predict.Prediction;
import io.tributary.client.predict.TrainedModel;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.Json;
import io.tributary.coordinator.AdminClient;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** A user's Java programs, which lab/peers/interfaces.py times from outside. */
@NullMarked
public final class LibraryCalls {
  private static final long LOOK_MILLIS = 20;

  private LibraryCalls() {}

  /** Takes the call, its model or state directory, and its file. */
  public static void main(String[] words) throws IOException, InterruptedException {
    Path file = Path.of(words[2]);
    switch (words[0]) {
      case "predict" -> predict(TrainedModel.open(Path.of(words[1])), rows(file));
      case "answer" -> {
        TrainedModel model = TrainedModel.fromHub(words[1]);
        try (var writer = model.textPredictor(Prediction.class, Integer.parseInt(words[3]))) {
          writer.predictAll(rows(file).stream().map(row -> row.get("prompt")).toList());
        }
      }
      case "export" -> export(ModelDirectory.at(Path.of(words[1])), file);
      case "submit" -> submit(new AdminClient(Path.of(words[1])), file);
      default -> throw new IllegalArgumentException("there is no call " + words[0]);
    }
  }

  private static List<Map<String, String>> rows(Path file) throws IOException {
    return Json.MAPPER.readValue(file.toFile(), new TypeReference<>() {});
  }

  private static void predict(TrainedModel model, List<Map<String, String>> rows) {
    if (rows.getFirst().containsKey("text")) {
      try (var predictor = model.textPredictor(Prediction.Classification.class)) {
        predictor.predictAll(rows.stream().map(row -> row.get("text")).toList());
      }
    } else {
      try (var predictor = model.rowPredictor(Prediction.Classification.class)) {
        predictor.predictAll(List.copyOf(rows));
      }
    }
  }

  private static void export(ModelDirectory model, Path out) throws IOException {
    ModelDescription description = model.description();
    Path tokenizer = model.path().resolve(ModelDirectory.TOKENIZER_FILE);
    ModelExport.plan(description, ModelExport.Format.SAFETENSORS, WeightType.F32, tokenizer)
        .write(model.weights(description), out);
  }

  private static void submit(AdminClient coordinator, Path file)
      throws IOException, InterruptedException {
    JobSpec job = JobSpec.fromYaml(Files.readString(file));
    coordinator.submit(job);
    while (!List.of("completed", "failed").contains(coordinator.job(job.name()).job().state())) {
      Thread.sleep(LOOK_MILLIS);
    }
  }
}
