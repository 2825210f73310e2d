package io.tributary.training.table;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import ai.onnxruntime.OnnxTensor;
import ai.onnxruntime.OrtEnvironment;
import ai.onnxruntime.OrtSession;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.table.Pieces;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** ONNX Runtime vouches for the forward pass, and the forward pass for the gradient. */
class OnnxAndPicturesTest {
  private static final String TABLE =
      "features: [{name: u, range: [2, 10], gap: 3}, {name: c, values: [p, q, r], gap: q}]";
  private static final String PICTURE = "image: {width: 9, height: 6, channels: 3}";
  private static final String LAYERS =
      "network: [{kind: convolution, width: 4}, {kind: tanh}, {kind: pooling}, {kind: convolution, width: 2, size: 5}, {kind: flatten}, {kind: dense, width: 9}]";

  private final CounterRandom random = new CounterRandom(1, 0);
  @TempDir Path directory;

  private static JobSpec job(String data, String label, String model) {
    return JobSpec.fromYaml(
        "{name: t, rounds: 1, round: {cohort: 1}, model: {%s}, data: {%s, label: {name: y, %s}}, local: {optimizer: sgd, learning-rate: 1, weight-decay: 0, gradient-clipping-norm: 1000, batch-size: 4, epochs: 1}}"
            .formatted(model, data, label));
  }

  private float[] drawn(int count, double deviation) {
    float[] values = new float[count];
    IntStream.range(0, count).forEach(i -> values[i] = (float) (deviation * random.nextGaussian()));
    return values;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        TABLE + "|classes: [a, b]|preset: logistic-regression",
        TABLE + "|range: [5, 9]|preset: mlp",
        TABLE + "|range: [0.5, 0.9], link: log|preset: mlp",
        TABLE + "|mean: 1, deviation: 3, link: log|preset: linear-regression",
        TABLE + "|range: [-9, -8], link: non-negative|preset: linear-regression",
        TABLE
            + "|classes: [a, b, c]|network: [{kind: embedding, width: 2}, {kind: dense, width: 9}, {kind: layer-norm}, {kind: dropout, rate: 0.5}, {kind: sigmoid}]",
        PICTURE + "|classes: [a, b, c]|preset: cnn, width: 8",
        PICTURE + "|classes: [a, b]|preset: logistic-regression",
        PICTURE + "|classes: [a, b]|" + LAYERS
      })
  void onnxRuntimeGivesOurAnswers(String data, String label, String network) throws Exception {
    TableConfig model = (TableConfig) job(data, label, network).modelConfig();
    float[] weights = drawn(model.layout().parameterCount(), model.convolves() ? 0.1 : 0.3);
    Path file = directory.resolve("model.onnx");
    ModelExport.plan("t", model, ModelExport.Format.ONNX, WeightType.F32, null)
        .write(weights, file);
    float[][] ours =
        model.image() == null
            ? new float[][] {{0.5f, 2}, {-0.75f, 1}}
            : new float[][] {drawn(162, 1), drawn(162, 1)};
    float[][][][] planes = new float[2][3][6][9];
    for (int i = 0; model.image() != null && i < 2 * 162; i++) {
      planes[i / 162][i % 3][i / 27 % 6][i / 3 % 9] = ours[i / 162][i % 162];
    }
    OrtEnvironment runtime = OrtEnvironment.getEnvironment();
    try (TableEngine engine = new TableEngine(model, weights);
        OrtSession session = runtime.createSession(file.toString());
        OnnxTensor input =
            OnnxTensor.createTensor(
                runtime,
                model.image() == null ? new float[][] {{8, 2}, {Float.NaN, Float.NaN}} : planes);
        OrtSession.Result result =
            session.run(Map.of(model.image() == null ? "rows" : "pictures", input))) {
      for (int r = 0; r < 2; r++) {
        float[] theirs = ((float[][]) result.get(0).getValue())[r];
        assertThat(engine.predict(ours[r]))
            .containsExactly(
                IntStream.range(0, theirs.length).mapToDouble(i -> theirs[i]).toArray(),
                within(1e-5));
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"logistic-regression, null", "mlp, null", "logistic-regression, log"})
  void onnxRuntimeCutsANumberAtItsKnotsAsWeDo(String preset, String tails) throws Exception {
    TableConfig model =
        (TableConfig)
            job(
                    "features: [{name: u, knots: [2, 3, 10], gap: 4, tails: " + tails + "}]",
                    "classes: [a, b]",
                    "preset: " + preset)
                .modelConfig();
    float[] weights = drawn(model.layout().parameterCount(), 0.3);
    Path file = directory.resolve("model.onnx");
    ModelExport.plan("t", model, ModelExport.Format.ONNX, WeightType.F32, null)
        .write(weights, file);
    float[][] rows = {{-50}, {2}, {2.5f}, {4}, {10}, {13}, {1e12f}, {Float.NaN}};
    OrtEnvironment runtime = OrtEnvironment.getEnvironment();
    try (TableEngine engine = new TableEngine(model, weights);
        OrtSession session = runtime.createSession(file.toString());
        OnnxTensor input = OnnxTensor.createTensor(runtime, rows);
        OrtSession.Result result = session.run(Map.of("rows", input))) {
      for (int r = 0; r < rows.length; r++) {
        float[] ours = {Float.isNaN(rows[r][0]) ? Pieces.MISSING : rows[r][0]};
        assertThat(engine.predict(ours)[1])
            .isCloseTo(((float[][]) result.get(0).getValue())[r][1], within(1e-5));
      }
    }
  }

  @Test
  void aStepOnABatchThatIsNotFullFollowsTheSlopeOfTheLoss() {
    JobSpec job = job(PICTURE, "classes: [a, b, c]", LAYERS);
    TableConfig model = (TableConfig) job.modelConfig();
    float[] weights = drawn(model.layout().parameterCount(), 0.2);
    float[] pixels = drawn(3 * 162, 1);
    ScaledRows rows =
        new ScaledRows(
            3,
            (r, into) -> {
              System.arraycopy(pixels, 162 * r, into, 0, 162);
              into[162] = (float) r;
            });
    try (TableEngine engine = new TableEngine(model, weights)) {
      float[] after = engine.train(rows, job.local(), 1, 7, (step, steps, loss) -> {}).parameters();
      for (TensorSpec tensor : model.layout().tensors()) {
        for (int at : new int[] {(int) tensor.offset() + 1, (int) tensor.end() - 2}) {
          float was = weights[at];
          weights[at] = was + 1e-3f;
          double above = engine.evaluate(rows, done -> {}).meanLoss();
          weights[at] = was - 1e-3f;
          double below = engine.evaluate(rows, done -> {}).meanLoss();
          weights[at] = was;
          assertThat((double) was - after[at])
              .as(tensor.name())
              .isCloseTo((above - below) / 2e-3, within(3e-4));
        }
      }
    }
  }
}
