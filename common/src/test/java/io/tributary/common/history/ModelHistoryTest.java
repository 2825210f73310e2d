package io.tributary.common.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.privacy.Accountant;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ModelHistoryTest {
  private static final ModelHistory SCRATCH = ModelHistory.of(Origin.SCRATCH);

  @TempDir Path directory;

  private static JobSpec spec(String name, int rounds, String more) {
    return JobSpec.fromYaml(
        "{name: %s, rounds: %s, round: {cohort: 2}, local: {learning-rate: 1, steps: 1}, model: {preset: gpt-tiny}%s}"
            .formatted(name, rounds, more));
  }

  private static TrainingJob job(String name, int rounds, String more) {
    return TrainingJob.of(spec(name, rounds, more), name + ".00000000", false)
        .at(
            rounds,
            new TrainingJob.Sites(2, 1, new TreeMap<>(Map.of("north", rounds, "south", 1))),
            new TrainingJob.Evaluation(2, 9, Map.of("loss", 0.5), false, null));
  }

  private static TrainingJob noisy(String name, int rounds, double epsilon, double delta) {
    return job(
        name,
        rounds,
        ", privacy: {protect: record, epsilon: %s, delta: %s}".formatted(epsilon, delta));
  }

  @Test
  void epsilonsAndDeltasAddUp() {
    assertThat(SCRATCH.then(noisy("a", 5, 0.1, 1e-5)).then(noisy("b", 5, 0.2, 1e-6)).lines())
        .containsExactly(
            "base: none, trained from scratch",
            "trained by job a: 5 rounds, 2 sites (1 in every round), DP-SGD with epsilon 0.1, delta 1.0E-5",
            "trained by job b: 5 rounds, 2 sites (1 in every round), DP-SGD with epsilon 0.2, delta 1.0E-6",
            "private: epsilon 0.3, delta 1.1E-5 for each record, over its 2 jobs together. It is not known whether a record is a person or a row.");
  }

  /** For three jobs of 35 Gaussian sums with noise 8.86, dp-accounting 0.7.0 gives 5.322. */
  @Test
  void jobsWhoseRenyiCostsAreKnownCostLessThanTheSumOfTheirEpsilons() {
    ModelHistory history = SCRATCH;
    for (String name : List.of("a", "b", "c")) {
      TrainingJob job = noisy(name, 1, 3, 1e-5);
      history =
          history.then(
              Kinds.with(
                  job,
                  "dp-sgd",
                  job.dpSgd()
                      .reported(
                          true,
                          Accountant.ORDERS.stream()
                              .map(order -> 35 * order / (2 * 8.86 * 8.86))
                              .toList())));
    }
    history = HistoryFile.parse(new HistoryFile(null, history).bytes(), "a copy").history();
    assertThat(history.privacy().statement())
        .startsWith("private: epsilon 5.33, delta 3.0E-5")
        .endsWith("A record is a person.");
    assertThat(history.then(noisy("unreported", 1, 2, 1e-5)).privacy().statement())
        .contains("epsilon 7.33", "It is not known whether");
  }

  @Test
  void oneJobWithoutNoiseLeavesNoEpsilonWhereverItStands() {
    TrainingJob plain = job("plain", 5, "");
    TrainingJob noisy = noisy("noisy", 5, 1, 1e-5);
    for (ModelHistory history :
        List.of(
            SCRATCH.then(plain).then(noisy),
            SCRATCH.then(noisy).then(plain),
            SCRATCH.then(noisy).over(SCRATCH.then(plain)),
            SCRATCH.then(plain).changedOutside().then(noisy))) {
      assertThat(history.privacy().status()).isEqualTo(ModelPrivacy.Status.NOT_PRIVATE);
      assertThat(history.privacy().epsilon()).isNull();
    }
  }

  @Test
  void aJobInBothAnAdapterAndItsBaseCountsOnce() {
    ModelHistory base = ModelHistory.of(Origin.SUPPLIED).then(noisy("a", 5, 1, 1e-5));
    ModelPrivacy privacy =
        base.then(noisy("b", 5, 2, 1e-5)).withoutSiteNames().over(base).privacy();
    assertThat(privacy.epsilon()).isEqualTo(3);
    assertThat(privacy.statement()).contains("does not cover the initial weights");
  }

  @Test
  void onlyTheSuccessorThatFitsSharesARestoredJobsEpsilon() {
    double left =
        new DpSgd(3, 1e-5, 40, List.of(), null, null, null, null, null, null).epsilonLeftAfter(30);
    ModelHistory lost =
        SCRATCH.then(noisy("a", 40, 3, 1e-5).with(new DpSgd.Interruption(30, "b.00000000")));
    assertThat(lost.then(noisy("b", 10, left, 1e-5)).privacy().epsilon()).isEqualTo(3);
    assertThat(lost.then(noisy("b", 10, left, 1e-5)).privacy().statement())
        .contains("if each site still had as many records");
    for (TrainingJob other :
        List.of(
            noisy("c", 10, left, 1e-5),
            noisy("b", 11, left, 1e-5),
            noisy("b", 10, left + 0.01, 1e-5),
            noisy("b", 10, left, 1e-4))) {
      assertThat(lost.then(other).privacy().epsilon()).isGreaterThan(4);
    }
    assertThat(
            new DpSgd(3, 1e-5, 40, List.of(), null, null, null, null, null, null)
                .epsilonLeftAfter(40))
        .isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "3, 1e-5, 1, 30",
    "3, 1e-5, 0.16, 32",
    "8, 1e-6, 0.001, 2",
    "0.5, 1e-8, 0.02, 39",
    "50, 1e-3, 0.3, 20"
  })
  void aSiteOfAnySizeStaysWithinEpsilonAcrossARestore(
      double epsilon, double delta, double rate, int lost) {
    double left =
        new DpSgd(epsilon, delta, 40, List.of(), null, null, null, null, null, null)
            .epsilonLeftAfter(lost);
    double before = Accountant.leastNoise(epsilon, delta, rate, 400).orElseThrow();
    double after = Accountant.leastNoise(left, delta, rate, 10L * (40 - lost)).orElseThrow();
    double spent = Double.POSITIVE_INFINITY;
    for (int order = 2; order <= 64; order++) {
      double cost =
          10
              * (lost * divergence(rate, before, order)
                  + (40 - lost) * divergence(rate, after, order));
      spent =
          Math.min(spent, cost + Math.log(1 - 1.0 / order) - Math.log(delta * order) / (order - 1));
    }
    assertThat(after).isGreaterThanOrEqualTo(before);
    assertThat(spent).isBetween(0.6 * epsilon, epsilon);
  }

  /** Integrates the definition of the Rényi divergence, where the accountant sums a series. */
  private static double divergence(double rate, double sigma, int order) {
    double step = 0.05;
    double moment = 0;
    for (double z = -12; z < 12 + order / sigma; z += step) {
      double ratio = 1 - rate + rate * Math.exp(z / sigma - 0.5 / (sigma * sigma));
      moment += step * Math.exp(order * Math.log(ratio) - z * z / 2) / Math.sqrt(2 * Math.PI);
    }
    return Math.log(moment) / (order - 1);
  }

  private ModelHistory read(String run, int round, String digit) {
    return Histories.of(
        directory,
        ModelDescription.of(run, round, digit.repeat(64), spec("a", 1, "").modelConfig()));
  }

  @Test
  void aModelOfAnEarlierReleaseSaysWhatIsUnknown() {
    ModelHistory history = read("old", 7, "0").then(noisy("new", 1, 1, 1e-5));
    assertThat(history.lines())
        .contains("trained by job old: 7 rounds, sites unknown, privacy unknown");
    assertThat(history.privacy().status()).isEqualTo(ModelPrivacy.Status.UNKNOWN);
  }

  @Test
  void aFileSpeaksOnlyForItsOwnWeights() throws IOException {
    ModelHistory history = SCRATCH.then(noisy("a", 5, 1, 1e-5));
    new HistoryFile("0".repeat(64), history).writeInto(directory);
    assertThat(read("a", 5, "0")).isEqualTo(history);
    assertThat(read("a", 6, "1").jobs()).containsExactly(history.jobs().get(0).at(6, null, null));
    assertThat(read("other", 6, "1").privacy().status()).isEqualTo(ModelPrivacy.Status.UNKNOWN);

    Path weights = Files.writeString(directory.resolve("model.safetensors"), "ours");
    new HistoryFile(Histories.digestOfExport(directory), history).writeInto(directory);
    assertThat(Histories.ofExport(directory)).contains(history);
    Files.writeString(weights, "trained further");
    assertThat(Histories.ofExport(directory).orElseThrow().privacy().statement())
        .startsWith("unknown: another program");
  }

  @Test
  void aDamagedOrNewerFileIsRefused() {
    String sound = Json.of(new HistoryFile(null, SCRATCH.then(noisy("a", 5, 1, 1e-5))).fields());
    for (String json :
        List.of(
            "",
            "[]",
            sound.substring(0, 90),
            sound.replace("\"format\":1", "\"format\":2"),
            sound.replace("\"noise\"", "\"x\""),
            sound.replace("\"jobs\"", "\"x\""),
            sound.replace("\"epsilon\":1.0", "\"epsilon\":-1"))) {
      assertThatThrownBy(() -> HistoryFile.parse(json.getBytes(StandardCharsets.UTF_8), "the file"))
          .isInstanceOf(UserErrorException.class)
          .hasMessageStartingWith("the file");
    }
  }

  @ParameterizedTest
  @CsvSource({"4.44", "812.5"})
  void aStoredModelWhoseNoiseWasSharedInDigitsStatesOnlyTheEpsilonWithoutTrust(double epsilon)
      throws IOException {
    DpSgd stored =
        Json.MAPPER.readValue(
            """
            {"epsilon": %s, "delta": 1e-5, "plannedRounds": 1, "dataSettings": [], "noisyHead": true, "epsilonWithTrust": 3}
            """
                .formatted(epsilon),
            DpSgd.class);
    assertThat(
            String.join(
                " ", SCRATCH.then(Kinds.with(noisy("a", 1, 3, 1e-5), "dp-sgd", stored)).lines()))
        .contains("private: epsilon " + epsilon)
        .doesNotContain("trust");
  }
}
