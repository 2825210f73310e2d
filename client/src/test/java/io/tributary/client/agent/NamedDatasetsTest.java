package io.tributary.client.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.SiteConfig;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.data.tables.ListedColumns;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.client.train.LocalTrainer;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Requirement;
import io.tributary.common.page.Sheet;
import io.tributary.common.wire.v1.Envelope.MessageCase;
import io.tributary.common.wire.v1.UploadOffer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A site with several data sets. */
@Timeout(300)
final class NamedDatasetsTest extends AskedSite {
  private static final String STRICT = "policy: {require: secure-aggregation}";

  @BeforeEach
  void write() throws IOException {
    table("small.csv", 100, 1);
    table("large.csv", 400, 2);
    table("nearly.csv", 99, 1);
    table("apart.csv", 99, 3);
  }

  @Test
  void anEntryIsReadAsDataIsAndInheritsWhatItsPolicyDoesNotState() throws IOException {
    String reading =
        "path: a.csv, labels: {01: No, b: 1.10}, sheet: 007, columns: {policy: {name: No}, path: 3}";
    SiteConfig site =
        read(
            """
            data: {%s}
            policy: {approval: steward, least-cell: 20, max-rounds: 5}
            privacy: {epsilon: 3, delta: 1.0e-5}
            datasets:
              same: {policy: {max-rounds: 9, max-model-bytes: 1000, approval: null}, %1$s}
              short: b.csv
              scripted: {trainers: [{program: p, kind: process, command: [run]}]}
            """
                .formatted(reading));
    assertThat(site.forDataset("same").data()).isEqualTo(site.data());
    assertThat(site.forDataset("same").policy())
        .isEqualTo(
            SitePolicy.builder()
                .approval(SitePolicy.Approval.STEWARD)
                .leastCell(20)
                .maxRounds(9)
                .maxModelBytes(1000L)
                .require(Requirement.DIFFERENTIAL_PRIVACY)
                .build());
    assertThat(site.forDataset("short").data().path())
        .isEqualTo(directory.resolve("b.csv").toString());
    assertThat(site.forDataset("short").policy()).isEqualTo(site.policy());
    assertThat(site.forDataset("scripted").data()).isNull();
    assertThat(site.forDataset("scripted").trainers()).hasSize(1);
  }

  @Test
  void thePrintedFileMeansTheSame() throws IOException {
    SiteConfig site =
        read(
            "policy: {least-cell: 20}\ndatasets: {a: {path: a.csv, policy: {max-rounds: 2}}, b: {path: b.csv, privacy: {epsilon: 1, delta: 1.0e-6}}, c: c.csv}");
    assertThat(
            SiteConfig.read(
                Files.writeString(directory.resolve("printed.yaml"), ConfigReader.toYaml(site))))
        .isEqualTo(site);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a: {pth: x}|did you mean datasets.a.path",
        "a: {path: x, policy: {aproval: steward}}|did you mean datasets.a.policy.approval",
        "a: {policy: {}}|datasets.a.path is missing",
        "a: {path: x, delimiter: ab}|datasets.a.delimiter is ab",
        "a: {path: x, policy: {max-rounds: 0}}|datasets.a: policy.max-rounds",
        "a: {path: x, policy: {max-rounds: many}}|datasets.a.policy.max-rounds is the text",
        "a: null|datasets.a is empty",
        "a: [x]|datasets.a is a list",
        "../a: x|a name must have",
        "a: x, b: {path: x, privacy: {epsilon: 1, delta: 1.0e-6}}|datasets.a reads the same files"
      })
  void aMistakeIsNamedByItsKey(String entries, String message) {
    assertThatThrownBy(() -> read("datasets: {" + entries + "}"))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining(message);
  }

  @Test
  void aJobGetsTheRowsAndThePolicyOfItsDatasetAndNoOther() throws Exception {
    start(
        "datasets: {small: small.csv, large: {path: large.csv, policy: {metrics: []}}, guarded: {path: apart.csv, policy: {approval: steward}}}");
    UploadOffer small = train(job("a", "dataset: small"), 1);
    UploadOffer large = train(job("b", "dataset: large"), 1);
    assertThat(small.getWeight()).isLessThan(100);
    assertThat(large.getWeight()).isGreaterThan(200);
    assertThat(List.of(small.getMetricsCount(), large.getMetricsCount())).containsExactly(1, 0);
    assertThat(ask(job("c", ""))).contains("REFUSES", "no default").doesNotContain("large");
    assertThat(ask(job("d", "dataset: larg")))
        .contains("REFUSES", "named larg")
        .doesNotContain("large");
    assertThat(catalogue().getDatasetsList()).isEmpty();

    JobSpec unasked = job("e", "dataset: guarded");
    peer.offer(task(unasked, 1), unasked, model(unasked));
    assertThat(peer.expectRefused()).contains("steward has not decided");
  }

  @Test
  @Tag("slow")
  void oneBudgetCoversAllDatasetsWithoutTheirOwnAndRenamingFreesNothing() throws Exception {
    String budget = "privacy: {epsilon: 3, delta: 1.0e-5}";
    String site =
        budget
            + "\ndatasets: {small: small.csv, large: large.csv, own: {path: apart.csv, "
            + budget
            + "}}";
    start(site);
    train(privateJob("a", "dataset: small"), 1);
    assertThat(ask(privateJob("b", "dataset: large"))).contains("REFUSES", "budget");
    train(privateJob("c", "dataset: own"), 1);
    assertThat(config.readAccount().statement("own").runs())
        .extracting(SpendAccount.Entry::run)
        .containsExactly("c.0123abcd");
    assertThat(read(site.replace("own", "new")).readAccount().statement("new").runs()).hasSize(1);
  }

  @Test
  @Tag("slow")
  void movingAFileUnderABudgetOfItsOwnFreesNothing() throws Exception {
    String budget = "privacy: {epsilon: 3, delta: 1.0e-5}";
    String moved = "data: apart.csv\ndatasets: {own: {path: %s, " + budget + "}}";
    start("data: small.csv");
    train(privateJob("a", ""), 1);
    catalogue();
    start("data: large.csv\ndatasets: {other: nearly.csv}");
    peer.expect(MessageCase.LOG_REQUEST);
    train(privateJob("b", ""), 1);
    assertThat(read(moved.formatted("small.csv")).readAccount().statement("own").runs())
        .extracting(SpendAccount.Entry::run)
        .containsExactly("a.0123abcd");
    assertThat(read(moved.formatted("large.csv")).readAccount().statement("own").runs()).hasSize(2);
  }

  private static final String TWO_BUDGETS =
      "datasets: {labs: {path: labs.csv, person: who}, visits: {path: visits.csv, person: who, privacy: {epsilon: 9, delta: 1.0e-5}}}";

  private void patients(String file, int from, int to) throws IOException {
    Files.move(
        Files.writeString(
            directory.resolve("new.csv"),
            IntStream.range(from, to)
                .mapToObj(n -> "p" + n + "," + n % 9 + (n % 2 == 0 ? ",a\n" : ",b\n"))
                .collect(Collectors.joining("", "who,x,kind\n", ""))),
        directory.resolve(file),
        StandardCopyOption.ATOMIC_MOVE);
  }

  @Test
  @Tag("slow")
  void onePatientUnderTwoBudgetsStopsPrivateJobsOnBothAlsoInTheMiddleOfARun() throws Exception {
    patients("labs.csv", 0, 100);
    patients("visits.csv", 100, 400);
    start(TWO_BUDGETS);
    JobSpec running = privateJob("a", "dataset: labs");
    train(running, 1);
    patients("visits.csv", 99, 400);
    assertThat(ask(privateJob("b", "dataset: visits")))
        .contains("REFUSES", "another privacy budget")
        .doesNotContain("labs", "1 of");
    peer.offer(task(running, 2), running, model(running));
    assertThat(peer.expectRefused()).contains("another privacy budget");
    assertThat(ask(job("c", "dataset: labs"))).isEqualTo("AGREES");
    patients("visits.csv", 100, 400);
    assertThat(answer()).isEqualTo("AGREES");
  }

  @Test
  @Tag("slow")
  void aMissingDatasetStopsPrivateJobsOfOthersOnlyIfItsBudgetWasUsed() throws Exception {
    patients("visits.csv", 100, 400);
    start(TWO_BUDGETS);
    train(privateJob("a", "dataset: visits"), 1);
    Files.move(directory.resolve("visits.csv"), directory.resolve("labs.csv"));
    try (LocalTrainer restarted = SiteTrainers.open(config)) {
      assertThatThrownBy(() -> restarted.records(privateJob("b", "dataset: labs")))
          .hasMessageContaining("another privacy budget");
    }
  }

  @Test
  @Tag("slow")
  void thePageShowsWhatEachBudgetHasLeft() throws Exception {
    start(
        "data: small.csv\ndatasets: {own: {path: large.csv, privacy: {epsilon: 9, delta: 1.0e-5}}}");
    train(privateJob("a", "dataset: own"), 1);
    double spent = config.readAccount().statement("own").spent();
    assertThat(spent).isGreaterThan(1);
    assertThat(agent.page(config).sheet(null).toString())
        .containsPattern(
            "may still be spent, for datasets.own=[^=]*=Epsilon [^=]*budget of 9, at delta 1e-05. Spent so far: "
                + Sheet.number(spent))
        .containsPattern("may still be spent, for data=");
  }

  @Test
  @Tag("slow")
  void aFileThatIsMissingAtTheStartStopsOnlyItsOwnJobsUntilItIsBack() throws Exception {
    start(
        "data: gone.csv\ndatasets: {small: small.csv, notes: {path: none, text: t, policy: {list-names: true}}, own: {trainers: [{program: none.py, kind: process, command: [run]}]}}");
    train(job("a", "dataset: small"), 1);
    assertThat(catalogue().getDatasetsList()).hasSize(1);
    assertThat(ask(tableOne("own", "x"))).contains("REFUSES", "is gone");
    JobSpec waiting = job("b", "");
    assertThat(ask(waiting)).contains("REFUSES", "is gone").doesNotContain("gone.csv");
    Files.move(directory.resolve("large.csv"), directory.resolve("gone.csv"));
    assertThat(answer()).isEqualTo("AGREES");
    assertThat(train(waiting, 1).getWeight()).isGreaterThan(200);
  }

  @Test
  void aSiteWithoutAnyUsableDatasetDoesNotStart() {
    assertThatThrownBy(() -> SiteTrainers.open(read("datasets: {a: a.csv, b: b.csv}")))
        .hasMessageContainingAll("datasets.a", "does not exist");
  }

  @Test
  void anUpdateThatWaitsThroughARestartFollowsThePolicyOfItsOwnDataset() throws Exception {
    String site =
        "datasets: {small: {path: small.csv, policy: {%s}}, open: large.csv, guarded: {path: apart.csv, policy: {approval: steward}}}";
    start(site.formatted(""));
    JobSpec job = job("a", "dataset: small");
    peer.give(task(job, 1), job, model(job));
    assertThat(peer.expect(MessageCase.UPLOAD_OFFER).getUploadOffer().getMetricsCount()).isOne();
    start(site.formatted("metrics: []"));
    assertThat(peer.expect(MessageCase.UPLOAD_OFFER).getUploadOffer().getMetricsCount()).isZero();
  }

  @Test
  @Tag("slow")
  void unrelatedColumnsOfYesAndNoAreNoCopies() throws Exception {
    for (Map.Entry<String, Integer> ones : Map.of("smoker", 40, "died", 45).entrySet()) {
      Files.writeString(
          directory.resolve(ones.getKey() + ".csv"),
          ones.getKey()
              + "\n"
              + "1\n".repeat(ones.getValue())
              + "0\n".repeat(100 - ones.getValue()));
    }
    start("datasets: {smoker: smoker.csv, died: {path: died.csv, %s}}".formatted(STRICT));
    train(tableOne("smoker", "smoker"), 1);
    assertThat(ask(maskedTableOne("died", "died"))).isEqualTo("AGREES");
    for (String name : List.of("smoker", "died")) {
      JobSpec job =
          JobSpec.fromYaml(
              "{name: s, objective: statistics, round: {cohort: 1}, data: {columns: [{name: %s, values: [0, 1]}]}, dataset: %1$s}"
                  .formatted(name));
      assertThat(
              SiteTrainers.statistics(config.forDataset(name))
                  .answer(job, true, () -> {})
                  .columns())
          .hasSize(1);
    }
  }

  @Test
  @Tag("slow")
  void theCatalogueHasWhatMayBeListedAndFollowsTheFiles() throws Exception {
    start(
        """
        data: small.csv
        policy: {list-names: true}
        datasets:
          secret: {path: large.csv, policy: {list-names: false}}
          narrow: {path: large.csv, columns: {age: x}, policy: {columns: [age, absent]}}\
        """);
    assertThat(catalogue().getDatasetsList())
        .map(each -> each.getName() + each.getColumnsList())
        .containsExactly("[x, kind]", "narrow[age]");
    assertThat(ask(job("a", "dataset: other"))).endsWith("it lists narrow");
    Files.move(
        Files.writeString(directory.resolve("new.csv"), "y,z\n1,2\n"),
        directory.resolve("small.csv"),
        StandardCopyOption.ATOMIC_MOVE);
    assertThat(peer.expect(MessageCase.CATALOGUE).getCatalogue().getDatasets(0).getColumnsList())
        .containsExactly("y", "z");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "Ada,51/Bob,62|''|[]",
        "Ada,NA/Bob,62|''|[]",
        "Ada,flu/Bob,gout|''|[]",
        "Ada,<5/Bob,62|''|[]",
        "Ada,51/Bob,62|header: false, columns: {age: 2}|[age]",
        "name,ill/Bob,gout|header: true|[name, ill]",
        "name,age/Bob,62|person: name|[age]"
      })
  void aFirstRowThatMayBeAPatientIsNotListed(String rows, String keys, String listed)
      throws IOException {
    Files.writeString(directory.resolve("t.csv"), rows.replace('/', '\n'));
    assertThat(ListedColumns.of(read("data: {path: t.csv, " + keys + "}").data()))
        .hasToString(listed);
  }

  @Test
  void statisticsAreEachDatasetsOwn() throws IOException {
    SiteConfig site =
        read("datasets: {small: small.csv, copy: small.csv, nearly: nearly.csv, apart: apart.csv}");
    ToLongFunction<String> count =
        name ->
            SiteTrainers.statistics(site.forDataset(name))
                .answer(
                    JobSpec.fromYaml(
                        "{name: s, objective: statistics, round: {cohort: 1}, data: {columns: [x]}, dataset: "
                            + name
                            + "}"),
                    true,
                    () -> {})
                .columns()
                .get(0)
                .count();
    assertThat(Stream.of("small", "apart", "copy").mapToLong(count))
        .containsExactly(100L, 99L, 100L);
  }

  private static JobSpec maskedTableOne(String dataset, String column) {
    return JobSpec.fromYaml(
        "{name: %s, dataset: %1$s, round: {cohort: 3}, privacy: {masked: true}, analysis: {method: table-one, columns: [{name: %s}]}}"
            .formatted(dataset, column));
  }

  private static JobSpec tableOne(String dataset, String column) {
    return JobSpec.fromYaml(
        "{name: %s, dataset: %1$s, round: {cohort: 1}, analysis: {method: table-one, columns: [{name: %s}]}}"
            .formatted(dataset, column));
  }

  @Test
  void anAnalysisOfANearCopyWaitsUnderAnyNameButNotOneOfOtherPatients() throws Exception {
    start(
        "datasets: {small: small.csv, nearly: {path: nearly.csv, columns: {y: x}, %s}, apart: {path: apart.csv, %1$s}}"
            .formatted(STRICT));
    train(tableOne("small", "x"), 1);
    assertThat(ask(maskedTableOne("apart", "x"))).isEqualTo("AGREES");
    assertThat(ask(maskedTableOne("nearly", "y"))).contains("WAITS", "fewer than 10 persons");
    table("small.csv", 98, 1);
    assertThat(ask(tableOne("small", "x"))).as("a run under way").isEqualTo("AGREES");
  }
}
