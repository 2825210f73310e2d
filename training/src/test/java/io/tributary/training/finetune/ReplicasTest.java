package io.tributary.training.finetune;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.BackendCases;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.ForwardQueue;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.pretrained.TinyCheckpoints;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class ReplicasTest {
  private static BackendCases cases;

  @BeforeAll
  static void writeCheckpoints(@TempDir Path directory) throws IOException {
    cases = new BackendCases(directory);
  }

  @BeforeEach
  void useOneThread() {
    ComputeThreads.useInJava(1);
  }

  private static TransformerConfig classifier(String tuning) {
    return cases.model("bert", "{kind: " + tuning + "}", ", data: {classes: [a, b, c]}");
  }

  @ParameterizedTest
  @ValueSource(strings = {"lora", "full"})
  void resultsComeInOrderAndHaveTheSameBitsHoweverManyCoresAreIdle(String tuning) {
    TransformerConfig config = classifier(tuning);
    float[] weights = TinyCheckpoints.shaken(config.layout(), 1);
    Random random = new Random(1);
    List<TokenBatch> batches =
        Stream.generate(() -> BackendCases.batch(config, random.ints(3, 2, 30).toArray()))
            .limit(50)
            .toList();
    try (FineTuningEngine engine = new FineTuningEngine(config)) {
      List<float[]> found = new ArrayList<>();
      engine.borrowIdleCores(() -> 1 + random.nextInt(4));
      try (ForwardQueue queue = engine.forwardQueue()) {
        batches.forEach(
            batch -> queue.submit(replica -> replica.logits(weights, batch), found::add));
        queue.finish();
      }
      assertThat(found)
          .containsExactlyElementsOf(
              batches.stream().map(batch -> engine.logits(weights, batch)).toList());
    }
  }

  @Test
  void passesRunSideBySideAndAFailureReachesTheCaller() {
    try (FineTuningEngine engine = new FineTuningEngine(classifier("lora"))) {
      engine.borrowIdleCores(() -> 2);
      Semaphore secondHasBegun = new Semaphore(0);
      List<String> seen = new ArrayList<>();
      try (ForwardQueue queue = engine.forwardQueue()) {
        queue.submit(
            replica -> {
              secondHasBegun.acquireUninterruptibly();
              return "first";
            },
            seen::add);
        assertThatThrownBy(
                () -> {
                  queue.<String>submit(
                      replica -> {
                        secondHasBegun.release();
                        throw new ArithmeticException();
                      },
                      seen::add);
                  queue.finish();
                })
            .isInstanceOf(ArithmeticException.class);
      }
      assertThat(seen).containsExactly("first");
    }
  }
}
