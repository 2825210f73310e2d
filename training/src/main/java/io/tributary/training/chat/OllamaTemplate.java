package io.tributary.training.chat;

import static io.tributary.training.chat.FormatTemplate.quoted;
import static io.tributary.training.chat.Probes.ANSWER;
import static io.tributary.training.chat.Probes.CALL;
import static io.tributary.training.chat.Probes.QUESTION;
import static io.tributary.training.chat.Probes.RESULT;
import static io.tributary.training.chat.Probes.SYSTEM;
import static io.tributary.training.chat.Probes.unlessRefused;

import io.tributary.training.chat.Message.Role;
import io.tributary.training.jinja.Template;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Translates a chat template for Ollama, which runs Go's templates and no Jinja. Between two
 * messages it writes what the template writes between made-up ones of their kinds.
 */
final class OllamaTemplate {
  private static final String END = "end";

  /** A conversation that ends with a kind of message. */
  private record After(String kind, List<Message> messages) {}

  private static final List<After> KINDS =
      List.of(
          new After("start", List.of()),
          new After("first-system", List.of(SYSTEM)),
          new After("system", List.of(QUESTION, ANSWER, SYSTEM)),
          new After("user", List.of(QUESTION)),
          new After("assistant", List.of(QUESTION, ANSWER)),
          new After("calls", List.of(QUESTION, Probes.calling(CALL))),
          new After("tool", List.of(QUESTION, Probes.calling(CALL), RESULT)));

  private final ChatTemplate template;
  private final boolean thinks;
  private final String added;

  /** Empty if Ollama could not spell the tools, or parse the calls. */
  private Optional<CallNotation> notation;

  /** Leaves out {@code added}, the begin token that Ollama's tokenizer puts first. */
  OllamaTemplate(ChatSyntax syntax, boolean thinks, String added) {
    this.template = syntax.template();
    this.thinks = thinks;
    this.added = added;
    this.notation =
        syntax
            .notation()
            .filter(calls -> calls.kind() == CallNotation.Kind.JSON)
            .filter(calls -> !calls.markup().contains(CallNotation.ID));
    if (gap(KINDS.getFirst(), "user", true).flatMap(OllamaTemplate::listingTools).isEmpty()) {
      notation = Optional.empty();
    }
  }

  String text() {
    return "{{- $last := \"start\" }}\n{{- range $index, $message := .Messages }}\n"
        + Stream.of(Role.values())
            .map(role -> when("eq .Role \"" + role + "\"", gapsBefore(role.toString())))
            .reduce("", String::concat)
        + "{{- .Content }}\n{{- $last = .Role }}\n"
        + when("and (eq $index 0) (eq .Role \"system\")", "{{- $last = \"first-system\" }}\n")
        + notation.map(this::calls).orElse("")
        + "{{- end }}\n"
        + gapsBefore(END).strip();
  }

  private String gapsBefore(String next) {
    StringBuilder out = new StringBuilder();
    for (After last : KINDS.subList(next.equals(END) ? 1 : 0, KINDS.size())) {
      // A template cannot refuse, so a message without a place stands where the user's would.
      String usual =
          gap(last, next, false)
              .or(() -> gap(last, "user", false))
              .map(OllamaTemplate::printed)
              .orElse(printed("\n\n"));
      Optional<String> withTools =
          notation
              .flatMap(_ -> gap(last, next, true))
              .map(gap -> listingTools(gap).orElse(printed(gap)))
              .filter(own -> !own.equals(usual));
      boolean isOfTools = Message.useTools(last.messages) || next.equals("tool");
      out.append(
          when(
              "eq $last \"" + last.kind + "\"",
              isOfTools
                  ? withTools.orElse(notation.isPresent() ? usual : "")
                  : withTools
                      .map(own -> when("$.Tools", own + "{{- else }}\n" + usual))
                      .orElse(usual)));
    }
    return out.toString();
  }

  /** Returns what stands after a conversation and before a further message, or the answer. */
  private Optional<String> gap(After last, String next, boolean withTools) {
    List<Message> messages = new ArrayList<>(last.messages);
    Stream.of(Role.values())
        .filter(role -> role.toString().equals(next))
        .forEach(role -> messages.add(Message.of(role, "ProbeNext")));
    if (!next.equals(END) && !messages.getLast().role().asks()) {
      messages.add(Probes.FOLLOW_UP);
    }
    Message before = last.messages.isEmpty() ? Message.of(Role.USER, "") : last.messages.getLast();
    String from = before.calls().isEmpty() ? before.content() : emptyCall();
    return unlessRefused(() -> {
      String prompt = prompt(messages, withTools);
      String gap =
          (next.equals(END) ? Probes.gaps(prompt, from) : Probes.gaps(prompt, from, "ProbeNext"))
              .get(1);
      return from.isEmpty() && gap.startsWith(added) ? gap.substring(added.length()) : gap;
    });
  }

  private String prompt(List<Message> messages, boolean withTools) {
    return template.prompt(
        Message.withTools(messages, withTools ? Probes.TOOLS : List.of()), thinks);
  }

  private String emptyCall() {
    return CALL.name() + notation.map(CallNotation::first).orElse("") + CALL.arguments();
  }

  /** Ollama spells a tool only as compact JSON, whichever way the template does. */
  private static Optional<String> listingTools(String gap) {
    return Stream.of("tojson", "tojson(separators=[',', ':'])", "tojson(indent=4)", "string")
        .map(filter -> new Template("{{ tool | " + filter + " }}"))
        .map(spelling ->
            Probes.TOOLS.stream()
                .map(tool -> Template.value(ToolCall.parsed(tool.definition()), text -> text))
                .map(tool -> spelling.render(Map.of("tool", tool), 0))
                .toArray(String[]::new))
        .flatMap(tools -> unlessRefused(() -> Probes.gaps(gap, tools)).stream())
        .map(parts ->
            printed(parts.get(0))
                + "{{- range $i, $tool := $.Tools }}\n"
                + when("$i", printed(parts.get(1)))
                + "{{- json $tool }}\n{{- end }}\n"
                + printed(parts.get(2)))
        .findFirst();
  }

  /** Ollama finds the mark of a call as the first plain text below {@code if .ToolCalls}. */
  private String calls(CallNotation calls) {
    String mark = calls.mark().matches("[\\w<>|\\[\\]]*") ? calls.mark() : "";
    Message spoken = new Message(Role.ASSISTANT, ANSWER.content(), true, List.of(CALL), List.of());
    return "{{- $calls := .ToolCalls }}\n"
        + when("and .Content $calls", between(spoken, ANSWER.content(), calls.head()))
        + "{{- if .ToolCalls }}"
        + mark
        + printed(calls.head().substring(mark.length()))
        + "{{- range $i, $call := .ToolCalls }}\n"
        + when(
            "$i", between(Probes.calling(CALL, Probes.OTHER_CALL), emptyCall(), Probes.OTHER_NAME))
        + "{{- $call.Function.Name }}\n"
        + printed(calls.first() + "{")
        + "{{- $later := false }}\n{{- range $key, $value := $call.Function.Arguments }}\n"
        + when("$later", printed(", "))
        + "{{- json $key }}\n"
        + printed(": ")
        + "{{- json $value }}\n{{- $later = true }}\n{{- end }}\n"
        + printed("}")
        + "{{- end }}\n{{- $last = \"calls\" }}\n{{- end }}\n";
  }

  private String between(Message answer, String one, String other) {
    return unlessRefused(
            () -> Probes.gaps(prompt(List.of(QUESTION, answer, RESULT), true), one, other).get(1))
        .map(OllamaTemplate::printed)
        .orElse("");
  }

  private static String when(String condition, String body) {
    return body.isEmpty() ? "" : "{{- if " + condition + " }}\n" + body + "{{- end }}\n";
  }

  /** As a literal on one line, so that no text of a model can end the template or act in it. */
  private static String printed(String text) {
    return text.isEmpty() ? "" : "{{- " + quoted(text) + " }}\n";
  }
}
