package io.tributary.common.access;

import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A secret proves nothing, or not any more. The message is for its holder. */
public final class NotSignedInException extends IOException {
  private static final long serialVersionUID = 1L;

  private final @Nullable String who;

  /** With a name if the secret was somebody's once. */
  public NotSignedInException(@Nullable String who, String message) {
    super(message);
    this.who = who;
  }

  /** Whose secret it was. */
  public Optional<String> who() {
    return Optional.ofNullable(who);
  }
}
