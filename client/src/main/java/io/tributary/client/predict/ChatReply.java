package io.tributary.client.predict;

import java.util.List;

/**
 * A language model's whole answer.
 *
 * @param text without the reasoning and the calls; it may be empty
 * @param reasoning what the model thought first; empty if it did not
 * @param logprobs of each token that was written, if the request asked for them
 * @param cachedTokens of the prompt's tokens, those that were not computed again
 * @param reasoningTokens of the answer's tokens, those of the reasoning
 * @param note what is unusual, such as an answer that was cut off; empty if nothing is
 */
public record ChatReply(
    String text,
    String reasoning,
    List<ToolCall> toolCalls,
    List<TokenProbability> logprobs,
    Ending ending,
    int promptTokens,
    int cachedTokens,
    int answerTokens,
    int reasoningTokens,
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

  /** Copies the lists. */
  public ChatReply {
    toolCalls = List.copyOf(toolCalls);
    logprobs = List.copyOf(logprobs);
  }
}
