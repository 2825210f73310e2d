package io.tributary.client.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TrialStepsTest {
  @Test
  void theRecordedNumbersAreThoseOfTheCpu(@TempDir Path scratch) throws IOException {
    TrialNumbers found = TrialSteps.run(scratch, own -> own);
    // After a deliberate change of batches or models, this file replaces the resource.
    Path fresh = Files.createDirectories(Path.of("target")).resolve("trial-on-cpu.json");
    Json.MAPPER.writerWithDefaultPrettyPrinter().writeValue(fresh.toFile(), found);

    assertThat(found.byName().keySet()).isEqualTo(TrialNumbers.ofCpu().byName().keySet());
    assertThat(found.differenceFrom(TrialNumbers.ofCpu())).isLessThan(1e-4);
  }

  @ParameterizedTest
  @ValueSource(doubles = {0, -1, 1.02, Double.NaN, Double.POSITIVE_INFINITY})
  void anyOneWrongTensorFailsByItsName(double factor) throws IOException {
    Map<String, List<Double>> right = TrialNumbers.ofCpu().byName();
    assertThat(right).hasSizeGreaterThan(10);
    right.forEach((name, numbers) -> {
      Map<String, List<Double>> wrong = new TreeMap<>(right);
      wrong.put(name, numbers.stream().map(number -> number * factor).toList());
      assertThat(TrialResult.of(new TrialNumbers(wrong)::verdict).toString())
          .startsWith("no: it computes wrongly: " + name + " differs");
    });
  }

  @Test
  void aSketchShowsSwappedValuesAndBearsWithRounding() {
    assertThat(of(1.001f, 2, 2.999f, 4).differenceFrom(of(1, 2, 3, 4))).isPositive();
    assertThatThrownBy(() -> of(1, 3, 2, 4).differenceFrom(of(1, 2, 3, 4)))
        .hasMessageContaining("w differs");
  }

  private static TrialNumbers of(float... values) {
    return new TrialNumbers(Map.of("w", TrialNumbers.sketch(values)));
  }
}
