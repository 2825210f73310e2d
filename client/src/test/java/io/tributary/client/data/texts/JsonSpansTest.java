package io.tributary.client.data.texts;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.data.files.DataProblems;
import io.tributary.client.data.files.RowRemarks;
import io.tributary.common.model.Span;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonSpansTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          🎉🎉🎉 Mira phoned | [4, 8, "PER"] | Mira | 0
          🎉🎉🎉 Mira phoned | [7, 11, "PER"] | Mira | 1
          🎉 Mira | [3, 7, "PER"] | Mira | 1
          🎉🎉🎉 Al Bo | [7, 9, "PER"] | Bo | 0
          🎉🎉🎉 Al Bo | {"start": 7, "end": 9, "label": "PER", "text": "Al"} | Al | 1
          🎉 Mirabel phoned | [2, 6, "PER"] | Mira | 0
          🎉🎉 我是王明 | [5, 7, "PER"] | 王明 | 0
          """)
  void offsetsCountUtf16UnitsOnlyWhereCodePointsDoNotFit(
      String text, String entry, String covered, int warnings) throws IOException {
    RowRemarks remarks = new RowRemarks();
    DataProblems problems = new DataProblems(5);
    Span span = JsonSpans.of(text, Json.MAPPER.readTree("[" + entry + "]"), remarks).get(0);
    remarks.tell(Path.of("a.jsonl"), problems);
    assertThat(text.substring(span.start(), span.end())).isEqualTo(covered);
    assertThat(problems.kept()).hasSize(warnings);
  }
}
