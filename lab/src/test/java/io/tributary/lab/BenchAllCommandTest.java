package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.config.ConfigReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The table's logic, on commands that only print a file. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a POSIX shell")
class BenchAllCommandTest {
  @TempDir Path checkout;
  private Path page;

  @BeforeEach
  void makeCheckout() throws IOException {
    page = Files.createDirectory(checkout.resolve("docs")).resolve("benchmarks.md");
    Files.writeString(
        checkout.resolve("a.json"), "text\n{\"ours\": [9, 2, 4], \"peer\": 2, \"who\": \"P\"}\n");
    Files.writeString(checkout.resolve("b.json"), "{\"x\": 1}\n{\"x\": 2.25}\n");
    claims("cat b.json");
  }

  private void claims(String second) throws IOException {
    Files.writeString(
        Files.createDirectories(checkout.resolve("lab")).resolve("claims.yaml"),
        """
        sections:
          - title: Both
            notes: Notes.
            runs:
              - name: a
                seconds: 60
                command: cat <a|none>.json
                claims:
                  - {claim: fast, value: ours / peer, unit: x, beside: "{who}: {peer * 10}"}
                  - {claim: much, value: ours - 1 / (peer + 1)}
              - name: b
                seconds: %s
                command: %s
                claims: [{claim: flat, value: 1.x - 0.x}]
          - title: Beside a peer
            notes: More.
            runs:
              - name: p
                seconds: 60
                command: cat a.json
                claims: [{claim: step, value: ours / peer, ours: "{ours} s", beside: "{who}: {peer} s"}]
        """
            .formatted(second.contains("sleep") ? 0.1 : 60, second));
  }

  private String all(int exitCode, String options) {
    StringWriter out = new StringWriter();
    PrintWriter printed = new PrintWriter(out);
    String[] words = ("bench all " + options + " --checkout " + checkout).split(" +", -1);
    assertThat(LabMain.commandLine().setOut(printed).setErr(printed).execute(words))
        .as(out::toString)
        .isEqualTo(exitCode);
    return out.toString();
  }

  @Test
  @Tag("slow")
  void aRowHasMedianSpreadAndPeerAndOnlyAReportIsWritten() {
    assertThat(all(0, ""))
        .contains("| fast | 2 x | 1 to 4.5 (3) | P: 20 | a |")
        .contains("| much | 1 | 0.333 to 2.67 (3) | - | a |")
        .contains("| flat | 1.25 | one run | - | b |")
        .contains(
            "| what | Tributary | peer | ratio |",
            "| step | 4 s | P: 2 s | **2** (1 to 4.5) | p |");
    assertThat(all(0, "--repeats 2")).contains("| 2 x | 1 to 4.5 (6) |");
    assertThat(all(1, "--quick")).contains("| fast | not measured");
    assertThat(all(2, "--quick --report")).contains("leave out --quick or --report");
    assertThat(all(2, "--only c")).contains("--only is c but must be one of a, b");
    assertThat(page).doesNotExist();
  }

  @Test
  @Tag("slow")
  void aRowThatFailsLosesItsFigureAndSaysWhy() throws IOException {
    String[][] failures = {
      {"cat b.json; echo no peer >&2; exit 3", "exit code 3: no peer"},
      {"cat a.json", "the command printed no number at 1.x"},
      {"echo '{'", "the command printed broken JSON"},
      {"ls $HEARTS", "it needs --hearts DIR with processed.*.data"},
      {"cat b.json; exec sleep 600", "the command did not end within 1 s"},
    };
    for (String[] failure : failures) {
      claims("cat b.json");
      all(0, "--report");
      claims(failure[0]);
      all(1, "--report");
      assertThat(page)
          .content()
          .contains("| not measured: " + failure[1] + " | - | - | b |", "| 2 x |")
          .doesNotContain("1.25");
    }
    assertThat(ProcessHandle.current().descendants())
        .noneMatch(process -> process.info().commandLine().orElse("").endsWith("sleep 600"));
  }

  @Test
  void onlyReplacesItsOwnRowsAndNeverMixesMachines() throws IOException {
    all(0, "--report --only a");
    assertThat(page).content().contains("| flat | not measured: not run |");
    Files.writeString(checkout.resolve("a.json"), "{\"ours\": 14, \"peer\": 2, \"who\": \"P\"}");
    List<String> before = rowsOf("a");

    all(0, "--report --only b");

    assertThat(rowsOf("a")).hasSize(2).isEqualTo(before);
    assertThat(rowsOf("b")).singleElement().asString().contains("1.25");
    Files.writeString(page, Files.readString(page).replace("Machine: ", "Machine: other "));
    assertThat(all(2, "--report --only b")).contains("another machine");
    all(0, "--report --only p");
    assertThat(page).content().containsOnlyOnce("Machine: other ").contains("**7**");
    assertThat(rowsOf("a")).isEqualTo(before);
  }

  @Test
  void anInterruptedRunKeepsWhatItHasMeasuredAndWhatItHasNotReached() throws IOException {
    all(0, "--report");
    List<String> before = rowsOf("b");
    Files.writeString(checkout.resolve("a.json"), "{\"ours\": 14, \"peer\": 2, \"who\": \"P\"}");
    claims("exit 130");

    all(130, "--report");

    assertThat(rowsOf("a").get(0)).contains("| 7 x |");
    assertThat(rowsOf("b")).isEqualTo(before);
  }

  @Test
  void thePageHasEveryClaim() throws IOException {
    String text = Files.readString(Path.of("..", "docs", "benchmarks.md"));
    for (Claims.Run run : ConfigReader.readYaml(Path.of("claims.yaml"), Claims.class).runs()) {
      run.claims().forEach(claim -> assertThat(text).contains("| " + claim.claim() + " |"));
    }
  }

  private List<String> rowsOf(String name) throws IOException {
    return Files.readAllLines(page).stream()
        .filter(row -> row.endsWith("| " + name + " |"))
        .toList();
  }
}
