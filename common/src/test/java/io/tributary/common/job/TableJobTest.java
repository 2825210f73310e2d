package io.tributary.common.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.random.CounterRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What a job says of a table, and how its model is scored. */
class TableJobTest {
  private static final String JOB =
      """
      name: hearts
      rounds: 15
      data:
        features:
          - {name: age, kind: number, range: [20, 90]}
          - {name: pain, kind: category, values: [no, yes, 1.0]}
          - {name: cholesterol, kind: number, range: [100, 600], gap: 240}
        label: {name: disease, classes: [healthy, ill]}
      model: {preset: logistic-regression}
      local: {learning-rate: 0.05, batch-size: 64, steps: 20}
      server: {optimizer: adagrad}
      round: {cohort: 4, quorum: 3}
      """;

  private final JobSpec job = JobSpec.fromYaml(JOB);

  @Test
  void travelsAndIsPrintedWithItsWordsAsTheyWereWritten() {
    assertThat(job.data().features().get(1).values()).containsExactly("no", "yes", "1.0");
    assertThat(JobSpec.fromJson(job.toJson())).isEqualTo(job);
    assertThat(JobSpec.fromYaml(ConfigReader.toYaml(job))).isEqualTo(job);
    assertThat(job.modelConfig().layout().parameterCount()).isEqualTo(6);
  }

  @Test
  void refusesWhatDoesNotHoldTogether() {
    refused("[20, 90]", "[90, 20]", "the smaller first");
    refused(", range: [20, 90]", "", "column age: a number needs its scaling");
    refused("gap: 240", "gap: NaN", "gap is NaN");
    refused("1.0]", "1.0], gap: maybe", "add it to the values");
    refused("name: age", "name: disease", "disease twice");
    refused("logistic", "linear", "take logistic-regression");
    refused("logistic-regression", "gpt-tiny", "data.features is set");
    refused("regression}", "regression, width: 3}", "model.width is set");
    refused("steps: 20", "steps: 20, class-weights: {sick: 2}", "the classes are [healthy, ill]");
    refused("rounds: 15", "rounds: 0", "model.initial-weights");
    refused("data:", "data:\n  held-out-share: 1", "0.01 to 0.5");
    refused(
        "preset: logistic-regression",
        "network: [{kind: relu}, {kind: embedding, width: 2}]",
        "first layer");
  }

  private static void refused(String from, String to, String words) {
    assertThatThrownBy(() -> JobSpec.fromYaml(JOB.replace(from, to)))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining(words);
  }

  @Test
  void theHeadOfATextModelFollowsFromTheClasses() {
    String text =
        "{name: t, rounds: 1, round: {cohort: 1}, local: {learning-rate: 1, steps: 1}, model:"
            + " {preset: bert-minilm%s}, data: %s}";
    for (String head : List.of("", ", head: {kind: classification}")) {
      assertThat(JobSpec.fromYaml(text.formatted(head, "{label: {classes: [a, b, c]}}")))
          .isEqualTo(
              JobSpec.fromYaml(
                  text.formatted(
                      ", head: {kind: classification, classes: 3}", "{classes: [a, b, c]}")));
    }
  }

  @Test
  void theAucOfAllSitesIsTheShareOfRightlyOrderedPairs() {
    for (int seed = 0; seed < 50; seed++) {
      CounterRandom random = new CounterRandom(seed, 0);
      AnswerSums all = AnswerSums.NONE;
      List<List<Double>> byLabel = List.of(new ArrayList<>(), new ArrayList<>());
      for (int site = 0; site < 3; site++) {
        AnswerSums.Counter counter = new AnswerSums.Counter(2);
        for (int i = 0; i < 30; i++) {
          double p = (random.nextInt(100) + 0.5) / 100;
          int label = random.nextDouble() < p ? 1 : 0;
          counter.add(label, new double[] {1 - p, p});
          byLabel.get(label).add(p);
        }
        counter.sums().requirePossible(job, 30);
        all = all.plus(counter.sums());
      }
      double pairs =
          byLabel.get(1).stream()
              .flatMapToDouble(ill ->
                  byLabel.get(0).stream()
                      .mapToDouble(healthy -> (Math.signum(ill - healthy) + 1) / 2))
              .average()
              .orElseThrow();
      assertThat(all.scores(job.data(), 90).auc()).isCloseTo(pairs, within(1e-12));
    }
  }

  @Test
  void scoresOfThreeClassesAreThoseCountedByHand() {
    AnswerSums.Counter counter = new AnswerSums.Counter(3);
    for (int[] pair : new int[][] {{0, 0}, {0, 0}, {0, 1}, {1, 1}, {1, 2}, {2, 0}}) {
      double[] probabilities = new double[3];
      probabilities[pair[1]] = 1;
      counter.add(pair[0], probabilities);
    }
    Scores scores =
        counter.sums().scores(DataRules.builder().classes(List.of("a", "b", "c")).build(), 6);
    assertThat(
            new double[] {
              scores.accuracy(), scores.balancedAccuracy(), scores.macroF1(), scores.auc()
            })
        .containsExactly(
            new double[] {0.5, 7 / 18.0, 7 / 18.0, (2 / 3.0 + 0.625 + 0.4) / 3}, within(1e-12));
  }

  @Test
  void aModelThatCallsAllIllIsSaidToBeNoBetterAndNoCountOfItCanBeChanged() {
    AnswerSums.Counter counter = new AnswerSums.Counter(2);
    IntStream.range(0, 300).forEach(i -> counter.add(i < 243 ? 1 : 0, new double[] {0.2, 0.8}));
    assertThat(counter.sums().scores(job.data(), 300).sentence())
        .startsWith("no better than chance by its AUC on 300 examples with a rare class: AUC 0.500")
        .endsWith(
            "the majority has 0.810, balanced accuracy 0.500, macro-F1 0.448; predicts ill for all");
    for (int i = 0; i < counter.sums().counts().size(); i++) {
      List<Long> counts = new ArrayList<>(counter.sums().counts());
      counts.set(i, counts.get(i) + 1);
      assertThatThrownBy(() -> AnswerSums.of(counts, List.of()).requirePossible(job, 300))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void numbersAreScoredInTheirOwnUnitOverAllSites() {
    JobSpec numbers =
        JobSpec.fromYaml(
            JOB.replace("logistic", "linear")
                .replace("classes: [healthy, ill]", "mean: 50, deviation: 10"));
    // Labels 1 and 3 at one site, 5 and 7 at the other; every answer is wrong by 1.
    Scores scores =
        AnswerSums.of(List.of(), List.of(2.0, 4.0, 10.0))
            .plus(AnswerSums.of(List.of(), List.of(2.0, 12.0, 74.0)))
            .scores(numbers.data(), 4);
    assertThat(scores.sentence())
        .isEqualTo(
            "RMSE 10.000 on 4 examples, better than answering their mean (22.361); R^2 0.800");
  }
}
