package io.tributary.client.draft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class DraftedClassesTest {
  @Test
  void theOrderOfClassesDoesNotDependOnTheirSpellings() {
    assertThat(JobDraft.values(Map.of("Yes", 5L, "no", 5L)))
        .isEqualTo(JobDraft.values(Map.of("Yes", 5L, "no", 4L, "NO", 1L)))
        .containsExactly("no", "Yes");
  }
}
