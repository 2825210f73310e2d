package io.tributary.cli.worker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.cli.TinyAssistant;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.coordinator.workbench.Order;
import io.tributary.coordinator.workbench.Trial;
import io.tributary.coordinator.workbench.WorkerProcess.Event;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PageWorkerTest {
  @TempDir Path directory;

  /** The untrained model of a job. */
  private String model(JobSpec job) throws IOException {
    ModelDirectory models = new ModelDirectory(Files.createDirectory(directory.resolve("models")));
    float[] weights = InitialWeights.create(job.modelConfig().layout(), 1);
    ModelDirectory.write(models.unsealedFile("a"), weights);
    models.describe(
        ModelDescription.of(
                job.name(),
                1,
                models.seal(models.unsealedFile("a"), weights.length),
                job.modelConfig())
            .naming(job.data().classes()));
    return models.path().toString();
  }

  private String tuned(String moreKeys) throws IOException {
    TinyAssistant.write("llama", directory);
    return model(
        JobFiles.fromYaml(
            "name: a\nrounds: 1\nmodel:\n  from: llama\n" + moreKeys, directory, "the job"));
  }

  private static Object result(Order order, Path place) {
    Event event = PageWorker.outcome(order, place, line -> {});
    assertThat(event.kind()).as(order + ": " + event.value()).isEqualTo(Event.Kind.RESULT);
    return event.value();
  }

  private TrialAnswer answer(
      String models, Trial.Kind kind, Map<String, String> values, Order.Turn... history)
      throws IOException {
    return (TrialAnswer)
        result(
            new Order.Try(models, kind, values, List.of(history)),
            Files.createTempDirectory(directory, "task"));
  }

  @Test
  @Tag("slow")
  void everyTextIsClassifiedAsOneText() throws IOException {
    String models = tuned("data: {classes: [calm, urgent]}");
    for (String text :
        List.of(
            "--help",
            "@file",
            "a,b;c\td",
            "\"open",
            "one\n\ntwo\r\n",
            "NA",
            "text",
            "Total",
            "1,5",
            "# x",
            "=1+1",
            "größer 😀",
            "?",
            "a,b\nc,d\ne,f")) {
      assertThat(answer(models, Trial.Kind.TEXT, Map.of("text", text)).scores())
          .extracting(TrialAnswer.Score::label)
          .containsExactlyInAnyOrder("calm", "urgent");
    }
  }

  @Test
  void entitiesArePartsOfTheText() throws IOException {
    assertThat(
            answer(
                    // Without a prior, an untrained tagger finds entities.
                    tuned("  head: {prior: []}\ndata: {entities: [DRUG]}"),
                    Trial.Kind.ENTITIES,
                    Map.of("text", "a b c x y z 1 2 3"))
                .scores())
        .isNotEmpty()
        .allMatch(entity -> entity.label().matches("[a-z1-3 ]+ \\(DRUG\\)"));
  }

  @Test
  void aChatRemembersItsTurnsAndRepeatsItself() throws IOException {
    String models = tuned("");
    Map<String, String> message = Map.of("text", "why?");
    assertThat(answer(models, Trial.Kind.CHAT, message))
        .isEqualTo(answer(models, Trial.Kind.CHAT, message))
        .isNotEqualTo(answer(models, Trial.Kind.CHAT, message, new Order.Turn("1?", "aaa")))
        .isNotEqualTo(answer(models, Trial.Kind.CONTINUATION, message));
  }

  @Test
  void aDownloadedCheckpointAnswersAsTheModelDoes() throws IOException {
    String models =
        model(
            JobSpec.fromYaml(
                Files.readString(Path.of("../examples/patients/job.yaml"))
                    .replace("logistic-regression", "mlp")));
    assertThat(result(new Order.Export("a", models, "onnx"), directory)).isEqualTo("a.onnx");
    assertThat(result(new Order.Export("a", models, null), directory)).isEqualTo("a.zip");
    Path copy = Files.createDirectory(directory.resolve("copy"));
    try (FileSystem zip = FileSystems.newFileSystem(directory.resolve("a.zip"));
        Stream<Path> files = Files.list(zip.getPath("a"))) {
      for (Path file : files.toList()) {
        Files.copy(file, copy.resolve(file.getFileName().toString()));
      }
    }
    Map<String, String> row =
        Map.of("age", "56.125", "chest-pain", "none", "smoker", "no", "cholesterol", "");
    assertThat(answer(copy.toString(), Trial.Kind.ROW, row))
        .isEqualTo(answer(models, Trial.Kind.ROW, row));
  }

  @Test
  void aDirectoryIsNeverABaseModel() throws IOException {
    TinyAssistant.write("llama", directory);
    Order order =
        new Order.Resolve(
            "{name: a, rounds: 1, model: {from: " + directory.resolve("llama") + "}}",
            2,
            directory.toString());
    assertThat(PageWorker.outcome(order, directory, line -> {}).value().toString())
        .contains("no name on the Hugging Face hub");
  }
}
