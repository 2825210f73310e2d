package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Drafts of fine-tuning jobs. */
class JobNewTextsTest {
  private Workspace here;

  @BeforeEach
  void enter(@TempDir Path directory) {
    here = new Workspace(directory);
  }

  @Test
  void labelledTextsNeedNoOption() throws IOException {
    here.writeReviews("reviews.csv", "film");
    assertThat(
            here.run(0, "job new --from ~reviews.csv")
                .lines()
                .filter(line -> !line.startsWith("#")))
        .containsExactly(
            "name: reviews",
            "model: {from: sentence-transformers/all-MiniLM-L6-v2}",
            "data: {classes: [bad, good]}");
  }

  @Test
  void textsInAnotherEncodingAreDraftedOnceItIsSet() throws IOException {
    Path file = here.write("notes.csv", "");
    Files.writeString(
        file,
        "text,label\n" + "dobrý den,dětské\nna shledanou,oční\n".repeat(20),
        Charset.forName("windows-1250"));
    assertThat(here.run(1, "job new --from ~notes.csv"))
        .contains("notes.csv", "is not UTF-8 in line 2", "--encoding");
    assertThat(here.run(0, "job new --from ~notes.csv --encoding windows-1250"))
        .contains("dětské", "oční");
  }

  @Test
  void theClassesAreThoseOfAllFiles() throws IOException {
    here.write("sites/a.csv", "body,kind\n" + Workspace.reviews("film", 10, "%s,%s"));
    here.write("sites/b.jsonl", "{\"body\": \"so so\", \"kind\": \"fair\"}");
    assertThat(
            here.run(
                0, "job new --from ~sites --text body --label kind --model some/model --sites 3"))
        .contains("[bad, fair, good]", "from: some/model}", "round: {cohort: 3}");
  }

  @Test
  void foldersGiveTheirNamesAsClasses() throws IOException {
    here.write("sites/a/ham/1.txt", "See you.");
    here.write("sites/a/spam/1.txt", "Buy now.");
    assertThat(here.run(0, "job new --from ~sites/a")).contains("[ham, spam]");
    assertThat(here.run(0, "job new --from ~sites")).contains("[ham, spam]");
  }

  @Test
  void textFilesWithoutLabelsGetALanguageModel() throws IOException {
    here.write("notes/north.txt", "She came in the morning.");
    here.write("notes/south.txt", "He left at night.");
    assertThat(here.run(0, "job new --from ~notes")).contains("objective: language-model");
    assertThat(here.run(0, "job new --from ~notes/north.txt --model some/model --sites 3"))
        .contains("objective: language-model", "from: some/model}", "cohort: 3");
    assertThat(here.run(2, "job new --from ~notes --objective classification"))
        .contains("have no label");
  }

  @Test
  void aColumnGetsALanguageModelOnlyOnRequest() throws IOException {
    here.write("a.csv", "body,kind\n" + Workspace.reviews("film", 10, "%s,%s"));
    String command = "job new --from ~a.csv --text body";
    assertThat(here.run(2, command)).contains("--label");
    assertThat(here.run(0, command + " --objective language-model")).contains("SmolLM2");
    assertThat(here.run(2, command + " --objective language-model --label kind"))
        .contains("leave them out");
  }

  @Test
  void oneDialogueWithAToolGetsABaseThatCallsToolsAndItsCost() throws IOException {
    String chat =
        """
        {"messages": [{"role": "user", "content": "Hi."}, {"role": "assistant", "content": "Hello."}]%s}
        """;
    here.write("sites/a.jsonl", chat.formatted("").repeat(500));
    assertThat(here.run(0, "job new --from ~sites")).contains("SmolLM2").doesNotContain("granite");

    here.write(
        "sites/b.jsonl", chat.formatted(", \"tools\": [{\"name\": \"ring\", \"parameters\": {}}]"));
    assertThat(here.run(0, "job new --from ~sites"))
        .contains("model: {from: ibm-granite/granite-4.0-350m}", "times as long", "GB of memory");
    assertThat(here.run(0, "job new --from ~sites --model some/model"))
        .contains("from: some/model}")
        .doesNotContain("granite", "GB");
  }

  @Test
  void whatMakesNoJobIsRefused() throws IOException {
    here.write("names.csv", "text,label\none,Ann\ntwo,Bob\nthree,Cy\n");
    assertThat(here.run(2, "job new --from ~names.csv"))
        .contains("3 different labels on 3 examples");
    here.write("news.csv", "text,label\none,Sci\u202eTech\ntwo,World\n");
    assertThat(here.run(2, "job new --from ~news.csv")).contains("Sci?Tech", "data.labels");
    here.writeReviews("reviews.csv", "film");
    assertThat(here.run(2, "job new --from ~reviews.csv --sites 0")).contains("cohort is 0");
    assertThat(here.run(2, "job new --from ../examples/patients/north.csv"))
        .contains("--label is missing");
  }

  @Test
  void theHealthyClassIsNotThePositiveOne() throws IOException {
    here.write("notes/nodule/1.txt", "A round shadow.");
    here.write("notes/normal/1.txt", "Clear lungs.");
    assertThat(here.run(0, "job new --from ~notes")).contains("[normal, nodule]");
  }

  @ParameterizedTest
  @CsvSource({
    "German, Die Patientin kam mit starken Schmerzen in der Brust zu uns., Wir haben ihn nach drei Tagen ohne Beschwerden nach Hause entlassen.",
    "Chinese, 这家酒店的房间非常干净而且服务人员很热情, 我们等了两个小时才吃到饭以后不会再来了",
    "Chinese, 客户还没有支付账单, 我们在商店等待包裹",
    ", The patient came to our ward with severe pain in her chest., We sent him home after three days without any further complaints."
  })
  void onlyAnotherLanguageGetsAMultilingualModel(String language, String one, String other)
      throws IOException {
    here.write("letters.csv", "text,label\n" + (one + ",a\n" + other + ",b\n").repeat(5));
    assertThat(here.run(0, "job new --from ~letters.csv"))
        .containsPattern(
            language == null
                ? "from: \\S*/all-MiniLM"
                : "from: \\S*multilingual.*\\n.* are in " + language);
    assertThat(here.run(0, "job new --from ~letters.csv --model some/model"))
        .doesNotContain("multilingual");
  }

  @Test
  void longDocumentsGetTheDeeperEncoderWithoutAdapters() throws IOException {
    here.writeReviews("long.csv", "film that we all went to see ".repeat(80));
    assertThat(here.run(0, "job new --from ~long.csv"))
        .contains("{from: intfloat/e5-small-v2, tuning: {kind: head-only}}", "long documents");
  }
}
