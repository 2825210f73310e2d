package io.tributary.client.data.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.data.DataSource;
import io.tributary.common.config.UserErrorException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
class UnstatedPersonsTest {
  private final Path directory;

  UnstatedPersonsTest(@TempDir Path directory) {
    this.directory = directory;
  }

  private DataSource.Builder site(String kind, String column, IntFunction<Object> id)
      throws IOException {
    boolean json = kind.equals("json");
    Path file = directory.resolve(json ? "site.jsonl" : "site.csv");
    String row = json ? "{\"" + column + "\": \"%s\", \"note\": \"n%d\"}\n" : "%s,n%d\n";
    Files.writeString(
        file,
        IntStream.range(0, 30)
            .mapToObj(i -> row.formatted(id.apply(i), i))
            .collect(Collectors.joining("", json ? "" : column + ",note\n", "")));
    DataSource.Builder source = DataSource.builder().path(file.toString());
    return kind.equals("table") ? source : source.text(List.of("note"));
  }

  private static void start(DataSource.Builder source) {
    DataWatch.openWithBlanks(source.build(), null).close();
  }

  @ParameterizedTest
  @CsvSource({
    "table, patient_id, 29",
    "table, PatientID, 3",
    "table, id, 10",
    "texts, MRN, 29",
    "json, user_id, 5"
  })
  void aSiteDoesNotStartUntilItSaysWhatARepeatedIdMeans(String kind, String column, int persons)
      throws IOException {
    IntFunction<Object> id = i -> "secret" + i % persons;
    assertThatThrownBy(() -> start(site(kind, column, id)))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContainingAll("`person: " + column + "`", "independent-rows")
        .hasMessageNotContaining("secret");
    start(site(kind, column, id).person(column));
    start(site(kind, column, id).independentRows(true));
  }

  @ParameterizedTest
  @CsvSource({
    "table, patient_id, 30",
    "table, patient, 2",
    "table, name, 10",
    "table, ward, 10",
    "texts, patient_id, 30",
    "texts, subject, 10"
  })
  void otherColumnsNeedNoStatement(String kind, String column, int values) throws IOException {
    DataSource source = site(kind, column, i -> "v" + i % values).build();
    assertThat(UnstatedPersons.in(source, SiteData.read(source, null))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"table", "texts"})
  void missingIdsDoNotRepeat(String kind) throws IOException {
    DataSource source = site(kind, "patient_id", i -> i % 2 == 0 ? "NA" : i).build();
    assertThat(UnstatedPersons.in(source, SiteData.read(source, null))).isEmpty();
  }

  @Test
  void dataThatBeginsToRepeatIsNotTakenUp() throws IOException {
    try (DataWatch watch = DataWatch.open(site("table", "patient_id", i -> i).build(), null)) {
      site("table", "patient_id", i -> 1_000 + i / 2);
      assertThatThrownBy(() -> watch.current(60_000)).hasMessageContaining("patient_id repeats");
    }
  }

  @Test
  void aSourceCannotStateBoth() {
    assertThatThrownBy(DataSource.builder().path("a.csv").person("a").independentRows(true)::build)
        .hasMessageContaining("data.independent-rows");
  }
}
