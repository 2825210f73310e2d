package io.tributary.client.data.conversations;

import com.fasterxml.jackson.core.JsonToken;
import io.tributary.client.data.ChatColumns;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.files.DataErrors;
import io.tributary.client.data.files.JsonRows;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the columns that hold a conversation, by their stated names or by the usual ones. */
public final class ChatColumnNames {

  static final List<String> LISTS = List.of("messages", "conversations", "conversation");

  static final List<String> PROMPTS = List.of("instruction", "prompt", "question", "input");

  public static final List<String> COMPLETIONS =
      List.of("completion", "output", "response", "answer", "query", "sql");

  /** The columns of the preferred answer in a file of preferences, with those of the other one. */
  static final Map<String, String> PREFERENCES =
      Map.of("chosen", "rejected", "preferred_output", "non_preferred_output");

  static final String REQUEST = "request";
  static final String RESPONSE = "response";

  /** The prompt and the answer of a gateway's log, and of xLAM, which also has tools. */
  static final Map<String, String> LOGGED = Map.of(REQUEST, RESPONSE, "query", "answers");

  private static final List<String> CONTEXTS = List.of("input", "context");

  private static final List<String> SYSTEMS = List.of("system", "system_prompt");

  private ChatColumnNames() {}

  /** The columns of a row. OpenAI's responses have a prompt of null beside their input. */
  public static Optional<ChatColumns> among(ChatColumns stated, Map<String, JsonRows.Value> row) {
    List<String> names =
        row.entrySet().stream()
            .filter(cell ->
                !(cell.getKey().equals("prompt") && cell.getValue().kind() == JsonToken.VALUE_NULL))
            .map(Map.Entry::getKey)
            .toList();
    return among(stated, names).or(() -> among(stated, row.keySet()));
  }

  /**
   * The columns of a row with these names: the stated ones, or else the usual ones if it has them.
   */
  public static Optional<ChatColumns> among(ChatColumns stated, Collection<String> names) {
    Vocabulary known = Vocabulary.ofNames(names);
    Function<List<String>, @Nullable String> first =
        usual -> usual.stream().filter(known::contains).findFirst().orElse(null);
    boolean hasInstructions = // as in OpenAI's Responses API
        known.contains("instructions") && "input".equals(first.apply(PROMPTS));
    String ofSystem =
        stated.system() != null
            ? stated.system()
            : hasInstructions ? "instructions" : first.apply(SYSTEMS);
    if (stated.messages() != null || stated.prompt() != null) {
      return Optional.of(
          new ChatColumns(stated.messages(), stated.prompt(), stated.completion(), ofSystem));
    }
    String list = first.apply(LISTS);
    String completion = first.apply(COMPLETIONS);
    String chosen = completion == null ? chosen(known).orElse(null) : null;
    if (chosen != null && (list != null || first.apply(PROMPTS) == null)) {
      // Without a column for it, the prompt is the beginning that both answers share.
      return Optional.of(
          new ChatColumns(
              null,
              List.of(Objects.requireNonNullElse(list, PREFERENCES.get(chosen))),
              chosen,
              ofSystem));
    }
    if (list != null) {
      return Optional.of(new ChatColumns(list, null, null, ofSystem));
    }
    if (first.apply(PROMPTS) == null) {
      return LOGGED.entrySet().stream()
          .filter(pair -> known.contains(pair.getKey()) && known.contains(pair.getValue()))
          .filter(pair -> pair.getKey().equals(REQUEST) || known.contains("tools"))
          .min(Map.Entry.comparingByKey())
          .map(pair ->
              new ChatColumns(
                  null,
                  List.of(pair.getKey()),
                  known.contains(COMPLETIONS.getFirst()) ? COMPLETIONS.getFirst() : pair.getValue(),
                  ofSystem));
    } else if (completion == null && chosen == null) {
      return Optional.empty();
    }
    List<String> parts =
        Stream.concat(Stream.of(first.apply(PROMPTS)), CONTEXTS.stream().filter(known::contains))
            .distinct()
            .toList();
    return Optional.of(
        new ChatColumns(null, parts, completion != null ? completion : chosen, ofSystem));
  }

  private static Optional<String> chosen(Vocabulary names) {
    return PREFERENCES.entrySet().stream()
        .filter(pair -> names.contains(pair.getKey()) && names.contains(pair.getValue()))
        .map(Map.Entry::getKey)
        .min(String::compareTo);
  }

  /** Whether these are a preference's two answers, each of which begins with the prompt. */
  public static boolean lacksPrompt(ChatColumns columns) {
    return columns.prompt().get(0).equals(PREFERENCES.get(columns.completion()));
  }

  /** Returns the column of the rejected answer, if these columns are those of a preference. */
  public static Optional<String> rejected(ChatColumns columns, Collection<String> names) {
    return Optional.ofNullable(columns.completion())
        .map(PREFERENCES::get)
        .filter(Vocabulary.ofNames(names)::contains);
  }

  public static List<String> names(ChatColumns stated) {
    return Stream.concat(
            stated.prompt() == null ? Stream.empty() : stated.prompt().stream(),
            Stream.of(stated.messages(), stated.completion(), stated.system()))
        .filter(Objects::nonNull)
        .toList();
  }

  /** Says which columns are the prompt and the answer, and which are not read. */
  static String roles(ChatColumns columns, List<String> unread) {
    return (columns.messages() != null || lacksPrompt(columns)
            ? "the conversation is in "
                + Objects.requireNonNullElse(columns.messages(), columns.completion())
            : "the prompt is in %s, and the answer in %s"
                .formatted(String.join(" and ", columns.prompt()), columns.completion()))
        + (columns.system() == null ? "" : "; the system message is in " + columns.system())
        + (unread.isEmpty() ? "" : "; not read: " + DataErrors.shown(unread));
  }
}
