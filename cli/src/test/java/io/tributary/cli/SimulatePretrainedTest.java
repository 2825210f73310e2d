package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Jobs with {@code model.from} in simulations and sweeps. */
@Timeout(300)
@Tag("slow")
class SimulatePretrainedTest {
  private static final String JOB =
      """
      name: tuned
      rounds: 1
      model: {from: tiny-8, tuning: {kind: lora}}
      local: {steps: 2, batch-size: 2}
      """;
  private static final String CACHE = "tributary.cache";
  private static String cacheBefore;
  private static Workspace here;

  @BeforeAll
  static void writeFiles(@TempDir Path directory) throws IOException {
    cacheBefore = System.setProperty(CACHE, directory.resolve("cache").toString());
    here = new Workspace(directory);
    for (int width : new int[] {8, 16}) {
      TransformerConfig model = new TransformerConfig(256, width, 1, 2, 16, 32);
      Path checkpoint = directory.resolve("tiny-" + width);
      ModelExport.plan("tiny", model, ModelExport.Format.SAFETENSORS, WeightType.F32, checkpoint)
          .write(InitialWeights.create(model.layout(), 1), checkpoint);
    }
    here.write("language.yaml", JOB);
    here.write("classifier.yaml", JOB + "data: {classes: [bad, good]}");
    for (String site : List.of("film", "meal", "book")) {
      here.writeReviews("sites/" + site + ".csv", site);
    }
  }

  @AfterAll
  static void restoreCache() {
    if (cacheBefore == null) {
      System.clearProperty(CACHE);
    } else {
      System.setProperty(CACHE, cacheBefore);
    }
  }

  @Test
  void allSitesTrainAndTheWorkersChangeNoBit() throws IOException {
    String command = "simulate --job ~classifier.yaml --data ~sites --workers ";
    JsonNode one = here.json(command + 1);
    assertThat(one.get("cohort").asInt()).isEqualTo(3);
    assertThat(here.json(command + 2).get("modelDigest"))
        .isNotNull()
        .isEqualTo(one.get("modelDigest"));
  }

  @ParameterizedTest
  @CsvSource({"language, generate", "classifier, predict"})
  void theCommandsThatARunPrintsWork(String job, String verb) throws Exception {
    List<String> commands =
        here.run(0, "simulate --job ~%s.yaml --data ~sites --out ~%1$s".formatted(job))
            .lines()
            .dropWhile(line -> !line.equals("What next:"))
            .skip(1)
            .map(line -> line.replace("  tributary ", ""))
            .toList();
    assertThat(commands).hasSize(3).first().asString().startsWith(verb);
    try (Served served = new Served(Path.of(commands.get(1).replace("serve --model ", "")), null)) {
      assertThat(served.json(200, "/predict", "{'text':'the'}").get("prediction").isTextual())
          .isTrue();
    }
    for (String command : List.of(commands.get(0), commands.get(2))) {
      here.run(
          0,
          command
              .replace("--out ", "--out ~" + job + "-")
              .replace("new.csv", "~sites/film.csv")
              .replaceFirst("\".*\"", "the --output json"));
    }
    assertThat(here.directory().resolve(job + "-adapter/adapter_config.json")).exists();
  }

  @Test
  void aLanguageModelIsDealtRowsOrParagraphs() throws IOException {
    here.write("book.txt", Workspace.reviews("chapter", 100, "%s, so %s.\n"));
    assertThat(here.run(0, "simulate --job ~language.yaml --data ~book.txt --sites 2"))
        .contains("bytes of text");
    assertThat(here.run(0, "simulate partition --job ~language.yaml --data ~sites --sites 4"))
        .contains("each with 30 texts");
  }

  @Test
  void theFilesOfASweepFindTheirModelsFromAnotherDirectory() throws IOException {
    String sweep =
        "sweep --job ~classifier.yaml --data ~sites --seeds 1 --out ~runs"
            + " --vary model.from=tiny-8,tiny-16 --vary model.tuning.rank=1,2"
            + " --vary local.learning-rate=0.01";
    here.run(0, sweep + " --plan-only");
    assertThat(
            here.run(0, "simulate --next-of ~runs")
                .lines()
                .filter(line -> line.startsWith("Model "))
                .distinct())
        .hasSize(4);
    JsonNode longer = here.json(sweep + ",0.02");
    assertThat(longer.get("runs").asInt()).isEqualTo(8);
    assertThat(longer.get("found").asInt()).isEqualTo(4);
    here.run(0, "simulate --job ~runs/best/job.yaml --data ~sites");
  }

  @Test
  void aSweepChecksAQuorumAgainstItsOwnSites() throws IOException {
    here.write("quorum.yaml", JOB + "round: {quorum: 3}");
    here.run(0, "sweep --job ~quorum.yaml --data ~sites --seeds 1 --out ~quorum");
  }
}
