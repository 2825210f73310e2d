package io.tributary.training.chat;

import io.tributary.common.model.KebabCase;

/**
 * One message of a conversation.
 *
 * @param learned whether the loss counts it; true only of an answer that is not blank
 */
public record Message(Role role, String content, boolean learned) {
  /** Who speaks. */
  public enum Role {
    SYSTEM,
    USER,
    ASSISTANT;

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /** Only answers are learned. */
  public Message {
    learned = learned && role == Role.ASSISTANT && !content.isBlank();
  }

  /** A message that is learned if it is an answer. */
  public static Message of(Role role, String content) {
    return new Message(role, content, true);
  }
}
