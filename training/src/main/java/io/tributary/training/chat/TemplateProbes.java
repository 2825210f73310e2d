package io.tributary.training.chat;

import io.tributary.common.store.Json;
import io.tributary.training.chat.Message.Role;
import io.tributary.training.jinja.Template;
import io.tributary.training.jinja.TemplateException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Runs a chat template on made-up conversations, with the variables that transformers gives it. */
final class TemplateProbes {
  /** Today, for every template: a job must not change overnight. It is Llama 3's own default. */
  static final String DATE = "26 Jul 2024";

  /** Finds the content of a made-up message. */
  static final Pattern CONTENT = Pattern.compile("(?i)Probe(system|user|assistant)\\d+x");

  private static final Map<String, String> DATE_FIELDS =
      Map.of(
          "%d",
          "26", "%-d", "26", "%b", "Jul", "%B", "July", "%m", "07", "%Y", "2024", "%A", "Friday");

  private final Template template;
  private final Map<String, Object> variables = new HashMap<>();
  private final Map<String, Set<String>> sought = new HashMap<>();

  TemplateProbes(String template, Map<String, String> tokens) {
    this.template = new Template(template);
    variables.putAll(tokens);
    variables.put("tools", Template.NONE);
    variables.put("documents", Template.NONE);
    variables.put("strftime_now", Template.function(TemplateProbes::date));
  }

  /** Sets a variable for all further conversations. */
  TemplateProbes with(String variable, boolean value) {
    variables.put(variable, value);
    return this;
  }

  /** Writes our date into a template, wherever it asks for today's in a pattern that we know. */
  static String withFixedDate(String template) {
    String fields = String.join("|", DATE_FIELDS.keySet());
    return Pattern.compile("strftime_now\\((['\"])((?:" + fields + "|[ ,./-]){1,32})\\1\\)")
        .matcher(template)
        .replaceAll(call -> "'" + date(call.group(2)) + "'");
  }

  private static String date(String pattern) {
    String date = pattern;
    for (Map.Entry<String, String> field : DATE_FIELDS.entrySet()) {
      date = date.replace(field.getKey(), field.getValue());
    }
    if (date.contains("%")) {
      throw new TemplateException("it writes the time as " + pattern);
    }
    return date;
  }

  /** Messages by the initials of their roles, each with a content of its own. */
  static List<Message> conversation(String roles, BiFunction<Role, String, String> content) {
    return IntStream.range(0, roles.length())
        .mapToObj(i -> {
          Role role =
              switch (roles.charAt(i)) {
                case 's' -> Role.SYSTEM;
                case 'u' -> Role.USER;
                default -> Role.ASSISTANT;
              };
          return Message.of(role, content.apply(role, "Probe" + role + i + "x"));
        })
        .toList();
  }

  /** A finished conversation. */
  String text(List<Message> messages) {
    return render(messages, Map.of("add_generation_prompt", false));
  }

  /** One that is to be answered, by a reasoning model without thinking. */
  String prompt(List<Message> messages, boolean reasoning) {
    return render(
        messages,
        reasoning
            ? Map.of("add_generation_prompt", true, "enable_thinking", false)
            : Map.of("add_generation_prompt", true));
  }

  private String render(List<Message> messages, Map<String, Boolean> options) {
    Map<String, Object> all = new HashMap<>(variables);
    all.putAll(options);
    all.put("messages", messages.stream().map(TemplateProbes::fields).toList());
    if (!Message.toolsOf(messages).isEmpty()) {
      all.put(
          "tools",
          Message.toolsOf(messages).stream().map(tool -> value(tool.definition())).toList());
    }
    return template.render(
        all,
        (text, part) -> {
          if (!part.isEmpty() && !CONTENT.matcher(part).find()) {
            CONTENT
                .matcher(text)
                .results()
                .forEach(found ->
                    sought
                        .computeIfAbsent(
                            found.group(1).toLowerCase(Locale.ROOT), any -> new TreeSet<>())
                        .add(part));
          }
        });
  }

  private static Map<String, Object> fields(Message message) {
    Map<String, Object> fields =
        new HashMap<>(Map.of("role", message.role().toString(), "content", message.content()));
    if (!message.calls().isEmpty()) {
      fields.put(
          "tool_calls",
          message.calls().stream()
              .map(call -> Map.of("name", call.name(), "arguments", value(call.arguments())))
              .map(function -> Map.of("type", "function", "function", function))
              .toList());
    }
    return fields;
  }

  private static Object value(String json) {
    return Json.MAPPER.convertValue(ToolCall.parsed(json), Object.class);
  }

  /** What the template writes before, between and after the messages. */
  List<String> gaps(String roles) {
    List<String> gaps =
        List.of(CONTENT.split(text(conversation(roles, (role, content) -> content)), -1));
    if (gaps.size() != roles.length() + 1) {
      throw new TemplateException("it does not write each message once");
    }
    return gaps;
  }

  /** What it has looked for in the messages of a role so far. */
  Set<String> sought(Role role) {
    return sought.getOrDefault(role.toString(), Set.of());
  }
}
