package io.tributary.cli.progress;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ScreenTest {
  @Test
  void aSentenceKeepsEveryWordAndFitsTheWidth() {
    Random random = new Random(1);
    for (int each = 0; each < 500; each++) {
      int width = 20 + random.nextInt(100);
      String sentence =
          random
              .ints(1 + random.nextInt(60), 1, 15)
              .mapToObj("x"::repeat)
              .collect(Collectors.joining(" "));
      String wrapped = Screen.wrap(sentence, width);
      assertThat(wrapped.lines()).allMatch(line -> line.length() <= width);
      assertThat(wrapped.replaceAll("\\R  ", " ")).isEqualTo(sentence);
    }
  }

  @Test
  void whatStandsInBackticksStaysOnOneLine() {
    assertThat(Screen.wrap("  To go on, run `job resume notes --wait` again.", 30).lines())
        .containsExactly("  To go on, run", "    `job resume notes --wait`", "    again.");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "north     55     0.386     0.800",
        "  ./tributary generate --model run --chat",
        "  '/my programs/bin/tributary' generate --model run --chat",
        "tributary client join CODE --data patients.csv",
        "{\"remark\": \"a long sentence for a program\"}",
        "rounds: 10 # as many as the draft proposes"
      })
  void tablesCommandsAndFilesAreNotBroken(String line) {
    assertThat(Screen.wrap(line, 20)).isEqualTo(line);
  }

  @Test
  void aQuestionWithoutAnEndOfLineIsShownAtOnce() {
    StringWriter shown = new StringWriter();
    PrintWriter out = Screen.wrapping(new PrintWriter(shown), () -> 60);
    out.println("word ".repeat(20).strip());
    out.print("Go on? ");
    out.flush();
    assertThat(shown.toString().lines()).hasSize(3).endsWith("Go on? ");
  }
}
