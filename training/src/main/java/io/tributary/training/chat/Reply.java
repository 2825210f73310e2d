package io.tributary.training.chat;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The parts of an answer. Those of an unfinished answer only grow.
 *
 * @param thought of the think block, without its tags and the white space around it
 * @param text without the think block and the calls
 * @param content as a conversation keeps it: the think block and the text, or only the JSON of a
 *     schema
 */
@NullMarked
public record Reply(String thought, String text, String content, List<ToolCall> calls) {
  /** Wraps the continuation of a plain text, which has no thought and no tool calls. */
  public static Reply of(String text) {
    return new Reply("", text, text, List.of());
  }
}
