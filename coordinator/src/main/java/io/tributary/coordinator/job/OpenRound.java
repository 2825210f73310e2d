package io.tributary.coordinator.job;

import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.TaskId;
import io.tributary.coordinator.round.RoundEvent;
import io.tributary.coordinator.round.RoundState;
import org.jspecify.annotations.NullMarked;

/** The round in work, as the parts of its {@link RoundDriver} see it. */
@NullMarked
interface OpenRound {
  RoundState state();

  /** Gives the round's machine an event, unless the round is detached. */
  void handle(RoundEvent event);

  TaskId task(int attempt);

  /** Whether something is still expected of the site's task. */
  boolean isOpen(SiteName site, TaskId task);

  /** Whether the round is to be set aside, or has been. */
  boolean isPausing();

  /** Whether the round was set aside or abandoned, so that nothing may move it any more. */
  boolean isDetached();

  /** Whether the round has ended or is detached. */
  boolean isOver();
}
