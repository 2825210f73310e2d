package io.tributary.client.data.formats;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.texts.DataReader;
import io.tributary.client.data.texts.TextColumns;
import io.tributary.client.data.texts.TextRows;
import io.tributary.client.train.data.Conversations;
import io.tributary.common.model.Span;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ParquetListTest {
  private static final Path FILES = Path.of("src/test/resources/io/tributary/client/data/formats");

  /** Each row has its lists a second time, as Python has written them in JSON. */
  private static int checkedRows(Path file) throws IOException {
    try (CellRows rows =
        BinaryTables.withLists(file, name -> !name.equals("unwanted")).orElseThrow()) {
      List<String> names = rows.next().orElseThrow();
      int count = 0;
      for (var row = rows.next(); row.isPresent(); row = rows.next(), count++) {
        ObjectNode read = Json.MAPPER.createObjectNode();
        for (int i = 1; i < names.size(); i++) {
          read.set(names.get(i), rows.list(i).orElseThrow());
        }
        assertThat(read.toString()).isEqualTo(row.get().get(0));
      }
      return count;
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"lists-v1.parquet", "lists-v2.parquet"})
  void randomNestedListsAreThoseThatPyarrowWrote(String name) throws IOException {
    assertThat(checkedRows(FILES.resolve(name))).isEqualTo(60);
  }

  @Test
  void theHubsTaggedWordsNeedNoKeyAndGetTheNamesOfTheirTags() {
    DataSource source =
        TextColumns.detect(DataSource.of(FILES.resolve("tags.parquet").toString())).orElseThrow();
    AnnotatedText first = DataReader.read(source, DataLimits.standard()).sound().annotated(0);
    assertThat(first.text()).isEqualTo("Mira Roth phoned");
    assertThat(first.markup().spans())
        .extracting(Span::label)
        .containsExactly("B-PER", "I-PER", "O");
    List<AnnotatedText> toPredict = new ArrayList<>();
    TextRows.read(
        DataSource.of(source.path()),
        warning -> {},
        (file, line, row) -> toPredict.add(row.text()));
    assertThat(toPredict).hasSize(2).startsWith(first);
  }

  @Test
  void aFileWithOnlyMessagesHoldsConversations() {
    SiteData data =
        SiteData.read(DataSource.of(FILES.resolve("messages.parquet").toString()), null);
    assertThat(Conversations.of(data).orElseThrow().report(null).example())
        .isEqualTo("User: Q\n\nAssistant:[[ A<end>]]");
  }
}
