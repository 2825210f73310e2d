package io.tributary.client.data.internal.conversations;

import io.tributary.client.data.ChatColumns;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.internal.files.DataErrors;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the columns that hold a conversation, by their stated names or by the usual ones. */
final class ChatColumnNames {

  static final List<String> LISTS = List.of("messages", "conversations", "conversation");

  static final List<String> PROMPTS = List.of("instruction", "prompt", "question", "input");

  static final List<String> COMPLETIONS =
      List.of("completion", "output", "response", "answer", "query", "sql");

  private static final List<String> CONTEXTS = List.of("input", "context");

  private static final List<String> SYSTEMS = List.of("system", "system_prompt");

  private ChatColumnNames() {}

  /**
   * The columns of a row with these names: the stated ones, or else the usual ones if it has them.
   */
  static Optional<ChatColumns> among(ChatColumns stated, Collection<String> names) {
    Vocabulary known = Vocabulary.ofNames(names);
    Function<List<String>, @Nullable String> first =
        usual -> usual.stream().filter(known::contains).findFirst().orElse(null);
    String ofSystem = stated.system() != null ? stated.system() : first.apply(SYSTEMS);
    if (stated.messages() != null || stated.prompt() != null) {
      return Optional.of(
          new ChatColumns(stated.messages(), stated.prompt(), stated.completion(), ofSystem));
    }
    if (first.apply(LISTS) != null) {
      return Optional.of(new ChatColumns(first.apply(LISTS), null, null, ofSystem));
    }
    if (first.apply(PROMPTS) == null || first.apply(COMPLETIONS) == null) {
      return Optional.empty();
    }
    List<String> parts =
        Stream.concat(Stream.of(first.apply(PROMPTS)), CONTEXTS.stream().filter(known::contains))
            .distinct()
            .toList();
    return Optional.of(new ChatColumns(null, parts, first.apply(COMPLETIONS), ofSystem));
  }

  static List<String> names(ChatColumns stated) {
    return Stream.concat(
            stated.prompt() == null ? Stream.empty() : stated.prompt().stream(),
            Stream.of(stated.messages(), stated.completion(), stated.system()))
        .filter(Objects::nonNull)
        .toList();
  }

  /** Says which columns are the prompt and the answer, and which are not read. */
  static String roles(ChatColumns columns, List<String> unread) {
    return (columns.messages() != null
            ? "the conversation is in " + columns.messages()
            : "the prompt is in %s, and the answer in %s"
                .formatted(String.join(" and ", columns.prompt()), columns.completion()))
        + (columns.system() == null ? "" : "; the system message is in " + columns.system())
        + (unread.isEmpty() ? "" : "; not read: " + DataErrors.shown(unread));
  }
}
