package io.tributary.training.chat;

import io.tributary.training.chat.Message.Role;
import io.tributary.training.jinja.Template;
import io.tributary.training.jinja.TemplateException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * Runs a chat template as transformers does. It sees one conversation and the names of some tokens,
 * and nothing else. Whatever it cannot write is a {@link TemplateException}.
 */
final class ChatTemplate {
  /** Finds the id of a call. Mistral's templates demand nine letters and digits. */
  static final Pattern ID = Pattern.compile("call\\d{5}");

  /** A text may have so many characters, and so many for each of its conversation's. */
  private static final int OWN_CHARACTERS = 1 << 16;

  private static final int GROWTH = 4;

  private final Template template;
  private final Map<String, Object> variables = new HashMap<>();
  private final Function<List<Message>, Optional<String>> objection;
  private final boolean mentionsThought;

  /** Whether it takes a thought as {@code reasoning_content}, as many take it in no other way. */
  private boolean splitsThought;

  ChatTemplate(String source, Map<String, String> tokens) {
    this(source, tokens, _ -> Optional.empty());
  }

  /** The same with a rule that says why a conversation is refused. */
  ChatTemplate(
      String source,
      Map<String, String> tokens,
      Function<List<Message>, Optional<String>> objection) {
    this.template = new Template(source);
    this.objection = objection;
    this.mentionsThought = source.contains(Thought.THINK) || source.contains(Thought.THINK_END);
    variables.putAll(tokens);
    variables.put("documents", Template.NONE);
    variables.put("strftime_now", Template.function(FixedDate::written));
    if (mentionsThought) {
      splitsThought = true;
      Message thought = Message.of(Role.ASSISTANT, new Thought("ProbeThought", "So.").content());
      splitsThought =
          Probes.unlessRefused(() -> given(List.of(Probes.QUESTION, thought)).text(2, true))
              .filter(text -> text.contains("ProbeThought"))
              .isPresent();
    }
  }

  /** Whether the model can write a think block before its answer. */
  boolean reasons() {
    return mentionsThought
        && !given(List.of(Probes.QUESTION)).prompt(1, true).strip().endsWith(Thought.THINK_END);
  }

  String text(List<Message> messages) {
    return given(messages).text(messages.size(), false);
  }

  String prompt(List<Message> messages, boolean thinks) {
    return given(messages).prompt(messages.size(), thinks);
  }

  Given given(List<Message> messages) {
    return new Given(messages, UnaryOperator.identity(), UnaryOperator.identity());
  }

  Given given(List<Message> messages, TokenGuard guard) {
    return new Given(messages, guard::text, guard::data);
  }

  /** A conversation as the template's variables, made once for all its beginnings. */
  final class Given {
    private final List<Map<String, Object>> messages = new ArrayList<>();
    private final List<Object> tools = new ArrayList<>();
    private final long characters;

    private Given(List<Message> all, UnaryOperator<String> text, UnaryOperator<String> data) {
      objection
          .apply(all)
          .ifPresent(why -> {
            throw new TemplateException(why);
          });
      characters = all.stream().mapToLong(Message::characters).sum();
      Message.toolsOf(all)
          .forEach(tool -> tools.add(Template.value(ToolCall.parsed(tool.definition()), data)));
      Deque<Map<String, Object>> awaited = new ArrayDeque<>();
      int calls = 0;
      for (Message message : all) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("role", message.role().toString());
        fields.put("content", (message.role() == Role.TOOL ? data : text).apply(message.content()));
        if (message.role() == Role.TOOL) {
          fields.putAll(awaited.isEmpty() ? Map.of() : awaited.remove());
        } else {
          awaited.clear();
        }
        if (splitsThought
            && message.role() == Role.ASSISTANT
            && message.content().contains(Thought.THINK_END)) {
          Thought thought = Thought.in(message.content());
          fields.put("content", text.apply(thought.answer()));
          fields.put("reasoning_content", text.apply(thought.reasoning()));
        }
        List<Object> written = new ArrayList<>();
        for (ToolCall call : message.calls()) {
          String id = "call" + Integer.toString(100_000 + ++calls % 100_000).substring(1);
          Map<String, Object> function = new LinkedHashMap<>();
          function.put("name", data.apply(call.name()));
          function.put("arguments", Template.value(ToolCall.parsed(call.arguments()), data));
          written.add(ordered("id", id, "type", "function", "function", function));
          awaited.add(ordered("tool_call_id", id, "name", data.apply(call.name())));
          fields.put("tool_calls", written);
        }
        messages.add(fields);
      }
    }

    /** Writes the first messages as a finished conversation. */
    String text(int count, boolean thinks) {
      return render(count, false, thinks);
    }

    /** Writes them for the model to answer. */
    String prompt(int count, boolean thinks) {
      String prompt = render(count, true, thinks);
      // A space before an answer is part of its first token, so the model must write it.
      return prompt.endsWith(" ") ? prompt.substring(0, prompt.length() - 1) : prompt;
    }

    private String render(int count, boolean prompts, boolean thinks) {
      Map<String, Object> all = new HashMap<>(variables);
      all.put("messages", messages.subList(0, count));
      all.put("tools", tools.isEmpty() ? Template.NONE : tools);
      all.put("add_generation_prompt", prompts);
      all.put("think", thinks);
      String text = template.render(all, characters);
      if (text.length() > OWN_CHARACTERS + GROWTH * characters) {
        throw new TemplateException("it writes too long a text");
      }
      return text;
    }
  }

  /** A template may write a whole dictionary, so its keys must have one order in every process. */
  private static Map<String, Object> ordered(Object... keysAndValues) {
    Map<String, Object> fields = new LinkedHashMap<>();
    for (int i = 0; i < keysAndValues.length; i += 2) {
      fields.put((String) keysAndValues[i], keysAndValues[i + 1]);
    }
    return fields;
  }

  /** Returns all that is written before the text of a first answer without a thought. */
  String beforeText(List<Tool> tools) {
    List<Message> probe = Message.withTools(List.of(Probes.QUESTION, Probes.ANSWER), tools);
    return Probes.gaps(text(probe), Probes.ANSWER.content()).getFirst();
  }

  /** Writes an answer alone, with all that follows it, but without a think block. */
  String bare(Message answer, List<Tool> tools, Function<List<Message>, Given> given) {
    Given both = given.apply(Message.withTools(List.of(Probes.QUESTION, answer), tools));
    String text = both.text(2, false);
    String before = both.prompt(1, false);
    if (!text.startsWith(before)) { // its prompt has an empty thought, which its answers lack
      Given usual = given.apply(Message.withTools(List.of(Probes.QUESTION, Probes.ANSWER), tools));
      before = Probes.gaps(usual.text(2, false), Probes.ANSWER.content()).getFirst();
    }
    if (!text.startsWith(before)) {
      throw new TemplateException("it writes an answer that does not follow its prompt");
    }
    return text.substring(before.length()).replaceFirst("^\\s*<think>\\s*</think>\n*", "");
  }
}
