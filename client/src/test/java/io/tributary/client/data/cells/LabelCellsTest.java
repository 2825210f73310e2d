package io.tributary.client.data.cells;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.store.Json;
import java.util.List;
import org.junit.jupiter.api.Test;

class LabelCellsTest {
  private static final List<String> NAMES =
      List.of("x, y", "a|b", "Crohn's", "[other]", "\"so\"; so", "c\\d;", "'tis", "plain");

  @Test
  void anyTwoNamesComeBackFromTheirCell() {
    for (String first : NAMES) {
      for (String second : NAMES) {
        List<String> both = List.of(first, second);
        assertThat(LabelCells.WITHOUT_CLASSES.split(LabelCells.join(both))).isEqualTo(both);
        assertThat(LabelCells.WITHOUT_CLASSES.split(Json.of(both))).isEqualTo(both);
        assertThat(new LabelCells(NAMES).split(first + ", " + second)).isEqualTo(both);
      }
    }
  }

  @Test
  void listsAreReadAsPythonAndNumpyPrintThem() {
    for (String cell :
        List.of("['x, y', \"Crohn's\"]", "['x, y'\n \"Crohn's\"]", "['x, y', 'Crohn\\'s']")) {
      assertThat(LabelCells.WITHOUT_CLASSES.split(cell)).containsExactly("x, y", "Crohn's");
    }
    assertThat(LabelCells.WITHOUT_CLASSES.split("[]")).isEmpty();
  }

  @Test
  void twoCodesAreNotTakenForOneWithADecimalComma() {
    assertThat(new LabelCells(List.of("0", "1")).split("1,0")).containsExactly("1", "0");
  }
}
