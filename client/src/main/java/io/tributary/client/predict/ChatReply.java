package io.tributary.client.predict;

import java.util.List;

/**
 * A language model's whole answer.
 *
 * @param text without the calls; it may be empty
 * @param cachedTokens of the prompt's tokens, those that were not computed again
 * @param note what is unusual, such as an answer that was cut off; empty if nothing is
 */
public record ChatReply(
    String text,
    List<ToolCall> toolCalls,
    Ending ending,
    int promptTokens,
    int cachedTokens,
    int answerTokens,
    String note) {

  /**
   * The model's request to run a tool.
   *
   * @param arguments a JSON object
   */
  public record ToolCall(String name, String arguments) {}

  /** Why an answer ended. */
  public enum Ending {
    /** The model has finished, or a stop text came. */
    STOP,
    /** The model waits for the results of its calls. */
    TOOL_CALLS,
    /** The limit of tokens was reached, or the context is full. */
    LENGTH
  }

  /** Copies the calls. */
  public ChatReply {
    toolCalls = List.copyOf(toolCalls);
  }
}
