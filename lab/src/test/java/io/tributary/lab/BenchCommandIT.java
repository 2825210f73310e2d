package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a POSIX shell")
@Tag("slow")
class BenchCommandIT {
  private static String run(String... words) {
    return run(0, words);
  }

  private static String run(int exitCode, String... words) {
    StringWriter out = new StringWriter();
    PrintWriter printed = new PrintWriter(out);
    assertThat(LabMain.commandLine().setOut(printed).setErr(printed).execute(words))
        .as(out::toString)
        .isEqualTo(exitCode);
    return out.toString();
  }

  @Test
  void theTimeOfACommandIsComparedWithAnotherBuilds() throws Exception {
    String other = System.getProperty("tributary.dist");
    JsonNode result =
        new ObjectMapper()
            .readTree(run("bench", "start", "--times", "1", "--other", other, "--output", "json"));
    assertThat(result.path("command").asText()).isEqualTo("job --help");
    assertThat(result.path("ratio").asDouble()).isPositive();
  }

  @Test
  void theHelpOfABenchmarkHasAnExample() {
    for (String verb : List.of("train", "decode", "dropout")) {
      assertThat(run("bench", verb, "--help")).contains("Example").contains("bench " + verb);
    }
  }

  @Test
  void aRuleThatNeedsMoreClientsIsRefusedWithBothNumbers() {
    assertThat(run(2, "bench", "swarm", "--clients", "4", "--rule", "krum", "--byzantine", "1"))
        .contains("round.quorum is 4")
        .contains("needs 5 updates");
  }

  @Test
  void anUnknownRuleIsRefusedWithTheKnownOnes() {
    assertThat(run(2, "bench", "swarm", "--rule", "mediam"))
        .contains("--rule is mediam but must be one of")
        .contains("trimmed-mean");
  }

  @Test
  void thePlainLineOfTheMasksIsOfThePlainJob() throws Exception {
    String printed =
        run("bench masks --clients 4 --params 2500 --rounds 1 --output json".split(" "));
    JsonNode lines = new ObjectMapper().readTree(printed).path("lines");
    assertThat(lines.findValuesAsText("masks")).startsWith("none", "ours", "ours");
    assertThat(lines.at("/0/siteBytes").asDouble())
        .isPositive()
        .isLessThan(lines.at("/1/siteBytes").asDouble());
  }

  @Test
  void limitsAreMeasuredByThemselves() throws Exception {
    String[] words = {
      "bench", "limits", "--seconds", "0.05", "--file-bytes", "100000", "--output", "json"
    };
    assertThat(
            new ObjectMapper()
                .readTree(run(words))
                .path("diskWriteFsyncMegabytesPerSecond")
                .asDouble())
        .isPositive();
  }
}
