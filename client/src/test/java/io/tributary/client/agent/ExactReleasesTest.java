package io.tributary.client.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.Approvals;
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
      "policy: {require: secure-aggregation, statistics: true, analyses: [table-one, trees, logistic]}\n";
  private static final String WAITS = "WAITS it waits for `tributary client approve`, because";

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
      String masks = this == SOLVED ? "masked: true, least-cell: 10" : "masked: true";
      return this == STATISTICS
          ? plain(name, more)
          : of(name, "round: {cohort: 3}, privacy: {%s}, %s".formatted(masks, more));
    }

    JobSpec plain(String name, String more) {
      return of(name, "round: {cohort: 1}, " + more);
    }

    private JobSpec of(String name, String more) {
      return JobSpec.fromYaml(
          "{name: %s, %s, %s}".formatted(name.toLowerCase(Locale.ROOT), keys, more));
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

  /** Answers jobs without masks, which need no other sites, and then requires masks. */
  private void strictAfter(String data, JobSpec... jobs) throws Exception {
    start("policy: {require: nothing}\n" + data);
    for (JobSpec job : jobs) {
      release(job);
    }
    var unusedAfterTheReceipt = catalogue();
    stop();
    Files.move(directory.resolve("home/receipts"), directory.resolve("receipts"));
    start(STRICT + data);
  }

  private void decide(String job, boolean approved) {
    Approvals approvals = config.approvals();
    approvals.decide(approvals.find(job), approved, null);
  }

  private String review(JobSpec job) {
    return ReviewOpening.text(job, null, UpdateExplanation.of(config, job), null);
  }

  @ParameterizedTest
  @EnumSource
  void afterAWithdrawalNoKindGivesNewSumsUntilManyRowsHaveChanged(Kind first) throws Exception {
    strictAfter("data: t.csv", first.plain("first", ""));
    for (Kind kind : Kind.values()) {
      assertThat(ask(kind.job("same" + kind))).isEqualTo("AGREES");
    }
    table("t.csv", 199, 1);
    for (Kind kind : Kind.values()) {
      JobSpec job = kind.job("fewer" + kind);
      assertThat(ask(job)).contains(WAITS, "job first.0123abcd could show fewer than 10 persons");
      assertThat(review(job)).contains("WARNING", " first");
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
    strictAfter("data: t.csv", kind.plain("first", ""));
    lines.removeAll(lines.stream().filter(line -> line.endsWith(",b")).limit(3).toList());
    IntStream.range(0, 60).forEach(i -> lines.add(i / 7.0 + ",a"));
    Files.write(file, lines);

    assertThat(ask(kind.job("next"))).contains(WAITS);
    assertThat(review(kind.job("next"))).contains("rows with kind = b differ", "only noise does");
  }

  @Test
  void otherSeedsAnotherOrderAndAFewRowsWithoutALabelAreNoChange() throws Exception {
    Path file = table("t.csv", 60, 1);
    List<String> lines = new ArrayList<>(Files.readAllLines(file));
    Collections.reverse(lines.subList(1, lines.size()));
    Files.writeString(file, "4.5,\n", StandardOpenOption.APPEND);
    strictAfter(
        "data: t.csv", Kind.STATISTICS.job("counts"), Kind.SOLVED.plain("first", "seed: 1"));
    for (int seed = 0; seed < 4; seed++) {
      assertThat(ask(Kind.SOLVED.job("seed" + seed, "seed: " + seed))).isEqualTo("AGREES");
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
  void aSplitThatMovesAFewRowsAndANearCopyWait() throws Exception {
    table("nearly.csv", 199, 1);
    table("apart.csv", 240, 2);
    strictAfter(
        "data: t.csv\ndatasets: {nearly: nearly.csv, apart: apart.csv}",
        Kind.SOLVED.plain("first", ""));
    JobSpec moved = Kind.SOLVED.job("moved");
    assertThat(
            ask(
                Kinds.with(
                    moved,
                    "data",
                    Kinds.with(
                        moved.data(), "held-out-share", moved.data().heldOutShare() + 0.02))))
        .contains(WAITS);
    assertThat(ask(Kind.SOLVED.job("nearly", "dataset: nearly"))).contains(WAITS);
    assertThat(ask(Kind.SOLVED.job("apart", "dataset: apart"))).isEqualTo("AGREES");
  }

  @Test
  void allRowsOfAPersonCountAsOne() throws Exception {
    String others =
        IntStream.range(0, 100)
            .mapToObj(i -> "p%s,1,%s\n".formatted(i, i % 2 == 0 ? "a" : "b"))
            .collect(Collectors.joining("", "id,x,kind\n", ""));
    Path file = Files.writeString(directory.resolve("t.csv"), others + "ada,7,a\n".repeat(40));
    JobSpec first = Kind.SOLVED.plain("first", "");
    strictAfter("data: {path: t.csv, person: id}", first);
    assertThat(
            DataFindings.coarseRows(first, SiteData.read(config.data(), null), 10)
                .orElseThrow()
                .summary()
                .orElseThrow())
        .contains("merge rare values in x");
    Files.writeString(file, others);
    assertThat(ask(Kind.SOLVED.job("second"))).contains(WAITS);
  }

  @Test
  void aRunningJobKeepsItsRows() throws Exception {
    start("policy: {require: nothing}\ndata: t.csv");
    JobSpec job = Kind.SOLVED.plain("job", "");
    UploadOffer before = census(job, 1);
    table("t.csv", 195, 1);
    assertThat(ask(Kind.SOLVED.plain("new", ""))).as("it takes repeats").isEqualTo("AGREES");
    assertThat(census(job, 2).getUpdate()).isEqualTo(before.getUpdate());
  }

  @Test
  void thirtyNewRowsWithOneCaseAreNoRepeat() throws Exception {
    strictAfter("data: t.csv", Kind.SOLVED.plain("first", ""), job("trained", ""));
    Files.writeString(
        directory.resolve("t.csv"),
        IntStream.range(0, 30)
            .mapToObj(i -> i / 7.0 + (i == 0 ? ",b\n" : ",a\n"))
            .collect(Collectors.joining()),
        StandardOpenOption.APPEND);
    for (Kind kind : Kind.values()) {
      assertThat(ask(kind.job("next" + kind))).isEqualTo("AGREES");
    }
  }

  @Test
  void anApprovalLetsOneNearRepeatLeaveAndNotTheNext() throws Exception {
    strictAfter("data: t.csv", job("trained", ""));
    table("t.csv", 199, 1);
    JobSpec job = Kind.STATISTICS.job("counts");
    assertThat(ask(job)).contains(WAITS, "job trained.");
    assertThat(config.approvals().find("counts").question()).contains("fewer than 10 persons");
    decide("counts", true);
    assertThat(answer()).startsWith("AGREES");
    release(job);
    assertThat(ask(Kind.STATISTICS.job("same"))).isEqualTo("AGREES");

    table("t.csv", 198, 1);
    assertThat(ask(job, "counts.00000002")).contains(WAITS, "job counts.0123abcd");
  }

  @Test
  void aTaskOfANearRepeatThatWasNeverAnnouncedIsRefused() throws Exception {
    strictAfter("data: t.csv", job("first", ""));
    table("t.csv", 199, 1);
    JobSpec job = Kind.SOLVED.job("second");
    peer.offer(FakeCoordinator.offerOf(task(job, 1), job, model(job)));
    assertThat(peer.expectRefused()).contains("near repeat");
  }

  @Test
  void aSiteWithoutAStewardCanRefuseARunningJob() throws Exception {
    start("data: t.csv");
    assertThat(ask(job("running", ""))).isEqualTo("AGREES");
    assertThat(config.approvals().find("running").state()).isEqualTo("taken");
    decide("running", false);
    assertThat(answer()).startsWith("REFUSES");
  }

  @Test
  void aSiteThatListsItsAnalysesSolvesOnlyARegressionAmongThem() throws IOException {
    JobSpec job = Kind.SOLVED.plain("job", "");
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
    assertThat(review(Kind.SOLVED.plain("j", "")))
        .contains(
            Disclosure.HEAD_SUMS.text(),
            Disclosure.SCORES.text(),
            Disclosure.CHECK_COUNTS.text(),
            Disclosure.LABELS.text(),
            "repeated queries",
            "cross tables",
            "that person's records")
        .doesNotContain(Disclosure.PROSE.text());
    assertThat(review(job("j", ""))).contains(Disclosure.UPDATE.text(), "the second job waits");
    assertThat(review(privateJob("j", "")))
        .contains(Disclosure.NOISY_UPDATE.text(), Disclosure.RECORD_COUNT.text())
        .doesNotContain("withdraws");
  }
}
