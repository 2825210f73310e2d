package io.tributary.client.data.tables;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TableStreamTest {
  private static final DataLimits SMALL = DataLimits.forHeap(1 << 18);

  @TempDir Path directory;

  private DataSource write(String rows) throws IOException {
    return DataSource.of(Files.writeString(directory.resolve("a.csv"), "id;x\n" + rows).toString());
  }

  @Test
  void aTableTooLongForTheHeapComesWholeAndInTheNumberFormatOfItsLastRows() throws IOException {
    DataSource source =
        write(
            IntStream.range(0, 5_999).mapToObj(i -> i + ";1.250\n").collect(Collectors.joining())
                + "5999;1.250,0\n6000;1.250,0\n");
    assertThatThrownBy(() -> Table.read(source, SMALL)).hasMessageContaining("heap");
    TableStream table = new TableStream(source, SMALL);
    List<Integer> ids = new ArrayList<>();
    table.forEachPart(
        7,
        (part, cells) -> {
          assertThat(part.rows()).isEqualTo(cells.size()).isBetween(1, 7);
          for (int row = 0; row < part.rows(); row++) {
            assertThat(part.number(row, 1)).isEqualTo(1250);
            ids.add(Integer.valueOf(cells.get(row)[0]));
          }
        });
    assertThat(ids).isEqualTo(IntStream.rangeClosed(0, 6_000).boxed().toList());
    assertThat(table.first().rows()).isLessThan(1_000);
  }

  @Test
  void aFileThatChangesBetweenItsReadingsIsRefused() throws IOException {
    TableStream table = new TableStream(write("1;2\n"), SMALL);
    write("1;2\n3;4\n");
    assertThatThrownBy(() -> table.forEachPart(7, (part, cells) -> {}))
        .hasMessageContaining("has changed");
  }
}
