package io.tributary.training.chat;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.model.KebabCase;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * One message of a conversation.
 *
 * @param learned whether the loss counts it; true only of an answer that is not blank
 * @param calls that an answer makes after its text
 * @param tools of the whole conversation; only its first message has them
 */
public record Message(
    Role role,
    String content,
    boolean learned,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) List<ToolCall> calls,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Tool> tools) {
  private static final long CHARACTERS_OF_MARKUP = 64;

  /** Who speaks. */
  public enum Role {
    SYSTEM,
    USER,
    ASSISTANT,
    /** The result of a call. */
    TOOL;

    /** Those that every chat format has a turn for. */
    static final List<Role> SPEAKERS = List.of(SYSTEM, USER, ASSISTANT);

    /** Whether the model answers a message of this role. */
    public boolean asks() {
      return this == USER || this == TOOL;
    }

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /** Only answers are learned. */
  public Message {
    calls = List.copyOf(Objects.requireNonNullElse(calls, List.of()));
    tools = List.copyOf(Objects.requireNonNullElse(tools, List.of()));
    learned = learned && role == Role.ASSISTANT && !(content.isBlank() && calls.isEmpty());
  }

  /** A message that is learned if it is an answer. */
  public static Message of(Role role, String content) {
    return new Message(role, content, true, List.of(), List.of());
  }

  /** Returns about how many characters a template writes for it. */
  long characters() {
    return CHARACTERS_OF_MARKUP
        + content.length()
        + calls.stream().mapToLong(call -> CHARACTERS_OF_MARKUP + call.arguments().length()).sum()
        + tools.stream().mapToLong(tool -> tool.definition().length()).sum();
  }

  public Message learnedIf(boolean condition) {
    return new Message(role, content, learned && condition, calls, tools);
  }

  public static List<Tool> toolsOf(List<Message> conversation) {
    return conversation.isEmpty() ? List.of() : conversation.get(0).tools;
  }

  /** Gives these tools to a conversation that has none of its own. */
  public static List<Message> withTools(List<Message> conversation, List<Tool> tools) {
    if (conversation.isEmpty() || !toolsOf(conversation).isEmpty()) {
      return conversation;
    }
    Message first = conversation.get(0);
    return Stream.concat(
            Stream.of(new Message(first.role, first.content, first.learned, first.calls, tools)),
            conversation.stream().skip(1))
        .toList();
  }

  /** Whether a conversation has tools, calls or results. */
  public static boolean useTools(List<Message> conversation) {
    return conversation.stream()
        .anyMatch(each -> each.role == Role.TOOL || !each.calls.isEmpty() || !each.tools.isEmpty());
  }
}
