package io.tributary.client.data;

import com.fasterxml.jackson.annotation.JsonFormat;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.common.config.Checks;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Where a row holds its conversation: {@code data.chat} of a site's file. Without {@code messages}
 * and {@code prompt}, the usual names are looked for.
 *
 * @param messages the column with a list of roles and contents
 * @param prompt the columns that make the user's message, joined by blank lines
 * @param completion the column with the answer
 * @param system the column with a system message; default: {@code system}, if there is one
 */
public record ChatColumns(
    String messages,
    @JsonFormat(with = JsonFormat.Feature.ACCEPT_SINGLE_VALUE_AS_ARRAY) List<String> prompt,
    String completion,
    String system) {
  /** Names no column. */
  public static final ChatColumns USUAL = new ChatColumns(null, null, null, null);

  static final List<String> LISTS = List.of("messages", "conversations", "conversation");
  static final List<String> PROMPTS = List.of("instruction", "prompt", "question", "input");
  static final List<String> COMPLETIONS = List.of("completion", "output", "response", "answer");
  private static final List<String> CONTEXTS = List.of("input", "context");
  private static final List<String> SYSTEMS = List.of("system", "system_prompt");

  /** Checks that the columns make one shape. */
  public ChatColumns {
    if ((prompt == null) != (completion == null) || (messages != null && prompt != null)) {
      throw new IllegalArgumentException(
          "data.chat needs either messages, or both prompt and completion (--prompt-column and --completion-column)");
    }
    if (prompt != null) {
      prompt.forEach(name -> Checks.required("an entry of data.chat.prompt", name));
      prompt = List.copyOf(prompt);
      if (prompt.isEmpty() || prompt.stream().anyMatch(completion::equalsIgnoreCase)) {
        throw new IllegalArgumentException(
            "data.chat.prompt is %s and data.chat.completion is %s: name different columns"
                .formatted(prompt, completion));
      }
    }
  }

  /**
   * The columns of a row with these names: the stated ones, or else the usual ones if it has them.
   */
  Optional<ChatColumns> among(Collection<String> names) {
    Vocabulary known = Vocabulary.ofNames(names);
    Function<List<String>, String> first =
        usual -> usual.stream().filter(known::contains).findFirst().orElse(null);
    String ofSystem = system != null ? system : first.apply(SYSTEMS);
    if (messages != null || prompt != null) {
      return Optional.of(new ChatColumns(messages, prompt, completion, ofSystem));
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

  List<String> names() {
    return Stream.concat(
            prompt == null ? Stream.empty() : prompt.stream(),
            Stream.of(messages, completion, system))
        .filter(Objects::nonNull)
        .toList();
  }
}
