package io.tributary.client.data.conversations;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.texts.DataReader;
import io.tributary.client.data.texts.PromptRows;
import io.tributary.common.store.Json;
import io.tributary.training.chat.Message;
import io.tributary.training.chat.Message.Role;
import io.tributary.training.chat.Thought;
import io.tributary.training.chat.Tool;
import io.tributary.training.chat.ToolCall;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A dialogue is the same typed conversation, and so the same tokens, whoever has logged it. */
class LogFormatsTest {
  private static final List<String> WORDS =
      List.of("Door", "7", "é🙂", "\"so\"", "a\nb", "<b>", "{x}", "null");
  private static final Object SCHEMA =
      map(
          "type",
          "object",
          "properties",
          map("q", map("type", "string", "description", "What")),
          "required",
          List.of("q"));
  private static final Object FUNCTION =
      map("name", "find", "description", "Finds.", "parameters", SCHEMA);
  private static final List<Object> TOOLS = List.of(map("type", "function", "function", FUNCTION));

  @TempDir Path directory;

  private record Call(String id, String query, String result) {
    Object arguments() {
      return map("q", query);
    }

    String json() {
      return Json.of(map("name", "find", "arguments", arguments()));
    }
  }

  /** A question, if the step before has no calls, and an answer. */
  private record Step(String question, String thought, String text, List<Call> calls) {
    String withThought() {
      return new Thought(thought, text).content();
    }

    /** Results come back as their calls end. */
    Stream<Call> shuffled() {
      List<Call> all = new ArrayList<>(calls);
      Collections.shuffle(all, new Random(text.hashCode()));
      return all.stream();
    }
  }

  private record Talk(String system, List<Step> steps) {
    static Talk random(Random random) {
      List<Step> steps = new ArrayList<>();
      for (int left = random.nextInt(1, 5); left > 0; left--) {
        boolean asks = steps.isEmpty() || steps.getLast().calls.isEmpty();
        List<Call> calls =
            Stream.generate(() -> new Call("id" + random.nextLong(), words(random), words(random)))
                .limit(left == 1 ? 0 : random.nextInt(4))
                .toList();
        steps.add(
            new Step(
                asks ? words(random) : "",
                random.nextBoolean() ? words(random) : "",
                calls.isEmpty() || random.nextBoolean() ? words(random) : "",
                calls));
      }
      return new Talk(words(random), steps);
    }

    static String words(Random random) {
      return random.ints(3, 0, WORDS.size()).mapToObj(WORDS::get).collect(Collectors.joining(" "));
    }

    List<Object> entries(Function<String, Object> question, Function<Step, Stream<?>> rest) {
      return steps.stream()
          .<Object>flatMap(step ->
              Stream.concat(
                  Stream.of(step.question).filter(text -> !text.isEmpty()).map(question),
                  rest.apply(step)))
          .toList();
    }

    List<Message> expected() {
      List<Message> all = new ArrayList<>(List.of(Message.of(Role.SYSTEM, system)));
      for (Step step : steps) {
        Stream.of(step.question)
            .filter(text -> !text.isEmpty())
            .forEach(text -> all.add(Message.of(Role.USER, text)));
        List<ToolCall> calls =
            step.calls.stream().map(call -> ToolCall.of(ToolCall.parsed(call.json()))).toList();
        all.add(new Message(Role.ASSISTANT, step.withThought(), true, calls, List.of()));
        step.calls.forEach(call -> all.add(Message.of(Role.TOOL, call.result)));
      }
      return Message.withTools(all, Tool.listOf(Json.MAPPER.valueToTree(TOOLS)));
    }
  }

  enum Format {
    OPENAI,
    RESPONSES,
    ANTHROPIC,
    HERMES,
    SHAREGPT,
    LLAMA_FACTORY,
    GATEWAY_OF_OPENAI,
    GATEWAY_OF_RESPONSES,
    GATEWAY_OF_ANTHROPIC
  }

  private static Map<String, Object> map(Object... keysAndValues) {
    Map<String, Object> map = new LinkedHashMap<>();
    for (int i = 0; i < keysAndValues.length; i += 2) {
      map.put((String) keysAndValues[i], keysAndValues[i + 1]);
    }
    return map;
  }

  private static Stream<Object> unlessEmpty(String text, Object entry) {
    return text.isEmpty() ? Stream.empty() : Stream.of(entry);
  }

  private static List<Object> all(Stream<?>... parts) {
    return Stream.of(parts).<Object>flatMap(part -> part).toList();
  }

  private static Object user(String text) {
    return map("role", "user", "content", text);
  }

  private static List<Object> openAi(Talk talk) {
    List<Object> entries =
        talk.entries(
            LogFormatsTest::user,
            step ->
                Stream.concat(
                    Stream.of(
                        map(
                            "role",
                            "assistant",
                            "content",
                            step.text.isEmpty() ? null : step.text,
                            "reasoning_content",
                            step.thought,
                            "tool_calls",
                            step.calls.stream()
                                .map(call ->
                                    map(
                                        "id",
                                        call.id,
                                        "type",
                                        "function",
                                        "function",
                                        map(
                                            "name",
                                            "find",
                                            "arguments",
                                            Json.of(call.arguments()))))
                                .toList())),
                    step.shuffled()
                        .map(call ->
                            map("role", "tool", "tool_call_id", call.id, "content", call.result))));
    return all(Stream.of(map("role", "system", "content", talk.system)), entries.stream());
  }

  private static List<Object> items(Talk talk) {
    return talk.entries(
        LogFormatsTest::user,
        step ->
            all(
                unlessEmpty(
                    step.thought,
                    map(
                        "type",
                        "reasoning",
                        "summary",
                        List.of(),
                        "content",
                        List.of(map("type", "reasoning_text", "text", step.thought)))),
                unlessEmpty(
                    step.text,
                    map(
                        "type",
                        "message",
                        "role",
                        "assistant",
                        "content",
                        List.of(map("type", "output_text", "text", step.text)))),
                step.calls.stream()
                    .map(call ->
                        map(
                            "type",
                            "function_call",
                            "call_id",
                            call.id,
                            "name",
                            "find",
                            "arguments",
                            Json.of(call.arguments()))),
                step.shuffled()
                    .map(call ->
                        map(
                            "type",
                            "function_call_output",
                            "call_id",
                            call.id,
                            "output",
                            call.result)))
                .stream());
  }

  private static List<Object> blocks(Talk talk) {
    return talk.entries(
        LogFormatsTest::user,
        step -> {
          List<Object> content =
              all(
                  unlessEmpty(
                      step.thought,
                      map("type", "thinking", "thinking", step.thought, "signature", "x")),
                  unlessEmpty(step.text, map("type", "text", "text", step.text)),
                  step.calls.stream()
                      .map(call ->
                          map(
                              "type",
                              "tool_use",
                              "id",
                              call.id,
                              "name",
                              "find",
                              "input",
                              call.arguments())));
          List<?> results =
              step.shuffled()
                  .map(call ->
                      map(
                          "type",
                          "tool_result",
                          "tool_use_id",
                          call.id,
                          "content",
                          List.of(map("type", "text", "text", call.result))))
                  .toList();
          return Stream.of(
                  map("role", "assistant", "content", content),
                  map("role", "user", "content", results))
              .limit(results.isEmpty() ? 1 : 2);
        });
  }

  private static List<Object> hermes(Talk talk) {
    String system =
        talk.system
            + "\nYou have functions within <tools> </tools> tags.\n<tools>\n"
            + Json.of(TOOLS)
            + "\n</tools>\nWrite <tool_call> tags.";
    List<Object> entries =
        talk.entries(
            text -> map("from", "human", "value", text),
            step -> {
              String calls =
                  step.calls.stream()
                      .map(call -> "\n<tool_call>\n" + call.json() + "\n</tool_call>")
                      .collect(Collectors.joining());
              String results =
                  step.calls.stream()
                      .map(call ->
                          "<tool_response>\n"
                              + Json.of(map("name", "find", "content", call.result))
                              + "\n</tool_response>\n")
                      .collect(Collectors.joining());
              return Stream.concat(
                  Stream.of(map("from", "gpt", "value", step.withThought() + calls)),
                  unlessEmpty(results, map("from", "tool", "value", results)));
            });
    return all(Stream.of(map("from", "system", "value", system)), entries.stream());
  }

  private static List<Object> shareGpt(Talk talk) {
    return talk.entries(
        text -> map("from", "human", "value", text),
        step ->
            all(
                unlessEmpty(step.withThought(), map("from", "gpt", "value", step.withThought())),
                step.calls.stream().map(call -> map("from", "function_call", "value", call.json())),
                step.calls.stream().map(call -> map("from", "observation", "value", call.result)))
                .stream());
  }

  private static List<Object> typedParts(Talk talk) {
    Function<String, List<Object>> text = words -> List.of(map("type", "text", "value", words));
    return talk.entries(
        question -> map("role", "user", "content", text.apply(question), "loss_weight", 0.0),
        step -> {
          List<Object> parts =
              all(
                  unlessEmpty(step.thought, map("type", "reasoning", "value", step.thought)),
                  text.apply(step.text).stream(),
                  step.calls.stream().map(call -> map("type", "tool_call", "value", call.json())));
          return Stream.concat(
              Stream.of(map("role", "assistant", "content", parts, "loss_weight", 1.0)),
              Stream.of(
                      step.calls.stream()
                          .flatMap(call -> text.apply(call.result).stream())
                          .toList())
                  .filter(results -> !results.isEmpty())
                  .map(results -> map("role", "tool", "content", results)));
        });
  }

  private static List<Object> allBut(int last, List<Object> entries) {
    return entries.subList(0, entries.size() - last);
  }

  private static Map<String, Object> row(Format format, Talk talk) {
    List<Object> anthropics =
        List.of(map("name", "find", "description", "Finds.", "input_schema", SCHEMA));
    List<Object> flat =
        List.of(
            map(
                "type",
                "function",
                "name",
                "find",
                "description",
                "Finds.",
                "parameters",
                SCHEMA,
                "strict",
                null));
    int output = talk.steps.getLast().thought.isEmpty() ? 1 : 2;
    List<Object> items = items(talk);
    Map<String, Object> asked =
        map("instructions", talk.system, "tools", flat, "input", allBut(output, items));
    Map<String, Object> answered =
        map("output", items.subList(items.size() - output, items.size()));
    return switch (format) {
      case OPENAI -> map("tools", TOOLS, "messages", openAi(talk));
      case RESPONSES -> {
        asked.putAll(answered);
        yield asked;
      }
      case ANTHROPIC ->
          map(
              "system",
              List.of(map("type", "text", "text", talk.system)),
              "tools",
              anthropics,
              "messages",
              blocks(talk));
      case HERMES -> map("conversations", hermes(talk));
      case SHAREGPT ->
          map(
              "system",
              talk.system,
              "tools",
              Json.of(List.of(FUNCTION)),
              "conversations",
              shareGpt(talk));
      case LLAMA_FACTORY ->
          map("system", talk.system, "tools", Json.of(TOOLS), "messages", typedParts(talk));
      case GATEWAY_OF_OPENAI ->
          map(
              "request",
                  Json.of(map("model", "m", "tools", TOOLS, "messages", allBut(1, openAi(talk)))),
              "response",
                  Json.of(
                      map(
                          "choices",
                          List.of(
                              map("message", openAi(talk).getLast(), "finish_reason", "stop")))));
      case GATEWAY_OF_RESPONSES ->
          map("id", 1, "took", 2, "request", asked, "response", map("body", answered));
      case GATEWAY_OF_ANTHROPIC ->
          map(
              "request",
                  map(
                      "system",
                      talk.system,
                      "tools",
                      anthropics,
                      "messages",
                      allBut(1, blocks(talk))),
              "response", blocks(talk).getLast());
    };
  }

  private DataSource file(Stream<String> rows) throws IOException {
    return DataSource.of(Files.write(directory.resolve("log.jsonl"), rows.toList()).toString());
  }

  private static List<List<Message>> read(DataSource source) {
    var stored =
        DataReader.read(source, DataLimits.standard()).sound().conversations().orElseThrow();
    return IntStream.range(0, stored.count()).mapToObj(stored::get).toList();
  }

  @ParameterizedTest
  @EnumSource
  void eachFormatGivesTheSameConversationsToTrainOnAndToAnswer(Format format) throws IOException {
    Random random = new Random(format.name().hashCode());
    List<Talk> talks = Stream.generate(() -> Talk.random(random)).limit(60).toList();
    DataSource source = file(talks.stream().map(talk -> Json.of(row(format, talk))));

    assertThat(read(source)).containsExactlyElementsOf(talks.stream().map(Talk::expected).toList());
    List<String> asked = new ArrayList<>();
    new PromptRows(source, _ -> {}).forEach(row -> asked.add(unlearned(row.messages())));
    assertThat(asked)
        .containsExactlyElementsOf(
            talks.stream()
                .map(Talk::expected)
                .map(all -> unlearned(all.subList(0, all.size() - 1)))
                .toList());
  }

  private static String unlearned(List<Message> messages) {
    return messages.stream().map(each -> each.learnedIf(false)).toList().toString();
  }

  @Test
  void xlamsAnswersAreCallsOfToolsWithSchemas() throws IOException {
    Object parameters = map("q", map("description", "What", "type", "str"));
    Object xlam =
        map(
            "id",
            1,
            "query",
            "Find it",
            "answers",
            "[" + new Call("", "it", "").json() + "]",
            "tools",
            Json.of(
                List.of(map("name", "find", "description", "Finds.", "parameters", parameters))));
    Talk talk = new Talk("", List.of(new Step("Find it", "", "", List.of(new Call("", "it", "")))));
    List<Message> expected = talk.expected();
    assertThat(read(file(Stream.of(Json.of(xlam)))))
        .containsExactly(Message.withTools(expected.subList(1, 3), Message.toolsOf(expected)));
  }

  @Test
  void aNullStaysOnlyWhereTheSchemaAllowsIt() throws IOException {
    String row =
        "{'tools': [{'name': 'f', 'parameters': {'properties': {'a': {'type': 'string', 'default': null, 'items': null}, 'b': null,"
            + " 'c': {'anyOf': [{'type': 'null'}], 'default': null}}}}], 'messages': [{'role': 'user', 'content': 'Go', 'tool_calls': null},"
            + " {'role': 'assistant', 'tool_calls': [{'name': 'f', 'arguments': {'a': null, 'b': null, 'c': null}}]}]}";
    List<Message> read = read(file(Stream.of(row.replace('\'', '"')))).getFirst();
    assertThat(read.getLast().calls()).containsExactly(new ToolCall("f", "{\"c\": null}"));
    assertThat(Message.toolsOf(read).getFirst().definition().replace('"', '\''))
        .contains("{'a': {'type': 'string'}, 'c': {'anyOf': [{'type': 'null'}], 'default': null}}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
"""
{'role': 'assistant', 'content': [{'type': 'server_tool_use', 'name': 'web'}]} | the content of message 2 of messages has a part of the type server_tool_use
{'role': 'user', 'content': [{'type': 'tool_use', 'name': 'f', 'input': {}}]} | has a part of the type tool_use
{'type': 'web_search_call'} | the type of message 2 of messages is web_search_call
{'role': 'assistant', 'content': '<tool_call>f(1)</tool_call>'} | tags that hold no JSON object
{'role': 'assistant', 'content': '<tool_call>{}'} | without </tool_call>
CALLS, {'role': 'tool', 'tool_call_id': 'c', 'content': '1'} | the tool_call_id of message 3 of messages names no call
CALLS, {'role': 'tool', 'tool_call_id': 'b', 'content': '1'} | one that has no result
{'role': 'assistant', 'tool_calls': [{'name': 'f', 'arguments': 'DEEP'}]} | or over 100 levels deep
""")
  void whatHasNoPlaceIsAnErrorOfItsRow(String entries, String cause) throws IOException {
    String row = "{'tools': [{'name': 'f'}], 'messages': [{'role': 'user', 'content': 'Go'}, %s]}";
    String calls =
        "{'role': 'assistant', 'tool_calls': [{'id': 'a', 'name': 'f'}, {'id': 'b', 'name': 'f'}]}";
    String deep = "{\\'a\\': ".repeat(400) + "1" + "}".repeat(400);
    DataSource source =
        file(
            Stream.of(calls, entries.replace("CALLS", calls).replace("DEEP", deep))
                .map(each -> row.replace("%s", each).replace('\'', '"')));
    assertThat(DataReader.read(source, DataLimits.standard()).problems())
        .singleElement()
        .matches(found -> found.line() == 2)
        .asString()
        .contains("log.jsonl", cause);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
"""
{'input': [ASKED], 'prompt': null, 'usage': {'total': 3}, 'output': [{'type': 'message', 'role': 'assistant', 'content': 'So.'}]}
{'input': [ASKED], 'output': ANSWER}
{'thinking': {'type': 'disabled'}, 'messages': [ASKED, ANSWER]}
{'messages': [ASKED], 'response': {'choices': [{'message': ANSWER}]}}
{'request': {'input': 'Go'}, 'response': {'role': 'assistant', 'content': 'So.', 'usage': {'total': 3}, 'stop_reason': 'end_turn'}}
""")
  void whatALogHasBesideItsDialogueIsPassedOver(String row) throws IOException {
    DataSource source =
        file(
            Stream.of(
                row.replace("ASKED", "{'role': 'user', 'name': 'bo', 'content': 'Go'}")
                    .replace("ANSWER", "{'role': 'assistant', 'content': 'So.'}")
                    .replace('\'', '"')));
    assertThat(read(source))
        .containsExactly(List.of(Message.of(Role.USER, "Go"), Message.of(Role.ASSISTANT, "So.")));
    assertThat(DataReader.read(source, DataLimits.standard()).problems()).isEmpty();
  }

  @Test
  void aLoggedStreamIsNoAnswer() throws IOException {
    DataSource source =
        file(Stream.of(Json.of(map("request", map("input", "Go"), "response", "data: [DONE]"))));
    assertThat(DataReader.read(source, DataLimits.standard()).problems())
        .singleElement()
        .asString()
        .contains("not as a stream");
  }

  @Test
  void aResponseThatHasFailedOrWasCutOffIsNotLearned() throws IOException {
    String row = "{'request': {'messages': [{'role': 'user', 'content': 'Go'}]}, 'response': %s}";
    DataSource source =
        file(
            Stream.of(
                    "{'error': {'code': 429}}",
                    "null",
                    "'<html>', 'status': 502",
                    "{'role': 'assistant', 'content': 'So', 'stop_reason': 'max_tokens'}")
                .map(each -> row.replace("%s", each).replace('\'', '"')));
    assertThat(read(source)).containsOnly(List.of(Message.of(Role.USER, "Go")));
    assertThat(DataReader.read(source, DataLimits.standard()).problems())
        .singleElement()
        .asString()
        .contains("in 4 rows");
  }
}
