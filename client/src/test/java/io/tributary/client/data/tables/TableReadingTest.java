package io.tributary.client.data.tables;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteTable;
import io.tributary.common.model.Feature;
import io.tributary.common.model.Label;
import io.tributary.common.model.TableConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How a site reads the values that a draft from another site's file has not seen. */
class TableReadingTest {
  private static final int ROWS = 200;
  private static final Label LABEL = new Label("y", List.of("0", "1"), null, null, null, null);

  @TempDir private Path directory;

  private static Feature category(String... values) {
    return Feature.builder()
        .name("k")
        .values(Stream.concat(Stream.of(values), Stream.of("other")).toList())
        .gap("other")
        .unseen("other")
        .build();
  }

  private static Feature number(String gap, Double... knots) {
    return Feature.builder().name("k").knots(List.of(knots)).gap(gap).build();
  }

  private Table table(IntFunction<Object> cell) throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("t.csv"),
            IntStream.range(0, ROWS)
                .mapToObj(row -> cell.apply(row) + ";" + row % 2)
                .collect(Collectors.joining("\n", "k;y\n", "\n")));
    return Table.read(DataSource.of(file.toString()), DataLimits.standard());
  }

  private TableReading read(Feature feature, IntFunction<Object> cell) throws IOException {
    return new TableReading(table(cell), IntStream.range(0, ROWS), List.of(feature), LABEL);
  }

  private static IntFunction<Object> inTurn(String... cells) {
    return row -> cells[row % cells.length];
  }

  private static List<String> messages(TableReading reading) {
    return reading.problems().stream().map(DataProblem::message).toList();
  }

  @Test
  void unseenAndMissingCellsAreUsedAndCountedButFewAreNotTold() throws IOException {
    TableReading reading =
        read(category("f", "m"), row -> row < 12 ? "x" : row < 15 ? "" : row < 90 ? "f" : "m");
    float[] row = new float[2];
    reading.understood().read(0, row);
    assertThat(row[0]).isEqualTo(2);
    assertThat(reading.usable()).hasSize(ROWS);
    assertThat(messages(reading))
        .satisfiesExactly(
            unseen ->
                assertThat(unseen).contains("count as other", "200 rows, they are: k (12) such as"),
            filled -> assertThat(filled).contains("filled", "200 rows, they are: k (3)"));
    assertThat(reading.check().refusal()).isNull();
    assertThat(reading.check().unseenValues()).isEqualTo(Map.of("k", 12L));
    assertThat(reading.check().filledValues()).isEmpty();
    assertThat(reading.proposals()).isEmpty();
  }

  @Test
  void anotherCodingIsRefusedWithAProposal() throws IOException {
    TableReading letters = read(category("female", "male"), inTurn("F", "M"));
    assertThat(letters.check().refusal()).contains("does not know in k");
    assertThat(letters.proposals()).containsExactly("k: {name: k, values: {F: female, M: male}}");
    for (TableReading other :
        List.of(
            letters,
            read(category("0", "1"), row -> row % 10 == 0 ? 2 : 1),
            read(category("1", "2", "3"), inTurn("0", "1", "2")),
            read(category("never", "former", "current"), inTurn("never", "ex", "smoker")),
            read(category("250", "401", "428", "V58"), inTurn("E11.9", "I10", "I50.9")))) {
      assertThatThrownBy(other::understood).hasMessageContaining("another coding");
      assertThatThrownBy(() -> other.answerable(warning -> {})).hasMessageContaining("k has");
    }
  }

  @Test
  void moreCodesOfTheSameFormAndManyRareValuesOnlyGetAWarning() throws IOException {
    for (TableReading more :
        List.of(
            read(category("98102", "98103", "98105"), row -> 98_001 + row % 4),
            read(category("1", "2", "3", "4", "5"), row -> 8 + row % 6),
            read(
                category("flu", "cold"),
                row -> List.of("flu", "cold", row, row, row).get(row % 5)))) {
      assertThat(more.understood().usable()).hasSize(ROWS);
      assertThat(messages(more)).anyMatch(message -> message.contains("gains little"));
    }
  }

  @Test
  void aJobWithoutAValueForUnseenOnesRefusesThemButPredictsForTheOtherRows() throws IOException {
    Feature stated = Feature.builder().name("k").values(List.of("0", "1")).build();
    TableReading reading = read(stated, row -> row == 7 ? 2 : row % 2);
    assertThat(reading.check().refusal()).contains("does not know in k");
    List<DataProblem> warnings = new ArrayList<>();
    assertThat(reading.answerable(warnings::add).usable()).hasSize(ROWS - 1).doesNotContain(7);
    assertThat(warnings).hasSize(1);
    assertThat(reading.note(7)).isEqualTo("k is \"2\", which the model does not list: no answer");

    // With 1 and 2 for 0 and 1, the rows that seem readable would be misread.
    TableReading shifted = read(stated, row -> row == 7 ? 2 : 1);
    assertThatThrownBy(() -> shifted.answerable(warnings::add)).hasMessageContaining("k has \"2\"");
  }

  @Test
  void aPrivateJobReadsEachUnseenValueAsOtherWhateverTheOtherRowsHave() throws IOException {
    TableConfig model =
        new TableConfig(List.of(category("female", "male")), LABEL, List.of(), null, null);
    TableReading reading =
        new SiteTable(table(row -> row == 0 ? "Male" : row % 2 == 0 ? "M" : row), null)
            .tableRecords(model)
            .reading();
    assertThat(reading.usable()).hasSize(ROWS);
    float[] values = new float[2];
    for (int row = 0; row < ROWS; row++) {
      reading.read(row, values);
      assertThat(values[0]).isEqualTo(row == 0 ? 1 : 2);
    }
  }

  @Test
  void tailsBeyondTheKnotsAreUsualButAnotherUnitIsNot() throws IOException {
    Feature kilograms = number("75", 45.0, 75.0, 130.0);
    TableReading usual = read(kilograms, row -> row == 0 ? 900 : 40 + row / 2);
    assertThat(usual.problems()).isEmpty();
    assertThat(usual.note(0)).contains("outside");
    assertThat(usual.note(ROWS - 1)).isEmpty();
    assertThat(read(number("47.6", 47.5, 47.7), row -> "47.2" + row % 10).problems()).isEmpty();

    for (TableReading other :
        List.of(
            read(kilograms, row -> 110 + row),
            read(number("240", 120.0, 240.0, 380.0), row -> 3 + row % 6),
            read(number("50000", 0.0, 50_000.0, 300_000.0), row -> row))) {
      assertThat(messages(other)).singleElement().asString().contains("another unit");
      assertThat(other.check().otherUnits()).containsExactly("k");
    }
  }

  @Test
  void theKnotsDecideBetweenTheReadingsOfADoubtfulNumber() throws IOException {
    IntFunction<Object> doubtful = row -> (2 + row % 3) + "." + (101 + row);
    assertThat(read(number("3", 1.0, 3.0, 5.0), doubtful).check().refusal()).isNull();
    assertThat(read(number("3000", 1_000.0, 3_000.0, 5_000.0), doubtful).check().refusal())
        .isNotNull();
  }

  @Test
  void aSitesOwnValuesAreNoOtherCoding() throws IOException {
    Feature operations = category("hernia", "appendix", "bowel");
    assertThat(read(operations, inTurn("ENT")).check().refusal()).isNull();
    assertThat(read(operations, inTurn("cataract", "glaucoma")).check().refusal()).isNull();
    assertThat(read(category("day"), inTurn("A", "B")).check().refusal()).isNull();
    assertThat(read(category("female", "male"), inTurn("F")).check().refusal()).isNotNull();
    assertThat(read(category("no", "yes"), inTurn("0")).check().refusal()).isNotNull();
  }

  @Test
  void longerWaitsAndCodesAreNoOtherUnit() throws IOException {
    Feature minutes = number("15", 2.0, 15.0, 60.0);
    assertThat(read(minutes, row -> 20 + row).problems()).isEmpty();
    for (int code : new int[] {-1, 0, 999}) {
      assertThat(read(minutes, row -> row < 40 ? row : code).problems()).isEmpty();
    }
    assertThat(read(minutes, row -> 60 * (row % 40)).check().otherUnits()).containsExactly("k");
  }
}
