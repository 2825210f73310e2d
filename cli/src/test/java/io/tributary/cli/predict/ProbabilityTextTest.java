package io.tributary.cli.predict;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProbabilityTextTest {
  @ParameterizedTest
  @CsvSource({
    "0.5, 0.5000",
    "0.012345, 0.0123",
    "0.000012345, 0.0000123",
    "0.9999876, 0.9999876",
    "0, 0.000000000000"
  })
  void aRareOutcomeKeepsThreeDigits(double value, String written) {
    assertThat(AnswerCsv.probability(value)).isEqualTo(written);
  }
}
