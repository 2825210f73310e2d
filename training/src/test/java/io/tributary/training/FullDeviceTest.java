package io.tributary.training;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.privacy.NoisySum;
import io.tributary.common.privacy.SecretStream;
import io.tributary.training.engine.ClassWeights;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.RecordExamples;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.pretrained.TinyCheckpoints;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.BiPredicate;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** DP-SGD on an engine that runs out of memory. Every step draws every text. */
class FullDeviceTest {
  private static final int CONTEXT = 16;
  private static final JobSpec JOB =
      JobSpec.fromYaml(
          """
          {name: a, rounds: 1, round: {cohort: 2}, local: {learning-rate: 1, steps: 4, batch-size: 256},
           model: {width: 4, layers: 1, heads: 1, feed-forward-width: 4, vocabulary-size: 256, context-length: 16},
           privacy: {protect: record, epsilon: 1, delta: 1.0e-5}}
          """);
  private static final TextModelConfig MODEL = JOB.model().textConfig();

  private final List<Integer> computed = new ArrayList<>(); // the targets of each call
  private final List<Integer> failedRows = new ArrayList<>();
  private int stepsDone;

  /** A text's number is its length. */
  private static final class Texts implements RecordExamples {
    private final List<TokenBatch> given = new ArrayList<>();

    @Override
    public boolean isUsable(int index) {
      return true;
    }

    @Override
    public void fill(
        int length, boolean whole, RandomGenerator random, TokenBatch batch, Runnable filled) {
      batch.setWindow(0, IntStream.rangeClosed(0, length).toArray());
      given.add(batch);
      filled.run();
    }
  }

  /** It fails where {@code full} says so of the steps that are done and of a text's length. */
  private PrivateSteps task(BiPredicate<Integer, Integer> full, int... lengths) {
    LanguageModelEngine engine =
        new LanguageModelEngine() {
          @Override
          public double lossAndGradient(float[] parameters, TokenBatch batch, float[] gradient) {
            return logits(parameters, batch)[0];
          }

          @Override
          public float[] logits(float[] parameters, TokenBatch batch) {
            computed.add(batch.targetCount());
            if (full.test(stepsDone, batch.targetCount())) {
              throw new OutOfMemoryError("the device is full");
            }
            return new float[batch.slots() * MODEL.vocabularySize()];
          }

          @Override
          public void close() {}
        };
    float[] parameters = new float[MODEL.layout().parameterCount()];
    return new PrivateSteps(
        JOB,
        new TextRecordModel(
            MODEL,
            engine,
            MODEL.layout(),
            parameters,
            new Texts(),
            ClassWeights.NONE,
            Optional.empty()),
        IntStream.of(lengths).mapToObj(length -> new int[] {length}).toArray(int[][]::new),
        (row, failure) -> failedRows.add(row));
  }

  private float[] train(PrivateSteps task) {
    stepsDone = 0;
    return task.train(1, 1, done -> stepsDone = (int) done);
  }

  @Test
  void aContextThatDoesNotFitIsRefusedBeforeAnyTextThoughTheTextsWouldFit() {
    PrivateSteps task = task((steps, length) -> length > 8, 3, 5);
    assertThatThrownBy(() -> train(task))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContainingAll("16 tokens", "model.context-length");
    assertThatThrownBy(() -> task.evaluate(1, done -> {})).isInstanceOf(UserErrorException.class);
    assertThat(computed).containsExactly(CONTEXT, CONTEXT);
  }

  @Test
  void aDeviceThatFillsUpFailsTheTaskAtTheSameStepWhateverTheTextsAre() {
    for (int length : new int[] {3, 12}) {
      assertThatThrownBy(() -> train(task((steps, tokens) -> steps >= 1 && tokens > 8, length)))
          .isInstanceOf(UserErrorException.class);
      assertThat(stepsDone).isEqualTo(2);
    }
    assertThat(failedRows).containsExactly(12);
  }

  @Test
  void aDeviceThatFillsUpDuringTheLastRecordsStillFailsTheTask() {
    assertThatThrownBy(() -> train(task((steps, length) -> steps >= 3, 3)))
        .isInstanceOf(UserErrorException.class);
    computed.clear();
    assertThatThrownBy(
            () -> task((steps, length) -> computed.size() > 1, 3).evaluate(1, done -> {}))
        .isInstanceOf(UserErrorException.class);
    assertThat(computed).containsExactly(CONTEXT, 3, CONTEXT);
  }

  @Test
  void aTextThatAloneRunsOutOfMemoryNeitherEndsTheTaskNorMovesATrial() {
    PrivateSteps task = task((steps, length) -> length == 5, 5);
    assertThat(train(task)).hasSize(MODEL.layout().trainableCount());
    assertThat(computed).containsExactly(CONTEXT, 5, 5, CONTEXT, 5, 5, CONTEXT);
    long unusedSum = task.evaluate(1, done -> {});
    assertThat(failedRows).containsExactly(5, 5, 5, 5, 5);
  }

  @Test
  void aPackThatFailsLosesOnlyTheTextAtFault(@TempDir Path directory) throws IOException {
    TinyCheckpoints.write("llama", directory.resolve("llama"));
    TransformerConfig config =
        (TransformerConfig)
            JobFiles.fromYaml("{name: a, rounds: 1, model: {from: ./llama}}", directory, "the job")
                .modelConfig();
    float[] weights = TinyCheckpoints.shaken(config.layout(), 5);
    int count = config.layout().trainableCount();
    NoisySum found = new NoisySum(count, 0.01, 1);
    NoisySum expected = new NoisySum(count, 0.01, 1);
    try (FineTuningEngine engine = new FineTuningEngine(config)) {
      Texts texts = new Texts();
      RecordModel model =
          new TextRecordModel(
              config, engine, config.layout(), weights, texts, ClassWeights.NONE, Optional.empty());
      for (int length : new int[] {4, 6, 9}) {
        model.offerGradient(length, new SplittableRandom(1), found);
      }
      texts.given.get(1).setTarget(0, 0, Integer.MAX_VALUE / 2); // it waits in the pack
      model.flush(found);
      model.addGradient(4, new SplittableRandom(1), expected);
      model.addGradient(9, new SplittableRandom(1), expected);
    }
    SecretStream noise = new SecretStream(new byte[SecretStream.KEY_BYTES]);
    SecretStream sameNoise = new SecretStream(new byte[SecretStream.KEY_BYTES]);
    for (int i = 0; i < count; i++) {
      assertThat(found.take(i, noise)).isCloseTo(expected.take(i, sameNoise), within(1e-3));
    }
  }
}
