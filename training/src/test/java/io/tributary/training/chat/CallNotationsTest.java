package io.tributary.training.chat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.store.Json;
import io.tributary.training.chat.Message.Role;
import io.tributary.training.decode.TokenText;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Invented templates in each notation: what they write is read back, and decoding is bound. */
class CallNotationsTest {
  private static final String GEMMAS_VALUE =
      "{% macro v(x) %}{% if x is string %}<|\"|>{{ x }}<|\"|>{% elif x is mapping %}{{ '{' }}"
          + "{% for k, y in x | dictsort %}{{ k }}:{{ v(y) }}{{ ',' if not loop.last }}{% endfor %}{{ '}' }}"
          + "{% elif x is iterable %}[{% for y in x %}{{ v(y) }}{{ ',' if not loop.last }}{% endfor %}]"
          + "{% else %}{{ x | tojson }}{% endif %}{% endmacro %}";
  private static final String EACH = "{% for c in m.tool_calls %}{% set f = c.function %}";
  private static final String ARGUMENT = "{% for k, x in f.arguments | items %}";
  private static final String COMMA = "{{ ', ' if not loop.last }}{% endfor %}";

  /** By name, how a template writes the calls of the message m. */
  private static final Map<String, String> CALLS =
      Map.of(
          "json", EACH + "<tool_call>\n{{ f | tojson }}\n</tool_call>{% endfor %}",
          "json with ids",
              "[TOOL_CALLS]["
                  + EACH
                  + "{{ (f | tojson)[:-1] }}, \"id\": \"{{ c.id }}\"}"
                  + COMMA
                  + "]",
          "json after its name",
              EACH + "[TOOL_CALLS]{{ f.name }}[ARGS]{{ f.arguments | tojson }}{% endfor %}",
          "tags",
              EACH
                  + "<tool_call>\n<function={{ f.name }}>\n"
                  + ARGUMENT
                  + "<parameter={{ k }}>\n{{ x }}\n</parameter>\n{% endfor %}</function>\n</tool_call>{% endfor %}",
          "typed tags",
              "<calls>"
                  + EACH
                  + "<run name=\"{{ f.name }}\">"
                  + ARGUMENT
                  + "<a name=\"{{ k }}\" string=\"{{ x is string }}\">{{ x if x is string else x | tojson }}</a>"
                  + "{% endfor %}</run>{% endfor %}</calls>",
          "gemma",
              EACH + "<|tool_call>call:{{ f.name }}{{ v(f.arguments) }}<tool_call|>{% endfor %}",
          "python",
              "<|calls|>["
                  + EACH
                  + "{{ f.name }}("
                  + ARGUMENT
                  + "{{ k }}={{ ([x] | string)[1:-1] }}"
                  + COMMA
                  + ")"
                  + COMMA
                  + "]<|done|>",
          "python without escapes",
              "<|calls|>"
                  + EACH
                  + "{{ f.name }}("
                  + ARGUMENT
                  + "{{ k }}={{ \"'\" ~ x ~ \"'\" if x is string else x }}"
                  + COMMA
                  + ")"
                  + COMMA
                  + "<|done|>",
          "python without a mark",
              "["
                  + EACH
                  + "{{ f.name }}("
                  + ARGUMENT
                  + "{{ k }}={{ x | tojson }}"
                  + COMMA
                  + ")"
                  + COMMA
                  + "]");

  private static final List<Tool> TOOLS =
      Tool.listOf(
          ToolCall.parsed(
              """
              [{"name": "order", "parameters": {"type": "object", "required": ["boxes"], "properties": {
                 "boxes": {"type": "integer", "minimum": -99, "maximum": 99}, "code": {"type": "string", "maxLength": 40},
                 "kind": {"enum": ["a", "b c"]}, "price": {"type": ["number", "null"]}, "rush": {"type": "boolean"},
                 "to": {"type": "object", "properties": {"floors": {"type": "array", "maxItems": 2, "items": {"type": "integer"}},
                                                         "name": {"type": "string", "maxLength": 40}}}}}},
               {"name": "order_all"}]
              """));
  private static final List<String> PIECES =
      List.of(
          "17",
          "true",
          "None",
          " ",
          "\n",
          "é🙂",
          "\"",
          "it's",
          "\\n",
          "<b>",
          "{a: [1]}",
          "=",
          "x, y");
  private static final List<Message> ASKED =
      Message.withTools(List.of(Message.of(Role.USER, "Order it.")), TOOLS);

  static Stream<String> notations() {
    return CALLS.keySet().stream().sorted();
  }

  private static TemplateModel model(String calls) {
    return new TemplateModel(
        GEMMAS_VALUE
            + "{{ tools | tojson if tools }}{% for m in messages %}<|turn|>{{ m.role }}:{{ m.content }}{% if m.tool_calls %}"
            + calls
            + "{% endif %}<|end|>{% endfor %}{{ '<|turn|>assistant:' if add_generation_prompt }}");
  }

  private static ToolCall randomCall(SplittableRandom random) {
    if (random.nextInt(5) == 0) {
      return new ToolCall("order_all", "{}");
    }
    ObjectNode all = Json.MAPPER.createObjectNode().put("boxes", random.nextInt(-99, 100));
    all.put("code", text(random)).put("kind", random.nextBoolean() ? "a" : "b c");
    all.put("price", random.nextBoolean() ? null : (Double) (random.nextInt(1000) / 8.0));
    all.put("rush", random.nextBoolean());
    ObjectNode to = all.putObject("to");
    IntStream.range(0, random.nextInt(3)).forEach(to.putArray("floors")::add);
    to.put("name", text(random));
    all.remove(
        Stream.of("code", "kind", "price", "rush", "to")
            .filter(_ -> random.nextBoolean())
            .toList());
    return new ToolCall("order", ToolCall.written(all, ""));
  }

  private static String text(SplittableRandom random) {
    return String.join(
        "", random.ints(random.nextInt(4), 0, PIECES.size()).mapToObj(PIECES::get).toList());
  }

  @ParameterizedTest
  @MethodSource("notations")
  void aLearnedCallComesBackWithTheTypesOfItsSchema(String notation) {
    SplittableRandom random = new SplittableRandom(1);
    try (TemplateModel model = model(CALLS.get(notation))) {
      for (int trial = 0; trial < 40; trial++) {
        List<ToolCall> calls =
            Stream.generate(() -> randomCall(random)).limit(random.nextInt(1, 4)).toList();
        String words = random.nextBoolean() || notation.endsWith("mark") ? "" : "One moment.";
        Message answer = new Message(Role.ASSISTANT, words, true, calls, List.of());
        Reply reply = model.replay(List.of(ASKED.getFirst(), answer)).getFirst();
        assertThat(reply.calls()).isEqualTo(calls);
        assertThat(reply.text()).isEqualTo(words);
      }
      Message words = Message.of(Role.ASSISTANT, "[1] order(s)");
      assertThat(model.replay(List.of(ASKED.getFirst(), words)))
          .containsExactly(Reply.of(words.content()));
    }
  }

  @ParameterizedTest
  @MethodSource("notations")
  void whateverAModelChoosesIsACallThatFitsItsTool(String notation) {
    SplittableRandom random = new SplittableRandom(2);
    AnswerRules rules = AnswerRules.of(Optional.empty()).requiringCall().withSingleCall();
    try (TemplateModel model = model(CALLS.get(notation))) {
      ChatPrompt chat = model.prompt(ASKED, false, rules);
      for (int trial = 0; trial < 12; trial++) {
        Reply reply = chat.reply(randomAnswer(model, chat, random), true);
        assertThat(reply.text()).isEmpty();
        assertThat(reply.calls()).singleElement().matches(call -> call.misfit(TOOLS).isEmpty());
      }
    }
  }

  /** Fails where no token is allowed, since decoding would then cut the answer off. */
  private static String randomAnswer(
      TemplateModel model, ChatPrompt chat, SplittableRandom random) {
    TokenText.Reader reader = chat.read(chat.prompt(""));
    StringBuilder bytes = new StringBuilder();
    while (true) {
      assertThat(bytes.length()).as("the length of %s", bytes).isLessThan(3_000);
      float[] logits = new float[model.file.vocabularySize()];
      reader.forbid(logits);
      int[] allowed =
          IntStream.range(0, logits.length).filter(token -> logits[token] == 0).toArray();
      assertThat(allowed).as("the tokens after %s", bytes).isNotEmpty();
      int token = allowed[random.nextInt(allowed.length)];
      if (allowed.length > 1
          && Character.isDigit(token)
          && bytes.toString().matches("(?s).*[eE][-+]?\\d")) {
        continue; // a number beyond a double's range is cut off by design
      }
      if (chat.endsText(token)) {
        return new String(
            bytes.toString().getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
      }
      bytes.append(new String(reader.next(token), StandardCharsets.ISO_8859_1));
    }
  }

  @Test
  void valuesThatMayHaveAnyTypeDoNotMultiplyTheWork() {
    ObjectNode arguments = Json.MAPPER.createObjectNode();
    IntStream.range(0, 80).forEach(i -> arguments.put("k" + i, i));
    JsonNode open =
        ToolCall.parsed(
            "[{\"name\": \"f\", \"parameters\": {\"type\": \"object\", \"additionalProperties\": true}}]");
    List<ToolCall> calls = List.of(new ToolCall("f", ToolCall.written(arguments, "")));
    try (TemplateModel model = model(CALLS.get("tags"))) {
      List<Message> messages =
          List.of(
              Message.of(Role.USER, "?"), new Message(Role.ASSISTANT, "", true, calls, List.of()));
      assertThat(model.replay(Message.withTools(messages, Tool.listOf(open))).getFirst().calls())
          .isEqualTo(calls);
    }
  }

  @Test
  void anotherNotationIsRefusedAndShown() {
    try (TemplateModel model =
        model(
            EACH + "run {{ f.name }}" + ARGUMENT + " --{{ k }} {{ x }}{% endfor %}{% endfor %}")) {
      assertThatThrownBy(() -> model.encoder.prompt(ASKED, false))
          .hasMessageContaining(
              "it writes a call as run NAME --KEY 1 --KEY 1<|end|>, which is none of the notations")
          .hasMessageContaining("model.chat-format");
      assertThat(model.encoder.prompt(List.of(Message.of(Role.USER, "Hello")), false)).isNotEmpty();
    }
  }
}
