package io.tributary.client.scoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.Objective;
import io.tributary.common.scores.ClassCounts;
import io.tributary.common.scores.Ranking;
import io.tributary.common.scores.Threshold;
import io.tributary.common.store.Json;
import io.tributary.common.tags.MatchCounter;
import io.tributary.common.tags.ThresholdCounts;
import io.tributary.training.scoring.Metric;
import io.tributary.training.scoring.ScoredExample;
import io.tributary.training.scoring.ScoredRecords;
import io.tributary.training.scoring.ScoringProgress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The expected figures are those of scikit-learn 1.9.1 on the examples that {@link Model} draws:
 * {@code roc_auc_score}, {@code average_precision_score}, {@code brier_score_loss}, an unpenalized
 * {@code LogisticRegression} on the log-odds, and {@code recall_score} and {@code precision_score}
 * of both sides at 0.1. The intercept is the root of its score equation, by SciPy's {@code brentq}.
 */
class ValidationReportTest {
  private static final List<String> FIGURES =
      List.of(
          "/auc", "/averagePrecision", "/brier", "/calibration/slope", "/calibration/intercept");

  /** Each is too sure of itself, and overrates its last class. */
  enum Model {
    TWO_CLASSES(
        2,
        "0.886100501 0.441457198 0.080185797 0.855189247 -1.497966541",
        "0.911111111 0.646486486 0.172849916 0.988974642"),
    FOUR_CLASSES(
        4,
        "0.853854900 0.566329908 0.467546367 0.828934595",
        "0.919666667 0.632444444 0.454755233 0.959379740"),
    THREE_LABELS(
        3,
        "0.811656718 0.302054357 0.078878291 0.827915702 -0.210025771",
        "0.819616685 0.685196598 0.221578787 0.972023081");

    private final int classes;
    private final String figures;
    private final String atATenth;

    Model(int classes, String figures, String atATenth) {
      this.classes = classes;
      this.figures = figures;
      this.atATenth = atATenth;
    }

    List<String> names() {
      return List.of("a", "b", "c", "d").subList(0, classes);
    }

    ScoredRecords draw(int count) {
      long[] state = {1};
      List<List<ScoredExample>> records = new ArrayList<>();
      while (records.size() < count) {
        double[] logits = new double[classes];
        Arrays.setAll(
            logits, c -> 6 * next(state) - (this == THREE_LABELS || c == classes - 1 ? 6 : 3));
        records.add(List.of(this == THREE_LABELS ? labels(logits, state) : choice(logits, state)));
      }
      return new ScoredRecords(
          this == THREE_LABELS ? Objective.MULTI_LABEL : Objective.CLASSIFICATION, records);
    }

    private ScoredExample choice(double[] logits, long[] state) {
      double[] truth = new double[classes];
      Arrays.setAll(truth, c -> 0.8 * logits[c] - (c == classes - 1 ? 1.5 : 0));
      double[] below = softmax(truth);
      Arrays.parallelPrefix(below, Double::sum);
      double drawn = next(state);
      int label = (int) Arrays.stream(below).filter(sum -> sum <= drawn).count();
      double[] probabilities = softmax(logits);
      return ScoredExample.Choice.of(-Math.log(probabilities[label]), label, probabilities);
    }

    private ScoredExample labels(double[] exact, long[] state) {
      float[] logits = new float[classes];
      BitSet has = new BitSet();
      for (int c = 0; c < classes; c++) {
        logits[c] = (float) exact[c];
        has.set(c, next(state) < Ranking.sigmoid(0.8 * logits[c] - 0.5));
      }
      MatchCounter counter = new MatchCounter(classes);
      counter.addLabels(has::get, label -> logits[label] > 0);
      return ScoredExample.Found.of(1, 1, counter.counts()).withLogits(logits);
    }

    /** Park and Miller's generator, which is one line in any language. */
    private static double next(long[] state) {
      state[0] = state[0] * 48_271 % Integer.MAX_VALUE;
      return (double) state[0] / Integer.MAX_VALUE;
    }

    private static double[] softmax(double[] logits) {
      double sum = Arrays.stream(logits).map(Math::exp).sum();
      return Arrays.stream(logits).map(logit -> Math.exp(logit) / sum).toArray();
    }
  }

  private static double[] numbers(String text) {
    return Arrays.stream(text.split(" ", -1)).mapToDouble(Double::parseDouble).toArray();
  }

  private static void assertReport(JsonNode json, Model model, double error) {
    assertThat(
            FIGURES.stream()
                .map(json::at)
                .filter(JsonNode::isNumber)
                .mapToDouble(JsonNode::asDouble)
                .toArray())
        .containsExactly(numbers(model.figures), within(error));
    assertThresholds(
        List.of(Json.MAPPER.convertValue(json.get("thresholds"), Threshold[].class)), model, error);
  }

  private static void assertThresholds(List<Threshold> rows, Model model, double error) {
    Threshold row =
        rows.stream().filter(of -> Math.abs(of.threshold() - 0.1) < error).findAny().orElseThrow();
    assertThat(new double[] {row.sensitivity(), row.specificity(), row.ppv(), row.npv()})
        .containsExactly(numbers(model.atATenth), within(error));
  }

  private static TestScores scores(Model model, ScoredRecords scored) {
    return new TestScores(scored, null, "rows", model.names(), ScoringProgress.SILENT);
  }

  private static JsonNode json(TestScores scores) {
    return Json.MAPPER.valueToTree(scores.fields());
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void aTestSetHasTheFiguresOfScikitLearn(Model model) {
    JsonNode json = json(scores(model, model.draw(3_000)));

    assertReport(json, model, 1e-7);
    if (model == Model.TWO_CLASSES) { // by the inverse of Fisher's information, in NumPy
      assertThat(json.at("/calibration/slopeInterval/upper").asDouble())
          .isCloseTo(0.855189247 + 1.959964 * 0.050915504, within(1e-6));
      assertThat(json.at("/calibration/interceptInterval/lower").asDouble())
          .isCloseTo(-1.497966541 - 1.959964 * 0.081846156, within(1e-6));
    } else {
      assertThat(json.get("calibration").has("slopeInterval")).isFalse();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"TWO_CLASSES", "FOUR_CLASSES"})
  void theCountsOfUnequalSitesGiveTheSameFigures(Model model) {
    List<ScoredExample> all = model.draw(3_000).examples().toList();
    AnswerSums sum = AnswerSums.NONE;
    for (var site : List.of(all.subList(0, 40), all.subList(40, 700), all.subList(700, 3_000))) {
      AnswerSums.Counter counter = new AnswerSums.Counter(model.classes);
      site.stream()
          .map(ScoredExample.Choice.class::cast)
          .forEach(choice -> counter.add(choice.label(), choice.probabilities()));
      sum = sum.plus(counter.sums());
    }

    assertReport(
        Json.MAPPER.valueToTree(
            new ClassCounts(sum.counts(), sum.ranks()).scores(model.names(), 3_000)),
        model,
        0.005);
  }

  @Test
  void theCountsOfSeveralLabelsGiveTheExactThresholds() {
    ThresholdCounts.Counter counter = new ThresholdCounts.Counter(3);
    Model.THREE_LABELS
        .draw(3_000)
        .examples()
        .forEach(each -> counter.add(each::expects, ((ScoredExample.Found) each).logits()));

    assertThresholds(counter.counted().ranking(9_000).thresholds(), Model.THREE_LABELS, 1e-7);
  }

  @Test
  void aRareClassIsJudgedByTheAucUnlessItsCasesAreTooFew() {
    ScoredRecords rare = Model.TWO_CLASSES.draw(300);

    assertThat(rare.compared()).containsExactly(Metric.AUC, Metric.LOSS, Metric.ACCURACY);
    assertThat(scores(Model.TWO_CLASSES, rare).text())
        .containsPattern("What they say\n  By its AUC of 0.\\d+, the model is better than chance");
    assertThat(Model.TWO_CLASSES.draw(60).compared()).containsExactly(Metric.LOSS, Metric.ACCURACY);
    assertThat(Model.FOUR_CLASSES.draw(300).compared())
        .containsExactly(Metric.ACCURACY, Metric.LOSS);
  }

  private static Subgroups subgroups(int count, IntFunction<String> name) {
    return Subgroups.of("g", IntStream.range(0, count).mapToObj(i -> new int[] {i}).toList(), name);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void aSubgroupHasTheScoresOfItsRecordsAloneOrNone(Model model) {
    ScoredRecords all = model.draw(500);
    TestScores scores = scores(model, all);
    scores.addSubgroups(
        subgroups(
            500,
            i ->
                i < 300
                    ? (i % 2 == 0 ? "Large" : "large")
                    : i < 309 ? "9 only" : all.records().get(i).get(0).expects(1) ? "" : "10 no b"),
        ScoringProgress.SILENT);
    JsonNode groups = json(scores).at("/subgroups/groups");
    JsonNode alone = json(scores(model, model.draw(300)));

    assertThat(groups.findValuesAsText("name"))
        .containsExactly("9 only", "10 no b", "(empty)", "Large");
    assertThat(groups.get(0).fieldNames()).toIterable().isSubsetOf("name", "records", "cases");
    for (JsonNode oneSided : List.of(groups.get(1), groups.get(2))) {
      assertThat(oneSided.fieldNames())
          .toIterable()
          .contains("accuracy", "brier")
          .doesNotContain("auc", "averagePrecision", "calibration", "balancedAccuracy", "f1");
    }
    for (String key : List.of("auc", "aucInterval", "brier", "calibration", "thresholds")) {
      assertThat(groups.get(3).get(key)).isNotNull().isEqualTo(alone.get(key));
    }
  }

  @Test
  void theImagesOfOnePatientMayLieInSeveralSubgroups() {
    List<ScoredExample> images = Model.TWO_CLASSES.draw(3).examples().toList();

    assertThat(
            new Subgroups("view", List.of(List.of("front", "side", "front")))
                .split(new ScoredRecords(Objective.CLASSIFICATION, List.of(images)))
                .values())
        .extracting(ScoredRecords::records)
        .containsExactly(
            List.of(List.of(images.get(0), images.get(2))), List.of(List.of(images.get(1))));
  }

  @Test
  void aColumnOfManyValuesOrOfNoneIsRefused() {
    assertThatThrownBy(() -> subgroups(101, i -> "v" + i)).hasMessageContaining("more than 100");
    assertThatThrownBy(() -> subgroups(5, i -> "")).hasMessageContaining("no record has a value");
  }
}
