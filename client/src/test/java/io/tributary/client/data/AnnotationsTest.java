package io.tributary.client.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.data.files.ConllRows;
import io.tributary.client.data.files.DataProblems;
import io.tributary.client.data.texts.DataReader;
import io.tributary.client.data.texts.TextColumns;
import io.tributary.client.data.texts.TextDataset;
import io.tributary.client.data.texts.TextDatasets;
import io.tributary.common.config.Kinds;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AnnotationsTest {
  @TempDir Path directory;

  private DataSource detected(String name, String content) throws IOException {
    return TextColumns.detect(
            DataSource.of(Files.writeString(directory.resolve(name), content).toString()))
        .orElseThrow();
  }

  private static TextDataset read(DataSource source) {
    return DataReader.read(source, DataLimits.standard()).sound();
  }

  private static List<String> spans(AnnotatedText text) {
    return text.markup().spans().stream()
        .map(span -> text.text().substring(span.start(), span.end()) + "/" + span.label())
        .toList();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "#\tO\nAnn\tB-PER\n\nHi\tO",
        "\ufeff# O\r\nAnn   B-PER \r\n \r\n\r\nHi O\r\n",
        "-DOCSTART- -X- -X- O\n\n# SYM B-NP O\nAnn NNP I-NP B-PER\n\nHi UH O O\n",
        "# sent_id = 1\n# text = # Ann\n1\t#\tO\t-\t-\n2\tAnn\tB-PER\t-\tme\n\n# sent_id = 2\n1\tHi\tO\t-\t-\n",
        "#\tsource\t[2009]\n1\t#\tO\tO\n2\tAnn\tB-PER\tO\n\n1\tHi\tO\tO\n",
        "# newdoc\n# _ _ O\nAnn _ _ B-PER\n\nHi _ _ O\n",
        "O\t#\nB-PER\tAnn\n\nO\tHi\n"
      })
  void theDialectsOfConllGiveTheSameSentences(String content) throws IOException {
    TextDataset texts = read(detected("train.txt", content));
    assertThat(texts.textCount()).isEqualTo(2);
    assertThat(spans(texts.annotated(0))).containsExactly("#/O", "Ann/B-PER");
  }

  @Property(seed = "3", tries = 100)
  void wordsThatLookLikeTagsNumbersOrCommentsAreKept(
      @ForAll List<@IntRange(max = 7) Integer> chosen, @ForAll boolean tabs) throws IOException {
    List<String> words =
        Stream.concat(
                chosen.stream()
                    .map(List.of("#", "#1", "O", "B-52", "12", "\"", "😀", "\u00a0")::get),
                Stream.of("end"))
            .toList();
    List<AnnotatedText> read = new ArrayList<>();
    new ConllRows(
            Path.of("a"),
            DataLimits.standard(),
            (file, line, problem) -> {
              throw new AssertionError(problem);
            },
            (file, line, text) -> read.add(text))
        .read(
            new StringReader(
                words.stream()
                    .map(word -> word + (tabs ? "\t" : " ") + "I-X\n")
                    .collect(Collectors.joining())),
            DataSource.of("a"),
            new DataProblems(0));
    assertThat(read)
        .flatMap(AnnotationsTest::spans)
        .isEqualTo(words.stream().map(word -> word + "/I-X").toList());
  }

  @Test
  void aWordWithoutATagIsAnErrorWithItsLine() throws IOException {
    DataSource source = detected("a.conll", "a\tO\nb\tO\n\nc\nd\tO\n");
    assertThatThrownBy(() -> read(source))
        .hasMessageContainingAll("line 4", "1 columns but most have 2");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'spans': [{'start': 2, 'end': 5, 'label': 'PER', 'text': 'Ann'}]",
        "'entities': [[1, 6, 'PER'], [2, 5, 'PER']]",
        "'label': [{'start': 2, 'end': 5, 'labels': ['PER']}], 'meta': {}",
        "'entities': [{'start_offset': 2, 'end_offset': 5, 'label': 'PER'}], 'tokens': [{'id': 0}]"
      })
  void spansCountCodePoints(String keys) throws IOException {
    assertThat(
            spans(
                read(detected(
                        "a.jsonl", ("{'text': '😀 Ann is', " + keys + "}").replace('\'', '"')))
                    .annotated(0)))
        .containsExactly("Ann/PER");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "'text': 'Ann', 'spans': [[0, 4, 'P']] | does not lie in the text's 3",
        "'text': 'Ann', 'spans': [[0, 3, 'P'], [1, 2, 'Q']] | overlap at character 1",
        "'text': 'Ann', 'spans': [[0, 3]] | must be like",
        "'text': 'Ann', 'spans': [{'start': 0, 'end': 2, 'label': 'P', 'text': 'Ann'}] | not its text",
        "'tokens': ['a', 'b'], 'tags': ['O'] | 2 words but tags has 1",
        "'tokens': ['a', 'b'], 'tags': ['O', null] | null where a label"
      })
  void whatWouldBeMisreadIsAnError(String keys, String error) throws IOException {
    DataSource source = detected("a.jsonl", "{" + keys.replace('\'', '"') + "}");
    assertThatThrownBy(() -> read(source)).hasMessageContaining(error);
  }

  @Test
  void tagsAreMappedWholeOrByTypeAndSurviveASimulationsDealing() throws IOException {
    DataSource source =
        detected(
            "a.jsonl",
            "{\"tokens\": [\"a\", \"b\", \"c\"], \"ner_tags\": [1, \"I-PERSON\", \"B-MISC\"]}");
    TextDataset texts =
        read(Kinds.with(source, "labels", Map.of("1", "B-PER", "PERSON", "PER", "MISC", "O")));
    assertThat(
            spans(
                TextDatasets.deserialize(
                        TextDatasets.serialize(TextDatasets.concat(List.of(texts, texts))))
                    .annotated(1)))
        .containsExactly("a/B-PER", "b/I-PER", "c/O");
  }

  @Test
  void aPairKeepsItsSidesWhenOneIsEmptyOrHasLines() throws IOException {
    TextDataset texts =
        read(detected("a.csv", "premise,hypothesis,label\n\"a b\nc\",d e,x\n,f,x\ng,,x\n"));
    assertThat(IntStream.range(0, 3).mapToObj(texts::annotated))
        .map(text -> text.first() + "|" + text.second())
        .containsExactly("a b\nc|d e", "|f", "g|");
  }

  @Test
  void aSurveyStaysATable() throws IOException {
    assertThat(
            TextColumns.detect(
                DataSource.of(
                    Files.writeString(
                            directory.resolve("a.csv"), "question1,question2,label\n1,5,x\n")
                        .toString())))
        .isEmpty();
  }

  @Test
  void numbersAreNotBoundLikeClasses() throws IOException {
    TextDataset texts =
        read(
            detected(
                "a.csv",
                IntStream.range(0, 10_050)
                    .mapToObj(i -> "a," + i + "\n")
                    .collect(Collectors.joining("", "text,label\n", ""))));
    assertThat(texts.label(10_049)).isEqualTo("10049");
  }

  @Test
  void aDirectoryOfConllFilesNeedsNoFormat() throws IOException {
    Files.writeString(directory.resolve("a.iob2"), "Ann B-PER\n");
    assertThat(spans(read(DataSource.of(directory.toString())).annotated(0)))
        .containsExactly("Ann/B-PER");
  }
}
