package io.tributary.client.process;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TrainingTask;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.common.tls.SiteName;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * One training step and one evaluation of two tiny models, on invented data, as a site does them.
 */
final class TrialSteps {
  private static final String JOB =
      """
      name: %s
      seed: 5
      rounds: 1
      round: {cohort: 1}
      local: {optimizer: sgd, learning-rate: 10, weight-decay: 0, gradient-clipping-norm: none, batch-size: 4, steps: 1}
      %s
      """;
  private static final String TRANSFORMER =
      "model: {width: 16, layers: 1, heads: 2, feed-forward-width: 24, context-length: 16}";

  /** Smooth layers only: at a kink, rounding could change a whole gradient. */
  private static final String CONVOLUTION =
      """
      model: {network: [{kind: convolution, width: 4}, {kind: tanh}, {kind: flatten}]}
      data: {image: {width: 8, height: 8, channels: 1}, label: {classes: ["0", "1"]}}
      """;

  private static final int IMAGES = 200;
  private static final int SIDE = 8;
  private static final int IDX_IMAGES = 0x803;
  private static final int IDX_LABELS = 0x801;

  private TrialSteps() {}

  /**
   * Does them.
   *
   * @param scratch gets the data
   * @param engine makes what computes from the site's own trainer
   */
  static TrialNumbers run(Path scratch, Function<ModelTrainer, LocalTrainer> engine)
      throws IOException {
    Map<String, List<Double>> numbers = new TreeMap<>();
    String text =
        new Random(1)
            .ints(1000, 0, 1000)
            .mapToObj(Integer::toString)
            .collect(Collectors.joining(" "));
    try (ModelTrainer texts =
            new ModelTrainer(SiteTexts.ofText(text.getBytes(StandardCharsets.UTF_8)));
        ModelTrainer images = new ModelTrainer(images(scratch))) {
      step(
          engine.apply(texts),
          JobSpec.fromYaml(JOB.formatted("transformer", TRANSFORMER)),
          numbers);
      step(
          engine.apply(images),
          JobSpec.fromYaml(JOB.formatted("convolution", CONVOLUTION)),
          numbers);
    }
    return new TrialNumbers(numbers);
  }

  private static void step(LocalTrainer trainer, JobSpec job, Map<String, List<Double>> numbers) {
    Layout layout = job.modelConfig().layout();
    float[] weights = InitialWeights.create(layout, 1);
    Random random = new Random(2);
    for (int i = 0; i < weights.length; i++) {
      weights[i] += (float) (0.1 * random.nextGaussian()); // zeros and ones would hide errors
    }
    TaskControl control = ProcessTrainer.Unhurried.CONTROL;
    float[] update =
        trainer.train(new TrainingTask(job, 1, new SiteName("trial"), weights), control).delta();
    int from = 0;
    for (TensorSpec tensor : layout.trainableTensors()) {
      numbers.put(
          job.name() + " " + tensor.name(),
          TrialNumbers.sketch(Arrays.copyOfRange(update, from, from + tensor.size())));
      from += tensor.size();
    }
    numbers.put(
        job.name() + " loss",
        List.of(trainer.evaluate(new EvaluationTask(job, 1, weights), control).lossTotal()));
  }

  /** Noise in MNIST's format. */
  private static SiteData images(Path scratch) throws IOException {
    byte[] pixels = new byte[IMAGES * SIDE * SIDE];
    new Random(3).nextBytes(pixels);
    ByteBuffer images = ByteBuffer.allocate(4 * Integer.BYTES + pixels.length);
    images.putInt(IDX_IMAGES).putInt(IMAGES).putInt(SIDE).putInt(SIDE).put(pixels);
    ByteBuffer labels = ByteBuffer.allocate(2 * Integer.BYTES + IMAGES);
    labels.putInt(IDX_LABELS).putInt(IMAGES);
    IntStream.range(0, IMAGES).forEach(i -> labels.put((byte) (i % 2)));
    Files.write(scratch.resolve("trial-labels-idx1-ubyte"), labels.array());
    Path file = Files.write(scratch.resolve("trial-images-idx3-ubyte"), images.array());
    return SiteData.read(DataSource.of(file.toString()), null);
  }
}
