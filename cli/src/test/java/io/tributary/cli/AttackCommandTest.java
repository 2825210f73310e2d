package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code privacy attack} and {@code privacy audit} on the examples. */
@Timeout(600)
class AttackCommandTest {
  private static final String PATIENTS =
      "privacy attack --job ../examples/patients/job.yaml --data ../examples/patients/north.csv --trials 1 ";
  private static final String PYTHON =
      System.getenv().getOrDefault("TRIBUTARY_TEST_PYTHON", "/usr/bin/python3");

  @TempDir Path directory;

  /** Words are cut at spaces; ~ is the test's directory. */
  private String run(int exitCode, String words) {
    StringWriter said = new StringWriter();
    String[] cut =
        Stream.of(words.split(" ", -1))
            .map(word -> word.replace("~", directory.toString()))
            .toArray(String[]::new);
    int ended =
        Main.commandLine(cut)
            .setOut(new PrintWriter(said, true))
            .setErr(new PrintWriter(said, true))
            .execute(cut);
    assertThat(ended).as(said.toString()).isEqualTo(exitCode);
    return said.toString();
  }

  @Test
  @Tag("slow")
  void aUsersTableIsAttackedAndPoisonedIntoOneReport() throws IOException {
    String said =
        run(
            0,
            PATIENTS
                + "--only record,poisoning --rules median --sites 4 --attackers 1 --rounds 1 --out ~/t.csv");

    assertThat(said)
        .contains("| patients | record | found among all records | 1.000 |", "| median |");
    assertThat(Files.readString(directory.resolve("t.csv")).replace("\"", ""))
        .startsWith(
            "data,attack,score,in the clear,sum of 9 sites,epsilon 8,epsilon 3,epsilon 3 and masked,chance");
    assertThat(Files.readString(directory.resolve("t-poisoned-runs.csv")).replace("\"", ""))
        .startsWith("rule,parameters,initialLoss,cleanLoss,attackedLoss,rise,")
        .hasLineCount(6);
    assertThat(run(3, PATIENTS + "--out ~/t.csv")).contains("would overwrite");
  }

  @Test
  void wrongOptionsAreNamedBeforeAnythingRuns() throws IOException {
    Files.writeString(directory.resolve("Broken.java"), "class Broken {");

    assertThat(run(2, "privacy attack --sites 3 --attackers 4"))
        .contains("--attackers is 4 but must be 0 to 3");
    assertThat(run(2, "privacy attack --sites 4 --rules krum"))
        .contains("--sites is 4 but the rule krum needs 7");
    assertThat(run(2, PATIENTS + "--only words"))
        .contains("do not suit this model or data: words.", "no attack of --only suits");
    Files.writeString(
        directory.resolve("personal.yaml"),
        Files.readString(Path.of("../examples/patients/job.yaml"))
            .replace("logistic-regression", "mlp, personal: ['output*']"));
    assertThat(run(2, "privacy attack --job ~/personal.yaml --data ../examples/patients/north.csv"))
        .contains("leave model.personal out");
    assertThat(run(2, PATIENTS + "--with ~/Broken.java"))
        .contains("does not compile", "Broken.java:1");
    assertThat(run(2, "privacy audit --job ../examples/patients/job.yaml"))
        .contains("has no epsilon to audit");
  }

  @Test
  @Tag("slow")
  void aFailureInAUsersJavaFileIsNamedWithItsLine() throws IOException {
    Files.writeString(
        directory.resolve("Boom.java"),
        """
        public class Boom implements io.tributary.simulation.attack.Defence {
          public String name() { return "boom"; }
          public void atSite(float[] update) { update[-1] = 0; }
        }
        """);

    assertThat(run(1, PATIENTS + "--only record --with ~/Boom.java"))
        .contains("Boom.java has failed in line 3: java.lang.ArrayIndexOutOfBoundsException")
        .doesNotContain("this is a defect");
  }

  @Test
  @Tag("slow")
  void aBrokenJavaAttackIsBlamedAndNotTributary() throws IOException {
    String source =
        """
        import io.tributary.simulation.attack.*;
        public class Mine implements Attack {
          static int number = Integer.parseInt("1");
          public Question question() { return Question.RECORD; }
          public double[] answer(Recording recording, int site) throws java.io.IOException {
            throw new java.io.IOException("no file");
          }
        }
        """;
    Path file = directory.resolve("Mine.java");
    String attack = PATIENTS + "--only record --with ~/Mine.java";

    Files.writeString(file, source.replace("\"1\"", "\"one\""));
    assertThat(run(1, attack)).contains("Mine.java has failed in line 3");
    Files.writeString(file, source.replace("Question.RECORD", "null"));
    assertThat(run(2, attack)).contains("Mine.java: name() and question() must not return null");
    Files.writeString(file, source);
    assertThat(run(1, attack)).contains("Mine.java has failed in line 6", "no file");
  }

  @Test
  @Tag("slow")
  void aScriptThatRuinsTheUpdateIsToldHow() throws IOException {
    assumeTrue(Files.isExecutable(Path.of(PYTHON)), "needs Python");
    Path file = directory.resolve("mine.py");
    String start = "import os, sys\nif len(sys.argv) == 1: sys.exit(print('defence'))\n";
    String attack = PATIENTS + "--only record --python " + PYTHON + " --with ~/mine.py";

    Files.writeString(file, start + "os.remove(sys.argv[1])");
    assertThat(run(1, attack)).contains("mine.py has removed the update's file");
    Files.writeString(file, start + "open(sys.argv[1], 'r+b').write(bytes([255] * 4))");
    assertThat(run(1, attack))
        .contains("defence \"mine\" has failed", "not finite, or beyond 64.0");
  }

  @Test
  void anAuditSaysWhenItProvesNothing() {
    String audit = "privacy audit --job ../examples/attacks/audit.yaml --values 1000";

    assertThat(run(0, audit + " --noise 2"))
        .contains("at most 2.17 by the accountant", "has found no defect");
    assertThat(run(0, audit + " --noise 1"))
        .contains("This proves nothing: an audit can show 3.33 at most");
  }

  @Test
  @Tag("slow")
  @Tag("heavy")
  void theExamplesInJavaAndPythonGetTheirRowsAndColumns() {
    assumeTrue(Files.isExecutable(Path.of(PYTHON)), "needs Python");
    String with = " --python " + PYTHON + " --with ../examples/attacks/";

    assertThat(
            run(
                0,
                PATIENTS
                    + "--only record"
                    + with
                    + "largest_output.py --with ../examples/attacks/prune.py"))
        .contains(
            "| epsilon 3 and masked | prune | chance |",
            "| largest\\_output | found among all records | 1.000 |");
    assertThat(
            run(
                0,
                "privacy attack --on plays --trials 1 --only words"
                    + with
                    + "LongestRows.java --with ../examples/attacks/SignsOnly.java"))
        .contains("| signs only | chance |", "| longest rows | precision and recall | 1.000 |");
  }
}
