package io.tributary.coordinator.internal.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.page.PageServer.Answer;
import io.tributary.coordinator.JobView;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RemoteAnswersTest {
  @Test
  void onlyAStrictReaderLosesTheNewerScores() throws IOException {
    Answer answer =
        Answer.of(
            200,
            List.of(
                Map.of(
                    "scores",
                    Map.of("accuracy", 1, "accuracyInterval", Map.of(), "majorityP", 1))));
    assertThat(RemoteAnswers.fitted(true, answer).body())
        .isEqualToIgnoringWhitespace("[{\"scores\":{\"accuracy\":1}}]");
    assertThat(RemoteAnswers.fitted(false, answer)).isEqualTo(answer);
  }

  @Test
  void onlyAStrictReaderLosesTheRightAnswers() throws IOException {
    Answer answer =
        Answer.of(
            200,
            Map.of(
                "heldOut", Map.of("rightAnswers", 1, "sites", List.of(Map.of("rightAnswers", 1)))));
    assertThat(RemoteAnswers.fitted(true, answer).body())
        .isEqualToIgnoringWhitespace("{\"heldOut\":{\"sites\":[{}]}}");
    assertThat(RemoteAnswers.fitted(false, answer)).isEqualTo(answer);
  }

  @Test
  void aStrictReaderGetsOnlyTheKeysOfAJobThatItKnows() throws Exception {
    Answer answer =
        Answer.of(
            200,
            List.of(
                new JobView(
                    "a",
                    "a.0",
                    "queued",
                    null,
                    0,
                    40,
                    null,
                    null,
                    "",
                    true,
                    "ada",
                    List.of("north"),
                    Map.of("south", "away"),
                    true)));
    assertThat(RemoteAnswers.fitted(true, answer).body())
        .isEqualTo(
            Answer.of(200, List.of(new JobView("a", "a.0", "queued", null, 0, 40, null, null, "")))
                .body());
    assertThat(RemoteAnswers.fitted(false, answer)).isEqualTo(answer);
  }
}
