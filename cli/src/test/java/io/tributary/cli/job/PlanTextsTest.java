package io.tributary.cli.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.job.JobSpec;
import io.tributary.common.stated.Submission;
import io.tributary.coordinator.planning.PlanView;
import java.io.BufferedReader;
import java.io.CharArrayReader;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class PlanTextsTest {
  private static Submission job(String sites) {
    return Submission.of(
        JobSpec.fromYaml(
            "{name: job, rounds: 1, model: {preset: gpt-tiny}, local: {learning-rate: 1, steps: 1}, sites: ["
                + sites
                + "]}"));
  }

  private static List<String> sitesAfter(String typed) {
    PlanView plan =
        new PlanView(
            PlanView.Outcome.RUN,
            "trained",
            null,
            2,
            new TreeMap<>(),
            List.of(),
            new TreeMap<>(),
            false,
            List.of(),
            List.of(),
            List.of("weaker"),
            List.of(
                new PlanView.Alternative(
                    "Go on without b",
                    "sites: [a]",
                    new String(job("a").toJson(), StandardCharsets.UTF_8))));
    return PlanTexts.choose(
            plan,
            job("a, b"),
            new BufferedReader(new CharArrayReader(typed.toCharArray())),
            new PrintWriter(new StringWriter()),
            Duration.ZERO)
        .job()
        .sites();
  }

  @Test
  void theLeadChoosesAndIsAskedAgainAfterATypo() {
    assertThat(sitesAfter("x\n\n1\n")).containsExactly("a");
    assertThat(sitesAfter("Y\n")).containsExactly("a", "b");
    assertThatThrownBy(() -> sitesAfter("q\n")).hasMessage("nothing was submitted");
  }

  @Test
  void aScriptThatTypesNothingGoesOnWithAllSites() {
    assertThat(sitesAfter("")).containsExactly("a", "b");
  }
}
