package io.tributary.training.chat;

import java.util.ArrayList;
import java.util.List;

/**
 * As much of a conversation as a context can hold by a wide margin. Neither the template nor the
 * tokenizer sees more, so a huge row takes little memory.
 *
 * @param isWhole false if the last message has lost its end, and the later ones are gone
 */
record Beginning(List<Message> messages, boolean isWhole) {
  private static final int CHARACTERS_A_TOKEN = 16;
  static final int MIN_CHARACTERS = 1 << 16;
  private static final int MAX_CHARACTERS = 1 << 21;

  /** Has no messages if the tools alone are too long. */
  static Beginning of(List<Message> all, int contextLength) {
    long left =
        contextLength == ChatExamples.UNCUT
            ? 4 * MIN_CHARACTERS
            : Math.clamp((long) CHARACTERS_A_TOKEN * contextLength, MIN_CHARACTERS, MAX_CHARACTERS);
    for (int at = 0; at < all.size(); at++) {
      Message message = all.get(at);
      if (message.characters() > left) {
        List<Message> kept = new ArrayList<>(all.subList(0, at));
        Message shorter =
            with(
                message,
                message.content().substring(0, (int) Math.min(left, message.content().length())));
        if (with(message, "").characters() <= left || message.tools().isEmpty()) {
          kept.add(shorter);
        }
        return new Beginning(kept, false);
      }
      left -= message.characters();
    }
    return new Beginning(all, true);
  }

  /** Half a call would be no JSON, so calls go whole. */
  private static Message with(Message message, String content) {
    return new Message(message.role(), content, message.learned(), List.of(), message.tools());
  }
}
