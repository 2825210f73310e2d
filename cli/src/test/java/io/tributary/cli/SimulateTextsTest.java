package io.tributary.cli;

import static io.tributary.cli.Workspace.reviews;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Simulations on texts with labels or columns, in each layout. */
@Timeout(300)
class SimulateTextsTest {
  private static final String JOB =
      """
      name: job
      rounds: 1
      local: {learning-rate: 0.01, batch-size: 4, steps: 2}
      round: {cohort: 2}
      model: {width: 8, layers: 1, heads: 1, feed-forward-width: 8, context-length: 16%s}
      """;
  private static final String CLASSIFY = "simulate --job ~classifier.yaml --data ";
  private static final String DEAL = "simulate partition --job ~classifier.yaml --data ";
  private static final String DEAL_LANGUAGE = "simulate partition --job ~language.yaml --data ";
  private Workspace here;

  @BeforeEach
  void writeFiles(@TempDir Path directory) throws IOException {
    here = new Workspace(directory);
    here.write("language.yaml", JOB.formatted(""));
    here.write(
        "classifier.yaml",
        JOB.formatted(", stack: encoder, head: {kind: classification, classes: 2}")
            + "data: {classes: [bad, good]}");
    here.writeReviews("sites/north.csv", "film");
    here.write("sites/south.jsonl", reviews("meal", 30, "{\"text\": \"%s\", \"label\": \"%s\"}"));
  }

  private String dealt(String command) throws IOException {
    return here.json(command).get("sites").toString().replace("\"", "");
  }

  @Test
  @Tag("slow")
  void filesAndASiteColumnGiveTheSameModel() throws IOException {
    here.write(
        "all.csv",
        "body;stars;shop\n"
            + reviews("meal", 30, "%s;%s;south")
            + reviews("film", 40, "%s;%s;north"));
    JsonNode byFile = here.json(CLASSIFY + "~sites");
    assertThat(byFile.get("sites").asInt()).isEqualTo(2);
    assertThat(
            here.json(CLASSIFY + "~all.csv --site-column shop --text body --label stars")
                .get("modelDigest"))
        .isNotNull()
        .isEqualTo(byFile.get("modelDigest"));
  }

  @Test
  void foldersAreSitesUnlessTheyAreLabels() throws IOException {
    for (int i = 0; i < 12; i++) {
      here.write(
          "tree/%s/%s/%d.txt".formatted(i < 8 ? "east" : "west", i % 2 == 0 ? "good" : "bad", i),
          "text " + i);
    }
    assertThat(dealt(DEAL + "~tree")).isEqualTo("{east:[4,4],west:[2,2]}");
    assertThat(dealt(DEAL + "~tree --sites 2 --partition labels:1")).contains("[6,0]", "[0,6]");
    assertThat(dealt(DEAL + "~tree/east --sites 2 --partition labels:1"))
        .contains("[4,0]", "[0,4]");
    assertThat(here.run(2, DEAL + "~tree/east")).contains("--sites is missing", "are labels");
    assertThat(dealt(DEAL_LANGUAGE + "~tree/east")).isEqualTo("{bad:[4,0],good:[0,4]}");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"iid", "dirichlet:0.5", "label-dirichlet:1", "shards:2", "labels:1", "quantity:1"})
  void everyPartitionDealsAllTexts(String partition) throws IOException {
    JsonNode sites = here.json(DEAL + "~sites --sites 3 --partition " + partition).get("sites");
    assertThat(sites).hasSize(3);
    assertThat(sites.valueStream().flatMap(JsonNode::valueStream).mapToInt(JsonNode::asInt).sum())
        .isEqualTo(70);
  }

  @Test
  void aByteLevelModelWithSitesReadsColumnsOnlyIfOneIsNamed() {
    assertThat(here.run(0, DEAL_LANGUAGE + "~sites/north.csv --sites 2"))
        .contains("bytes of text", "--text COLUMN");
    assertThat(
            here.run(
                0, "simulate --job ~language.yaml --data ~sites/north.csv --sites 2 --text text"))
        .contains("20 texts")
        .containsOnlyOnce("warning")
        .containsPattern("warning: .* stayed unread");
  }

  @Test
  void aRunDoesNotGoOnWithOtherLabels() throws IOException {
    here.run(0, CLASSIFY + "~sites --out ~run");
    here.run(0, CLASSIFY + "~sites --out ~run");
    here.write("sites/north.csv", "text,label\n" + reviews("film", 40, "%s,good"));
    assertThat(here.run(3, CLASSIFY + "~sites --out ~run")).contains("the texts are not the same");
  }

  @Test
  @Tag("slow")
  void aSweepRunsAnewWhenATextMovesToAnotherLabel() throws IOException {
    for (int i = 10; i < 70; i++) {
      here.write("tree/%s/%d.txt".formatted(i < 40 ? "bad" : "good", i), "text " + i);
    }
    String sweep = "sweep --job ~classifier.yaml --data ~tree --sites 2 --seeds 1 --out ~runs";
    here.run(0, sweep);
    Files.move(
        here.directory().resolve("tree/bad/39.txt"), here.directory().resolve("tree/good/39.txt"));
    assertThat(here.json(sweep).get("found").asInt()).isZero();
  }

  @Test
  @Tag("slow")
  void aPlannedSweepKeepsItsColumns() throws IOException {
    here.write("all.csv", "body,stars\n" + reviews("meal", 60, "%s,%s"));
    String sweep =
        "sweep --job ~classifier.yaml --data ~all.csv --sites 2 --text body --label stars --seeds 1 --out ~runs";
    here.run(0, sweep + " --plan-only");
    here.run(0, "simulate --next-of ~runs");
    assertThat(here.json(sweep).get("found").asInt()).isEqualTo(1);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "~sites/north.csv | --sites is missing",
        "~sites --partition iid | say how many for --partition iid",
        "~sites --partition by-file --sites 3 | --sites is 3 but the texts have 2",
        "~sites --sites 71 | only 70 texts",
        "~sites --sites 2 --partition noise:1 | texts have none",
        "~sites --text body | no column body: name one of its columns (text, label) by --text",
        "~sites --label text | both text and label",
        "~sites --decimal-comma | not for texts"
      })
  void optionsThatDoNotFitTheTextsAreRefused(String options, String message) {
    assertThat(here.run(2, CLASSIFY + options + " --out ~run")).contains(message);
    assertThat(here.directory().resolve("run")).doesNotExist();
  }

  @ParameterizedTest
  @CsvSource({
    "README.md, would be a site too",
    "notes.txt, have no label",
    "west.csv, has the labels neutral"
  })
  void aFileThatMakesNoSiteIsNamed(String file, String message) throws IOException {
    here.write("sites/" + file, "text,label\nso so,neutral\n");
    assertThat(here.run(2, CLASSIFY + "~sites")).contains(file, message);
  }
}
