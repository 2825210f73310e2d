package io.tributary.training.chat;

import io.tributary.common.config.OneLine;
import io.tributary.common.model.ChatFormat;
import io.tributary.common.model.ChatFormat.Order;
import io.tributary.common.model.ChatFormat.Turn;
import io.tributary.training.chat.Message.Role;
import io.tributary.training.jinja.PythonStrings;
import java.util.List;
import java.util.Optional;

/** Which conversations a stated chat format refuses. No reason quotes a message. */
final class FormatRules {
  private FormatRules() {}

  static Optional<String> objection(ChatFormat format, List<Message> messages) {
    if (messages.stream().noneMatch(message -> message.role() == Role.USER)) {
      return Optional.of("there is no message of the user");
    }
    return (Message.useTools(messages) ? toTools(format, messages) : Optional.<String>empty())
        .or(() -> toTurns(format, messages))
        .map(why -> "the model's chat format " + why);
  }

  private static Optional<String> toTurns(ChatFormat format, List<Message> messages) {
    int turns = 0;
    for (int i = 0; i < messages.size(); i++) {
      Message message = messages.get(i);
      if (message.role() == Role.TOOL) {
        turns |= 1; // the assistant is next, however many results there are
        continue;
      }
      if (message.role() != Role.SYSTEM) {
        if (format.order() == Order.ALTERNATING
            && (message.role() == Role.USER) != (turns++ % 2 == 0)) {
          return Optional.of("needs user and assistant in turns, the user first");
        }
      } else if (format.system() == null) {
        return Optional.of("has no system message: put its text into the first prompt");
      } else if (i > 0 && format.order() != Order.ANY) {
        return Optional.of("takes a system message only at the start");
      }
      for (String reserved : FormatTemplate.turn(format, message.role()).reserved()) {
        if (reserved.isEmpty()
            ? isBlank(message) && message.calls().isEmpty()
            : message.content().contains(reserved)) {
          return Optional.of(
              "takes no %s message %s"
                  .formatted(
                      message.role(),
                      reserved.isEmpty() ? "that is blank" : "with " + OneLine.of(reserved)));
        }
      }
    }
    return Optional.empty();
  }

  private static Optional<String> toTools(ChatFormat format, List<Message> messages) {
    if (format.tools() == null) {
      return Optional.of("has no tools");
    }
    int first = messages.get(0).role() == Role.SYSTEM ? 1 : 0;
    if (format.tools().inUser() && messages.get(first).role() != Role.USER) {
      return Optional.of("puts the tools into the first message, which must be the user's");
    }
    for (Message message : messages) {
      if (message.calls().size() > 1 && format.tools().calls().between() == null) {
        return Optional.of("has one call in a turn: make a turn of each");
      } else if (!message.calls().isEmpty()
          && speaks(format.assistant(), message)
          && format.tools().afterText() == null) {
        return Optional.of("has no text beside a call: remove that text");
      }
    }
    return Optional.empty();
  }

  private static boolean speaks(Turn turn, Message message) {
    return (turn.trim() || turn.strip() != null) ? !isBlank(message) : !message.content().isEmpty();
  }

  private static boolean isBlank(Message message) {
    return PythonStrings.strip(message.content(), PythonStrings.SPACE).isEmpty();
  }
}
