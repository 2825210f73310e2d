package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SuggestionsTest {
  private final Workspace anywhere = new Workspace(Path.of("."));

  @ParameterizedTest
  @CsvSource({
    "jbo, tributary job",
    "jbo submit --job x, tributary job",
    "jobs list, tributary job",
    "sim, tributary simulate",
    "job sumbit --job x, tributary job submit",
    "status, tributary job status",
    "site invite, tributary certs invite",
    "sumbit, tributary job submit",
    "help modle, tributary model",
    "help model exprot, tributary model export",
    "demo haerts, tributary demo hearts",
    "job submit --jbo x, --job",
    "job list --confg=x, --config",
    "simulate --jbo x, --job",
    "--verison, --version",
    "version, --version",
    "job help, --help"
  })
  @Tag("slow")
  void aMistypedWordGetsOneLineWithTheNearest(String typed, String meant) {
    assertThat(anywhere.run(2, typed)).hasLineCount(1).contains("did you mean `" + meant + "`");
  }

  @Test
  void aWordLikeNoOtherGetsNoGuess() {
    assertThat(anywhere.run(2, "job xylophone"))
        .contains("xylophone", "`tributary job --help`")
        .doesNotContain("mean");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " job", " job submit", " simulate", " simulate partition", " help"})
  void helpPrintsWhatTheOptionPrints(String command) {
    assertThat(anywhere.run(0, "help" + command))
        .startsWith("Usage: tributary" + command)
        .isEqualTo(anywhere.run(0, (command + " --help").strip()));
  }
}
