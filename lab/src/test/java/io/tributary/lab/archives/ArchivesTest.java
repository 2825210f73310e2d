package io.tributary.lab.archives;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.store.Json;
import io.tributary.coordinator.CoordinatorServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Today's build gives the answers that each release gave about what it had stored. */
@Timeout(300)
class ArchivesTest {
  @TempDir Path directory;

  static List<Archive> all() throws IOException {
    return Archive.of("scratch", "tuning", "tables");
  }

  static List<Archive> scratch() throws IOException {
    return Archive.of("scratch");
  }

  /** Asks again each question that begins with one of these words. */
  private static void assertSameAnswers(StoredFiles files, String beginnings) throws IOException {
    Map<String, JsonNode> answers = files.answers("answers.tsv");
    answers.keySet().removeIf(question -> !question.matches("(" + beginnings + ") .*"));
    assertThat(answers).isNotEmpty();
    List<String> lost = new ArrayList<>();
    for (Map.Entry<String, JsonNode> answer : answers.entrySet()) {
      lost.addAll(Facts.lost(answer.getKey() + " ", answer.getValue(), files.ask(answer.getKey())));
    }
    assertThat(lost).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("all")
  void logsReceiptsAndBudgetsAreTheSame(Archive archive) throws IOException {
    assertSameAnswers(archive.unpack(directory), "log|client receipts|client budget");
  }

  @ParameterizedTest
  @MethodSource("all")
  @Tag("slow")
  void modelsPredictionsAnalysesAndSimulationsAreTheSame(Archive archive) throws IOException {
    assertSameAnswers(
        archive.unpack(directory), "model show|model diff|predict|generate|evaluate|simulate");
  }

  @ParameterizedTest
  @MethodSource("all")
  @Tag("slow")
  void theCoordinatorKnowsEveryJobAndItsRounds(Archive archive) throws Exception {
    StoredFiles files = archive.unpack(directory);
    try (CoordinatorServer coordinator = files.serve()) {
      assertThat(coordinator.jobs().list().get()).hasSizeGreaterThan(1);
      assertSameAnswers(files, "job show(?! " + ResumedArchivesTest.PROSE + ")");
    }
  }

  @ParameterizedTest
  @MethodSource("scratch")
  void aFinishedJobKeepsItsKeysAndItsSummary(Archive archive) throws Exception {
    StoredFiles files = archive.unpack(directory);
    JsonNode job = files.answers("answers.tsv").get("GET /v1/jobs/done/spec");
    JsonNode summary = Json.MAPPER.readTree(directory.resolve("summary.json").toFile());
    try (CoordinatorServer coordinator = files.serve()) {
      JsonNode jobNow = Json.MAPPER.readTree(coordinator.jobs().spec("done").get().toJson());
      JsonNode summaryNow = Json.MAPPER.valueToTree(coordinator.jobs().ended("done").get());
      assertThat(Facts.lost("job", requireNonNull(job), jobNow)).isEmpty();
      assertThat(Facts.lost("summary", summary, summaryNow)).isEmpty();
    }
  }

  @Test
  void whatANewerVersionStoredIsRefusedAsNewerAndLeftAlone() throws Exception {
    StoredFiles files = Archive.of("scratch").get(0).unpack(directory);
    Path ledger = directory.resolve("home/ledger.db");
    try (Connection database = DriverManager.getConnection("jdbc:sqlite:" + ledger);
        Statement statement = database.createStatement()) {
      statement.execute("PRAGMA user_version = 99");
    }
    byte[] bytes = Files.readAllBytes(ledger);
    files.change("simulated/simulation.json", "\"format\":1", "\"format\":99");
    files.change("imported/model.json", "\"format-version\":1", "\"format-version\":99,\"new\":1");
    files.change("north-home/layout", "\\d+", "10");
    List<String> said =
        new ArrayList<>(
            List.of(
                files.run(3, "job list --config coordinator.yaml"),
                files.run(3, "coordinator start --config coordinator.yaml"),
                files.run(3, "simulate --job done.yaml --data texts --sites 4 --out simulated"),
                files.run(2, "model show --model imported")));
    files.change("home/home.json", ": ?2", ":99");
    said.add(files.run(3, "coordinator start --config coordinator.yaml"));
    assertThat(said)
        .allSatisfy(
            line -> assertThat(line).contains("use the newer program").doesNotContain("damaged"));
    assertThatThrownBy(() -> files.site("north", 1)).hasMessageContaining("use the newer program");
    assertThat(ledger).hasBinaryContent(bytes);
  }
}
