package io.tributary.training.chat;

import static io.tributary.training.chat.FormatTemplate.quoted;

import io.tributary.training.chat.Message.Role;
import java.util.List;
import java.util.Map;

/**
 * A model's own chat template, with the lines of Jinja that we put around it. We run that very text
 * and export it, so other programs give the model the same prompts.
 */
final class OwnTemplate {
  private static final String CALLS_AS_TEXT =
"""
{%- set common = namespace(messages=[], text="") %}
{%- for message in messages %}
{%- if message.tool_calls %}
{%- set common.text = message.content or "" %}
{%- for call in message.tool_calls %}
{%- set function = call.function if call.function is defined else call %}
{%- set arguments = function.arguments if function.arguments is string else function.arguments | tojson %}
{%- set common.text = common.text + ("\\n" if common.text else "") + '<tool_call>\\n{"name": "' + function.name + '", "arguments": ' + arguments + "}\\n</tool_call>" %}
{%- endfor %}
{%- set common.messages = common.messages + [{"role": "assistant", "content": common.text}] %}
{%- set common.text = "" %}
RESULTS{%- else %}
{%- set common.messages = common.messages + [message] %}
{%- endif %}
{%- endfor %}
{%- set messages = common.messages %}
""";

  private static final String RESULTS_AS_TEXT =
"""
{%- elif message.role == "tool" %}
{%- set common.text = common.text + ("\\n" if common.text else "") + "<tool_response>\\n" + message.content + "\\n</tool_response>" %}
{%- if loop.last or messages[loop.index0 + 1].role != "tool" %}
{%- set common.messages = common.messages + [{"role": "user", "content": common.text}] %}
{%- set common.text = "" %}
{%- endif %}
""";

  private static final String TOOLS_AS_TEXT =
"""
{%- if tools %}
{%- set common.text = HEADING %}
{%- for tool in tools %}
{%- set common.text = common.text + "\\n" + tool | tojson(separators=[",", ":"]) %}
{%- endfor %}
{%- if messages[0].role == "system" %}
{%- set messages = [{"role": "system", "content": messages[0].content + "\\n\\n" + common.text}] + messages[1:] %}
{%- else %}
{%- set messages = WITHOUT_SYSTEM %}
{%- endif %}
{%- endif %}
""";

  private static final List<Message> QUESTION = List.of(Probes.QUESTION);

  private final String source;
  private final Map<String, String> tokens;

  /** Takes the names of tokens, such as {@code eos_token}, as the template's variables. */
  OwnTemplate(String source, Map<String, String> tokens) {
    this.source = source;
    this.tokens = tokens;
  }

  /** Has a fixed date, and lets the model think only if the variable {@code think} says so. */
  String fixed() {
    String fixed =
        (source.contains("enable_thinking")
                ? "{% set enable_thinking = think is defined and think %}\n"
                : "")
            + FixedDate.in(source);
    ChatTemplate template = new ChatTemplate(fixed, tokens);
    String prompt = template.prompt(QUESTION, false);
    String beforeText = template.beforeText(List.of());
    String lead = beforeText.startsWith(prompt) ? beforeText.substring(prompt.length()) : "";
    String asked = template.text(QUESTION);
    // Some prompts always open a thought, and some leave the model a choice of channels.
    if (!(Thought.isOpenedBy(prompt) || (!lead.isBlank() && !lead.contains(Thought.THINK)))
        || !beforeText.startsWith(asked)) {
      return fixed;
    }
    return """
    {%% set at_once = add_generation_prompt and not (think is defined and think) %%}
    {%% set add_generation_prompt = add_generation_prompt and not at_once %%}
    %s{{ %s if at_once else "" }}\
    """
        .formatted(
            fixed.replaceFirst("\r?\n\\z", ""), quoted(beforeText.substring(asked.length())));
  }

  /** Returns the lines that write in the common format what the template leaves out of tools. */
  String forTools() {
    ChatTemplate template = new ChatTemplate(source, tokens);
    String offer =
        Probes.unlessRefused(() -> template.prompt(Probes.withTools(Probes.QUESTION), false))
            .orElse("");
    if (!offer.contains(Probes.NAME)) {
      return CALLS_AS_TEXT.replace("RESULTS", RESULTS_AS_TEXT)
          + TOOLS_AS_TEXT
              .replace("HEADING", quoted(ToolFormats.HEADING.strip()))
              .replace("WITHOUT_SYSTEM", withoutSystem(template));
    }
    // SmolLM3's template asks for calls in the common form, and leaves writing them to its user.
    Message call = Probes.calling(new ToolCall(Probes.NAME, "{\"" + Probes.KEY + "\": 7101}"));
    boolean dropsCalls =
        Probes.unlessRefused(() -> template.text(Probes.withTools(Probes.QUESTION, call)))
            .filter(text -> !text.contains("7101"))
            .isPresent();
    return dropsCalls && offer.contains(ToolFormats.COMMON_CALLS.before())
        ? CALLS_AS_TEXT.replace("RESULTS", "")
        : "";
  }

  /** The tools follow the default system message, or else begin the first message. */
  private static String withoutSystem(ChatTemplate template) {
    List<Message> withSystem = List.of(Probes.SYSTEM, Probes.QUESTION);
    List<String> around =
        Probes.unlessRefused(
                () -> Probes.gaps(template.prompt(withSystem, false), Probes.SYSTEM.content()))
            .orElse(null);
    if (around == null) {
      return "[{\"role\": messages[0].role, \"content\": common.text + \"\\n\\n\" + messages[0].content}] + messages[1:]";
    }
    String prompt = template.prompt(QUESTION, false);
    int from = around.getFirst().length();
    int to = prompt.length() - around.getLast().length();
    boolean hasDefault =
        from < to && prompt.startsWith(around.getFirst()) && prompt.endsWith(around.getLast());
    return "[{\"role\": \"%s\", \"content\": %s + common.text}] + messages"
        .formatted(Role.SYSTEM, quoted(hasDefault ? prompt.substring(from, to) + "\n\n" : ""));
  }

  /** Returns what we run. */
  ChatTemplate whole() {
    return new ChatTemplate(forTools() + fixed(), tokens);
  }
}
