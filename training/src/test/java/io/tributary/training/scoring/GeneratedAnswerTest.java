package io.tributary.training.scoring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.assertj.core.data.Offset;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GeneratedAnswerTest {
  @Test
  void rougeLIsThatOfTheReferenceLibrary() throws IOException {
    assertThat(
            Files.readAllLines(Path.of("src/test/resources/rouge-l.tsv")).stream()
                .skip(1)
                .map(line -> line.split("\t", -1)))
        .hasSize(40)
        .allSatisfy(row ->
            assertThat(new GeneratedAnswer(row[0], row[1]).rougeL())
                .isCloseTo(Double.parseDouble(row[2]), Offset.offset(1e-12)));
  }

  @ParameterizedTest
  @CsvSource({"две дозы, ДВЕ недели", "病人, 病房"})
  void otherScriptsHaveWordsToo(String expected, String written) {
    assertThat(new GeneratedAnswer(expected, written).rougeL()).isEqualTo(0.5);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
"""
{"b":[2.0],"a":1} | true | true | {a=true, b=true}
{"a": "1", "b": [2]} | true | false | {a=false, b=true}
{"a": 1, "c": null} | true | false | {a=true, b=false, c=false}
{"a": 1, "b": [2]} and more | false | false | {a=false, b=false}
{"a": 0, "a": 1, "b": [2]} | false | false | {a=false, b=false}
7 | false | false | {a=false, b=false}
'' | false | false | {a=false, b=false}
""")
  void jsonIsComparedByItsValues(String written, boolean valid, boolean same, String fields) {
    GeneratedAnswer answer = new GeneratedAnswer("{\"a\": 1, \"b\": [2]}", written);
    assertThat(List.of(answer.isExact(), answer.isValidJson(), answer.isSameJson()))
        .containsExactly(false, valid, same);
    assertThat(answer.fields()).hasToString(fields);
  }
}
