package io.tributary.client.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.explain.ReviewOpening;
import io.tributary.client.explain.UpdateExplanation;
import io.tributary.client.task.DataFindings;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.program.Disclosure;
import io.tributary.common.program.Stage;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Envelope.MessageCase;
import io.tributary.common.wire.v1.UploadOffer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A real site compares every exact release of a table with the earlier ones. */
@NullMarked
@Timeout(120)
final class ExactReleasesTest extends AskedSite {
  private static final String STRICT =
      "policy: {refuse-similar-rows: true, unmasked-histograms: true}\n";
  private static final String REFUSED = "policy.refuse-similar-rows forbids";

  enum Kind {
    STATISTICS("objective: statistics, data: {columns: [x, {name: kind, values: [a, b]}]}"),
    ANALYSIS("analysis: {method: table-one, columns: [x, {name: kind, values: [a, b]}]}"),
    TREES("analysis: {method: trees, outcome: {name: kind, values: [a, b]}, covariates: [x]}"),
    SOLVED(
        "model: {preset: logistic-regression}, local: {head: solved}, data: {features: [{name: x, range: [0, 9]}], label: {name: kind, classes: [a, b]}}");

    private final String keys;

    Kind(String keys) {
      this.keys = keys;
    }

    JobSpec job(String name) {
      return job(name, "");
    }

    JobSpec job(String name, String more) {
      return JobSpec.fromYaml(
          "{name: %s, round: {cohort: 1}, %s, %s}"
              .formatted(name.toLowerCase(Locale.ROOT), keys, more));
    }
  }

  @BeforeEach
  void writeTable() throws IOException {
    table("t.csv", 200, 1);
  }

  private void offerCensus(JobSpec job, int round) throws Exception {
    peer.offer(
        FakeCoordinator.offerOf(task(job, round), job, model(job)).toBuilder()
            .setStage(new Stage(Stage.Kind.CENSUS, 0, 1).toProto())
            .build());
    ChunkSet lacking = peer.expectAccepted(model(job));
    if (!lacking.isEmpty()) {
      peer.sendModel(task(job, round), model(job), lacking);
    }
  }

  private UploadOffer census(JobSpec job, int round) throws Exception {
    offerCensus(job, round);
    UploadOffer offer = peer.expect(MessageCase.UPLOAD_OFFER).getUploadOffer();
    peer.sendReceipt(offer);
    var unusedAfterTheReceipt = catalogue();
    return offer;
  }

  private void release(JobSpec job) throws Exception {
    if (job.asksStatistics()) {
      peer.give(new TaskId(run(job), 0, 1, TaskId.Kind.EVALUATE), job, model(job));
      peer.expect(MessageCase.EVALUATION_REPORT);
    } else if (job.analysis() != null) {
      train(job, 1);
    } else {
      census(job, 1);
    }
  }

  private String review(JobSpec job) {
    return ReviewOpening.text(job, null, UpdateExplanation.of(config, job));
  }

  @ParameterizedTest
  @EnumSource
  void afterAWithdrawalNoKindGivesNewSumsUntilManyRowsHaveChanged(Kind first) throws Exception {
    start(STRICT + "data: t.csv");
    release(first.job("first"));
    for (Kind kind : Kind.values()) {
      assertThat(ask(kind.job("same" + kind))).isEqualTo("AGREES");
    }
    table("t.csv", 199, 1);
    for (Kind kind : Kind.values()) {
      JobSpec job = kind.job("fewer" + kind);
      if (first == Kind.STATISTICS && kind == first) {
        assertThat(ask(job)).as("the first answer is repeated").isEqualTo("AGREES");
      } else {
        assertThat(ask(job)).contains(REFUSED);
        assertThat(review(job)).contains("Nothing leaves", "WARNING", " first");
      }
    }
    table("t.csv", 240, 1);
    for (Kind kind : Kind.values()) {
      assertThat(ask(kind.job("more" + kind))).isEqualTo("AGREES");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"ANALYSIS", "TREES", "SOLVED"})
  void manyNewRowsOfAnotherClassHideNoWithdrawal(Kind kind) throws Exception {
    Path file = table("t.csv", 200, 1);
    List<String> lines = new ArrayList<>(Files.readAllLines(file));
    start(STRICT + "data: t.csv");
    release(kind.job("first"));
    lines.removeAll(lines.stream().filter(line -> line.endsWith(",b")).limit(3).toList());
    IntStream.range(0, 60).forEach(i -> lines.add(i / 7.0 + ",a"));
    Files.write(file, lines);

    assertThat(ask(kind.job("next"))).contains(REFUSED);
    assertThat(review(kind.job("next"))).contains("rows with kind = b differ", "only noise does");
  }

  @Test
  void otherSeedsAnotherOrderAndAFewRowsWithoutALabelAreNoChange() throws Exception {
    Path file = table("t.csv", 60, 1);
    List<String> lines = new ArrayList<>(Files.readAllLines(file));
    Collections.reverse(lines.subList(1, lines.size()));
    Files.writeString(file, "4.5,\n", StandardOpenOption.APPEND);
    start(STRICT + "data: t.csv");
    release(Kind.STATISTICS.job("counts"));
    for (int seed = 0; seed < 4; seed++) {
      release(Kind.SOLVED.job("seed" + seed, "seed: " + seed));
    }
    lines.add("4.5,");
    Files.write(file, lines);
    assertThat(ask(Kind.SOLVED.job("sorted", "seed: 1"))).isEqualTo("AGREES");
  }

  @Test
  void aJobThatWasOnlyAskedAboutIsNotRemembered() throws Exception {
    start(STRICT + "data: t.csv");
    for (Kind kind : Kind.values()) {
      assertThat(ask(kind.job("asked" + kind))).isEqualTo("AGREES");
    }
    assertThat(directory.resolve("home/used-rows")).doesNotExist();
  }

  @Test
  void aSplitThatMovesAFewRowsAndANearCopyAreRefused() throws Exception {
    table("nearly.csv", 199, 1);
    table("apart.csv", 240, 2);
    start(STRICT + "data: t.csv\ndatasets: {nearly: nearly.csv, apart: apart.csv}");
    release(Kind.SOLVED.job("first"));
    JobSpec moved = Kind.SOLVED.job("moved");
    assertThat(
            ask(
                Kinds.with(
                    moved,
                    "data",
                    Kinds.with(
                        moved.data(), "held-out-share", moved.data().heldOutShare() + 0.02))))
        .contains(REFUSED);
    assertThat(ask(Kind.SOLVED.job("nearly", "dataset: nearly"))).contains(REFUSED);
    assertThat(ask(Kind.SOLVED.job("apart", "dataset: apart"))).isEqualTo("AGREES");
  }

  @Test
  void allRowsOfAPersonCountAsOne() throws Exception {
    String others =
        IntStream.range(0, 100)
            .mapToObj(i -> "p%s,1,%s\n".formatted(i, i % 2 == 0 ? "a" : "b"))
            .collect(Collectors.joining("", "id,x,kind\n", ""));
    Path file = Files.writeString(directory.resolve("t.csv"), others + "ada,7,a\n".repeat(40));
    start(STRICT + "data: {path: t.csv, person: id}");
    JobSpec first = Kind.SOLVED.job("first");
    assertThat(
            DataFindings.coarseRows(first, SiteData.read(config.data(), null), 10)
                .orElseThrow()
                .summary()
                .orElseThrow())
        .contains("merge rare values in x");
    release(first);
    Files.writeString(file, others);
    assertThat(ask(Kind.SOLVED.job("second"))).contains(REFUSED);
  }

  @Test
  void aRunningJobKeepsItsRowsAndAfterARestartNeedsThemBack() throws Exception {
    start(STRICT + "data: t.csv");
    JobSpec job = Kind.SOLVED.job("job");
    UploadOffer before = census(job, 1);
    table("t.csv", 195, 1);
    assertThat(ask(Kind.SOLVED.job("new"))).contains(REFUSED);
    assertThat(census(job, 2).getUpdate()).isEqualTo(before.getUpdate());

    start(STRICT + "data: t.csv");
    peer.expect(MessageCase.LOG_REQUEST);
    offerCensus(job, 3);
    assertThat(peer.expectRefused()).contains(REFUSED);

    table("t.csv", 200, 1);
    start(STRICT + "data: t.csv");
    peer.expect(MessageCase.LOG_REQUEST);
    assertThat(ask(job)).isEqualTo("AGREES");
    assertThat(census(job, 3).getUpdate()).isEqualTo(before.getUpdate());
  }

  @Test
  void aDefaultSiteWarnsItsStewardAndItsAuditButAnswers() throws Exception {
    start("data: t.csv\npolicy: {unmasked-histograms: true}");
    release(Kind.SOLVED.job("first"));
    table("t.csv", 199, 1);
    for (Kind kind : Kind.values()) {
      JobSpec job = kind.job("second" + kind);
      assertThat(review(job))
          .contains("If this site takes the job", "fewer than 10 persons", "job first.0123abcd,");
      release(job);
      StringBuilder audit = new StringBuilder();
      try (Stream<Path> files = Files.list(directory.resolve("home/audit"))) {
        for (Path file : files.toList()) {
          audit.append(Files.readString(file));
        }
      }
      assertThat(audit).containsPattern("similar-rows.*" + job.name());
    }
  }

  @Test
  void aSiteThatListsItsAnalysesSolvesOnlyARegressionAmongThem() throws IOException {
    JobSpec job = Kind.SOLVED.job("job");
    SitePolicy without = read("data: t.csv\npolicy: {analyses: [table-one, linear]}").policy();
    assertThat(PolicyChecks.objectionToModel(without, job).orElseThrow())
        .contains("does not list logistic");
    assertThat(PolicyChecks.exceedsALimit(without, job))
        .as("a default job trains instead")
        .isTrue();
    assertThat(
            PolicyChecks.objectionToModel(
                read("data: t.csv\npolicy: {analyses: [logistic]}").policy(), job))
        .isEmpty();
  }

  @Test
  void theReviewSaysWhatLeavesAndWhatAWithdrawalShows() throws Exception {
    start("data: t.csv");
    assertThat(review(Kind.SOLVED.job("j")))
        .contains(
            Disclosure.HEAD_SUMS.text(),
            Disclosure.SCORES.text(),
            Disclosure.CHECK_COUNTS.text(),
            Disclosure.LABELS.text(),
            "repeated queries",
            "cross tables",
            "that person's row")
        .doesNotContain(Disclosure.PROSE.text());
    assertThat(review(job("j", "")))
        .contains(Disclosure.UPDATE.text(), "does not notice such a pair");
    assertThat(review(privateJob("j", "")))
        .contains(Disclosure.NOISY_UPDATE.text(), Disclosure.RECORD_COUNT.text())
        .doesNotContain("withdraws");
  }
}
