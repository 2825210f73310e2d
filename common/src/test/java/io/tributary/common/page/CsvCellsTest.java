package io.tributary.common.page;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class CsvCellsTest {
  @Test
  void shouldKeepFormulasText() {
    for (String cell :
        List.of(
            "=1+1",
            "+A1",
            "-2+3",
            "@SUM(A1)",
            "\t=1",
            "\r\n =1",
            "\ufeff=1",
            "\uff1d1",
            "-",
            "-e1")) {
      assertThat(CsvCells.text(cell)).isEqualTo("'" + cell);
    }
  }

  @Test
  void shouldLeaveNumbersAndOtherTexts() {
    for (String cell : List.of("", "-1", "+1.5", "-.5", "-1,5", "-1.0E-7", "-3%", "a=b", "'=1")) {
      assertThat(CsvCells.text(cell)).isEqualTo(cell);
    }
  }
}
