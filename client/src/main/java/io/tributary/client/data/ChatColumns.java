package io.tributary.client.data;

import com.fasterxml.jackson.annotation.JsonFormat;
import io.tributary.common.config.Checks;
import java.util.List;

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
}
