package io.tributary.common.head;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tributary.common.head.HeadShape.Loss;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class HeadOracleTest {
  private static final String PYTHON = System.getenv("TRIBUTARY_TEST_TRANSFORMERS");

  @Test
  void unequalSitesGetTheHeadAndTheRidgeOfScikitLearnOnThePooledVectors(@TempDir Path directory)
      throws Exception {
    assumeTrue(PYTHON != null, "TRIBUTARY_TEST_TRANSFORMERS names no Python with scikit-learn");
    List<Map<String, Object>> cases = new ArrayList<>();
    for (HeadShape shape :
        List.of(
            new HeadShape(Loss.SOFTMAX, 80, 2, true),
            new HeadShape(Loss.SOFTMAX, 80, 7, true),
            new HeadShape(Loss.SOFTMAX, 80, 3, false),
            new HeadShape(Loss.LOGISTIC, 80, 4, true),
            new HeadShape(Loss.SQUARED, 80, 1, true))) {
      Records records = Records.drawn(shape, 600, 2, cases.size());
      if (shape.outputs() == 2) {
        Arrays.setAll(records.weights(), n -> 1 + 4 * records.targets()[n][0]);
      }
      HeadSolver solver = new HeadSolver(shape);
      float[] head = solver.solve(new float[shape.size()], records::unequal);
      cases.add(
          Map.of("records", records, "ridge", solver.ridge(), "logits", records.logits(head)));
    }
    Path file = directory.resolve("cases.json");
    new ObjectMapper().writeValue(file.toFile(), cases);
    Process python =
        new ProcessBuilder(PYTHON, "src/test/python/head_oracle.py", file.toString())
            .redirectErrorStream(true)
            .start();
    String said = new String(python.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    System.out.print(said);
    assertThat(said.lines().filter(line -> line.endsWith(" holds"))).as(said).hasSameSizeAs(cases);
  }
}
