package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
}
