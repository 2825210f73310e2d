package io.tributary.coordinator.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.store.Json;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.views.JobViews;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class JobNoteTest {
  private static List<JobNote> sent(String json) throws IOException {
    return JobViews.notesIn(Json.MAPPER.readValue(json.replace('\'', '"'), JobDetails.class));
  }

  @Test
  void theKindThatWasSentCountsWhateverTheSentenceSays() throws IOException {
    assertThat(
            sent(
                "{'notes': ['The job makes a', 'b', 'c'], 'noteKinds': ['warning', 'plan', 'result']}"))
        .containsExactly(
            JobNote.warning("The job makes a"), JobNote.plan("b"), JobNote.result("c"));
  }

  @Test
  void anUnknownKindWarns() throws IOException {
    assertThat(sent("{'notes': ['a'], 'noteKinds': ['newer']}"))
        .map(JobNote::line)
        .containsExactly("warning: a");
  }
}
