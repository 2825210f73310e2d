package io.tributary.training.table;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TableConfig;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.TrainingEngine;
import io.tributary.training.TrainingResult;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.IntStream;
import org.deeplearning4j.nn.conf.NeuralNetConfiguration;
import org.deeplearning4j.nn.conf.layers.DenseLayer;
import org.deeplearning4j.nn.conf.layers.OutputLayer;
import org.deeplearning4j.nn.multilayer.MultiLayerNetwork;
import org.junit.jupiter.api.Test;
import org.nd4j.linalg.activations.Activation;
import org.nd4j.linalg.api.ndarray.INDArray;
import org.nd4j.linalg.dataset.DataSet;
import org.nd4j.linalg.factory.Nd4j;
import org.nd4j.linalg.learning.config.Sgd;
import org.nd4j.linalg.lossfunctions.LossFunctions.LossFunction;

/**
 * DL4J's networks are the oracle; for layers that it builds otherwise, differences of the loss are.
 */
class TableEngineTest {
  private static final int ROWS = 13;
  private static final String TWO = "classes: [a, b]";

  private static JobSpec job(String label, String network, String local) {
    return JobSpec.fromYaml(
        "{name: t, rounds: 1, round: {cohort: 1}, model: {network: [%s]}, data: {features: [{name: u, range: [0, 10]}, {name: c, values: [p, q, r]}, {name: v, range: [0, 10]}], label: {name: y, %s}}, local: {optimizer: sgd, learning-rate: 1, weight-decay: 0, gradient-clipping-norm: 1000, batch-size: 13, %s}}"
            .formatted(network, label, local));
  }

  private static float[] row(int r, int classes) {
    CounterRandom random = new CounterRandom(3, r);
    return new float[] {
      (float) random.nextGaussian(),
      (float) (r % 3),
      (float) random.nextGaussian(),
      (float) random.nextInt(classes)
    };
  }

  private static ScaledRows rows(int classes) {
    return new ScaledRows(ROWS, (r, into) -> System.arraycopy(row(r, classes), 0, into, 0, 4));
  }

  private static float[] weights(JobSpec job) {
    float[] weights = new float[job.modelConfig().layout().parameterCount()];
    CounterRandom random = new CounterRandom(5, 0);
    for (int i = 0; i < weights.length; i++) {
      weights[i] = (float) random.nextGaussian() / 2;
    }
    return weights;
  }

  private static TableEngine engine(JobSpec job, float[] weights) {
    return new TableEngine((TableConfig) job.modelConfig(), weights);
  }

  private static TrainingResult train(JobSpec job, float[] weights, int classes, double rate) {
    return engine(job, weights)
        .train(rows(classes), job.local(), rate, 7, (step, steps, loss) -> {});
  }

  @Test
  void threeStepsEndWhereThoseOfDl4jDo() {
    for (List<String> hidden : List.of(List.<String>of(), List.of("relu", "tanh", "sigmoid"))) {
      sameAsDl4j(hidden, TWO, 2, Activation.SIGMOID, LossFunction.XENT);
      sameAsDl4j(hidden, "classes: [a, b, c]", 3, Activation.SOFTMAX, LossFunction.MCXENT);
      sameAsDl4j(hidden, "range: [0, 1]", 4, Activation.IDENTITY, LossFunction.MSE);
    }
  }

  private static void sameAsDl4j(
      List<String> hidden, String label, int labels, Activation last, LossFunction loss) {
    var layers = new NeuralNetConfiguration.Builder().updater(new Sgd(0.1)).list();
    StringJoiner network = new StringJoiner(", ");
    int inputs = 5;
    for (int i = 0; i < hidden.size(); i++) {
      int width = 15 - 5 * i;
      layers.layer(
          new DenseLayer.Builder()
              .nIn(inputs)
              .nOut(width)
              .activation(Activation.fromString(hidden.get(i)))
              .build());
      network.add("{kind: dense, width: %s}, {kind: %s}".formatted(width, hidden.get(i)));
      inputs = width;
    }
    int outputs = labels == 3 ? 3 : 1;
    MultiLayerNetwork oracle =
        new MultiLayerNetwork(
            layers
                .layer(
                    new OutputLayer.Builder(loss)
                        .nIn(inputs)
                        .nOut(outputs)
                        .activation(last)
                        .build())
                .build());
    oracle.init();
    JobSpec job = job(label, network.toString(), "steps: 3");
    float[] weights = weights(job);
    Map<TensorSpec, INDArray> twins = new LinkedHashMap<>();
    for (TensorSpec tensor : job.modelConfig().layout().tensors()) {
      INDArray twin = oracle.getParam(twins.size() / 2 + (twins.size() % 2 == 0 ? "_W" : "_b"));
      twin.assign(
          Nd4j.create(Arrays.copyOfRange(weights, (int) tensor.offset(), (int) tensor.end()))
              .reshape('c', twin.shape()));
      twins.put(tensor, twin);
    }
    float[][] x = new float[ROWS][5];
    float[][] y = new float[ROWS][outputs];
    for (int r = 0; r < ROWS; r++) {
      float[] row = row(r, labels);
      x[r][0] = row[0];
      x[r][1 + (int) row[1]] = 1;
      x[r][4] = row[2];
      y[r][outputs == 1 ? 0 : (int) row[3]] = outputs == 1 ? row[3] : 1;
    }
    DataSet data = new DataSet(Nd4j.create(x), Nd4j.create(y));
    assertThat(engine(job, weights).evaluate(rows(labels), done -> {}).meanLoss())
        .isCloseTo(oracle.score(data), within(1e-5));
    for (int step = 0; step < 3; step++) {
      oracle.fit(data);
    }
    float[] trained = train(job, weights, labels, 0.1).parameters();
    twins.forEach((tensor, twin) ->
        assertThat(Arrays.copyOfRange(trained, (int) tensor.offset(), (int) tensor.end()))
            .as("%s of %s", tensor.name(), label)
            .containsExactly(twin.dup('c').data().asFloat(), within(1e-5f)));
  }

  @Test
  void theGradientOfEveryLayerIsThatOfTheLoss() {
    for (String first :
        List.of(
            "{kind: embedding, width: 2}", "{kind: layer-norm}", "{kind: dropout, rate: 0.2}")) {
      JobSpec job =
          job(
              TWO,
              first
                  + ", {kind: dense, width: 9}, {kind: layer-norm}, {kind: tanh}, {kind: dropout,"
                  + " rate: 0.3}",
              "steps: 1, class-weights: {b: 3}");
      float[] weights = weights(job);
      float[] after = train(job, weights, 2, 1).parameters();
      for (int i = 0; i < weights.length; i++) {
        float[] up = weights.clone();
        float[] down = weights.clone();
        up[i] += 0.004f;
        down[i] -= 0.004f;
        assertThat((double) weights[i] - after[i])
            .as("parameter %s after %s", i, first)
            .isCloseTo(
                (train(job, up, 2, 1).meanLoss() - train(job, down, 2, 1).meanLoss()) / 0.008,
                within(2e-4));
      }
    }
  }

  @Test
  void layerNormGivesMeanZeroAndVarianceOne() {
    float[] weights = {1, 1, 1, 1, 1, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0};
    // Inputs 4, 1, 0, 0, 0 have mean 1 and variance 2.4.
    assertThat(
            engine(job("mean: 100, deviation: 10", "{kind: layer-norm}", "steps: 1"), weights)
                .predict(new float[] {4, 0, 0})[0])
        .isCloseTo(100 + 30 / Math.sqrt(2.4), within(1e-3));
  }

  @Test
  void dropoutChangesTrainingButNoAnswer() {
    JobSpec with = job(TWO, "{kind: dropout, rate: 0.5}", "steps: 1");
    JobSpec without = job(TWO, "", "steps: 1");
    float[] weights = weights(with);
    assertThat(engine(with, weights).predict(row(0, 2)))
        .isEqualTo(engine(without, weights).predict(row(0, 2)));
    assertThat(train(with, weights, 2, 1).parameters())
        .isNotEqualTo(train(without, weights, 2, 1).parameters());
  }

  @Test
  void aClassWeightMultipliesTheLossOfItsRows() {
    long second = IntStream.range(0, ROWS).filter(r -> row(r, 2)[3] == 1).count();
    assertThat(
            train(job(TWO, "", "steps: 1, class-weights: {b: 3}"), new float[6], 2, 1).meanLoss())
        .isCloseTo(Math.log(2) * (ROWS + 2 * second) / ROWS, within(1e-9));
  }

  @Test
  void anEpochReadsEveryRowOnce() {
    JobSpec job = job(TWO, "", "epochs: 2");
    int[] reads = new int[30];
    var unused =
        engine(job, weights(job))
            .train(
                new ScaledRows(30, (r, into) -> reads[r]++),
                job.local(),
                1,
                7,
                (step, steps, loss) -> {});
    assertThat(reads).containsOnly(2);
  }

  @Test
  void anExplanationIsTheChangeBesideTheMiddle() {
    TableEngine linear =
        engine(job("range: [0, 20]", "", "steps: 1"), new float[] {2, 3, 0, 0, -1, 5});
    assertThat(linear.explain(new float[] {0.5f, 0, 0.25f}, 0))
        .containsExactly(new double[] {10, 20, -2.5}, within(1e-5));
  }

  @Test
  void aWorkersNetworkKeepsNothingOfItsLastTask() {
    JobSpec job = job(TWO, "{kind: dense, width: 9}, {kind: dropout, rate: 0.3}", "steps: 3");
    TableConfig model = (TableConfig) job.modelConfig();
    float[] weights = weights(job);
    try (TrainingEngine worker = new TrainingEngine()) {
      float[] first =
          TableEngine.of(worker, model, weights)
              .train(rows(2), job.local(), 0.1, 7, (step, steps, loss) -> {})
              .parameters();
      TrainingResult second =
          TableEngine.of(worker, model, first)
              .train(rows(2), job.local(), 0.1, 7, (step, steps, loss) -> {});

      assertThat(first).isEqualTo(train(job, weights, 2, 0.1).parameters());
      assertThat(second.parameters()).isEqualTo(train(job, first, 2, 0.1).parameters());
      for (float[] each : List.of(weights, first)) {
        assertThat(TableEngine.of(worker, model, each).evaluate(rows(2), done -> {}))
            .isEqualTo(engine(job, each).evaluate(rows(2), done -> {}));
      }
    }
  }
}
