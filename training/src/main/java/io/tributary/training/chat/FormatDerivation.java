package io.tributary.training.chat;

import io.tributary.common.config.Kinds;
import io.tributary.common.model.ChatFormat;
import io.tributary.common.model.ChatFormat.Earlier;
import io.tributary.common.model.ChatFormat.Order;
import io.tributary.common.model.ChatFormat.Strip;
import io.tributary.common.model.ChatFormat.Thinking;
import io.tributary.common.model.ChatFormat.Turn;
import io.tributary.training.chat.Message.Role;
import io.tributary.training.jinja.TemplateException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the format that writes what a chat template writes. The strings are read off short
 * conversations, and checked on others. Where the two differ only on some kind of conversation,
 * such as one with a system message, the format refuses that kind.
 */
final class FormatDerivation {
  private static final List<String> SHAPES =
      List.of(
          "u",
          "ua",
          "uau",
          "uaua",
          "ua".repeat(12),
          "su",
          "sua",
          "suau",
          "suauaua",
          "uua",
          "uaa",
          "uaau",
          "aua",
          "saua",
          "ssua",
          "usa",
          "uasua",
          "uas");
  private static final List<UnaryOperator<String>> CONTENTS =
      List.of(
          content -> content,
          content -> "\n \t" + content + " \"é\" <b>&\r\n\n  {1}.\t \n",
          content -> " " + content + " Long.".repeat(200) + " ");

  /** What a template might look for at the ends of a message. */
  private static final String SIGNS = "!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~";

  private static final List<String> THOUGHTS =
      List.of(
          "<think>\n\n So. \n</think>\n\n ", "a</think>b</think>", "<think></think>", "<think>");

  /** Which keys a format may use. */
  private enum Keys {
    /** Those that every site with conversations reads. */
    BASIC,
    /** Also {@code strip} and {@code thinking}. */
    ALL
  }

  private final TemplateProbes template;
  private final Keys keys;
  private ChatFormat format;

  private FormatDerivation(TemplateProbes template, String eos, Keys keys) {
    this.template = template;
    this.keys = keys;
    List<String> gaps = template.gaps("uaua");
    String end = gaps.get(2).startsWith(gaps.get(4)) ? "" : eos;
    String afterUser = withoutSuffix(template.gaps("u").get(1), end);
    String afterAnswer = withoutSuffix(gaps.get(4), end);
    Turn user = turn(Role.USER, withoutPrefix(gaps.get(2), afterAnswer), afterUser);
    Turn assistant = turn(Role.ASSISTANT, withoutPrefix(gaps.get(1), afterUser), afterAnswer);
    boolean reasoning = gaps.get(3).equals(gaps.get(1) + ChatText.NO_REASONING);
    format =
        ChatFormat.builder()
            .begin(withoutSuffix(gaps.get(0), user.before()))
            .user(user)
            .assistant(assistant)
            .end(end)
            .systemInUser(false)
            .reasoning(reasoning)
            .order(Order.ALTERNATING)
            .build();
    if (keys == Keys.ALL) {
      format = Kinds.with(format, "thinking", thinking());
    }
  }

  /**
   * The format of a template.
   *
   * @param tokens {@code bos_token} and the like
   * @throws TemplateException if there is none
   */
  static ChatFormat of(String template, Map<String, String> tokens) {
    try {
      return of(new TemplateProbes(template, tokens), tokens, Keys.BASIC);
    } catch (TemplateException needsMore) {
      TemplateProbes on = new TemplateProbes(template, tokens).with("enable_thinking", true);
      TemplateProbes off = new TemplateProbes(template, tokens).with("enable_thinking", false);
      ChatFormat thinking = of(on, tokens, Keys.ALL);
      return on.gaps("uaua").equals(off.gaps("uaua"))
          ? thinking
          : switched(thinking, of(off, tokens, Keys.ALL));
    }
  }

  /** One format for a template that writes whole conversations otherwise when thinking is on. */
  private static ChatFormat switched(ChatFormat on, ChatFormat off) {
    if (on.reasoning() || off.reasoning() || on.system() == null || off.system() == null) {
      throw irregular();
    }
    Thinking thinking =
        new Thinking(
            ChatText.thinking(on).opening(),
            ChatText.thinking(on).earlier(),
            withoutPrefix(off.assistant().before(), on.assistant().before()),
            on.system().before(),
            on.defaultSystem());
    ChatFormat both =
        Kinds.with(Kinds.with(off, "assistant", on.assistant()), "thinking", thinking);
    if (!ChatText.inMode(both, true).equals(Kinds.with(on, "thinking", thinking))
        || !ChatText.inMode(both, false).equals(Kinds.with(off, "thinking", thinking))) {
      throw irregular();
    }
    return both;
  }

  private static ChatFormat of(TemplateProbes template, Map<String, String> tokens, Keys keys) {
    try {
      return new FormatDerivation(template, tokens.getOrDefault("eos_token", ""), keys)
          .widest(tokens.getOrDefault("bos_token", ""));
    } catch (IllegalArgumentException e) {
      throw new TemplateException(String.valueOf(e.getMessage()));
    }
  }

  /** What the prompt holds of a think block, and what becomes of earlier ones; null if nothing. */
  private @Nullable Thinking thinking() {
    List<Message> question = TemplateProbes.conversation("u", (role, content) -> content);
    String opening =
        withoutPrefix(
            template.prompt(question, false), ChatText.prompt(format, question, true).text());
    if (!opening.isEmpty() && !opening.strip().equals(ChatText.THINK)) {
      throw irregular();
    }
    List<Message> thought =
        TemplateProbes.conversation(
            "uau", only(Role.ASSISTANT, content -> THOUGHTS.get(0) + content));
    return Stream.of(Earlier.values())
        .map(earlier -> new Thinking(opening, earlier, null, null, null))
        .filter(each -> agreesOn(Kinds.with(format, "thinking", each), thought))
        .findFirst()
        .filter(each -> format.reasoning() || !each.equals(ChatText.thinking(format)))
        .orElse(null);
  }

  private ChatFormat widest(String bos) {
    if (!agrees(format)
        || !SIGNS
            .chars()
            .mapToObj(Character::toString)
            .allMatch(sign ->
                agreesOn(
                    format,
                    TemplateProbes.conversation("ua", (role, content) -> sign + content + sign)))) {
      throw irregular();
    }
    withSystem(bos).filter(this::agrees).ifPresent(wider -> format = wider);
    format =
        Stream.of(Order.values())
            .map(order -> Kinds.with(format, "order", order))
            .filter(this::agrees)
            .findFirst()
            .orElse(format);
    for (Role role : Role.SPEAKERS) {
      Turn turn = ChatText.turn(format, role);
      if (turn != null) {
        format = Kinds.with(format, role.toString(), Kinds.with(turn, "reserved", reserved(role)));
      }
    }
    return format;
  }

  private Turn turn(Role role, String before, String after) {
    boolean trim = ignores(role, content -> " " + content + " ");
    Strip strip = null;
    if (keys == Keys.ALL && !trim) {
      if (ignores(role, content -> content + " ")) {
        strip = Strip.TRAILING_SPACE;
      } else if (ignores(role, content -> "\n" + content)) {
        strip = Strip.LEADING_NEWLINES;
      }
    }
    return new Turn(before, after, trim, null, strip);
  }

  private boolean ignores(Role role, UnaryOperator<String> padding) {
    String roles = role == Role.SYSTEM ? "sua" : "uaua";
    return template
        .text(TemplateProbes.conversation(roles, only(role, padding)))
        .equals(template.text(TemplateProbes.conversation(roles, (any, content) -> content)));
  }

  private Optional<ChatFormat> withSystem(String bos) {
    try {
      List<String> gaps = template.gaps("sua");
      boolean inUser = !gaps.get(1).endsWith(format.user().before());
      boolean hasDefault = !gaps.get(0).startsWith(format.begin());
      String begin = !hasDefault ? format.begin() : format.begin().startsWith(bos) ? bos : "";
      Turn system =
          turn(
              Role.SYSTEM,
              withoutPrefix(gaps.get(0), begin),
              inUser ? gaps.get(1) : withoutSuffix(gaps.get(1), format.user().before()));
      String byDefault =
          hasDefault
              ? withoutSuffix(
                  withoutPrefix(format.begin() + format.user().before(), gaps.get(0)), gaps.get(1))
              : null;
      return Optional.of(
          new ChatFormat(
              begin,
              system,
              format.user(),
              format.assistant(),
              format.end(),
              byDefault,
              inUser,
              format.reasoning(),
              format.order(),
              format.thinking(),
              null));
    } catch (TemplateException takesNone) {
      return Optional.empty();
    }
  }

  private List<String> reserved(Role role) {
    Set<String> reserved = new TreeSet<>(template.sought(role));
    if (role == Role.ASSISTANT
        && (format.reasoning() || format.thinking() != null)
        && THOUGHTS.stream().allMatch(this::agreesWithThought)) {
      reserved.removeAll(Set.of(ChatText.THINK, ChatText.THINK_END));
    }
    if (!Stream.of("", " \n").allMatch(blank -> agrees(format, only(role, content -> blank)))) {
      reserved.add("");
    }
    return List.copyOf(reserved);
  }

  /**
   * A template that is made for answering may drop the last answer's think block too. The format
   * keeps it, because it is there to be learned: so only prompts are compared then.
   */
  private boolean agreesWithThought(String thought) {
    boolean drops = ChatText.thinking(format).earlier() != Earlier.KEPT;
    return agrees(
        format,
        SHAPES.stream().filter(roles -> !drops || !roles.endsWith("a")),
        only(Role.ASSISTANT, content -> thought + content));
  }

  private static BiFunction<Role, String, String> only(Role changed, UnaryOperator<String> change) {
    return (role, content) -> role == changed ? change.apply(content) : content;
  }

  private boolean agrees(ChatFormat candidate) {
    return CONTENTS.stream()
        .allMatch(change -> agrees(candidate, (role, content) -> change.apply(content)));
  }

  private boolean agrees(ChatFormat candidate, BiFunction<Role, String, String> content) {
    return agrees(candidate, SHAPES.stream(), content);
  }

  private boolean agrees(
      ChatFormat candidate, Stream<String> shapes, BiFunction<Role, String, String> content) {
    return shapes
        .map(roles -> TemplateProbes.conversation(roles, content))
        .filter(messages -> ChatText.objection(candidate, messages).isEmpty())
        .allMatch(messages -> agreesOn(candidate, messages));
  }

  private boolean agreesOn(ChatFormat candidate, List<Message> messages) {
    boolean thinks = keys == Keys.ALL;
    try {
      return ChatText.of(candidate, messages).text().equals(template.text(messages))
          && (messages.get(messages.size() - 1).role() != Role.USER
              || ChatText.prompt(candidate, messages, thinks)
                  .text()
                  .equals(template.prompt(messages, candidate.reasoning() && !thinks)));
    } catch (TemplateException refusedByTemplate) {
      return false;
    }
  }

  private static String withoutPrefix(String text, String prefix) {
    if (!text.startsWith(prefix)) {
      throw irregular();
    }
    return text.substring(prefix.length());
  }

  private static String withoutSuffix(String text, String suffix) {
    if (!text.endsWith(suffix)) {
      throw irregular();
    }
    return text.substring(0, text.length() - suffix.length());
  }

  private static TemplateException irregular() {
    return new TemplateException("it does more than put fixed strings around each message");
  }
}
