package io.tributary.training.chat;

import io.tributary.training.chat.Message.Role;
import io.tributary.training.jinja.TemplateException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Made-up conversations, by which we see what a template writes around their parts. */
final class Probes {
  static final Message SYSTEM = Message.of(Role.SYSTEM, "ProbeSystem");
  static final Message QUESTION = Message.of(Role.USER, "ProbeQuestion");
  static final Message ANSWER = Message.of(Role.ASSISTANT, "ProbeAnswer");
  static final Message FOLLOW_UP = Message.of(Role.USER, "ProbeFollowUp");
  static final Message RESULT = Message.of(Role.TOOL, "ProbeResult");

  static final String NAME = "ProbeOne";
  static final String OTHER_NAME = "ProbeTwo";
  static final String KEY = "probekey";
  static final String OTHER_KEY = "probeword";
  static final ToolCall CALL = new ToolCall(NAME, "{}");
  static final ToolCall OTHER_CALL = new ToolCall(OTHER_NAME, "{}");

  static final List<Tool> TOOLS = List.of(tool(NAME), tool(OTHER_NAME));

  private Probes() {}

  private static Tool tool(String name) {
    String property = "{\"type\": \"string\", \"description\": \"Probe\"}";
    return new Tool(
        name,
        ("{\"type\": \"function\", \"function\": {\"name\": \"%s\", \"description\": \"Probe\", \"parameters\": "
                + "{\"type\": \"object\", \"properties\": {\"%s\": %s, \"%s\": %3$s}}}}")
            .formatted(name, KEY, property, OTHER_KEY));
  }

  static Message calling(ToolCall... calls) {
    return new Message(Role.ASSISTANT, "", true, List.of(calls), List.of());
  }

  static List<Message> withTools(Message... messages) {
    return Message.withTools(List.of(messages), TOOLS);
  }

  /**
   * Returns what stands before each of these parts, which must come in this order, and the rest.
   */
  static List<String> gaps(String text, String... parts) {
    List<String> gaps = new ArrayList<>();
    int at = 0;
    for (String part : parts) {
      int found = text.indexOf(part, at);
      if (found < 0) {
        throw new TemplateException("it leaves out a part of a conversation");
      }
      gaps.add(text.substring(at, found));
      at = found + part.length();
    }
    gaps.add(text.substring(at));
    return gaps;
  }

  static <T> Optional<T> unlessRefused(Supplier<T> probe) {
    try {
      return Optional.of(probe.get());
    } catch (TemplateException refused) {
      return Optional.empty();
    }
  }
}
