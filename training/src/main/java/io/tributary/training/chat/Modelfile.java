package io.tributary.training.chat;

import com.fasterxml.jackson.databind.node.TextNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.model.ChatFormat;
import io.tributary.common.model.ChatFormat.Tools;
import io.tributary.common.model.ChatFormat.Turn;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.store.NewTarget;
import io.tributary.training.chat.Message.Role;
import io.tributary.training.pretrained.ChatFiles;
import io.tributary.training.tokens.ByteVocabulary;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * The file by which Ollama imports a GGUF file. Ollama runs no Jinja, so it has the chat format as
 * a Go template.
 */
public final class Modelfile {
  private static final String NAME = "Modelfile";

  /** Whether a message is the last one, and does not begin with a think block. */
  private static final String LAST_WITHOUT_THOUGHT =
      "and (eq (len (slice $.Messages $index)) 1) (ne (printf \"%%.%ds\" .Content) \"%s\")"
          .formatted(ChatText.THINK.length(), ChatText.THINK);

  private Modelfile() {}

  /** Writes it beside a GGUF file, under a name that overwrites nothing, and returns that. */
  public static Path write(TextModelConfig model, boolean thinks, Path tokenizer, Path gguf)
      throws IOException {
    String name = String.valueOf(gguf.getFileName());
    String from = name.matches("[\\w.-]+") ? "./" + name : "\"./" + name + "\"";
    byte[] text =
        ("FROM " + from + "\n" + settings(model, thinks, tokenizer))
            .getBytes(StandardCharsets.UTF_8);
    Path file = gguf.resolveSibling(NAME);
    for (int taken = 1; Files.exists(file, LinkOption.NOFOLLOW_LINKS); taken++) {
      if (Files.isRegularFile(file)
          && Files.size(file) == text.length
          && Arrays.equals(Files.readAllBytes(file), text)) {
        return file;
      }
      file = gguf.resolveSibling(name + (taken == 1 ? "." : "." + taken + ".") + NAME);
    }
    NewTarget.file(file, out -> out.write(text));
    return file;
  }

  private static String settings(TextModelConfig model, boolean thinks, Path tokenizer) {
    // Ollama's own penalty would make even greedy answers differ from ours.
    String sampling = "PARAMETER repeat_penalty 1\n";
    if (ChatEncoder.readsBytes(model) && model.vocabularySize() == ByteVocabulary.SIZE) {
      return "TEMPLATE \"\"\"{{ .Prompt }}\"\"\"\n" + sampling;
    }
    ChatFiles files = ChatFiles.of(model, tokenizer);
    Optional<ChatFormat> known = new ChatExport(model, files).format();
    if (known.isEmpty() && files.template().isPresent()) {
      return "# The model's chat template could not be translated, so Ollama chooses one.\n"
          + sampling;
    }
    ChatFormat plain = ChatFormats.plain(files);
    ChatFormat format = known.orElse(plain);
    return "TEMPLATE \"\"\""
        + template(format, thinks, plain.begin())
        + "\"\"\"\n"
        + sampling
        + ChatFormats.endOfTurn(format, files.tokenizer().added())
            .map(Map.Entry::getValue)
            .filter(token ->
                !token.contains("\"")
                    && OneLine.of(token).equals(token)) // the GGUF file names the others too
            .map(token -> "PARAMETER stop \"" + token + "\"\n")
            .orElse("");
  }

  /** Leaves out {@code added}, the begin token that Ollama's tokenizer puts first. */
  static String template(ChatFormat stated, boolean thinks, String added) {
    ChatFormat format = ChatText.inMode(stated, thinks);
    StringBuilder out = new StringBuilder("{{- $afterSystem := false }}\n");
    out.append(
        printed(format.begin().substring(format.begin().startsWith(added) ? added.length() : 0)));
    Tools tools = format.tools();
    out.append(tools == null ? "" : "{{- $afterResult := false }}\n{{- $opened := false }}\n");
    out.append("{{- range $index, $message := .Messages }}\n");
    String withoutTools = tools == null ? "" : " (not $.Tools)";
    if (tools != null) {
      out.append(when("and (eq $index 0) $.Tools", tools(format)))
          .append(when("and $afterResult (ne .Role \"tool\")", printed(tools.results().after())))
          .append(when("eq .Role \"tool\"", result(tools)))
          .append("{{- $afterResult = eq .Role \"tool\" }}\n");
    }
    if (format.defaultSystem() != null) {
      // Ollama's .System would also hold the system messages that come later.
      out.append(
          when(
              "and (eq $index 0) (ne .Role \"system\")" + withoutTools,
              printed(format.system().before() + format.defaultSystem() + format.system().after())
                  + "{{- $afterSystem = true }}\n"));
    }
    for (Role role : Role.SPEAKERS) {
      // A template cannot refuse, so a system message without a place becomes the user's.
      Turn turn = Objects.requireNonNullElse(ChatText.turn(format, role), format.user());
      String before =
          role == Role.USER && format.systemInUser()
              ? when("not $afterSystem", printed(turn.before()))
              : printed(turn.before());
      if (role == Role.USER && tools != null) {
        before = when("not $opened", before) + "{{- $opened = false }}\n";
      }
      if (role == Role.ASSISTANT && format.reasoning()) {
        before += when(LAST_WITHOUT_THOUGHT, printed(ChatText.NO_REASONING));
      }
      String written =
          before
              + "{{- .Content }}\n"
              + (role == Role.ASSISTANT && tools != null ? calls(tools) : "")
              + printed(turn.after());
      out.append(
          when(
              "eq .Role \"" + role + "\"",
              role == Role.SYSTEM && tools != null
                  ? when("or $index" + withoutTools, written)
                  : written));
    }
    return out.append("{{- $afterSystem = eq .Role \"system\" }}\n{{- end }}\n")
        .append(tools == null ? "" : when("$afterResult", printed(tools.results().after())))
        .append(printed(ChatText.beforeAnswer(stated, thinks)))
        .toString()
        .strip();
  }

  /** Ollama spells a tool only as compact JSON. */
  private static String tools(ChatFormat format) {
    Tools tools = format.tools();
    String withoutSystem = printed(ToolFormats.withoutSystem(format));
    return (format.system() == null
            ? withoutSystem
            : when(
                    "eq .Role \"system\"",
                    printed(ToolFormats.beforeSystem(format))
                        + "{{- .Content }}\n"
                        + printed(tools.list().before()))
                + when("ne .Role \"system\"", withoutSystem))
        + "{{- range $i, $tool := $.Tools }}\n"
        + when("$i", printed(tools.list().between()))
        + "{{- json $tool }}\n{{- end }}\n"
        + printed(tools.list().after())
        + "{{- $opened = "
        + tools.inUser()
        + " }}\n";
  }

  private static String result(Tools tools) {
    return when("$afterResult", printed(tools.results().between()))
        + when("not $afterResult", printed(tools.results().before()))
        + (tools.quotesResults() ? "{{- json .Content }}\n" : "{{- .Content }}\n");
  }

  /** Ollama finds the mark of a call as the first plain text below {@code if .ToolCalls}. */
  private static String calls(Tools tools) {
    String before = tools.calls().before();
    String mark = before.stripTrailing().matches("[\\w<>|\\[\\]]*") ? before.stripTrailing() : "";
    return "{{- $calls := .ToolCalls }}\n"
        + when("and .Content $calls", printed(Objects.requireNonNullElse(tools.afterText(), "")))
        + "{{- if .ToolCalls }}"
        + mark
        + printed(before.substring(mark.length()))
        + "{{- range $i, $call := .ToolCalls }}\n"
        + when("$i", printed(Objects.requireNonNullElse(tools.calls().between(), "")))
        + printed("{\"name\": \"")
        + "{{- $call.Function.Name }}\n"
        + printed("\", \"" + tools.argumentsKey() + "\": {")
        + "{{- $later := false }}\n{{- range $key, $value := $call.Function.Arguments }}\n"
        + when("$later", printed(", "))
        + "{{- json $key }}\n"
        + printed(": ")
        + "{{- json $value }}\n{{- $later = true }}\n{{- end }}\n"
        + printed("}}")
        + "{{- end }}\n"
        + printed(tools.calls().after())
        + "{{- end }}\n";
  }

  private static String when(String condition, String body) {
    return "{{- if " + condition + " }}\n" + body + "{{- end }}\n";
  }

  /** As a literal on one line, so that no text of a model can end the template or act in it. */
  private static String printed(String text) {
    return text.isEmpty() ? "" : "{{- " + TextNode.valueOf(text) + " }}\n";
  }
}
