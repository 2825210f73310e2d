package io.tributary.training.hub;

/** Why the hub did not deliver, and what the user can do. {@link Hub} adds the model's name. */
final class HubException extends Exception {
  private static final long serialVersionUID = 1L;

  enum Kind {
    /** The hub is away, busy or closed to this user: what is cached is as good as before. */
    UNAVAILABLE,
    /** What was asked for, or what came, is wrong: an answer from the cache would hide that. */
    INVALID
  }

  private final Kind kind;

  private HubException(Kind kind, String message) {
    super(message);
    this.kind = kind;
  }

  static HubException unavailable(String message) {
    return new HubException(Kind.UNAVAILABLE, message);
  }

  static HubException invalid(String message) {
    return new HubException(Kind.INVALID, message);
  }

  Kind kind() {
    return kind;
  }
}
