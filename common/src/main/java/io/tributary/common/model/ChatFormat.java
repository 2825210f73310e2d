package io.tributary.common.model;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.tributary.common.config.Checks;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Function;

/**
 * How a job writes conversations in place of the model's chat template, as plain strings.
 *
 * @param begin before everything
 * @param system null if the model takes no system message
 * @param user around a prompt
 * @param assistant around an answer; the first special token of its {@code after} ends the turn
 * @param end after a finished conversation
 * @param defaultSystem the system message of a conversation that has none; or null
 * @param systemInUser whether the system message opens the first user turn, in place of {@code
 *     user.before}
 * @param reasoning whether the last answer begins with a think block and earlier ones lose theirs,
 *     as in Qwen3
 * @param order of the roles
 * @param thinking what else a reasoning model's template does; null if nothing
 * @param tools how it writes tools; null for the common format, or for none
 */
public record ChatFormat(
    String begin,
    Turn system,
    Turn user,
    Turn assistant,
    String end,
    String defaultSystem,
    Boolean systemInUser,
    Boolean reasoning,
    Order order,
    Thinking thinking,
    Tools tools) {
  private static final int MAX_CHARS = 4096;
  private static final int MAX_RESERVED = 32;

  /** Which sequences of roles a format can write, the most liberal first. */
  public enum Order {
    /** Every sequence. */
    @JsonProperty("any")
    ANY,
    /** A system message stands only at the start. */
    @JsonProperty("system-first")
    SYSTEM_FIRST,
    /** After that, user and assistant take turns. */
    @JsonProperty("alternating")
    ALTERNATING;

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /** What is removed from one end of a message. */
  public enum Strip {
    /** Line breaks at its start. */
    @JsonProperty("leading-newlines")
    LEADING_NEWLINES,
    /** White space at its end. */
    @JsonProperty("trailing-space")
    TRAILING_SPACE;

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /** What becomes of the think block of an answer that is not the last message. */
  public enum Earlier {
    /** It stays. */
    @JsonProperty("kept")
    KEPT,
    /** It is removed. */
    @JsonProperty("dropped")
    DROPPED,
    /** It is removed, and so are the line breaks that the answer then starts with. */
    @JsonProperty("stripped")
    STRIPPED;

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /**
   * How a conversation in which the model thinks differs from one in which it answers at once.
   *
   * @param opening the start of the think block, if the prompt holds it; it is no target
   * @param earlier what becomes of the think blocks of earlier answers
   * @param skip before every answer of a conversation without thinking
   * @param beforeSystem with thinking, in place of {@code system.before}; or null
   * @param defaultSystem with thinking, in place of the format's; or null
   */
  public record Thinking(
      String opening, Earlier earlier, String skip, String beforeSystem, String defaultSystem) {
    /** Fills defaults and checks the lengths. */
    public Thinking {
      opening = checked("thinking.opening", opening);
      earlier = earlier == null ? Earlier.KEPT : earlier;
      skip = checked("thinking.skip", skip);
      beforeSystem = beforeSystem == null ? null : checked("thinking.before-system", beforeSystem);
      defaultSystem =
          defaultSystem == null ? null : checked("thinking.default-system", defaultSystem);
    }
  }

  /**
   * How the messages of one role are written.
   *
   * @param before the message
   * @param after the message
   * @param trim whether white space is removed from its ends
   * @param reserved texts that a message must not hold, since the template treats them specially;
   *     the empty one stands for a blank message
   * @param strip what is removed from one end; null if nothing is
   */
  public record Turn(
      String before, String after, Boolean trim, List<String> reserved, Strip strip) {
    /** Fills defaults and checks the lengths. */
    public Turn {
      before = checked("before", before);
      after = checked("after", after);
      trim = Boolean.TRUE.equals(trim);
      reserved =
          reserved == null
              ? List.of()
              : reserved.stream().map(text -> checked("reserved", text)).toList();
      Checks.range(
          "the number of reserved texts in model.chat-format", reserved.size(), 0, MAX_RESERVED);
    }

    /** A turn that takes every message as it is. */
    public static Turn of(String before, String after) {
      return new Turn(before, after, null, null, null);
    }
  }

  /** How the definition of a tool is spelled. */
  public enum Notation {
    /** With a space after each comma and colon. */
    @JsonProperty("json")
    JSON,
    /** Without spaces. */
    @JsonProperty("compact")
    COMPACT,
    /** Indented by four spaces. */
    @JsonProperty("indented")
    INDENTED,
    /** As Python prints a dictionary. */
    @JsonProperty("python")
    PYTHON
  }

  /**
   * What stands around the items of a list.
   *
   * @param between null if there can be only one
   */
  public record Joints(String before, String between, String after) {
    /** Checks the lengths. */
    public Joints {
      before = checked("tools", before);
      between = between == null ? null : checked("tools", between);
      after = checked("tools", after);
    }
  }

  /**
   * How tools, their calls and their results are written. The tools follow the system message.
   *
   * @param beforeSystem in place of {@code system.before}; or null
   * @param withoutSystem all between {@code begin} and the tools, if there is no system message;
   *     null if the default one stands there
   * @param inUser whether the first user's message follows the tools without {@code user.before}
   * @param calls each is {@code {"name": NAME, argumentsKey: ARGUMENTS}}
   * @param afterText between an answer's text and its calls; null if it cannot have both
   * @param results around those that follow each other, with the marks of their turn
   * @param quotesResults whether a result is written as a JSON string
   */
  public record Tools(
      String beforeSystem,
      String withoutSystem,
      Joints list,
      Notation notation,
      Boolean inUser,
      Joints calls,
      String argumentsKey,
      String afterText,
      Joints results,
      Boolean quotesResults) {
    /** Fills defaults and checks every value. */
    public Tools {
      beforeSystem = beforeSystem == null ? null : checked("tools", beforeSystem);
      withoutSystem = withoutSystem == null ? null : checked("tools", withoutSystem);
      Checks.required("model.chat-format.tools.list", list);
      Checks.required("model.chat-format.tools.list.between", list.between());
      notation = notation == null ? Notation.JSON : notation;
      inUser = Boolean.TRUE.equals(inUser);
      Checks.required("model.chat-format.tools.calls", calls);
      argumentsKey = argumentsKey == null ? "arguments" : argumentsKey;
      if (!argumentsKey.matches("(?!name$)\\w{1,32}")) {
        throw new IllegalArgumentException(
            "model.chat-format.tools.arguments-key must be a word such as arguments");
      }
      afterText = afterText == null ? null : checked("tools", afterText);
      Checks.required("model.chat-format.tools.results", results);
      Checks.required("model.chat-format.tools.results.between", results.between());
      quotesResults = Boolean.TRUE.equals(quotesResults);
    }
  }

  /** Fills defaults and checks every value. */
  public ChatFormat {
    begin = checked("begin", begin);
    end = checked("end", end);
    Checks.required("model.chat-format.user", user);
    Checks.required("model.chat-format.assistant", assistant);
    defaultSystem = defaultSystem == null ? null : checked("default-system", defaultSystem);
    systemInUser = Boolean.TRUE.equals(systemInUser);
    reasoning = Boolean.TRUE.equals(reasoning);
    if (thinking != null && reasoning && !thinking.skip().isEmpty()) {
      throw new IllegalArgumentException(
          "model.chat-format sets reasoning and thinking.skip, and each writes an empty think block: leave one out");
    }
    if (defaultSystem != null
        || systemInUser
        || (thinking != null
            && (thinking.beforeSystem() != null || thinking.defaultSystem() != null))) {
      Checks.required("model.chat-format.system", system);
    }
    if (tools != null && defaultSystem == null) {
      Checks.required("model.chat-format.tools.without-system", tools.withoutSystem());
    }
    order = systemInUser ? Order.ALTERNATING : order == null ? Order.ANY : order;
  }

  /**
   * The format of a model that has no template, with its tokens for the begin and the end of a
   * text.
   */
  public static ChatFormat plain(String begin, String end) {
    return builder()
        .begin(begin)
        .system(Turn.of("", "\n\n"))
        .user(Turn.of("User: ", "\n\n"))
        .assistant(Turn.of("Assistant: ", end))
        .build();
  }

  /** ChatML, without a default system message. */
  public static ChatFormat chatMl(String begin) {
    Function<String, Turn> turn = role -> Turn.of("<|im_start|>" + role + "\n", "<|im_end|>\n");
    return builder()
        .begin(begin)
        .system(turn.apply("system"))
        .user(turn.apply("user"))
        .assistant(turn.apply("assistant"))
        .build();
  }

  private static String checked(String key, String text) {
    if (text == null) {
      return "";
    }
    Checks.range("the length of " + key + " in model.chat-format", text.length(), 0, MAX_CHARS);
    if (!StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
      throw new IllegalArgumentException(
          key + " in model.chat-format holds half a character (a lone surrogate): remove it");
    }
    return text;
  }

  /** Returns a builder, whose callers need no change when this record gets another component. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Sets the components of {@link ChatFormat} by name. A key that is not set gets the default that
   * it has in a file.
   */
  public static final class Builder {
    private String begin;
    private Turn system;
    private Turn user;
    private Turn assistant;
    private String end;
    private String defaultSystem;
    private Boolean systemInUser;
    private Boolean reasoning;
    private Order order;
    private Thinking thinking;
    private Tools tools;

    private Builder() {}

    public Builder begin(String begin) {
      this.begin = begin;
      return this;
    }

    public Builder system(Turn system) {
      this.system = system;
      return this;
    }

    public Builder user(Turn user) {
      this.user = user;
      return this;
    }

    public Builder assistant(Turn assistant) {
      this.assistant = assistant;
      return this;
    }

    public Builder end(String end) {
      this.end = end;
      return this;
    }

    public Builder defaultSystem(String defaultSystem) {
      this.defaultSystem = defaultSystem;
      return this;
    }

    public Builder systemInUser(Boolean systemInUser) {
      this.systemInUser = systemInUser;
      return this;
    }

    public Builder reasoning(Boolean reasoning) {
      this.reasoning = reasoning;
      return this;
    }

    public Builder order(Order order) {
      this.order = order;
      return this;
    }

    public Builder thinking(Thinking thinking) {
      this.thinking = thinking;
      return this;
    }

    public Builder tools(Tools tools) {
      this.tools = tools;
      return this;
    }

    /** Makes the record, with the checks of its constructor. */
    public ChatFormat build() {
      return new ChatFormat(
          begin,
          system,
          user,
          assistant,
          end,
          defaultSystem,
          systemInUser,
          reasoning,
          order,
          thinking,
          tools);
    }
  }
}
