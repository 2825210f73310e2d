package io.tributary.cli.evaluate;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.cli.options.NewOutput;
import io.tributary.client.answers.Answered;
import io.tributary.client.answers.Answered.Pair;
import io.tributary.client.answers.Question;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Json;
import io.tributary.common.usage.Require;
import io.tributary.training.chat.Message;
import io.tributary.training.chat.ToolCall;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** The file of {@code --errors}. It holds records, so only its owner may read it. */
record WrongAnswers(Path file) {
  /** Refuses before the long work what could not be written after it. */
  WrongAnswers {
    Require.that(
        !Files.exists(file, LinkOption.NOFOLLOW_LINKS),
        file + " exists and is not overwritten: name another by --errors");
    Require.that(
        Files.isDirectory(file.toAbsolutePath().resolveSibling(".")),
        "the directory of --errors " + file + " does not exist: create it");
  }

  /** Writes one line for each wrong answer, and returns their number. */
  int write(List<Answered> answers) {
    List<ObjectNode> lines =
        answers.stream()
            .flatMap(answer -> answer.error().map(kind -> line(answer, kind)).stream())
            .toList();
    return NewOutput.write(
        file,
        () -> {
          DurableFiles.writeOwnerOnly(
              file,
              out -> {
                for (ObjectNode line : lines) {
                  out.write((line + "\n").getBytes(StandardCharsets.UTF_8));
                }
              });
          return lines.size();
        });
  }

  private static ObjectNode line(Answered answer, String kind) {
    Question question = answer.question();
    ObjectNode line = Json.MAPPER.createObjectNode().put("error", kind);
    if (!question.subgroup().isEmpty()) {
      line.put("subgroup", question.subgroup());
    }
    for (Pair pair : answer.pairs()) {
      pair.arguments().entrySet().stream()
          .filter(argument -> !argument.getValue())
          .map(Map.Entry::getKey)
          .forEach(key -> line.withArrayProperty("arguments").add(key));
    }
    line.set("expected", message(question.answer()));
    line.set("written", message(answer.reply().message()));
    String note = answer.reply().prediction().note();
    if (!note.isBlank()) {
      line.put("note", note.strip());
    }
    // Under these names, `predict` reads the file as prompts.
    question.messages().stream().map(WrongAnswers::message).forEach(line.putArray("messages")::add);
    Message.toolsOf(question.messages())
        .forEach(tool -> line.withArrayProperty("tools").add(ToolCall.parsed(tool.definition())));
    return line;
  }

  private static ObjectNode message(Message message) {
    ObjectNode json = Json.MAPPER.createObjectNode().put("role", message.role().toString());
    json.put("content", message.content());
    ToolCall.json(message.calls()).forEach(call -> json.withArrayProperty("tool_calls").add(call));
    return json;
  }
}
