package io.tributary.client.data.conversations;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.data.conversations.Turn.Call;
import io.tributary.training.chat.Message.Role;
import io.tributary.training.chat.Thought;
import io.tributary.training.chat.Tool;
import io.tributary.training.chat.ToolCall;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Takes tools, calls and results out of the texts in which Hermes has them, since the model's own
 * template writes them anew. In a conversation without tools, the tags are only words.
 */
final class HermesTags {
  private static final String CALL = "tool_call";
  private static final String RESULT = "tool_response";
  private static final Pattern TOOLS = Pattern.compile("<tools>\\s*+(?=[\\[{])");
  private static final Pattern ANNOUNCEMENT =
      Pattern.compile("(?<![^.\\n])[^.\\n]{0,200}<tools> ?</tools>[^.\\n]{0,200}\\.?");
  private static final String TOOLS_END = "</tools>";
  private static final Set<String> KEYS_OF_RESULT = Set.of("name", "content", "tool_call_id");

  private final List<Turn> turns = new ArrayList<>();
  private List<Tool> tools;

  /** A text without its tagged parts, and those parts. */
  private record Split(String text, List<String> parts) {}

  HermesTags(List<Turn> stated, List<Tool> offered) {
    tools = offered;
    for (Turn turn : stated) {
      if (turn.role() == Role.SYSTEM && turns.isEmpty()) {
        addSystem(turn);
      } else if (tools.isEmpty()) {
        turns.add(turn);
      } else if (turn.role() == Role.ASSISTANT) {
        turns.add(withCalls(turn));
      } else if (turn.text().stripLeading().startsWith("<" + RESULT + ">") && awaitsResult()) {
        addResults(turn);
      } else {
        turns.add(turn);
      }
    }
  }

  List<Turn> turns() {
    return turns;
  }

  List<Tool> tools() {
    return tools;
  }

  private void addSystem(Turn system) {
    String text = system.text();
    Matcher opening = TOOLS.matcher(text);
    int end = opening.find() ? text.indexOf(TOOLS_END, opening.end()) : -1;
    if (end < 0) {
      turns.add(system);
      return;
    }
    if (tools.isEmpty()) {
      String listed = text.substring(opening.end(), end).strip();
      // Qwen's variant has one tool on each line.
      String list =
          listed.startsWith("[")
              ? listed
              : listed
                  .lines()
                  .filter(line -> !line.isBlank())
                  .collect(Collectors.joining(",", "[", "]"));
      tools = TurnReader.checked(system.place(), () -> Tool.listOf(ToolCall.parsed(list)));
    }
    // What follows usually teaches Hermes's form of a call, which need not be the model's.
    String after = text.substring(end + TOOLS_END.length()).strip();
    String kept =
        (ANNOUNCEMENT.matcher(text.substring(0, opening.start())).replaceAll("").strip()
                + (after.contains("<" + CALL + ">") ? "" : "\n\n" + after))
            .strip();
    if (!kept.isEmpty()) {
      turns.add(system.with(kept, List.of()));
    }
  }

  private static Turn withCalls(Turn answer) {
    boolean thinks = answer.text().stripLeading().startsWith("<think>"); // maybe of calls
    Thought thought = thinks ? Thought.in(answer.text()) : new Thought("", answer.text());
    Split split = split(answer.with(thought.answer(), List.of()), CALL);
    List<Call> calls = new ArrayList<>(answer.calls());
    Set<ToolCall> listed = calls.stream().map(Call::call).collect(Collectors.toSet());
    for (String part : split.parts) {
      JsonNode json = ToolCall.parsed(part);
      if (!json.isObject()) {
        throw answer.place().error("has <tool_call> tags that hold no JSON object: mend the call");
      }
      ToolCall call = TurnReader.checked(answer.place(), () -> ToolCall.of(json));
      if (!listed.contains(call)) { // some servers log a call both ways
        calls.add(new Call("", call));
      }
    }
    return split.parts.isEmpty()
        ? answer
        : answer.with(new Thought(thought.reasoning(), split.text.strip()).content(), calls);
  }

  private boolean awaitsResult() {
    return !turns.isEmpty()
        && (turns.getLast().role() == Role.TOOL || !turns.getLast().calls().isEmpty());
  }

  private void addResults(Turn turn) {
    Split split = split(turn, RESULT);
    if (turn.role() == Role.TOOL && !split.text.isBlank()) {
      turns.add(turn); // a tool may answer anything
      return;
    }
    for (String part : split.parts) {
      JsonNode json = ToolCall.parsed(part);
      JsonNode content = json.path("content");
      boolean isWrapped =
          json.has("name")
              && json.has("content")
              && json.propertyStream().allMatch(key -> KEYS_OF_RESULT.contains(key.getKey()));
      String text =
          !isWrapped
              ? part
              : content.isTextual() ? content.asText() : ToolCall.written(content, "a result");
      turns.add(Turn.result(text, turn.callId(), turn.place()));
    }
    if (!split.text.isBlank()) {
      turns.add(turn.with(split.text.strip(), List.of()));
    }
  }

  private static Split split(Turn turn, String tag) {
    String text = turn.text();
    String opening = "<" + tag + ">";
    String closing = "</" + tag + ">";
    StringBuilder rest = new StringBuilder();
    List<String> parts = new ArrayList<>();
    int read = 0;
    for (int at = text.indexOf(opening); at >= 0; at = text.indexOf(opening, read)) {
      int end = text.indexOf(closing, at);
      if (end < 0) {
        throw turn.place().error("has " + opening + " without " + closing + ": close it");
      }
      rest.append(text, read, at);
      parts.add(text.substring(at + opening.length(), end).strip());
      read = end + closing.length();
    }
    return new Split(
        parts.isEmpty() ? text : rest.append(text, read, text.length()).toString(), parts);
  }
}
