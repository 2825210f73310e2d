package io.tributary.client.data.tables;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.data.DataFormat;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TableConfig;
import io.tributary.common.wire.SiteCheck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CheckedPersonsTest {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(ints = {1, 9, 10})
  void aCheckCountsOnlyTheCellsOfTenPersonsOrMore(int persons) throws IOException {
    List<String> lines = new ArrayList<>(List.of("id,kind,x,y"));
    for (int row = 0; row < 124; row++) {
      lines.add(
          row < 24
              ? "p" + row % persons + ",rare,,1"
              : "p" + row + (row % 2 == 0 ? ",a" : ",b") + ",1,0");
    }
    DataSource source = DataSource.of(Files.write(directory.resolve("t.csv"), lines).toString());
    Table table =
        Table.read(
            Kinds.with(Kinds.with(source, "format", DataFormat.CSV), "person", "id"),
            DataLimits.standard());
    JobSpec job =
        JobSpec.fromYaml(
            "{name: j, model: {preset: linear-regression}, data: {features: [{name: kind, values: [a, b, other], unseen: other}, {name: x, knots: [0, 2], gap: 1}], label: {name: y, range: [0, 1]}}}");

    SiteCheck told =
        new TableReading(table, IntStream.range(0, 124), (TableConfig) job.modelConfig()).check();

    assertThat(told.unseenValues()).isEqualTo(persons < 10 ? Map.of() : Map.of("kind", 24L));
    assertThat(told.filledValues()).isEqualTo(persons < 10 ? Map.of() : Map.of("x", 24L));
  }
}
