package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Files and directories as people have them before their first job. */
class FirstFineTuningTest extends ExampleFederation {
  private String draft(int exit, String first, String second) throws IOException {
    Files.writeString(
        directory.resolve("a.csv"),
        "text,label\n" + "a b,\"%s\"\nc d,\"%s\"\n".formatted(first, second).repeat(4));
    return run(exit, "job new --from ~a.csv");
  }

  @Test
  void commasSeparateLabelsButNotNumbersOrNames() throws IOException {
    assertThat(draft(0, "billing, urgent", "billing")).contains("multi-label", "[billing, urgent]");
    assertThat(draft(0, "1,5", "1")).contains("objective: regression");
    assertThat(draft(0, "diabetes, type 2", "asthma"))
        .contains("[asthma, 'diabetes, type 2']")
        .doesNotContain("objective: multi-label");
  }

  @Test
  @Tag("slow")
  void alpacaListsAreSimulatedAsTheSameRowsInJsonLines() throws IOException {
    TinyAssistant.write("llama", directory);
    Files.writeString(
        directory.resolve("job.yaml"),
        "{name: a, rounds: 1, model: {from: llama}, local: {steps: 1}}");
    Path lists = Files.createDirectory(directory.resolve("lists"));
    Path lines = Files.createDirectory(directory.resolve("lines"));
    for (String site : List.of("a", "b")) {
      List<String> rows =
          IntStream.range(0, 8)
              .mapToObj(i -> Json.of(Map.of("instruction", i + "?", "output", site)))
              .toList();
      Files.writeString(lists.resolve(site + ".json"), rows.toString());
      Files.write(lines.resolve(site + ".jsonl"), rows);
    }
    assertThat(json("simulate --job ~job.yaml --data ~lists").get("modelDigest").asText())
        .isEqualTo(json("simulate --job ~job.yaml --data ~lines").get("modelDigest").asText());
  }

  @Test
  void aFolderOfTheHubsCachePointsToItsSnapshots() throws IOException {
    Files.createDirectories(directory.resolve("models--a--b/snapshots"));
    assertThat(run(1, "model import --from ~models--a--b --out ~b"))
        .contains("OWNER/MODEL", "snapshots/");
  }
}
