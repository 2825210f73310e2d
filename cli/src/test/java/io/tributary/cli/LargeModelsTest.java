package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.NewModelDirectory;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.stated.StatedJob;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.RandomAccessFile;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What is known and refused of a model before its weights are read. */
@Timeout(120)
class LargeModelsTest extends ExampleFederation {
  private static final String JOB = "{name: large, rounds: 1, model: {from: model%s}}";

  /** Writes a directory with nothing but {@code config.json}, and a job for it. */
  private Path configure(
      String family,
      String type,
      int vocabulary,
      int width,
      int inner,
      int layers,
      int heads,
      int keyValueHeads,
      boolean tied)
      throws IOException {
    Files.writeString(directory.resolve("job.yaml"), JOB.formatted(""));
    Path model = Files.createDirectories(directory.resolve("model"));
    Files.writeString(
        model.resolve("config.json"),
        """
        {"model_type": "%s", "torch_dtype": "%s", "vocab_size": %d, "hidden_size": %d,
         "intermediate_size": %d, "num_hidden_layers": %d, "num_attention_heads": %d,
         "num_key_value_heads": %d, "tie_word_embeddings": %b, "max_position_embeddings": 32768}
        """
            .formatted(family, type, vocabulary, width, inner, layers, heads, keyValueHeads, tied));
    return model;
  }

  /** No machine has the memory for its 2 trillion parameters. */
  private Path configureGiant() throws IOException {
    return configure("llama", "bfloat16", 32000, 16384, 32768, 800, 128, 128, false);
  }

  private JsonNode doctor(String options) throws IOException {
    String[] words =
        ("doctor --output json --job " + directory.resolve("job.yaml") + options).split(" ", -1);
    StringWriter out = new StringWriter();
    int exitCode = Main.commandLine(words).setOut(new PrintWriter(out)).execute(words);
    JsonNode report = new ObjectMapper().readTree(out.toString());
    assertThat(exitCode).isEqualTo(report.required("fits").asBoolean() ? 0 : 1);
    return report;
  }

  /** Qwen2.5 of 1.5, 3, 7 and 14 B, Llama 3.2 3B and Qwen3-8B. */
  @ParameterizedTest
  @CsvSource({
    "qwen2, 151936, 1536,  8960, 28, 12, 2, true,   1543714304",
    "qwen2, 151936, 2048, 11008, 36, 16, 2, true,   3085938688",
    "qwen2, 152064, 3584, 18944, 28, 28, 4, false,  7615616512",
    "qwen2, 152064, 5120, 13824, 48, 40, 8, false, 14770033664",
    "llama, 128256, 3072,  8192, 28, 24, 8, true,   3212749824",
    "qwen3, 151936, 4096, 12288, 36, 32, 8, false,  8190735360"
  })
  void theDoctorCountsTheParametersOfRealShapesFromTheConfigurationAlone(
      String family,
      int vocabulary,
      int width,
      int inner,
      int layers,
      int heads,
      int keyValueHeads,
      boolean tied,
      long parameters)
      throws IOException {
    configure(family, "bfloat16", vocabulary, width, inner, layers, heads, keyValueHeads, tied);
    JsonNode report = doctor("");
    assertThat(report.path("parameters").asLong()).isEqualTo(parameters);
    assertThat(report.path("needBytes").asLong()).isBetween(2 * parameters, 4 * parameters);
  }

  @Test
  void aModelOfGpt2sKindMayHaveMoreParametersThanAnIntCounts() throws IOException {
    Files.writeString(
        configureGiant().resolve("config.json"),
        """
        {"model_type": "gpt2", "vocab_size": 50257, "n_embd": 2560, "n_layer": 32, "n_head": 32,
         "n_positions": 256}
        """);
    long width = 2560;
    assertThat(doctor("").path("parameters").asLong())
        .isEqualTo((50257 + 256 + 2) * width + 32 * (12 * width * width + 13 * width));
  }

  @ParameterizedTest
  @CsvSource({"bfloat16, 2, 2", "float16, 4, 2", "float32, 4, 4"})
  void eachEngineCountsTheTypeInWhichItHoldsTheBase(String type, int inDl4j, int inPyTorch)
      throws IOException {
    configure("llama", type, 256, 64, 128, 2, 4, 4, true);
    JsonNode report = doctor("");
    long parameters = report.path("parameters").asLong();
    assertThat(report.path("baseBytes").asLong()).isEqualTo(inDl4j * parameters);
    assertThat(report.path("fits").asBoolean()).isTrue();
    Path site =
        Files.writeString(
            directory.resolve("site.yaml"),
            Files.readString(Path.of("../examples/messages/north.yaml"))
                + "\nengine: {kind: pytorch, device: cpu}\n");
    assertThat(doctor(" --config " + site).path("baseBytes").asLong())
        .isEqualTo(inPyTorch * parameters);
  }

  @Test
  void aBaseInFourBitsKeepsOnlyItsEmbeddingAndHeadAsTheyAreStored() throws IOException {
    configure("qwen3", "bfloat16", 151936, 4096, 12288, 36, 32, 8, false);
    Files.writeString(
        directory.resolve("job.yaml"), JOB.formatted(", tuning: {quantization: nf4}"));
    long ends = 2 * 151936L * 4096;
    long blocks = 8_190_735_360L - ends;
    JsonNode report = doctor("");
    assertThat(report.path("engine").asText()).startsWith("PyTorch");
    assertThat(report.path("baseBytes").asLong() - 2 * ends)
        .isBetween(blocks / 2, blocks * 53 / 100);
  }

  @Test
  void theDoctorSaysWhyAModelDoesNotFit() throws IOException {
    configureGiant();
    assertThat(run(1, "doctor --job ~job.yaml"))
        .containsPattern("fits +no")
        .contains("memory needed", "at most 34,359,738,368");
  }

  /**
   * The directory has no weights: a command that looked for them would say that they are missing.
   */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "simulate --job ~job.yaml --data ~sites --out ~run",
        "sweep --job ~job.yaml --data ~sites --out ~run --vary local.steps=1,2",
      })
  void aCommandThatTrainsRefusesForMemoryBeforeItLooksForWeights(String command)
      throws IOException {
    configureGiant();
    Files.writeString(Files.createDirectory(directory.resolve("sites")).resolve("a.txt"), "text");
    assertThat(run(1, command)).contains("fine-tuning model", "MiB of memory");
  }

  @Test
  void trainingAllOfBillionsOfParametersIsRefusedBeforeTheWeightsAreLookedFor() throws IOException {
    configure("qwen2", "bfloat16", 151936, 2048, 11008, 36, 16, 2, true);
    Files.writeString(directory.resolve("job.yaml"), JOB.formatted(", tuning: {kind: full}"));
    assertThat(run(2, "simulate --job ~job.yaml --data ~sites --out ~run"))
        .contains("3085938688 parameters", "lora");
  }

  /** Its weights are a hole in a file without a header, so reading them gives another error. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "job submit --job ~job.yaml --config ~coordinator.yaml",
        "model import --from ~model --out ~imported"
      })
  void aCommandThatPassesAModelOnRefusesItByTheLengthOfItsFiles(String command) throws IOException {
    federate("messages");
    try (RandomAccessFile weights =
        new RandomAccessFile(configureGiant().resolve("model.safetensors").toFile(), "rw")) {
      weights.setLength(32L << 30);
    }
    assertThat(run(2, command)).contains("at most 34,359,738,368").doesNotContain("memory");
  }

  @Test
  @Tag("slow")
  void aSiteDeclinesWhatItHasNoMemoryForAndFetchesNoBase() throws Exception {
    federate("messages");
    TransformerConfig tiny = new TransformerConfig(256, 16, 1, 2, 32, 64);
    String unusedDigest =
        NewModelDirectory.write(
            directory.resolve("model"),
            "tiny",
            0,
            tiny,
            InitialWeights.create(tiny.layout(), 1),
            Map.of());
    JobSpec small =
        JobFiles.fromYaml(
            "{name: large, rounds: 1, model: {from: model, tuning: {kind: head-only}}, data: {classes: [visit, bill]}, sites: [north]}",
            directory,
            "the job");
    JobSpec giant =
        JobKeys.job(
            StatedJob.copyOf(small)
                .edited(
                    List.of(),
                    Map.of(
                        "model.width",
                        "16384",
                        "model.feed-forward-width",
                        "65536",
                        "model.layers",
                        "800"),
                    "--set",
                    "the job")
                .keys(),
            "the job");
    start("north");
    assertThat(coordinator.run(giant).get().isCompleted()).isFalse();
    assertThat(run(0, "job show large --config ~coordinator.yaml"))
        .containsPattern("north.*MiB of memory");
    assertThat(directory.resolve("north-home/bases")).doesNotExist();
  }
}
