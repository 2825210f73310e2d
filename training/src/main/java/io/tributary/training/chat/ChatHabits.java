package io.tributary.training.chat;

import io.tributary.common.history.ModelHistory;

/**
 * What a model's jobs have taught it that its exported chat template must let it do.
 *
 * @param thinks whether it writes a think block first
 */
public record ChatHabits(boolean thinks, boolean callsTools) {
  public static final ChatHabits NONE = new ChatHabits(false, false);

  public static ChatHabits of(ModelHistory history) {
    return new ChatHabits(history.thinks(), history.mayCallTools());
  }
}
