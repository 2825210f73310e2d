package io.tributary.client.consent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.audit.Audit;
import io.tributary.common.audit.EventCommand;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.Sha256;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SubmitterTest {
  private static final JobSpec JOB =
      JobSpec.fromYaml(
          "{name: j, rounds: 1, model: {preset: gpt-tiny}, local: {learning-rate: 0.1, batch-size: 1, steps: 1}, sites: [a], reference: vote 114, purpose: "
              + "Find risks. ".repeat(100)
              + "}");
  private static final String DIGEST = Sha256.hex(JOB.toJson());
  @TempDir Path home;

  @Test
  void theEventAndTheAuditNameWhoAndWhy() throws IOException {
    try (Audit audit =
        new Audit(
            home,
            EventCommand.of("cat >> events").resolvedAgainst(home),
            null,
            Clock.systemUTC())) {
      ApprovalFiles files = new ApprovalFiles(home, audit);
      files.ask(JOB, DIGEST, JOB.toJson(), "ada\n\033" + "x".repeat(999));
      files.ask(JOB, DIGEST, JOB.toJson(), "");
      files.decideAs("eve", files.find("j"), false, "no");
    }
    assertThat(home.resolve("events"))
        .content()
        .contains("Submitted by: ada ?x", "Find risks", "vote 114", "--config FILE");
    assertThat(home.resolve("audit/000001.jsonl"))
        .content()
        .contains("\"submitted-by\":\"ada ?x", "Find risks", "vote 114");
  }

  @Test
  void aJobMustBeReadAgainWhenItsSubmitterChanges() throws IOException {
    ApprovalFiles files = new ApprovalFiles(home, Audit.NONE);
    files.ask(JOB, DIGEST, JOB.toJson(), "ada");
    files.shownTo("eve", JOB, DIGEST);
    files.ask(JOB, DIGEST, JOB.toJson(), "bob");
    assertThatThrownBy(() -> files.decideAs("eve", files.find("j"), true, null))
        .hasMessageContaining("nobody has read it");
  }

  @Test
  void aRefusalOutlivesTheFederation() throws IOException {
    ApprovalFiles files = new ApprovalFiles(home, Audit.NONE);
    files.ask(JOB, DIGEST, JOB.toJson(), "ada");
    files.decideAs("eve", files.find("j"), false, "no");
    files.forgetAllButRefusals();
    assertThat(files.find("j").state()).isEqualTo("refused");
  }
}
