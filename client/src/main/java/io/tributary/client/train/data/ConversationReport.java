package io.tributary.client.train.data;

import io.tributary.client.data.texts.TextLengths;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * What a model makes of a site's conversations, for the site's own eyes.
 *
 * @param count of conversations
 * @param contextLength of the model; null if none is at hand, and tokens are bytes
 * @param tokens of all conversations, uncut
 * @param lengths of each
 * @param targets tokens that the loss counts
 * @param cut conversations that lose the end of an answer, or more
 * @param cutToNoTarget those of them that keep no answer at all
 * @param partlyCounted those that are so long that only the tokens of their beginning count
 * @param leftOut conversations without a target, by the reason
 * @param example the first usable one as the model reads it, with the targets in double brackets
 */
public record ConversationReport(
    int count,
    Integer contextLength,
    long tokens,
    TextLengths lengths,
    long targets,
    int cut,
    int cutToNoTarget,
    int partlyCounted,
    Map<String, Integer> leftOut,
    String example) {
  /** What is cut off or left out. */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    if (cut > 0) {
      warnings.add(
          "%d of %d conversations are cut off at %d tokens (model.context-length); the longest has %s%d"
              .formatted(
                  cut,
                  count,
                  contextLength,
                  partlyCounted > 0 ? "more than " : "",
                  lengths == null ? contextLength : lengths.longest()));
    }
    leftOut.forEach((why, number) ->
        warnings.add("%d of %d conversations are left out: %s".formatted(number, count, why)));
    return warnings;
  }

  /** The report for people. */
  public List<String> lines() {
    List<String> lines = new ArrayList<>(List.of("", "Conversations"));
    if (contextLength == null) {
      lines.add(
          "  the first one, [[what is learned]] in brackets; with --job and its model, as that model sees it:");
    } else {
      lines.add(
          String.format(
              Locale.ROOT,
              "  %,d of %,d are cut off at %,d tokens, %,d of them before any answer",
              cut,
              count,
              contextLength,
              cutToNoTarget));
      lines.add(
          String.format(
              Locale.ROOT,
              "  %,d tokens are targets: the answers and the ends of their turns",
              targets));
      lines.add("  the first one as the model sees it, [[targets]] in brackets:");
    }
    example.lines().forEach(line -> lines.add("    " + line));
    return example.isEmpty() ? lines.subList(0, lines.size() - 1) : lines;
  }
}
