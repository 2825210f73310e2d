package io.tributary.client.task;

/**
 * What a site does at one moment, for the person who runs it.
 *
 * @param site its name
 * @param doing what it is at
 * @param round that its task belongs to; 0 without a task, and for the first model's evaluation
 * @param done steps, predictions or chunks of the model, as {@code doing} says
 * @param total of them; 0 where there is nothing to count
 * @param bytesReceived on the connection of the moment
 * @param bytesSent likewise
 * @param headExchange while the head is being solved, the exchange in work, from 1; else 0
 */
public record ClientStatus(
    String site,
    Doing doing,
    int round,
    long done,
    long total,
    long bytesReceived,
    long bytesSent,
    int headExchange) {

  /** The things that a site does. */
  public enum Doing {
    /** There is no connection; the site tries again and again. */
    CONNECTING,
    /** It waits for the coordinator. */
    WAITING,
    /** Chunks of the model come in. */
    RECEIVING,
    /** Steps are done. */
    TRAINING,
    /** Tokens are predicted. */
    EVALUATING,
    /** A result goes out, or waits for its receipt. */
    SENDING
  }
}
