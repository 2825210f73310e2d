package io.tributary.training.chat;

import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.model.ChatFormat;
import io.tributary.common.model.ChatFormat.Joints;
import io.tributary.common.model.ChatFormat.Order;
import io.tributary.common.model.ChatFormat.Thinking;
import io.tributary.common.model.ChatFormat.Turn;
import io.tributary.training.chat.Message.Role;
import io.tributary.training.jinja.PythonJson;
import io.tributary.training.jinja.PythonStrings;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

/** A conversation written in a chat format, in pieces that know where they come from. */
public final class ChatText {
  static final String THINK = "<think>";
  static final String THINK_END = "</think>";
  static final String NO_REASONING = THINK + "\n\n" + THINK_END + "\n\n";

  /** What a piece is. Special tokens count only in those that the format wrote. */
  enum Kind {
    MARKUP,
    PROMPT,
    /** A tool's definition or result, in which not even the marks of a call count. */
    DATA,
    ANSWER,
    CALL_MARKUP,
    CALL,
    END_OF_ANSWER
  }

  record Piece(Kind kind, String text) {}

  private static final Thinking AS_USUAL = new Thinking(null, null, null, null, null);

  private final ChatFormat format;
  private final List<Piece> pieces = new ArrayList<>();

  private ChatText(ChatFormat format, List<Message> messages) {
    objection(format, messages)
        .ifPresent(why -> {
          throw new IllegalArgumentException(why);
        });
    this.format = format;
    add(Kind.MARKUP, format.begin());
    boolean hasSystem = messages.get(0).role() == Role.SYSTEM;
    boolean hasTools = !Message.toolsOf(messages).isEmpty();
    boolean opened = false; // whether the user's turn has begun already
    if (hasTools) {
      addTools(messages.get(0));
      opened = format.tools().inUser();
    } else if (!hasSystem && format.defaultSystem() != null) {
      add(Kind.MARKUP, format.system().before() + format.defaultSystem() + format.system().after());
      opened = format.systemInUser();
    }
    int lastPrompt = messages.stream().map(Message::role).toList().lastIndexOf(Role.USER);
    for (int i = hasTools && hasSystem ? 1 : 0; i < messages.size(); i++) {
      Message message = messages.get(i);
      if (message.role() == Role.TOOL) {
        addResult(messages, i);
      } else {
        Turn turn = turn(format, message.role());
        add(Kind.MARKUP, opened ? "" : turn.before());
        addContent(message, i > lastPrompt, i == messages.size() - 1);
        addCalls(message);
        add(message.learned() ? Kind.END_OF_ANSWER : Kind.MARKUP, turn.after());
      }
      opened = message.role() == Role.SYSTEM && format.systemInUser();
    }
  }

  private void addTools(Message first) {
    Joints list = format.tools().list();
    if (first.role() == Role.SYSTEM) {
      add(Kind.MARKUP, ToolFormats.beforeSystem(format));
      addContent(first, false, false);
      add(Kind.MARKUP, list.before());
    } else {
      add(Kind.MARKUP, ToolFormats.withoutSystem(format));
    }
    for (int i = 0; i < first.tools().size(); i++) {
      add(Kind.MARKUP, i == 0 ? "" : list.between());
      add(Kind.DATA, ToolFormats.spelled(first.tools().get(i), format.tools().notation()));
    }
    add(Kind.MARKUP, list.after());
  }

  private void addCalls(Message answer) {
    if (answer.calls().isEmpty()) {
      return;
    }
    Joints joints = format.tools().calls();
    Kind markup = answer.learned() ? Kind.CALL_MARKUP : Kind.MARKUP;
    String text = content(format.assistant(), answer);
    boolean thought = format.reasoning() && text.contains(THINK_END);
    boolean speaks =
        !(thought ? PythonStrings.lstrip(afterLast(text, THINK_END), "\n") : text).isEmpty();
    add(markup, (speaks ? format.tools().afterText() : "") + joints.before());
    for (int i = 0; i < answer.calls().size(); i++) {
      add(markup, i == 0 ? "" : joints.between());
      add(
          answer.learned() ? Kind.CALL : Kind.DATA,
          ToolFormats.spelled(answer.calls().get(i), format.tools().argumentsKey()));
    }
    add(markup, joints.after());
  }

  private void addResult(List<Message> messages, int at) {
    Joints joints = format.tools().results();
    String result = messages.get(at).content();
    boolean follows = at > 0 && messages.get(at - 1).role() == Role.TOOL;
    add(Kind.MARKUP, follows ? joints.between() : joints.before());
    add(Kind.DATA, format.tools().quotesResults() ? PythonJson.string(result) : result);
    if (at + 1 == messages.size() || messages.get(at + 1).role() != Role.TOOL) {
      add(Kind.MARKUP, joints.after());
    }
  }

  /**
   * A finished conversation.
   *
   * @throws IllegalArgumentException if the format cannot write it; the reason quotes no message
   */
  public static ChatText of(ChatFormat format, List<Message> messages) {
    boolean thinks =
        messages.stream()
            .anyMatch(each -> each.role() == Role.ASSISTANT && each.content().contains(THINK_END));
    ChatText text = new ChatText(inMode(format, thinks), messages);
    text.add(Kind.MARKUP, format.end());
    return text;
  }

  /**
   * The same of one that the model is to answer.
   *
   * @param thinks whether a reasoning model may write its think block itself
   */
  public static ChatText prompt(ChatFormat format, List<Message> messages, boolean thinks) {
    ChatText text = new ChatText(inMode(format, thinks), messages);
    text.add(Kind.MARKUP, beforeAnswer(format, thinks));
    return text;
  }

  /** Whether a message is a learned answer whose think block is not empty. */
  public static boolean learnsToThink(Message message) {
    int end = message.content().indexOf(THINK_END);
    return message.learned()
        && end >= 0
        && !afterLast(message.content().substring(0, end), THINK).isBlank();
  }

  /** What a prompt ends with. */
  static String beforeAnswer(ChatFormat format, boolean thinks) {
    String atOnce = format.reasoning() ? NO_REASONING : thinking(format).skip();
    return withoutLastSpace(
        format.assistant().before() + (thinks ? thinking(format).opening() : atOnce));
  }

  static Thinking thinking(ChatFormat format) {
    return Objects.requireNonNullElse(format.thinking(), AS_USUAL);
  }

  /** The format with the strings of a conversation in which the model thinks, or does not. */
  static ChatFormat inMode(ChatFormat format, boolean thinks) {
    Thinking thinking = thinking(format);
    ChatFormat changed = format;
    if (!thinks && !thinking.skip().isEmpty()) {
      Turn assistant = format.assistant();
      changed =
          Kinds.with(
              changed,
              "assistant",
              Kinds.with(assistant, "before", assistant.before() + thinking.skip()));
    }
    if (thinks && thinking.beforeSystem() != null) {
      changed =
          Kinds.with(
              changed, "system", Kinds.with(format.system(), "before", thinking.beforeSystem()));
    }
    if (thinks && thinking.defaultSystem() != null) {
      changed = Kinds.with(changed, "default-system", thinking.defaultSystem());
    }
    return changed;
  }

  /** A space before an answer is part of its first token, so the model must write it. */
  private static String withoutLastSpace(String before) {
    return before.endsWith(" ") ? before.substring(0, before.length() - 1) : before;
  }

  private void addContent(Message message, boolean afterLastPrompt, boolean last) {
    Kind kind = message.learned() ? Kind.ANSWER : Kind.PROMPT;
    String content = content(turn(format, message.role()), message);
    if (message.role() != Role.ASSISTANT) {
      add(kind, content);
      return;
    }
    if (!last) {
      content =
          switch (thinking(format).earlier()) {
            case KEPT -> content;
            case DROPPED -> afterLast(content, THINK_END);
            case STRIPPED -> PythonStrings.lstrip(afterLast(content, THINK_END), "\n");
          };
    }
    if (!format.reasoning()) {
      addAnswer(kind, content);
      return;
    }
    String thought = "";
    if (content.contains(THINK_END)) {
      thought =
          PythonStrings.strip(
              afterLast(content.substring(0, content.indexOf(THINK_END)), THINK), "\n");
      content = PythonStrings.lstrip(afterLast(content, THINK_END), "\n");
    }
    if (afterLastPrompt && !thought.isEmpty()) {
      content = THINK + "\n" + thought + "\n" + THINK_END + "\n\n" + content;
    } else if (last) {
      add(Kind.MARKUP, NO_REASONING);
      content = PythonStrings.lstrip(content, "\n");
    }
    addAnswer(kind, content);
  }

  /** The model never writes what its prompt holds already, so that is no target. */
  private void addAnswer(Kind kind, String answer) {
    String opening = thinking(format).opening();
    int given = answer.startsWith(opening) ? opening.length() : 0;
    add(Kind.MARKUP, answer.substring(0, given));
    add(kind, answer.substring(given));
  }

  private static String content(Turn turn, Message message) {
    String content = turn.trim() ? trimmed(message) : message.content();
    return turn.strip() == null
        ? content
        : switch (turn.strip()) {
          case LEADING_NEWLINES -> PythonStrings.lstrip(content, "\n");
          case TRAILING_SPACE -> PythonStrings.rstrip(content, PythonStrings.SPACE);
        };
  }

  private static String afterLast(String text, String mark) {
    return text.contains(mark) ? text.substring(text.lastIndexOf(mark) + mark.length()) : text;
  }

  private static String trimmed(Message message) {
    return PythonStrings.strip(message.content(), PythonStrings.SPACE);
  }

  private void add(Kind kind, String text) {
    pieces.add(new Piece(kind, text));
  }

  static Turn turn(ChatFormat format, Role role) {
    return switch (role) {
      case SYSTEM -> format.system();
      case USER, TOOL -> format.user();
      case ASSISTANT -> format.assistant();
    };
  }

  /** Why a format cannot write a conversation as the model's template would. */
  static Optional<String> objection(ChatFormat format, List<Message> messages) {
    if (messages.stream().noneMatch(message -> message.role() == Role.USER)) {
      return Optional.of("there is no message of the user");
    }
    Optional<String> toTools =
        Message.useTools(messages) ? objectionToTools(format, messages) : Optional.empty();
    if (toTools.isPresent()) {
      return toTools;
    }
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
          return Optional.of(
              "the model's chat format needs user and assistant in turns, the user first");
        }
      } else if (format.system() == null) {
        return Optional.of(
            "the model's chat format has no system message: put its text into the first prompt");
      } else if (i > 0 && format.order() != Order.ANY) {
        return Optional.of("the model's chat format takes a system message only at the start");
      }
      for (String reserved : turn(format, message.role()).reserved()) {
        if (reserved.isEmpty()
            ? trimmed(message).isEmpty() && message.calls().isEmpty()
            : message.content().contains(reserved)) {
          return Optional.of(
              "the model's chat format takes no %s message %s"
                  .formatted(
                      message.role(),
                      reserved.isEmpty() ? "that is blank" : "with " + OneLine.of(reserved)));
        }
      }
    }
    return Optional.empty();
  }

  private static Optional<String> objectionToTools(ChatFormat format, List<Message> messages) {
    if (format.tools() == null) {
      return Optional.of("the model's chat format has no tools");
    }
    int first = messages.get(0).role() == Role.SYSTEM ? 1 : 0;
    if (format.tools().inUser() && messages.get(first).role() != Role.USER) {
      return Optional.of(
          "the model's chat format puts the tools into the first message, which must be the user's");
    }
    for (Message message : messages) {
      if (message.calls().size() > 1 && format.tools().calls().between() == null) {
        return Optional.of("the model's chat format has one call in a turn: make a turn of each");
      } else if (!message.calls().isEmpty()
          && !content(format.assistant(), message).isEmpty()
          && format.tools().afterText() == null) {
        return Optional.of("the model's chat format has no text beside a call: remove that text");
      }
    }
    return Optional.empty();
  }

  List<Piece> pieces() {
    return pieces;
  }

  /** What transformers' {@code apply_chat_template} gives. */
  public String text() {
    return pieces.stream().map(Piece::text).collect(Collectors.joining());
  }
}
