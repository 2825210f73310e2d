package io.tributary.client.train;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.Records;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.tables.NumericSource;
import io.tributary.client.data.tables.NumericTable;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.TableConfig;
import io.tributary.common.privacy.NoisySum;
import io.tributary.common.privacy.SecretStream;
import io.tributary.common.tensor.Layout;
import io.tributary.training.ModelEngines;
import io.tributary.training.PrivateSteps;
import io.tributary.training.TrainingEngine;
import io.tributary.training.TrainingProgress;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.network.NetworkKind;
import io.tributary.training.table.ScaledRows;
import io.tributary.training.table.TableEngine;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One contract over every kind of model: what a record adds is its own, and bounded. */
class PrivateRecordsTest {
  private static final String TABLE =
      "data: {features: [{name: x, range: [0, 9]}, {name: c, values: [u, v]}], label: {name: y,"
          + " classes: [a, b, z]}}, model: ";
  private static final String SMALL =
      "width: 8, layers: 1, heads: 2, feed-forward-width: 8, context-length: 16";
  private static final String HEAD =
      "data: {classes: [a, b]}, model: {preset: gpt-tiny, stack: encoder, head: {kind:"
          + " classification, classes: 2}, tuning: {kind: head-only}, "
          + SMALL
          + "}";
  private static final String LOGISTIC = TABLE + "{preset: logistic-regression}";
  private static final String DENSE =
      TABLE
          + "{network: [{kind: embedding, width: 3}, {kind: dense, width: 9}, {kind: layer-norm},"
          + " {kind: tanh}, {kind: dense, width: 2}]}";
  private static final String ROWS =
      "x,c,y,t\n1,u,a,to be or not to be that is it\n7,v,b,the question\n3,w,what,?\n";

  @TempDir Path directory;
  private final TrainingEngine engine = new TrainingEngine();

  @AfterEach
  void close() {
    engine.close();
  }

  private static JobSpec job(String model) {
    return JobSpec.fromYaml(
        "{name: j, rounds: 1, round: {cohort: 1}, local: {optimizer: sgd, learning-rate: 1,"
            + " weight-decay: 0, gradient-clipping-norm: 1.0e9, batch-size: 1, steps: 1}, privacy:"
            + " {protect: record, epsilon: 3, delta: 1.0e-5}, "
            + model
            + "}");
  }

  private PrivateData data(JobSpec job, String rows, String keys) throws IOException {
    Path file =
        Files.writeString(directory.resolve(rows.startsWith("{") ? "a.jsonl" : "a.csv"), rows);
    String source =
        "{path: '"
            + file
            + "'"
            + (job.data().features() == null ? ", text: t, label: y" : "")
            + keys
            + "}";
    return new ModelTrainer(
            engine,
            SiteData.read(
                ConfigReader.readYamlText(
                    source.getBytes(StandardCharsets.UTF_8), DataSource.class, "data"),
                null))
        .records(job);
  }

  private static float[] weights(JobSpec job) {
    return InitialWeights.create(job.modelConfig().layout(), 1);
  }

  /** The clipped gradient of the last of some rows that are computed one after the other. */
  private static double[] clipped(JobSpec job, PrivateData data, int... rows) {
    List<NoisySum> sums = new ArrayList<>();
    data.model()
        .with(
            weights(job),
            model -> {
              for (int row : rows) {
                sums.add(0, new NoisySum(model.layout().trainableCount(), 1, 1));
                model.addGradient(row, new SecretStream(new byte[32]).at(row), sums.get(0));
              }
            });
    return sums.get(0).exact();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        LOGISTIC,
        DENSE,
        HEAD,
        TABLE + "{network: [{kind: dense, width: 9}, {kind: dropout, rate: 0.5}]}",
        "model: {preset: gpt-tiny, " + SMALL + "}",
        "model: {preset: t5-tiny, " + SMALL + "}",
        "model: {preset: gpt-tiny, stack: encoder, head: {kind: masked-lm}, " + SMALL + "}",
        "model: {preset: char-lstm, width: 8, layers: 1, context-length: 8}"
      })
  void aRecordsGradientHasTheSameBitsAmongAnyOthersAndAnUnusableOneHasNone(String model)
      throws IOException {
    JobSpec job = job(model);
    PrivateData data = data(job, ROWS, "");
    double[] alone = clipped(job, data, 1);
    assertThat(Arrays.stream(alone).map(value -> value * value).sum()).isStrictlyBetween(0.0, 1.0);
    assertThat(clipped(job, data, 0, 2, 1)).isEqualTo(alone);
    assertThat(clipped(job, data, 0, 2)).containsOnly(0);
    data.model()
        .with(
            weights(job),
            byRecord -> {
              assertThat(byRecord.loss(0, new SecretStream(new byte[32]))).isPositive();
              assertThat(byRecord.loss(2, new SecretStream(new byte[32]))).isNaN();
            });
    assertThat(data.findings().get().get(0).message()).endsWith("[3]");
    assertThat(clipped(job, data(job, ROWS.replace("1,u,a,to be", "1e9,,b,other words"), ""), 0, 1))
        .isEqualTo(alone);
  }

  @ParameterizedTest
  @ValueSource(strings = {LOGISTIC, DENSE, HEAD})
  void theClosedFormsAgreeWithABatchOfOne(String model) throws IOException {
    JobSpec job = job(model);
    Layout layout = job.modelConfig().layout();
    float[] gradient = new float[layout.parameterCount()];
    double loss;
    if (job.modelConfig() instanceof TableConfig table) { // one plain step of rate 1
      ScaledRows one =
          new ScaledRows(
              1, (row, into) -> System.arraycopy(new float[] {2.5f / 4.5f, 1, 1}, 0, into, 0, 3));
      loss = new TableEngine(table, weights(job)).evaluate(one, done -> {}).totalLoss();
      gradient =
          layout.trainableDelta(
              new TableEngine(table, weights(job))
                  .train(one, job.local(), 1, 0, TrainingProgress.NONE)
                  .parameters(),
              weights(job));
    } else {
      TokenBatch one = TokenBatch.of(job.model().textConfig(), 1);
      IntStream.range(0, 12).forEach(i -> one.setInput(0, i, "the question".charAt(i)));
      one.setLabel(0, 1);
      try (LanguageModelEngine whole = ModelEngines.open(job.model().textConfig(), 1, true)) {
        loss = whole.lossAndGradient(weights(job), one, gradient);
      }
    }
    NoisySum expected = new NoisySum(layout.trainableCount(), 1, 1);
    double right = Math.exp(-loss);
    expected.addRecord(
        layout,
        gradient,
        1,
        job.objective() == Objective.CLASSIFICATION ? (1 - right) / Math.max(right, 1 - right) : 1);
    assertThat(clipped(job, data(job, ROWS, ""), 1))
        .containsExactly(expected.exact(), within(1e-5));
  }

  @Test
  void classWeightsActAfterClipping() throws IOException {
    JobSpec job = job(LOGISTIC);
    JobSpec weighted = job.withLocal(Kinds.with(job.local(), "class-weights", Map.of("a", 4.0)));
    assertThat(clipped(weighted, data(weighted, ROWS, ""), 1))
        .isEqualTo(
            Arrays.stream(clipped(job, data(job, ROWS, ""), 1)).map(value -> value / 4).toArray());
  }

  @Test
  void noRowChangesHowAnotherIsRead() throws IOException {
    JobSpec job = job(LOGISTIC);
    String many =
        IntStream.range(0, 5_000)
            .mapToObj(i -> "1,w" + i + ",a\n")
            .collect(Collectors.joining("", "x,c,y\n", "7,v,b\n"));
    assertThat(clipped(job, data(job, many, ""), 5_000))
        .isEqualTo(clipped(job, data(job, ROWS, ""), 1));
    assertThat(data(job, "{\"x\": 1}\n", "").missingColumns()).as("a key is content").isEmpty();
  }

  @Test
  void theSplitFollowsFromSecretSeedAndRecordAndKeepsAPersonTogether() throws IOException {
    JobSpec job = job(LOGISTIC);
    String rows =
        IntStream.range(0, 600)
            .mapToObj(i -> i % 200 + ",u,a," + (i == 0 ? "" : "text") + "\n")
            .collect(Collectors.joining("", "x,c,y,t\n", ""));
    byte[] secret = new byte[32];
    int[][] held = data(job, rows, "").records().split(secret, job).heldOut();
    assertThat(held.length).isBetween(35, 85);
    JobSpec reader = job(LOGISTIC.replace("[u, v]", "[p, q]"));
    assertThat(data(reader, rows, "").records().split(secret, reader).heldOut())
        .isDeepEqualTo(held);
    assertThat(data(job, rows, "").records().split(new byte[] {1}, job).heldOut())
        .isNotEqualTo(held);
    assertThat(data(job, rows, "").records().split(secret, Kinds.with(job, "seed", 5L)).heldOut())
        .isNotEqualTo(held);
    assertThat(data(job(HEAD), rows, "").records().count())
        .as("with the empty text")
        .isEqualTo(600);
    for (JobSpec any : List.of(job, job(HEAD))) {
      Records dirty =
          data(any, "x,c,y,t\nN12,u,a,p\nn 12,u,a,q\nNA,u,a,r\n,u,a,s\n", ", person: x").records();
      assertThat(dirty.count()).isOne();
      assertThat(dirty.nameless()).isEqualTo(2);
      Records persons = data(any, rows, ", person: x").records();
      assertThat(persons.count()).isEqualTo(200);
      assertThat(List.of(persons.split(secret, any).training()))
          .allMatch(own -> own.length == 3 && (own[2] - own[0]) % 200 == 0);
    }
  }

  @Test
  @Tag("slow")
  void aTaskAddsTheStatedNoiseAnewAndOutlivesARecordThatThrows() throws IOException {
    JobSpec stated = job(TABLE + "{preset: mlp, width: 2000}");
    JobSpec job =
        stated.withLocal(
            Kinds.with(
                Kinds.with(stated.local(), "batch-size", 16), "gradient-clipping-norm", 1.0));
    int[][] records = {{2}, {99}}; // one of no use, one that is not there
    data(job, ROWS, "")
        .model()
        .with(
            weights(job),
            model -> {
              List<Integer> failed = new ArrayList<>();
              Supplier<PrivateSteps> task =
                  () -> new PrivateSteps(job, model, records, (row, why) -> failed.add(row));
              float[] delta = task.get().train(1, 3, done -> {});
              assertThat(failed).containsExactly(99);
              assertThat(Math.sqrt(NoisySum.squares(delta, 0, delta.length) / delta.length))
                  .isCloseTo(3.0 / 2, within(0.07));
              float[] again = task.get().train(1, 3, done -> {});
              assertThat(
                      IntStream.range(0, 100).mapToDouble(i -> Math.abs(again[i] - delta[i])).sum())
                  .isGreaterThan(50);
              double most = 2 * Math.log(3) * 1024;
              double[] noise =
                  IntStream.range(0, 2_000)
                      .mapToDouble(i -> task.get().evaluate(2, done -> {}) / most - 2)
                      .toArray();
              assertThat(Arrays.stream(noise).average().orElseThrow()).isCloseTo(0, within(0.25));
              assertThat(Math.sqrt(Arrays.stream(noise).map(x -> x * x).average().orElseThrow()))
                  .isCloseTo(2, within(0.2));
            });
  }

  @Test
  void whatWouldBreakThePromiseIsNoJob() {
    Map.of(
            LOGISTIC + ", keep: best",
            "keep: best",
            LOGISTIC + ", keep: best, stop-after: 2",
            "--unset keep",
            LOGISTIC + ", stop-after: 2",
            "--unset stop-after",
            LOGISTIC.replace("range: [0, 9]", "scale: site"),
            "scale: site",
            "model: {preset: moe-tiny}",
            "balance")
        .forEach((model, what) ->
            assertThatThrownBy(() -> job(model)).hasMessageContainingAll(what, "does not go with"));
    assertThatThrownBy(() ->
            job(LOGISTIC)
                .withLocal(
                    LocalTraining.builder().learningRate(0.1).batchSize(4).epochs(1).build()))
        .hasMessageContaining("set local.steps");
  }

  @Test
  void aNetworkIsRefusedForBatchNormalizationAndNotForALabel() throws IOException {
    NumericTable table =
        NumericTable.read(
            new NumericSource(
                Files.writeString(directory.resolve("n.csv"), "x,y\n1,a\n2,what\n").toString(),
                null,
                null));
    for (String layer : List.of("DenseLayer", "BatchNormalization")) {
      ProgramFile file =
          ProgramFile.of(
              Files.writeString(
                  directory.resolve(layer),
                  "{\"@class\": \"org.deeplearning4j.nn.conf.layers." + layer + "\"}"));
      JobSpec job =
          job(
              "data: {classes: [a, b]}, model: {external: {program: '"
                  + file.digest()
                  + "', tensors: [{name: w, shape: [1]}]}}");
      NetworkTrainer trainer = new NetworkTrainer(file, NetworkKind.MULTI_LAYER_NETWORK, table, 1);
      if (layer.equals("DenseLayer")) {
        assertThat(trainer.records(job).findings().get())
            .satisfiesExactly(
                rows -> assertThat(rows.message()).endsWith("[2]"),
                labels -> assertThat(labels.message()).contains("what=1"));
      } else {
        assertThatThrownBy(() -> trainer.records(job)).hasMessageContaining("mixes the records");
      }
    }
  }

  @Test
  void noRowDecidesTheNumberFormatOrTheFooterOfOthers() throws IOException {
    JobSpec job = job(LOGISTIC);
    assertThat(clipped(job, data(job, "X;c;y\n1.234;V;b\n987,5;u;a\n650,5;u;a\n", ""), 0))
        .isEqualTo(clipped(job, data(job, "x,c,y\n1.234,v,b\n", ""), 0));
    assertThat(data(job, "t,x,c,y\n" + "p,1,u,a\n".repeat(5) + "total,5,,\n", "").records().count())
        .isEqualTo(6);
  }
}
