package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.train.data.DataForJob;
import io.tributary.client.train.data.TargetTexts;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.NewModelDirectory;
import io.tributary.common.model.TransformerConfig;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Entities, pairs, label sets and numbers, by the commands that people give. */
@Timeout(300)
class TextTasksTest extends ExampleFederation {
  private static final String ENTITIES = "data: {entities: [PER, LOC]}";
  private static final String PRIVATE = ", privacy: {protect: record, epsilon: 8, delta: 1.0e-5}";

  private Workspace here;

  @BeforeEach
  void writeModel() throws IOException {
    here = new Workspace(directory);
    TransformerConfig tiny = new TransformerConfig(256, 16, 1, 2, 32, 32);
    String unusedDigest =
        NewModelDirectory.write(
            directory.resolve("tiny"),
            "tiny",
            0,
            tiny,
            InitialWeights.create(tiny.layout(), 1),
            Map.of());
  }

  private void job(String keys) throws IOException {
    here.write(
        "job.yaml",
        "{name: a, rounds: 2, model: {from: tiny}, local: {steps: 15, batch-size: 4, learning-rate: 0.02}, "
            + keys
            + "}");
  }

  private void rows(String file, String header, String even, String odd) throws IOException {
    here.write(
        file,
        IntStream.range(0, 80)
            .mapToObj(i -> (i % 2 == 0 ? even : odd).replace("#", "" + i) + "\n")
            .collect(Collectors.joining("", header, "")));
  }

  /**
   * Of two equal texts one is held out, so each site's validation set is known. Each is longer than
   * the context.
   */
  @Test
  @Tag("slow")
  void f1UnderSecureAggregationIsThatOfAllValidationSetsTogether() throws Exception {
    federate("messages");
    run(0, "certs issue --dir ~pki --site west");
    String config = Files.readString(directory.resolve("north.yaml"));
    List<String> sites = List.of("north", "south", "west");
    for (String site : sites) {
      String text =
          "Ann B-PER\nLee I-PER\nin O\nRome B-LOC\n".repeat(4 + sites.indexOf(site))
              + "in B-LOC\nRome O\n\n";
      here.write("validation/" + site + ".conll", text);
      here.write(site + ".conll", text + text);
      here.write(
          site + ".yaml",
          config.replaceAll("data: .*", "data: north.conll").replace("north", site));
    }
    job(ENTITIES + ", privacy: {masked: true}");
    assertThat(run(0, "client data --config ~north.yaml --job ~job.yaml"))
        .contains("B-PER", "18 predictions", "2 texts are longer")
        .doesNotContain("cut off");
    assertThat(run(0, "client explain --config ~north.yaml --job ~job.yaml"))
        .contains("over 18 predictions", "Named entities");
    start("north", "south", "west");
    run(0, "job submit --job ~job.yaml --config ~coordinator.yaml");
    JobSummary summary = coordinator.jobs().ended("a").get();
    assertThat(summary.outcome()).as(summary.reason()).isEqualTo("completed");
    assertThat(summary.scores().entities()).isEqualTo(33);
    assertThat(summary.scores().f1()).isGreaterThan(0.8);
    assertThat(run(0, "predict --data ~validation --model " + finished.get("north").take()))
        .contains(
            summary.scores().sentence(),
            "{\"text\":\"Ann Lee\",\"label\":\"PER\",\"start\":48,\"end\":55,");
    assertThat(run(0, "job show a --config ~coordinator.yaml"))
        .containsPattern("F1 +precision +recall");
  }

  @Test
  void aRefusalNamesNoLabelOfTheSite() throws IOException {
    job(ENTITIES);
    SiteData data =
        SiteData.read(DataSource.of(here.write("a.conll", "a B-SECRET\n\nb O\n").toString()), null);
    DataForJob seen = DataForJob.of(JobFiles.read(directory.resolve("job.yaml")), data);
    assertThat(seen.refusal()).contains("1 texts", "[PER, LOC]").doesNotContain("SECRET");
    assertThat(seen.unknownLabels()).containsOnlyKeys("SECRET");
  }

  @Test
  void aPrivateRecordGivesOneGradientHoweverLongAndNoneIfItDoesNotFit() throws IOException {
    job(ENTITIES + PRIVATE);
    JobSpec job = JobFiles.read(directory.resolve("job.yaml"));
    SiteData data =
        SiteData.read(
            DataSource.of(
                here.write("a.conll", "Ann B-PER\n".repeat(50) + "\nb B-OTHER\n").toString()),
            null);
    List<Integer> filled = new ArrayList<>();
    for (int record : List.of(0, 1, 2)) {
      TargetTexts.of(job, ((SiteTexts) data).texts())
          .fill(
              record,
              false,
              new Random(1),
              TokenBatch.of(job.model().textConfig(), 1),
              () -> filled.add(record));
    }
    assertThat(filled).containsExactly(0);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '!',
      quoteCharacter = '`',
      value = {
        "a.jsonl ! `` ! {\"text\": \"# Ann\", \"spans\": []} ! {\"text\": \"Bob #\", \"spans\": [[0, 3, \"PER\"]]} ! entities: [PER] ! f1 ! \"text\":\"Bob\"",
        "a.jsonl ! `` ! {\"text\": \"# a\", \"labels\": []} ! {\"text\": \"# b\", \"labels\": [\"x\", \"y\"]} ! objective: multi-label ! f1 ! ,x|y,",
        "a.csv ! text,label ! # a,x;y ! # b,\"['y', 'z']\" ! classes: [x, ! f1 ! ,y|z,",
        "a.csv ! premise,hypothesis,label ! # p,h a,same ! # p,h b,other ! pairs: true ! accuracy ! other,other,",
        "a.csv ! sentence1,sentence2,score ! # p,h a,-300.5 ! # p,h b,500.5 ! {mean: 100, deviation: 400} ! r2 ! score,prediction,note"
      })
  @Tag("slow")
  void aDraftedJobLearnsAndAlsoRunsWithDpSgd(
      String file,
      String header,
      String even,
      String odd,
      String drafted,
      String score,
      String predicted)
      throws IOException {
    rows(file, header.isEmpty() ? "" : header + "\n", even, odd);
    String draft = run(0, "job new --from ~" + file);
    assertThat(draft).contains(drafted);
    String keys =
        draft
            .lines()
            .filter(line -> line.matches("(objective|data):.*"))
            .collect(Collectors.joining(", "));
    String simulate = "simulate --job ~job.yaml --sites 2 --data ~" + file;
    job(keys);
    assertThat(here.json(simulate + " --out ~run").path("scores").path(score).asDouble())
        .isGreaterThan(0.8);
    assertThat(run(0, "predict --model ~run --data ~" + file)).contains(predicted);
    job(keys + PRIVATE);
    JsonNode noisy = here.json(simulate + " --out ~private");
    assertThat(noisy.path("outcome").asText()).isEqualTo("completed");
    assertThat(noisy.hasNonNull("scores")).isFalse();
  }

  @Test
  void columnsOfZeroAndOneAreLabels() throws IOException {
    rows("a.csv", "text,toxic,threat\n", "a #,1,0", "b #,true,1.0");
    assertThat(run(0, "job new --from ~a.csv --label toxic,threat"))
        .contains("multi-label", "[threat, toxic]");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a.conll | data: {classes: [PER, LOC]} | must set data.entities",
        "a.conll | objective: token-classification, data: {classes: [PER, LOC]} | lack the tag O",
        "a.conll | data: {entities: [LOC]} | They have PER",
        "a.conll | data: {entities: [B-PER]} | tags belong in data.classes",
        "a.conll | data: {entities: [PER], pairs: true} | data.pairs",
        "a.conll | objective: ner | token-classification",
        "a.csv | data: {entities: [PER]} | neither tags nor spans",
        "a.jsonl | objective: multi-label, data: {classes: [a, b, c]} | a list of 0 and 1",
        "a.csv | objective: regression | They have 1,234",
        "a.csv | objective: regression, data: {pairs: true} | are no pairs",
        "a.csv | objective: regression, data: {label: {mean: 1}} | deviation"
      })
  void dataAndJobThatDoNotFitAreToldWhy(String file, String keys, String why) throws IOException {
    here.write("a.conll", "Ann B-PER\nis O\n\n".repeat(9));
    here.write("a.jsonl", "{\"text\": \"a\", \"labels\": [0, 1, 0]}");
    rows("a.csv", "text,label\n", "a #,1", "b #,\"1,234\"");
    job(keys);
    assertThat(run(2, "simulate --job ~job.yaml --sites 2 --out ~run --data ~" + file))
        .contains(why);
  }
}
