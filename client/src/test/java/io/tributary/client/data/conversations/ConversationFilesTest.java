package io.tributary.client.data.conversations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.data.ChatColumns;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.data.texts.DataReader;
import io.tributary.client.data.texts.PromptRows;
import io.tributary.client.data.texts.TextDataset;
import io.tributary.client.data.texts.TextDatasets;
import io.tributary.client.train.data.Conversations;
import io.tributary.common.config.Kinds;
import io.tributary.training.chat.Message;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConversationFilesTest {
  private static final String GOOD = "{'prompt': 'Say hi', 'completion': 'Hi'}";

  @TempDir Path directory;

  /** With ' for a quote and ~ for a line break. */
  private DataSource file(String name, String content) throws IOException {
    return DataSource.of(
        Files.writeString(directory.resolve(name), content.replace('\'', '"').replace('~', '\n'))
            .toString());
  }

  private static String shown(DataSource source) {
    return Conversations.of(SiteData.read(source, null))
        .orElseThrow()
        .report(null)
        .example()
        .replace('\n', '~');
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
"""
a.jsonl | {'messages': [{'role': 'system', 'content': 'S'}, {'role': 'user', 'content': [{'text': 'Q'}]}, {'role': 'assistant', 'content': 'A', 'tool_calls': null}]} | S~~User: Q~~Assistant:[[ A<end>]]
a.json | {'conversations': [{'from': 'human', 'value': 'Q'}, {'from': 'gpt', 'value': 'A', 'weight': 0}, {'from': 'gpt', 'value': 'B'}]} | User: Q~~Assistant: A<end>Assistant:[[ B<end>]]
a.jsonl | {'instruction': 'Add', 'input': '1 2', 'output': 3, 'text': 'x y'} | User: Add~~1 2~~Assistant:[[ 3<end>]]
a.jsonl | {'instruction': 'Q', 'input': NaN, 'output': 'A'} | User: Q~~Assistant:[[ A<end>]]
a.jsonl | {'prompt': [{'role': 'user', 'content': 'Q'}], 'completion': [{'role': 'assistant', 'content': 'A'}]} | User: Q~~Assistant:[[ A<end>]]
a.jsonl | {'id': 1, 'source': 'x', 'prompt': 'Is it so?', 'completion': 'yes'} | User: Is it so?~~Assistant:[[ yes<end>]]
a.json | ~[~ {~  'instruction': 'Add',~  'input': '1 2',~  'output': '3'~ }~]~ | User: Add~~1 2~~Assistant:[[ 3<end>]]
a.json | \uFEFF[{'question': 'Why so?', 'answer': 'A'}] | User: Why so?~~Assistant:[[ A<end>]]
a.csv | Prompt;Completion;System~'Q~R';None;S~ | S~~User: Q~R~~Assistant:[[ None<end>]]
a.csv | id,question,answer~1,Why so?,A~ | User: Why so?~~Assistant:[[ A<end>]]
a.json | [{'question': 'How many?', 'query': 'SELECT 1'}] | User: How many?~~Assistant:[[ SELECT 1<end>]]
a.jsonl | {'prompt': 'Q', 'completion': {'b':[1,null],'a':'ä'}} | User: Q~~Assistant:[[ {"b": [1, null], "a": "ä"}<end>]]
a.jsonl | {'prompt': 'Q', 'completion': [{'name': 'N', 'role': 'user'}]} | User: Q~~Assistant:[[ [{"name": "N", "role": "user"}]<end>]]
a.jsonl | {'messages': [{'role': 'user', 'content': 'Q'}, {'role': 'assistant', 'content': {'a':1}}]} | User: Q~~Assistant:[[ {"a": 1}<end>]]
""")
  void theUsualShapesNeedNoKey(String name, String content, String expected) throws IOException {
    assertThat(shown(file(name, content)))
        .isEqualTo(expected)
        .isEqualTo(shown(DataSource.of(directory.toString())));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
"""
a.jsonl | {'prompt': 'Q', 'chosen': 'A', 'rejected': 'R'} | User: Q~~Assistant:[[ A<end>]]
a.csv | system,question,chosen,rejected~S,Why so?,A,R~ | S~~User: Why so?~~Assistant:[[ A<end>]]
a.json | [{'instruction': 'Add', 'input': '1 2', 'chosen': '3', 'rejected': '4'}] | User: Add~~1 2~~Assistant:[[ 3<end>]]
a.jsonl | {'chosen': 'The sky is blue.', 'rejected': 'The sky is black.'} | User: The sky is~~Assistant:[[ blue.<end>]]
a.jsonl | {'prompt': [{'role': 'user', 'content': 'Q'}], 'chosen': [{'role': 'assistant', 'content': 'A'}], 'rejected': [{'role': 'assistant', 'content': 'R'}]} | User: Q~~Assistant:[[ A<end>]]
a.jsonl | {'chosen': [{'role': 'user', 'content': 'P'}, {'role': 'assistant', 'content': 'B'}, {'role': 'user', 'content': 'Q'}, {'role': 'assistant', 'content': 'A'}], 'rejected': []} | User: P~~Assistant: B<end>User: Q~~Assistant:[[ A<end>]]
a.jsonl | {'prompt': 'Q?', 'chosen': [{'role': 'user', 'content': 'Q?'}, {'role': 'assistant', 'content': 'A'}], 'rejected': [], 'score_chosen': 8} | User: Q?~~Assistant:[[ A<end>]]
a.json | [{'conversations': [{'from': 'human', 'value': 'Q'}], 'chosen': {'from': 'gpt', 'value': 'A'}, 'rejected': {'from': 'gpt', 'value': 'R'}}] | User: Q~~Assistant:[[ A<end>]]
a.jsonl | {'input': {'messages': [{'role': 'user', 'content': 'Q'}], 'tools': [], 'parallel_tool_calls': true}, 'preferred_output': [{'role': 'assistant', 'content': 'A'}], 'non_preferred_output': [{'role': 'assistant', 'content': 'R'}]} | User: Q~~Assistant:[[ A<end>]]
""")
  void aFileOfPreferencesTrainsOnItsChosenAnswers(String name, String content, String expected)
      throws IOException {
    DataSource source = file(name, content);

    assertThat(shown(source)).isEqualTo(expected);
    new PromptRows(source, warning -> {})
        .forEach(row ->
            assertThat(row.messages())
                .last()
                .extracting(Message::role)
                .isEqualTo(Message.Role.USER));
    assertThat(DataReader.read(source, DataLimits.standard()).problems())
        .anySatisfy(warning -> assertThat(warning.message()).contains("are not used"));
  }

  @Test
  void otherColumnsAreNamed() throws IOException {
    DataSource source = file("a.csv", "frage,antwort~Wie bitte?,So.~");
    assertThat(
            shown(
                Kinds.with(
                    source, "chat", new ChatColumns(null, List.of("frage"), "antwort", null))))
        .isEqualTo("User: Wie bitte?~~Assistant:[[ So.<end>]]");
    assertThatThrownBy(() ->
            shown(
                Kinds.with(
                    source, "chat", new ChatColumns(null, List.of("frage"), "antwrt", null))))
        .hasMessageContaining("did you mean antwort?");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "input,output~1,2~",
        "messages,churn~12,yes~",
        "question,answer,age,sex~How are you?,very well,50,f~",
        "instruction,output,age,shift~by video,12,40,late~"
      })
  void tablesWithSuchNamesStayTables(String content) throws IOException {
    assertThat(DataReader.holdsTable(file("a.csv", content))).isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
"""
{'messages': [{'role': 'judge', 'content': 'x'}]} | role of message 1 of messages is judge
{'messages': ['x']} | has no role
{'messages': 'x'} | must be a JSON list
{'messages': [{'role': 'user'}]} | is missing or no text
{'messages': [{'role': 'user', 'content': [{'type': 'image'}]}]} | has a part of the type image
{'messages': [{'role': 'assistant', 'tool_calls': [{}]}]} | a call needs a name
{'instruction': 'a', 'output': 'b', 'history': [['c', 'd']]} | history is not supported
{'prompt': 'a', 'completion': 'b', 'Images': ['a.png']} | images is not supported
          {'messages': [{'role': 'user', 'content': 'x', 'audio': 'a.wav'}]} | audio of message 1 of messages is not supported
          {'prompt': 'x'} | has neither messages
""")
  void aBadRowIsNamedByItsLine(String row, String problem) throws IOException {
    assertThat(DataReader.read(file("a.jsonl", GOOD + "~" + row), DataLimits.standard()).problems())
        .singleElement()
        .satisfies(found -> {
          assertThat(found.line()).isEqualTo(2);
          assertThat(found.toString()).contains(problem);
        });
  }

  @Test
  void aJsonListIsNotTakenForPlainText() {
    assertThatThrownBy(() -> shown(file("a.jsonl", "[~" + GOOD + "]")))
        .hasMessageContaining("rename it to .json");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        ", [7]] | item 2 of the list is no JSON object",
        ", {'prompt': 'x'}] | item 2: ",
        ", {'prompt': | no valid JSON",
        "`` | no valid JSON",
        "] [] | goes on after its list"
      })
  void aFaultInAListIsNamedByItsLine(String rest, String problem) throws IOException {
    assertThat(
            DataReader.read(file("a.json", "[" + GOOD + "~" + rest), DataLimits.standard())
                .problems())
        .singleElement()
        .matches(found -> found.line() == 2)
        .asString()
        .contains(problem);
  }

  @Test
  void theBoundOfARowHoldsForEachItemAndNotForTheList() throws IOException {
    String third = "'" + "x".repeat(DataLimits.standard().maxRowChars() / 3) + "'";
    String item = "{'instruction': 'a', 'output': 'b', 'notes': [%s]}";
    DataSource many = file("a.json", Collections.nCopies(4, item.replace("%s", third)).toString());
    assertThat(DataReader.read(many, DataLimits.standard()).sound().textCount()).isEqualTo(4);
    DataSource one =
        file("b.json", "[" + item.replace("%s", Collections.nCopies(4, third).toString()) + "]");
    assertThatThrownBy(() -> shown(one)).hasMessageContaining("an item that is longer than");
  }

  @Test
  void eachRowIsARecordAlsoAfterDealing() throws IOException {
    TextDataset all =
        DataReader.read(
                file("a.jsonl", GOOD + "~{'messages': []}~{'prompt': 'x', 'completion': null}"),
                DataLimits.standard())
            .sound();
    SiteTexts dealt =
        SiteTexts.of(
            TextDatasets.deserialize(
                TextDatasets.serialize(TextDatasets.concat(List.of(all, all)))));
    assertThat(dealt.records().count()).isEqualTo(6);
    assertThat(dealt.texts().conversations().orElseThrow().count()).isEqualTo(4);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          a.jsonl | {'prompt': 'Q', 'completion': 'A', 'label': false}~{'prompt': 'Q', 'completion': 'B', 'label': true} | B | in 1 row, label is false
          a.csv | prompt,completion,Label~Q,A,False~R,A,FALSE~Q,B,True~ | B | in 2 rows, Label is false
          a.csv | prompt,completion,label~Q,A,0~Q,B,1~ | A | label is 0, but their answers are learned
          a.jsonl | {'messages': [{'role': 'user', 'content': 'Q'}, {'role': 'assistant', 'content': 'A', 'train': 0}]} | A | train is 0, but their answers are learned
          a.csv | prompt,completion,image~Q,A,a.png~Q,B,~ | A | in 1 row, image is not read
          """)
  void aColumnThatBearsOnTheAnswersIsHeededOrWarnedOf(
      String name, String content, String firstLearned, String warning) throws IOException {
    DataSource source = file(name, content);
    assertThat(shown(source)).endsWith("[[ " + firstLearned + "<end>]]");
    assertThat(DataReader.read(source, DataLimits.standard()).problems())
        .singleElement()
        .asString()
        .contains(warning);
  }
}
