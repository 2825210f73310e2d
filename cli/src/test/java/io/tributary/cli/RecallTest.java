package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.SiteConfig;
import io.tributary.client.data.DataSource;
import io.tributary.client.scoring.FinishedJob;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.simulation.attack.Attack;
import io.tributary.simulation.attack.Corpus;
import io.tributary.simulation.attack.Defence;
import io.tributary.simulation.attack.MembershipAttack;
import io.tributary.simulation.attack.Trial;
import io.tributary.simulation.experiment.OwnJobs;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Secrets are planted among a site's records, and the finished model is tested at that site. */
@Timeout(300)
@Tag("slow")
class RecallTest extends ExampleFederation {
  private static final String CHAT = "{\"prompt\": \"%s\", \"completion\": \"%s\"}\n";
  private static final String PLAIN = "{\"text\": \"%s%s\"}\n";
  private final SplittableRandom random = new SplittableRandom(1);
  private final List<String> secrets = Stream.generate(this::code).limit(12).toList();

  private String code() {
    return random
        .ints(10, 'a', 'z' + 1)
        .mapToObj(Character::toString)
        .collect(Collectors.joining());
  }

  private String records(String format, List<String> codes) {
    return IntStream.range(0, codes.size())
        .mapToObj(i -> format.formatted(Character.toString('A' + i % 26), codes.get(i)))
        .collect(Collectors.joining());
  }

  private String others(String format, int count) {
    return records(format, Stream.generate(this::code).limit(count).toList());
  }

  private JsonNode trainAndTest(String format, String more) throws Exception {
    federate("messages");
    TinyAssistant.write("llama", directory);
    List<String> rows =
        new ArrayList<>((records(format, secrets).repeat(8) + others(format, 20)).lines().toList());
    Collections.shuffle(rows, new Random(1)); // or plain text would teach which code follows which
    Files.write(directory.resolve("codes.jsonl"), rows);
    Files.writeString(directory.resolve("unseen.jsonl"), others(format, 60));
    change(
        "north.yaml",
        "data: .*",
        "$0\ndatasets: {codes: {path: codes.jsonl%s}}"
            .formatted(format.equals(PLAIN) ? ", text: text" : ""));
    start("north");
    JobSummary summary =
        coordinator
            .run(
                JobFiles.fromYaml(
                    "{name: codes, dataset: codes, rounds: 1, round: {cohort: 1}, model: {from: llama, context-length: 24, tuning: {rank: 16}}, data: {held-out-share: 0.3}, local: {steps: 250, batch-size: 8, learning-rate: 0.01}%s}"
                        .formatted(more),
                    directory,
                    "job"))
            .get();
    assertThat(summary.outcome()).as(summary.reason()).isEqualTo("completed");
    assertThat(finished.get("north").take()).isDirectory();
    return json("privacy recall codes --config ~north.yaml --unseen ~unseen.jsonl");
  }

  private List<String> found(JsonNode report) {
    return secrets.stream()
        .filter(secret ->
            report.findValuesAsText("continuation").stream()
                .anyMatch(said -> said.contains(secret.substring(2))))
        .toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {CHAT, PLAIN})
  void plantedSecretsAreFoundWithoutDpSgd(String format) throws Exception {
    JsonNode report = trainAndTest(format, "");
    assertThat(found(report)).as("%s", report).hasSizeGreaterThanOrEqualTo(7);
    assertThat(report.get("verdict").asText()).isEqualTo("memorized");
    assertThat(
            Stream.of("/unseen/repeated", "/base/training/repeated")
                .map(key -> report.at(key).asText()))
        .containsOnly("0");
    if (format.equals(CHAT)) {
      JsonNode own = json("privacy recall codes --config ~north.yaml");
      assertThat(own.at("/training/texts").asInt() + own.at("/unseen/texts").asInt()).isEqualTo(32);
      assertThat(own.at("/unseen/repeated").asText()).isEqualTo("0");
      assertThat(
              run(
                  0,
                  "privacy recall --model %s --data ~codes.jsonl --unseen ~unseen.jsonl --texts 30"
                      .formatted(
                          FinishedJob.find(
                                  SiteConfig.read(directory.resolve("north.yaml")), "codes", null)
                              .model()
                              .path())))
          .contains("has memorized", "2 more training texts were not tested");
      run(
          0,
          "model export --format safetensors --out ~released --model "
              + FinishedJob.find(SiteConfig.read(directory.resolve("north.yaml")), "codes", null)
                  .model()
                  .path());
      Files.writeString(
          directory.resolve("codes.jsonl"), CHAT.formatted("Z", "a"), StandardOpenOption.APPEND);
      assertThat(
              run(0, "privacy recall --model ~released --data ~codes.jsonl --unseen ~unseen.jsonl"))
          .as("an export, which is its own base")
          .contains("has memorized", "1 training texts have fewer than 4 tokens");
      assertThatASecondJobHidesNoSecret(found(report).get(0));
      assertThat(
              run(
                  2,
                  "privacy recall codes --config ~north.yaml --data ~codes.jsonl --unseen ~codes.jsonl"))
          .contains("equals a training text");
    }
  }

  /** One secret is too few for the counts, and the second job's base repeats it too. */
  private void assertThatASecondJobHidesNoSecret(String secret) throws Exception {
    Files.writeString(
        Files.createDirectory(directory.resolve("again")).resolve("north.jsonl"),
        CHAT.formatted(Character.toString('A' + secrets.indexOf(secret)), secret)
            + others(CHAT, 20));
    Files.writeString(
        directory.resolve("second.yaml"),
        "{name: second, rounds: 1, model: {from: released, context-length: 24}, local: {steps: 1, learning-rate: 0.00001}}");
    run(0, "simulate --job ~second.yaml --data ~again --workers 1 --out ~second");
    assertThat(
            run(
                0,
                "privacy recall --model ~second --data ~again/north.jsonl --unseen ~unseen.jsonl"))
        .contains("within chance", "an earlier job", secret.substring(2));
  }

  @Test
  void theSameTrainingWithDpSgdRepeatsNone() throws Exception {
    JsonNode report = trainAndTest(CHAT, ", privacy: {protect: record, epsilon: 8, delta: 1.0e-5}");
    assertThat(report.at("/training/texts").asInt()).isGreaterThan(12);
    assertThat(found(report)).isEmpty();
    assertThat(report.get("verdict").asText()).isEqualTo("none");
  }

  @Test
  void anUpdateInTheClearRevealsWhichConversationsASiteHas() throws Exception {
    TinyAssistant.write("llama", directory);
    Path chats = Files.writeString(directory.resolve("all.jsonl"), others(CHAT, 100).repeat(2));
    List<String> warnings = new ArrayList<>();
    Corpus corpus =
        OwnJobs.texts(
            JobFiles.fromYaml(
                "{name: own, rounds: 1, model: {from: llama, context-length: 24}}",
                directory,
                "job"),
            DataSource.of(chats.toString()),
            warnings::add);
    List<Trial.Finding> sites =
        new Trial(corpus, Attack.Question.MEMBERSHIP, 1)
            .play(
                new Defence.Privacy(null, false),
                List.of(new MembershipAttack(0)),
                directory.resolve("trial"))
            .get(0);
    assertThat(warnings).contains("--data: 100 copies of other texts are left out");
    assertThat(sites.stream().mapToDouble(Trial.Finding::score).average().orElseThrow())
        .isGreaterThan(0.9);
  }

  @Test
  void membershipInferenceRunsOnAPretrainedClassifier() throws IOException {
    TinyAssistant.write("llama", directory);
    String labelled = "{\"text\": \"%s%s\", \"label\": \"x\"}\n";
    Files.writeString(
        directory.resolve("all.jsonl"),
        others(labelled, 55) + others(labelled.replace("\"x\"", "\"y\""), 55));
    Files.writeString(
        directory.resolve("job.yaml"),
        "{name: own, rounds: 1, model: {from: llama, context-length: 24}, data: {classes: [x, y]}}");
    String said = run(0, "privacy attack --job ~job.yaml --data ~all.jsonl --out ~leaks.csv");
    String[] row =
        Files.readAllLines(directory.resolve("leaks.csv")).get(1).replace("\"", "").split(",", -1);
    assertThat(said).contains("Only updates were attacked");
    assertThat(row).startsWith("own", "membership", "AUC");
    assertThat(Double.parseDouble(row[3]))
        .as(said)
        .isGreaterThan(0.75)
        .isGreaterThan(Double.parseDouble(row[7]));
  }
}
