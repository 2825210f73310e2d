package io.tributary.client.data.tables;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.data.DataSource;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Statistics;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.store.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SiteStatisticsTest {
  @TempDir Path directory;

  private static JobSpec job(String columns) {
    return JobSpec.fromYaml(
        "{name: s, objective: statistics, round: {cohort: 1}, data: {columns: [" + columns + "]}}");
  }

  private Statistics answer(String rows, String columns, String person, boolean leaves)
      throws IOException {
    DataSource source =
        DataSource.of(Files.writeString(directory.resolve("t.csv"), "p,x\n" + rows).toString());
    return new SiteStatistics(
            Kinds.with(source, "person", person), directory, 10, Clock.systemUTC())
        .answer(job(columns), leaves, () -> {});
  }

  @Test
  @Tag("slow")
  void noCountAndNoDifferenceOfCountsIsSmall() throws IOException {
    CounterRandom random = new CounterRandom(1, 0);
    long shown = 0;
    for (int table = 0; table < 100; table++) {
      int rows = 10 + random.nextInt(200);
      String text =
          IntStream.range(0, rows)
              .mapToObj(row ->
                  "p," + (random.nextInt(30) == 0 ? "" : Math.round(random.nextGaussian())) + "\n")
              .collect(Collectors.joining());
      for (String column :
          List.of("x", "{name: x, values: [-2, -1, 0, 1, 2, 3]}", "{name: x, values: [0, 2]}")) {
        Statistics.Summary x = answer(text, column, null, false).columns().get(0);
        assertThat(x.count() + x.gaps()).isEqualTo(rows);
        assertThat(x.gaps()).isEqualTo(text.lines().filter("p,"::equals).count());
        assertThat(Stream.concat(x.cells().values().stream(), Stream.of(x.count(), x.hidden())))
            .allMatch(count -> count == 0 || count >= 10);
        shown += x.cells().size();
      }
    }
    assertThat(shown).isGreaterThan(300);
  }

  @Test
  void noMeanTellsOfThreeOnesAndNoSecondKindOfQuestionIsAnswered() throws IOException {
    assertThat(
            answer("p,0\n".repeat(90) + "p,1\n".repeat(10), "x", null, false)
                .columns()
                .get(0)
                .mean())
        .isEqualTo(0.1);
    String rare = "p,0\n".repeat(97) + "p,1\n".repeat(3);
    Statistics.Summary x = answer(rare, "x", null, true).columns().get(0);
    assertThat(x.sum()).isEqualTo("0");
    assertThat(x.hidden()).isEqualTo(100);
    assertThatThrownBy(() -> answer(rare, "{name: x, values: [0, 1]}", null, true))
        .hasMessageContaining("no second answer");
  }

  @Test
  void manyRowsOfOnePersonAreOneRecord() {
    assertThatThrownBy(() -> answer("p,1\n".repeat(50), "x", "p", false))
        .hasMessageContaining("fewer records");
  }

  @Test
  void anAnswerThatIsNoneToTheJobIsRefused() throws IOException {
    Statistics good = answer("p,0.1\n".repeat(30), "x", null, false);
    String json = new String(ConfigReader.toCanonicalJson(good), UTF_8);
    assertThat(Statistics.read(json.getBytes(UTF_8), job("x")).plus(good).columns().get(0).sum())
        .isEqualTo("6");
    for (String bad :
        List.of(
            "",
            "{}",
            json.replace("\"3\"", "\"1e999999999\""),
            json.replace("\"x\"", "\"y\""),
            json.replace("\"count\":30", "\"count\":29"),
            json.replace("\"1\"", "\"0\""))) {
      assertThatThrownBy(() -> Statistics.read(bad.getBytes(UTF_8), job("x")))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void theTailOfAScoreAndAnOutlierWithholdTheSums() throws IOException {
    assertThat(
            answer(
                    "p,0\n".repeat(100)
                        + "p,1\n".repeat(88)
                        + "p,2\n".repeat(9)
                        + "p,3\np,4\np,5\n",
                    "x",
                    null,
                    false)
                .columns()
                .get(0)
                .squares())
        .isEqualTo("0");
    String ages =
        IntStream.range(0, 200)
            .mapToObj(i -> "p," + (30 + i % 50) + "\n")
            .collect(Collectors.joining());
    assertThat(answer(ages + "p,1234567\n", "x", null, false).columns().get(0).deviation())
        .isNull();
  }

  @Test
  void anotherSpellingOfAColumnGetsNoSecondAnswer() throws IOException {
    String rows = "p,Yes\n".repeat(8) + "p,YES\n".repeat(8) + "p,no\n".repeat(20);
    assertThat(answer(rows, "{name: X, values: [yes, No]}", null, true).columns().get(0).cells())
        .isEqualTo(Map.of("yes", 16L, "No", 20L));
    assertThatThrownBy(() -> answer(rows, "{name: x, values: [yes, no]}", null, true))
        .hasMessageContaining("no second answer");
  }

  @Test
  void aMeanIsOfAllValuesOfAllSitesOrWithheld() throws IOException {
    Statistics whole = answer("p,0\n".repeat(10) + "p,1\n".repeat(70) + "p,\n", "x", null, false);
    assertThat(whole.columns().get(0).mean()).isEqualTo(0.875);
    Statistics both = whole.plus(answer("p,0\n".repeat(50) + "p,1\n", "x", null, false));
    assertThat(both.columns().get(0).mean()).isNull();
    assertThat(both.text()).contains("withheld");
  }

  @Test
  void anOlderAnswerThatLeftValuesOutIsNeitherRepeatedNorGivenAway() throws IOException {
    String old =
        """
        {"cells":{"1":21},"count":31,"date":"2026-01-01","deviation":0.0,"gaps":10,"mean":1.0,"name":"x","squares":"21","sum":"21","summed":21,"width":"1"}\
        """;
    Files.writeString(
        Files.createDirectory(directory.resolve("statistics"))
            .resolve(Sha256.hex("x".getBytes(UTF_8)) + ".json"),
        "{\"answer\":%s,\"checksum\":\"%s\"}".formatted(old, Sha256.hex(old.getBytes(UTF_8))));
    Statistics.Summary x = answer("p,1\n".repeat(40) + "p,\n", "x", null, true).columns().get(0);
    assertThat(List.of(x.count(), x.gaps(), x.hidden(), x.summed()))
        .containsExactly(40L, 1L, 40L, 0L);
  }

  @Test
  void aKeptAnswerWithTinyOrHugeNumbersIsRepeated() throws IOException {
    String rows = "p,-5e9\np,0.00001\np,9e9\np,10e9\n".repeat(20);
    assertThat(answer(rows, "x", null, true)).isEqualTo(answer(rows, "x", null, true));
  }

  @Test
  void aWithdrawalEndsAKeptAnswerAlsoIfAnotherPersonComes() throws IOException {
    String others = "p,0\n".repeat(20) + "p,1\n".repeat(20);
    assertThat(answer(others + "p,1\n", "x", null, true).columns().get(0).sum()).isEqualTo("21");
    assertThat(answer(others + "p,0\n", "x", null, true).columns().get(0).sum()).isEqualTo("20");
    assertThat(answer(others, "x", null, true).columns().get(0).count()).isEqualTo(40);
  }
}
