package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tributary.cli.simulate.Recipe;
import io.tributary.cli.simulate.SimulateCommand;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.Sha256;
import io.tributary.simulation.study.Score;
import io.tributary.training.jobs.JobChanges;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Sweeps and reproductions, held against single simulations. */
@Timeout(600)
@Tag("slow")
class SweepTest {
  private static final Path RECIPES = Path.of("..", "examples", "reproduce");
  private static final String JOB =
      """
      name: small
      seed: 7
      rounds: 2
      data:
        held-out-share: 0.3
        features: [{name: x, range: [0, 100]}]
        label: {name: y, classes: [no, yes]}
      model: {preset: logistic-regression}
      local: {optimizer: sgd, learning-rate: 0.5, steps: 5}
      round: {cohort: 2, max-attempts: 1}
      """;

  @TempDir Path directory;

  private record Ran(int exitCode, String out, String err) {
    JsonNode json() throws IOException {
      assertThat(out).as(err).isNotEmpty();
      return new ObjectMapper().readTree(out.lines().reduce("", (earlier, later) -> later));
    }
  }

  @BeforeEach
  void writeFiles() throws IOException {
    Files.writeString(directory.resolve("job.yaml"), JOB);
    Files.writeString(
        directory.resolve("all.csv"),
        IntStream.range(0, 100)
            .mapToObj(x -> x + ((x < 50) != (x % 7 == 0) ? ",no\n" : ",yes\n"))
            .collect(Collectors.joining("", "x,y\n", "")));
  }

  /** Words are cut at spaces; _ is a space, and ~ the test's directory. */
  private Ran run(String words) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    String[] cut =
        Stream.of(words.split(" ", -1))
            .map(word -> word.replace('_', ' ').replace("~", directory.toString()))
            .toArray(String[]::new);
    int exitCode =
        Main.commandLine(cut)
            .setOut(new PrintWriter(out, true))
            .setErr(new PrintWriter(err, true))
            .execute(cut);
    return new Ran(exitCode, out.toString(), err.toString());
  }

  private Ran sweep(String more) {
    return run("sweep --job ~/job.yaml --data ~/all.csv --sites 2 " + more);
  }

  @Test
  void meanAndSpreadAreThoseOfSingleSimulationsWhoeverHasRunThem() throws IOException {
    String grid = "--vary local.learning-rate=0.01,1 --output json --seeds ";
    Files.writeString(directory.resolve("fast.yaml"), JOB.replace("rate: 0.5", "rate: 1"));
    String single = "simulate --job ~/fast.yaml --data ~/all.csv --sites 2 --output json --seed ";
    double one = run(single + 7).json().path("finalLoss").asDouble();
    double other = run(single + 8).json().path("finalLoss").asDouble();

    assertThat(sweep(grid + "1 --out ~/s --plan-only").out()).contains("2 of 2 runs are to do");
    assertThat(run("simulate --next-of ~/s --workers 1").exitCode()).isZero();
    JsonNode swept = sweep(grid + "2 --out ~/s --workers 2").json();

    assertThat(swept.path("found").asInt()).isEqualTo(2);
    assertThat(swept.at("/settings/1/loss/mean").asDouble()).isEqualTo((one + other) / 2);
    assertThat(swept.at("/settings/1/loss/deviation").asDouble())
        .isPositive()
        .isCloseTo(Math.abs(one - other) / Math.sqrt(2), within(1e-12));
    assertThat(JobSpec.read(Path.of(swept.path("bestJob").asText())))
        .isEqualTo(JobSpec.read(directory.resolve("fast.yaml")));
    assertThat(directory.resolve("s/report.html"))
        .content()
        .contains("<title>local.learning-rate=0.01</title></path>");
    assertThat(sweep(grid + "2 --out ~/s").json().path("digest")).isEqualTo(swept.path("digest"));

    Files.writeString(
        directory.resolve("all.csv"), Files.readString(directory.resolve("all.csv")) + "3,no\n");
    assertThat(sweep(grid + "2 --out ~/s --plan-only").out()).contains("4 of 4 runs are to do");
  }

  @Test
  void aSettingThatFailsOrMissesItsTargetIsNeverTheBest() {
    Ran ran =
        sweep(
            "--out ~/s --seeds 1 --vary evaluate.target-accuracy=1,0.7 --vary partition=shards:1"
                + " --vary update={max-abs:_1.0e-6},{max-abs:_8}");
    assertThat(ran.out())
        .as(ran.err())
        .containsPattern("accuracy=0.7 .*1.0e-6} .* failed")
        .containsPattern("accuracy=0.7 .*8} +1 .* 1\\R")
        .containsPattern("accuracy=1 .*8} +over 2 .* 2\\R")
        .contains(
            "failed with seed 7", "The best setting by rounds is evaluate.target-accuracy=0.7")
        .contains("What next:", "simulate --job " + directory.resolve("s/best/job.yaml"))
        .contains("--partition=shards:1 --data");
  }

  @Test
  void whatIsWrongIsSaidBeforeAnythingIsWritten() {
    Map.of(
            "--vary local.learning-rat=1,2", "learning-rate",
            "--vary local.learning-rate=0.1,11", "11",
            "--vary local.learning-rate", "must be like",
            "--vary rounds=1,1", "one twice",
            "--vary seed=1,2", "--seeds",
            "--vary rounds=1,2 --rounds 3", "would undo",
            "--vary sites=2,3", "only once",
            "--partitoin iid", "--partitoin",
            "--seeds 0", "--seeds is 0")
        .forEach((words, said) -> {
          Ran ran = sweep("--out ~/s " + words);
          assertThat(ran.err()).as(words).contains(said).hasLineCount(1);
          assertThat(ran.exitCode()).as(words).isEqualTo(2);
        });
    assertThat(directory.resolve("s")).doesNotExist();
  }

  @Test
  void aReproductionFailsOutsideOfItsSpreadAndWithOtherData() throws IOException {
    try (OutputStream out =
        new GZIPOutputStream(Files.newOutputStream(directory.resolve("a.gz")))) {
      Files.copy(directory.resolve("all.csv"), out);
    }
    Files.writeString(
        directory.resolve("table.yaml"),
        """
        paper: Invented
        files: {all.csv: '%s', a.gz: '%1$s'}
        simulate: [--data, DATA/all.csv, --sites, 2]
        score: accuracy
        seeds: 1
        rows: [{name: near, paper: 0.85, within: 0.15}, {name: far, paper: 0.5, within: 0.06}]
        """
            .formatted(Sha256.hex(Files.readAllBytes(directory.resolve("all.csv")))));
    Ran both = run("reproduce ~ --data ~ --out ~/r");
    assertThat(both.out())
        .as(both.err())
        .containsPattern("near +0.85 .* met")
        .containsPattern("far +0.5 .* MISSED");
    assertThat(both.exitCode()).isEqualTo(1);
    assertThat(run("reproduce ~ --data ~ --out ~/r --only near").exitCode()).isZero();

    Files.writeString(directory.resolve("a.gz"), "no archive");
    assertThat(run("reproduce ~ --data ~ --out ~/r").err())
        .contains("a.gz is missing, or has not the SHA-256");

    Path table = directory.resolve("table.yaml");
    String whole = Files.readString(table);
    Files.writeString(table, whole.replace("--sites, 2", "--sites, null"));
    assertThat(run("reproduce ~ --data ~").err()).contains("a word of simulate is missing");
    Files.writeString(table, whole.replace("seeds: 1", "seeds: 0"));
    assertThat(run("reproduce ~ --data ~").err()).contains("table.yaml", "seeds is 0");
  }

  @Test
  void aStrangersFileStartsNoProgram() throws IOException {
    Files.writeString(
        directory.resolve("job.yaml"),
        """
        {name: own, rounds: 1, round: {cohort: 1, max-attempts: 1}, local: {learning-rate: 0.1, steps: 1},
         model: {external: {program: %s, tensors: [{name: w, shape: [1]}]}}}
        """
            .formatted("ab".repeat(32)));
    Path started = directory.resolve("started");
    Files.writeString(directory.resolve("words"), "iid --trainer touch " + started);
    String recipe =
        "{paper: P, files: {}, score: loss, seeds: 1, simulate: [--sites, 1], rows: [{name: a}]}";
    Map.of(
            "--trainer, touch, " + started,
            "table.yaml sets --trainer touch",
            "--network, RECIPE/all.csv",
            "table.yaml sets --network",
            "--out=RECIPE/written",
            "table.yaml sets --out",
            "--config, RECIPE/site.yaml, --data, RECIPE/q.sql",
            "table.yaml sets --config",
            "--test, DATA/q.SQL",
            "table.yaml sets --test",
            "partition, --data, RECIPE/q.sql",
            "partition is a command",
            "--partition, '@" + directory.resolve("words") + "'",
            "needs --network FILE or --trainer")
        .forEach((words, said) -> {
          Ran ran = reproduce(recipe.replace("--sites, 1", "--sites, 1, " + words));
          assertThat(ran.err()).as(words).contains(said).hasLineCount(1);
          assertThat(ran.exitCode()).as(words).isEqualTo(2);
        });
    assertThat(reproduce(recipe.replace("P,", "P, from: 'gopher://localhost/',")).err())
        .contains("must begin with https://");

    assertThat(
            run("sweep --job ~/job.yaml --sites 1 --seeds 1 --out ~/s --plan-only --trainer touch ~/started")
                .out())
        .contains("--next-of " + directory.resolve("s") + " --trainer touch " + started);
    for (String own : List.of("", " --trainer touch ~/another")) {
      assertThat(run("simulate --next-of ~/s" + own).err())
          .contains(".options sets --trainer touch " + started);
    }
    assertThat(started).doesNotExist();
    assertThat(run("simulate --next-of ~/s --trainer touch ~/started").err())
        .doesNotContain(".options sets");
    assertThat(started).exists();
  }

  private Ran reproduce(String recipe) {
    try {
      Files.writeString(directory.resolve("table.yaml"), recipe);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return run("reproduce ~ --data ~ --out ~/r");
  }

  @Test
  void roundsMayBeFewerThanThePapersButNotManyMoreOrUnknown() {
    Recipe.Row row = new Recipe.Row("iid", 87.0, 1.3, null, null, null);
    assertThat(Stream.of(40.0, 113.0, 114.0, null).map(ours -> row.isMetBy(Score.ROUNDS, ours)))
        .containsExactly(true, true, false, false);
  }

  @Test
  void everyRowOfEveryRecipeIsAJobWithThePapersModel() throws IOException {
    Map<String, Integer> parameters =
        Map.of("heart", 14, "mcmahan-2nn", 199_210, "mcmahan-cnn", 1_663_370);
    try (Stream<Path> listed = Files.list(RECIPES)) {
      List<Path> recipes = listed.toList();
      assertThat(recipes).hasSize(5);
      for (Path each : recipes) {
        String name = each.getFileName().toString();
        assertThat(Path.of("..", "docs", "reference/reproduced.md"))
            .content()
            .contains("reproduce " + name);
        Recipe recipe = ConfigReader.readYaml(each.resolve("table.yaml"), Recipe.class);
        for (Recipe.Row row : recipe.rows()) {
          assertThat(SimulateCommand.of(recipe.options(row, each, directory)).needingConsent())
              .isEmpty();
          JobSpec job =
              JobSpec.fromYaml(JobChanges.ofFile(each.resolve("job.yaml"), "", row.changes()));
          if (parameters.containsKey(name)) {
            assertThat(job.modelConfig().layout().parameterCount()).isEqualTo(parameters.get(name));
          }
          if (recipe.score(row) == Score.ROUNDS) {
            assertThat(row.wanted(Score.ROUNDS)).isEqualTo("at most " + job.rounds());
          }
        }
      }
    }
  }

  private Ran reproduceHeart(Patients patients, String more) throws IOException {
    patients.examples(patients.hearts(directory.resolve("hearts")), directory.resolve("examples"));
    return run(
        "reproduce ~/examples/reproduce/heart --out ~/h --data ~/hearts --output json" + more);
  }

  /**
   * Each fraction is a hospital's held-out patients of the more frequent kind, over all of them.
   */
  @ParameterizedTest
  @MethodSource(Patients.OF_HEARTS)
  void theHospitalsMoreFrequentAnswersAreRightAsOftenAsByHand(Patients patients)
      throws IOException {
    Ran ran = reproduceHeart(patients, " --only fedavg --seeds 1 --set rounds=1");
    double sum =
        patients == Patients.REAL
            ? 56 / 103.0 + 55 / 88.0 + 15 / 15.0 + 34 / 44.0
            : 68 / 102.0 + 51 / 85.0 + 34 / 51.0 + 68 / 85.0;
    assertThat(ran.json().at("/rows/0/site-majority/mean").asDouble())
        .isCloseTo(sum / 4, within(1e-12));
  }

  @Test
  void aLanguageModelEndsWhenItKnowsATextThatOnlyRepeatsItself() throws IOException {
    Files.writeString(directory.resolve("text.txt"), "abcdefg\n".repeat(1_000));
    Files.writeString(
        directory.resolve("job.yaml"),
        """
        name: text
        rounds: 20
        model: {width: 16, layers: 1, heads: 2, feed-forward-width: 32, context-length: 16}
        local: {learning-rate: 0.01, batch-size: 4, steps: 10}
        round: {cohort: 2}
        evaluate: {target-accuracy: 0.9}
        """);
    JsonNode swept =
        run("sweep --job ~/job.yaml --data ~/text.txt --sites 2 --seeds 2 --out ~/s --output json")
            .json();
    assertThat(swept.at("/settings/0/rounds/mean").asDouble()).isBetween(1.0, 10.0);
    assertThat(swept.at("/settings/0/accuracy/mean").asDouble()).isBetween(0.9, 1.0);
  }

  @ParameterizedTest
  @MethodSource(Patients.OF_HEARTS)
  @Tag("heavy")
  void flambysRowIsMetOnlyOnItsOwnPatients(Patients patients) throws IOException {
    boolean real = patients == Patients.REAL;
    Ran ran = reproduceHeart(patients, real ? "" : " --seeds 1");
    assertThat(ran.exitCode()).as(ran.out() + ran.err()).isEqualTo(real ? 0 : 1);
    assertThat(ran.json().get("rows"))
        .hasSize(7)
        .allSatisfy(row -> assertThat(row.at("/site-accuracy/mean").asDouble()).isGreaterThan(0.6));
    assertThat(ran.json().get("missed").asInt() == 0).isEqualTo(real);
  }
}
