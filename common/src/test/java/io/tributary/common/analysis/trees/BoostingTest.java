package io.tributary.common.analysis.trees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.analysis.Analysis;
import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.FittedModel;
import io.tributary.common.analysis.SiteRows;
import io.tributary.common.analysis.SumWriter;
import io.tributary.common.analysis.SummedRows;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.analysis.result.BoostedTrees;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.DataRules;
import io.tributary.common.job.JobSpec;
import io.tributary.common.program.AnalysisProgram;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.store.FloatFile;
import io.tributary.common.store.Sha256;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Boosting with a coordinator that only adds. */
class BoostingTest {
  private static final String COLUMNS = "covariates: [x, {name: c, values: [p, q, r]}], ";
  private static final List<String> OUTCOMES =
      List.of("y", "{name: y, values: [a, b]}", "{name: y, values: [a, b, c]}");

  private static AnalysisPlan plan(String keys) {
    return AnalysisProgram.plan(
        JobSpec.fromJson(
            JobSpec.fromYaml(
                    "{name: j, round: {cohort: 1}, analysis: {method: trees, " + keys + "}}")
                .toJson()));
  }

  private static double[] column(int rows, IntToDoubleFunction value) {
    return IntStream.range(0, rows).mapToDouble(value).toArray();
  }

  /** The first site lives on, and the others begin anew in each round, as after a kill. */
  private static AnalysisState run(AnalysisPlan plan, List<SiteRows> sites) throws IOException {
    Boosting boosting = new Boosting(plan);
    Analysis.Site<TreeState> first = boosting.at(sites.get(0));
    AnalysisState state = AnalysisState.first(plan, List.of("all"));
    for (int round = 1; !state.header().ended(); round++) {
      long[] sums = new long[boosting.words(round)];
      for (int s = 0; s < sites.size(); s++) {
        SumWriter answer = new SumWriter(sums.length);
        (s == 0 ? first : boosting.at(sites.get(s))).answer(state.own(boosting), round, s, answer);
        Arrays.setAll(sums, i -> sums[i] + answer.words()[i]);
      }
      state = state.after(sums);
    }
    return state;
  }

  private static AnalysisState run(String keys, double[]... columns) throws IOException {
    AnalysisPlan plan = plan(keys);
    return run(plan, List.of(new SiteRows(plan.rules(), List.of(columns))));
  }

  private static BoostedTrees findings(AnalysisState state) {
    return (BoostedTrees) state.result().orElseThrow().findings();
  }

  @Property(tries = 18, seed = "1")
  @Tag("slow")
  void noBitDependsOnHowRowsAreSplitAmongSites(@ForAll long seed) throws IOException {
    Random random = new Random(seed);
    int kind = random.nextInt(3);
    int count = 200;
    AnalysisPlan plan =
        plan(COLUMNS + "trees: {count: 3, max-bins: 8}, outcome: " + OUTCOMES.get(kind));
    SiteRows all =
        new SiteRows(
            plan.rules(),
            List.of(
                column(count, i -> i % 9 == 0 ? Double.NaN : random.nextGaussian()),
                column(count, i -> i % 7 == 0 ? Double.NaN : random.nextInt(3)),
                column(
                    count,
                    i ->
                        i % 31 == 0
                            ? Double.NaN
                            : kind == 0 ? 1e8 + random.nextGaussian() : random.nextInt(kind + 1))));
    int[] order = CounterRandom.permutation(random, count);
    int[] ends = {0, random.nextInt(100), 100, 100, 101, count};
    AnalysisState split =
        run(
            plan,
            IntStream.range(1, ends.length)
                .mapToObj(s -> all.select(Arrays.copyOfRange(order, ends[s - 1], ends[s])))
                .toList());
    assertThat(split.weights()).isEqualTo(run(plan, List.of(all)).weights());
    assertThat(findings(split).validation()).isNotNull();
    assertThat(findings(split).importance().get(0).splits()).isPositive();
  }

  @Property(tries = 20, seed = "2")
  void cutPointsAreTheQuantilesOfTheSortedValues(@ForAll long seed) throws IOException {
    Random random = new Random(seed);
    double[] x = column(80, i -> Math.scalb(random.nextGaussian(), random.nextInt(80) - 40));
    AnalysisState state =
        run(
            "outcome: y, covariates: [x], trees: {count: 1, max-bins: 4, validation: 0}",
            x,
            column(80, i -> i));
    Arrays.sort(x);
    assertThat(state.own(new Boosting(state.header().plan())).cuts().get(0))
        .map(CutSearch::value)
        .containsExactly((float) x[20], (float) x[40], (float) x[60]);
  }

  @ParameterizedTest
  @ValueSource(doubles = {-1, 1, Double.NaN})
  void aStumpGivesARareValueItsMean(double rare) throws IOException {
    FittedModel stump =
        run(
                "outcome: y, covariates: [x], trees: {count: 1, max-depth: 1, lambda: 0, learning-rate: 1, validation: 0}",
                column(2000, i -> i < 10 ? rare : i % 2 == 0 ? 0.0 : -0.0),
                column(2000, i -> i < 10 ? 7 : 2))
            .model()
            .orElseThrow();
    assertThat(stump.predict(new double[] {rare})[0]).isCloseTo(7, within(1e-5));
    assertThat(stump.predict(new double[] {0})[0]).isCloseTo(2, within(1e-5));
  }

  /** The outcome depends on x only where c is q, which no sum of stumps can express. */
  private static SiteRows interacting(AnalysisPlan plan, int classes) {
    Random random = new Random(classes);
    double[] x = column(400, i -> random.nextGaussian());
    double[] c = column(400, i -> random.nextInt(3));
    IntToDoubleFunction noisy = i -> (c[i] == 1 ? 2 : -2) * x[i] + random.nextGaussian();
    IntToDoubleFunction label =
        i -> Math.max(0, Math.min(classes - 1, Math.floor(noisy.applyAsDouble(i) + 1)));
    return new SiteRows(plan.rules(), List.of(x, c, column(400, classes == 1 ? noisy : label)));
  }

  @ParameterizedTest
  @CsvSource({"1, 200", "2, 200", "3, 200", "2, 3"})
  @org.junit.jupiter.api.Tag("slow")
  void tuningGivesTheStatedTreesWithTheLowestValidationLoss(int classes, int count)
      throws IOException {
    String keys =
        COLUMNS.replace("r]", "r], unseen: r")
            + "outcome: "
            + OUTCOMES.get(classes - 1)
            + ", trees: {learning-rate: 0.5, max-bins: 8, ";
    AnalysisPlan plan = plan(keys + "tune: true, max-depth: 4, count: " + count + "}");
    SiteRows all = interacting(plan, classes);
    AnalysisState tuned =
        run(
            plan,
            List.of(
                all.select(IntStream.range(0, 370).toArray()),
                all.select(IntStream.range(370, 400).toArray())));
    BoostedTrees.Tuning tuning = findings(tuned).tuning();
    assertThat(tuning.tried()).map(BoostedTrees.Trial::depth).containsExactly(1, 2, 4);
    assertThat(tuning.depth()).isGreaterThan(1);
    int lastRound = 0;
    for (BoostedTrees.Trial trial : tuning.tried()) {
      int grown = Math.min(count, trial.iterations() + 20);
      List<Double> losses =
          findings(
                  run(
                      plan(keys + "max-depth: %s, count: %s}".formatted(trial.depth(), grown)),
                      List.of(all)))
              .losses()
              .stream()
              .skip(1)
              .map(BoostedTrees.Loss::validation)
              .toList();
      assertThat(trial.validationLoss())
          .isEqualTo(Collections.min(losses))
          .isEqualTo(losses.get(trial.iterations() - 1))
          .isGreaterThanOrEqualTo(findings(tuned).losses().get(tuning.iterations()).validation());
      lastRound = Math.max(lastRound, 11 + grown * trial.depth());
    }
    assertThat(tuned.header().round()).isEqualTo(lastRound);
    AnalysisState stated =
        run(
            plan(keys + "max-depth: %s, count: %s}".formatted(tuning.depth(), tuning.iterations())),
            List.of(all));
    assertThat(((Ensemble) tuned.model().orElseThrow()).trees())
        .isEqualTo(((Ensemble) stated.model().orElseThrow()).trees());
    assertThat(findings(tuned).validation()).isEqualTo(findings(stated).validation());
    assertThat(findings(tuned).losses()).isEqualTo(findings(stated).losses());
    assertThat(findings(stated).tuning()).isNull();
  }

  /** The digests are from before format 4. Older sites read no other state. */
  @ParameterizedTest
  @CsvSource({"1, 92ead0b3a7bf79dd", "2, d17229cb7b2f32c0", "3, fa232ed1192ca941"})
  void treesWithoutNewKeysKeepEveryBit(int classes, String digest) throws IOException {
    AnalysisPlan plan =
        plan(
            COLUMNS
                + "trees: {count: 3, max-bins: 8, learning-rate: 0.5}, outcome: "
                + OUTCOMES.get(classes - 1));
    float[] weights = run(plan, List.of(interacting(plan, classes))).weights();
    assertThat(Sha256.hex(FloatFile.bytes(weights).array())).startsWith(digest);
  }

  @Test
  void tuningSaysWhenItHasNothingToChooseByOrFindsNoSignal() throws IOException {
    String keys = "outcome: y, covariates: [x], trees: {tune: true, count: 4, learning-rate: 1}";
    BoostedTrees few = findings(run(keys, column(30, i -> i), column(30, i -> i)));
    assertThat(few.tuning()).isNull();
    assertThat(few.warnings().toString()).contains("nothing was tuned");
    AnalysisState reversed =
        run(
            keys.replace("}", ", validation-column: v}"),
            column(200, i -> i),
            column(200, i -> i % 2),
            column(200, i -> i % 2 == 0 ? i : 200 - i));
    assertThat(findings(reversed).warnings().toString()).contains("no better than a constant");
  }

  @Test
  @org.junit.jupiter.api.Tag("slow")
  void manyClassesAndCovariatesNeedFormat4() throws IOException {
    String classes =
        "outcome: {name: y, values: "
            + IntStream.range(0, 100).mapToObj(i -> "class" + i).toList()
            + "}, trees: {count: 1, max-depth: 1}, covariates: [x]";
    String wide =
        "outcome: y, covariates: " + IntStream.range(0, 201).mapToObj(i -> "x" + i).toList();
    for (String keys : List.of(classes, wide)) {
      JobSpec job =
          JobSpec.fromYaml(
              "{name: j, round: {cohort: 1}, analysis: {method: trees, " + keys + "}}");
      assertThat(AnalysisProgram.plan(job).format()).isEqualTo(4);
    }
    AnalysisState state = run(classes, column(3000, i -> i), column(3000, i -> i % 100));
    assertThat(AnalysisState.of(state.weights()).model().orElseThrow().predict(new double[] {1}))
        .hasSize(100);
  }

  @Test
  void onlyACovariateOfTreesHasAValueForUnseenOnes() {
    String category = "{name: c, values: [p, other], unseen: other}";
    AnalysisPlan plan = plan("outcome: y, covariates: [" + category + "]");
    assertThat(plan.rules().covariates().get(0).feature().unseen()).isEqualTo("other");
    assertThat(plan.format()).isEqualTo(4);
    assertThat(plan(COLUMNS + "outcome: y").hasFirstFormat()).isTrue();
    assertThatThrownBy(() -> plan("covariates: [x], outcome: " + category))
        .hasMessageContaining("unseen of column c");
    assertThatThrownBy(
            () -> SummedRows.plan("method: linear, outcome: y, covariates: [" + category + "]", 1))
        .hasMessageContaining("the covariates of trees");
  }

  @Test
  void noLeafIsSmallerThanTheLeastCell() throws IOException {
    Ensemble model =
        (Ensemble)
            run(
                    COLUMNS + "outcome: y, least-cell: 15, trees: {count: 2, max-depth: 5}",
                    column(200, i -> i),
                    column(200, i -> i < 3 ? 1 : 0),
                    column(200, i -> i < 3 ? 900 : i))
                .model()
                .orElseThrow();
    assertThat(model.trees())
        .flatMap(TreeNode::nodes)
        .hasSizeGreaterThan(6)
        .allMatch(node -> node.cover() >= 15);
  }

  @ParameterizedTest
  @CsvSource({
    "15, 5, needs 20 training rows",
    "99, 0, same in all training rows",
    "99, 5, y=b has fewer than 10"
  })
  void tooFewRowsFailTheJob(int rows, int events, String why) throws IOException {
    assertThat(
            run(
                    "covariates: [x], outcome: " + OUTCOMES.get(1),
                    column(rows, i -> i),
                    column(rows, i -> i < events ? 1 : 0))
                .header()
                .failure())
        .contains(why);
  }

  @Test
  void equalRowsAreHeldOutOneByOneUnlessTheJobBeganOtherwise() {
    String keys =
        "{name: j, round: {cohort: 1}, analysis: {method: trees, outcome: y, covariates: [x]}}";
    JobSpec job = JobSpec.fromYaml(keys);
    JobSpec begun = Kinds.with(job, "data", DataRules.DEFAULT);
    assertThat(job.data().patientIds()).isTrue();
    assertThat(JobSpec.fromJson(begun.toJson()).data().patientIds()).isNull();
    assertThat(AnalysisProgram.inNewestFormat(begun)).isEqualTo(job);

    TreePlan plan = new TreePlan(AnalysisProgram.plan(job));
    SiteRows rows =
        new SiteRows(
            plan.rules,
            List.of(column(4000, i -> Math.floorDiv(i, 1000)), column(4000, i -> i % 2)));
    double[] single = TreeRows.heldOut(plan, rows.ofPatients(new long[4000]));
    double[] together = TreeRows.heldOut(plan, rows);
    for (int from = 0; from < 4000; from += 1000) {
      assertThat(Arrays.stream(single, from, from + 1000).sum()).isBetween(160.0, 240.0);
      assertThat(Arrays.stream(together, from, from + 1000).sum()).isIn(0.0, 1000.0);
    }
  }

  @Test
  void theValidationScoresAreThoseOfPredictionsThatAreNeverNegative() throws IOException {
    // Only both causes together cost anything, so stumps add up to less than 0 for neither.
    double[] urgent = column(400, i -> i % 2);
    double[] operated = column(400, i -> i / 2 % 2);
    double[] cost = column(400, i -> i % 4 == 3 ? 100 : 0);
    AnalysisState state =
        run(
            "outcome: y, covariates: [a, b], trees: {count: 4, max-depth: 1, learning-rate: 1, non-negative: true, validation-column: v}",
            urgent,
            operated,
            column(400, i -> i < 100 ? 1 : 0),
            cost);
    FittedModel model = state.model().orElseThrow();
    double squares =
        IntStream.range(0, 100)
            .mapToDouble(
                i -> Math.pow(model.predict(new double[] {urgent[i], operated[i]})[0] - cost[i], 2))
            .sum();
    assertThat(model.predict(new double[] {0, 0})).containsExactly(0);
    assertThat(findings(state).validation().regression().rmse())
        .isCloseTo(Math.sqrt(squares / 100), within(1e-6));
  }

  @Test
  void doubtfulFitsAreNamed() throws IOException {
    assertThat(
            findings(
                    run(
                        "outcome: y, covariates: [x], trees: {count: 2}",
                        column(900, i -> i % 12),
                        column(900, i -> i % 12 < 6 ? 0 : 1)))
                .warnings()
                .toString())
        .contains("only 0 or 1", "not converged");
    Random noise = new Random(1);
    assertThat(
            findings(
                    run(
                        "outcome: y, covariates: [x], least-cell: 1, trees: {count: 20, learning-rate: 1}",
                        column(200, i -> i),
                        column(200, i -> noise.nextGaussian())))
                .warnings())
        .singleElement()
        .asString()
        .contains("overfit");
  }

  @Test
  void aTruncatedStateOrOneOfAnotherJobIsNotRead() throws IOException {
    String keys = "outcome: y, covariates: [x], trees: {count: 1, max-depth: 2}";
    Boosting boosting = new Boosting(plan(keys));
    byte[] bytes =
        boosting.codec().encode(run(keys, column(99, i -> i), column(99, i -> i)).own(boosting));
    for (int length = 0; length < bytes.length; length++) {
      byte[] part = Arrays.copyOf(bytes, length);
      assertThatThrownBy(() -> boosting.codec().decode(part)).isInstanceOf(IOException.class);
    }
    assertThatThrownBy(() -> new Boosting(plan(keys.replace('2', '1'))).codec().decode(bytes))
        .isInstanceOf(IOException.class);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "count: 0",
        "validation: 0, tune: true",
        "max-depth: 11",
        "learning-rate: 2",
        "validation: 0.1, validation-column: v"
      })
  void aWrongKeyIsNamed(String key) {
    assertThatThrownBy(() -> plan(COLUMNS + "outcome: y, trees: {" + key + "}"))
        .hasMessageContaining("trees." + key.substring(0, key.indexOf(':')));
  }
}
