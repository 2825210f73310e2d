package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.client.config.SitePolicy;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.DataRules;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.model.Feature;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.table.Pieces;
import io.tributary.common.stated.JobMethod;
import io.tributary.common.stated.StatedJob;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.views.JobViews;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.table.ScaledRows;
import io.tributary.training.table.TableEngine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The claims of docs/design/solved-head.md on tables. */
@Tag("slow")
@Timeout(300)
class SolvedTableJobTest extends VirtualFederation {
  private static final String TWO = "name: two, classes: [n, y]";
  private static final String THREE = "name: three, classes: [u, v, w]";
  private static final String NUMBER = "name: amount, mean: 0, deviation: 2";
  private static final double[] KNOTS = {0, 1, 2, 4};

  private final Map<String, Integer> sizes =
      new HashMap<>(Map.of("a", 2_000, "b", 600, "c", 200, "d", 300, "e", 300));
  private int leastCell = 1;
  private String moreAtC = "";

  /** The effect of x is curved, a few are huge or missing, and each site has its own mix of c. */
  private static double logit(double x, int c) {
    return (Double.isNaN(x) ? 1 : Math.abs(Math.min(x, 4) - 1) - 1) + 0.8 * (c - 1);
  }

  private SiteData data(String site) {
    Random random = new Random(site.charAt(0));
    StringBuilder text = new StringBuilder("x,c,two,three,amount\n");
    for (int i = 0; i < sizes.get(site); i++) {
      double x = i % 10 == 0 ? Double.NaN : i % 97 == 0 ? 9_000 + i : 4 * random.nextDouble();
      int c = random.nextInt(3) == 0 ? site.charAt(0) % 3 : random.nextInt(3);
      double draw = random.nextDouble();
      double latent = logit(x, c) + Math.log(draw / (1 - draw));
      text.append(
          "%s,%s,%s,%s,%s\n"
              .formatted(
                  Double.isNaN(x) ? "" : (float) x,
                  "pqr".charAt(c),
                  latent > 0 ? "y" : "n",
                  latent > 1 ? "w" : latent > -1 ? "v" : "u",
                  (float) latent));
    }
    try {
      Path file =
          Files.writeString(
              directory.resolve(site + ".csv"), text + (site.equals("c") ? moreAtC : ""));
      return SiteData.read(DataSource.of(file.toString()), null);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  LocalTrainer trainer(String site) {
    return new ModelTrainer(data(site)).withLeastCell(leastCell);
  }

  private static String yaml(String label, String more) {
    return """
    name: job
    model: {preset: %s-regression}
    data:
      features:
        - {name: x, knots: [0, 1, 2, 4], gap: 2}
        - {name: c, values: [p, q, r, rare]}
      label: {%s}
    %s
    """
        .formatted(label.contains("deviation") ? "linear" : "logistic", label, more);
  }

  private JobSpec job(String label, String more) {
    return JobFiles.fromYaml(yaml(label, more), directory, "the job", () -> 3);
  }

  private void complete(JobSpec job, int sites) {
    submit(job, sites);
    assertThat(time.runUntil(() -> row().state() != JobState.QUEUED)).isTrue();
    assertThat(play()).startsWith("COMPLETED");
  }

  private float[] weights() {
    ModelDirectory model = CoordinatorHome.job(directory, row().name()).modelDirectory();
    return model.weights(model.description());
  }

  private double[] predict(float x, int c) {
    try (TableEngine engine =
        new TableEngine((TableConfig) row().spec().modelConfig(), weights())) {
      return engine.predict(new float[] {x, (float) c});
    }
  }

  /** The inputs as the reference describes them, and a 1 for the bias. */
  private static double[] inputs(float[] row) {
    double x = row[0] == Pieces.MISSING ? 2 : row[0];
    double[] inputs = new double[11];
    for (int i = 0; i < 3; i++) {
      inputs[1 + i] = x <= KNOTS[i] ? 0 : Math.min(1, (x - KNOTS[i]) / (KNOTS[i + 1] - KNOTS[i]));
    }
    inputs[4] = x > 4 ? (x - 4) / x : 0;
    inputs[5] = row[0] == Pieces.MISSING ? 1 : 0;
    inputs[6 + (int) row[1]] = 1;
    inputs[10] = 1;
    return inputs;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {TWO + "|''", THREE + "|privacy: {masked: true}", NUMBER + "|''"})
  void theModelIsTheOptimumOfThePooledRows(String label, String more) {
    JobSpec job = job(label, more);
    complete(job, 3);
    Matcher ridge =
        Pattern.compile("with a ridge of ([0-9.]+)")
            .matcher(JobViews.records(ledger, row()).get(1).reason());
    assertThat(ridge.find()).isTrue();

    List<float[]> rows = new ArrayList<>();
    for (String site : List.of("a", "b", "c")) {
      try (ModelTrainer trainer = new ModelTrainer(data(site))) {
        ScaledRows own = trainer.trainingRows(job, (TableConfig) job.modelConfig());
        for (int i = 0; i < own.count(); i++) {
          rows.add(new float[3]);
          own.source().read(i, rows.get(rows.size() - 1));
        }
      }
    }
    double variance = 0;
    for (int i = 0; i < 10; i++) {
      int input = i;
      double[] values = rows.stream().mapToDouble(row -> inputs(row)[input]).toArray();
      double mean = Arrays.stream(values).average().orElseThrow();
      variance += Arrays.stream(values).map(v -> (v - mean) * (v - mean)).sum() / rows.size() / 10;
    }
    // Two classes share one logit, and each is penalized for its half.
    double penalty = Double.parseDouble(ridge.group(1)) * variance / (label.equals(TWO) ? 2 : 1);
    float[] weights = weights();
    int outputs = weights.length / 11;
    double[] gradient = new double[weights.length];
    IntStream.range(0, 10 * outputs).forEach(i -> gradient[i] = penalty * weights[i]);
    for (float[] row : rows) {
      double[] inputs = inputs(row);
      double[] logits = new double[outputs];
      IntStream.range(0, weights.length)
          .forEach(i -> logits[i % outputs] += weights[i] * inputs[i / outputs]);
      double total = Arrays.stream(logits).map(Math::exp).sum();
      for (int i = 0; i < weights.length; i++) {
        double logit = logits[i % outputs];
        double residual =
            outputs == 3
                ? Math.exp(logit) / total - (row[2] == (float) (i % 3) ? 1 : 0)
                : (label.equals(TWO) ? 1 / (1 + Math.exp(-logit)) : logit) - row[2];
        gradient[i] += residual * inputs[i / outputs];
      }
    }
    // At zero weights, entries of this gradient are in the hundreds.
    assertThat(gradient).containsExactly(new double[gradient.length], within(0.5));
  }

  @ParameterizedTest
  @CsvSource({"'', 0.06", "'privacy: {protect: record, epsilon: 8, delta: 1.0e-5}', 0.12"})
  void theRisksFollowACurveDespiteHugeAndMissingValues(String more, double maxError) {
    sizes.put("a", 6_000);
    complete(job(TWO, more), 3);
    assertThat(row().spec().method() == Method.NOISY_HEAD).isEqualTo(!more.isEmpty());
    double error = 0;
    for (float x : new float[] {0, 1, 2, 4, Float.NaN}) {
      double risk = predict(Float.isNaN(x) ? Pieces.MISSING : x, 1)[1];
      error += Math.abs(risk - 1 / (1 + Math.exp(-logit(x, 1)))) / 5;
    }
    assertThat(error).isLessThan(maxError);
  }

  @ParameterizedTest
  @CsvSource({"1, true", "10, false"})
  void aValueOfFewPatientsShowsTheirOutcomeOnlyIfTheSiteAllowsIt(int least, boolean shows) {
    leastCell = least;
    moreAtC = "1,rare,y,w,9\n1.1,rare,y,w,9\n1.2,rare,y,w,9\n";
    complete(job(TWO, ""), 3);
    assertThat(Math.abs(weights()[9]) > 0.01).as("weight %s", weights()[9]).isEqualTo(shows);
  }

  @Test
  void aDeployedJobTakesAllSites() {
    deployed = true;
    leastCell = 10;
    complete(job(TWO, ""), 5);
    assertThat(row().spec().round().cohort()).isEqualTo(5);
    assertThat(JobMethod.name(row().spec()))
        .hasValue("a linear model that is fitted as on pooled data");
    assertThat(ledger.contributors(row().runId())).hasSize(5);
  }

  @Test
  void anUnmaskedJobGoesOnWithoutASiteThatIsTooSmallForExactSums() {
    deployed = true;
    leastCell = 10;
    sizes.put("c", 24);
    complete(job(TWO, "privacy: {masked: false}"), 3);
    assertThat(row().spec().method().solvesHead()).isTrue();
    assertThat(ledger.contributors(row().runId()))
        .map(Object::toString)
        .containsExactlyInAnyOrder("a", "b");
    assertThat(logged()).contains("exact sums need at least 10 training rows of a class");
  }

  @Test
  void anUnmaskedJobThatNeedsSuchASiteTrainsItsModelAndSaysSo() {
    deployed = true;
    leastCell = 10;
    sizes.put("c", 24);
    complete(job(TWO, "round: {cohort: 3}\nprivacy: {masked: false}"), 3);
    assertThat(row().spec().method().solvesHead()).isFalse();
    assertThat(ledger.contributors(row().runId())).hasSize(3);
    assertThat(logged()).contains("in place of fitting it", "for exact sums: c.");
  }

  @Test
  void aSiteThatGivesNoStatisticsGivesNoExactSums() {
    deployed = true;
    policy = SitePolicy.builder().statistics(false).build();
    complete(job(TWO, ""), 3);
    assertThat(row().spec().method().solvesHead()).isFalse();
    assertThat(logged())
        .contains("in place of fitting it from sums, because of the policy of a, b, c");
  }

  @Test
  void aWholeJobIsTrainedTooWhereSitesGiveNoExactSums() {
    deployed = true;
    policy = SitePolicy.builder().statistics(false).build();
    JobSpec whole = JobSpec.fromYaml(yaml(TWO, "round: {cohort: 3}"));
    complete(whole, 3);

    assertThat(whole.method().solvesHead()).isTrue();
    assertThat(row().spec().method().solvesHead()).isFalse();
    assertThat(ledger.contributors(row().runId())).hasSize(3);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "rounds: 7|7|the job sets rounds",
        "local: {steps: 5}|20|the job sets local.steps",
        "local: {head: trained}|20|the job sets local.head: trained",
        "aggregation: {rule: median}|20|aggregation.rule median works on the updates"
      })
  void aJobThatSaysHowToTrainIsTrainedAndSaysWhy(String more, int rounds, String why) {
    StatedJob stated = StatedJob.parse(yaml(TWO, more).getBytes(StandardCharsets.UTF_8), "job");
    JobSpec job = stated.resolve(() -> 3).job();
    assertThat(job.method().solvesHead()).isFalse();
    assertThat(job.rounds()).isEqualTo(rounds);
    assertThat(JobMethod.warnings(stated, job)).anyMatch(line -> line.contains(why));
  }

  @Test
  void aPinDoesNotTurnARefusedRepeatIntoAnotherModel() {
    deployed = true;
    complete(job(TWO, "privacy: {masked: true}"), 4);
    policy = SitePolicy.builder().jobs(List.of("job")).build();
    start("d");

    submit(
        JobFiles.fromYaml(
            yaml(TWO, "privacy: {masked: true}\nsites: [a, b, d]")
                .replace("name: job", "name: again"),
            directory,
            "the job"),
        4);
    assertThat(time.runUntil(() -> row().state() != JobState.QUEUED)).isTrue();

    assertThat(row().spec().method().solvesHead()).isTrue();
    assertThat(logged()).doesNotContain("in place of fitting it");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aPolicyCostsTheSolveButNotTheLinkTheTailsOrThePatientIds(boolean exactSums) {
    deployed = true;
    policy = SitePolicy.builder().statistics(exactSums).build();
    JobSpec plain = job("name: amount, mean: 1, deviation: 2, link: log", "");
    List<Feature> features =
        plain.data().features().stream()
            .map(each -> each.knots() == null ? each : Kinds.with(each, "tails", Feature.Tails.LOG))
            .toList();
    DataRules data =
        Kinds.with(Kinds.with(plain.data(), "features", features), "patient-ids", true);
    complete(Kinds.with(plain, "data", data), 5);

    assertThat(row().spec().data()).isEqualTo(data);
    assertThat(row().spec().method().solvesHead()).isEqualTo(exactSums);
    assertThat(ledger.contributors(row().runId())).hasSize(5);
  }
}
