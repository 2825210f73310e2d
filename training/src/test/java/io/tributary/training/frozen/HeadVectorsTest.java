package io.tributary.training.frozen;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.head.HeadSolver;
import io.tributary.common.head.LastLayer;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.engine.ClassWeights;
import io.tributary.training.engine.ForwardQueue;
import io.tributary.training.engine.HeadEncoder;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.Examples;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.pretrained.TinyCheckpoints;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HeadVectorsTest {
  @TempDir Path directory;
  private int encoded;

  private HeadEncoder counting(HeadEncoder real) {
    return (HeadEncoder)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {HeadEncoder.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("forwardQueue")) {
                return ForwardQueue.direct((HeadEncoder) proxy);
              }
              Object result = method.invoke(real, arguments);
              encoded += result instanceof List<?> vectors ? vectors.size() : 0;
              return result;
            });
  }

  private static Examples texts(int from, int to) {
    return Examples.of(
        IntStream.range(from, to).toArray(),
        (text, batch, sequence) -> {
          batch.setInput(sequence, 0, 7);
          batch.setInput(sequence, 1, text);
          batch.setLabel(sequence, text % 2);
        });
  }

  @Test
  @Tag("slow")
  void aSolveEncodesEachRecordOnceAndAgainOnlyForOtherAdapters() throws IOException {
    TinyCheckpoints.write("bert", directory.resolve("tiny"));
    TransformerConfig config =
        (TransformerConfig)
            JobFiles.fromYaml(
                    "{name: a, rounds: 1, model: {from: tiny, context-length: 8}, data: {classes: [x, y]}}",
                    directory,
                    "the job")
                .modelConfig();
    LastLayer last = LastLayer.of(config).orElseThrow();
    ExampleSource data =
        new ExampleSource.Of(8, 37, (seed, epoch) -> texts(0, 37), texts(37, 42), 5);
    try (FineTuningEngine engine = new FineTuningEngine(config)) {
      for (int solves = 1; solves <= 2; solves++) {
        float[] weights = TinyCheckpoints.shaken(config.layout(), solves);
        HeadSolver solver = new HeadSolver(last.shape());
        solver.solve(
            last.read(weights),
            (head, census) -> {
              try (HeadVectors vectors =
                  new HeadVectors(config, counting(engine), last.with(weights, head))) {
                return vectors.sums(data, ClassWeights.NONE, census, done -> {});
              }
            });
        assertThat(solver.exchanges()).isGreaterThan(3);
        assertThat(encoded).isEqualTo(42 * solves);
      }
    }
  }
}
