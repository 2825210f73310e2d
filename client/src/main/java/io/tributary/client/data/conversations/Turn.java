package io.tributary.client.data.conversations;

import io.tributary.training.chat.Message.Role;
import io.tributary.training.chat.ToolCall;
import java.util.List;

/**
 * A message or an item as a log has it, before {@link Dialogue} puts them together.
 *
 * @param callId of a result; empty if it names no call
 * @param isItem whether it is a part of an answer that may have further parts
 * @param place for errors
 */
public record Turn(
    Role role,
    String reasoning,
    String text,
    List<Call> calls,
    String callId,
    boolean learned,
    boolean isItem,
    Place place) {
  /** A call, and its id or an empty one. */
  public record Call(String id, ToolCall call) {}

  /**
   * Where something stands in a row or a request.
   *
   * @param entry such as {@code messages[2]}
   * @param key empty for the whole entry
   */
  public record Place(String entry, String key) {
    Place at(String other) {
      return new Place(entry, other);
    }

    UnplacedException error(String why) {
      return new UnplacedException(this, why);
    }
  }

  /** What no conversation has a place for. */
  public static final class UnplacedException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    private final String path;
    private final String why;

    private UnplacedException(Place place, String why) {
      super((place.key.isEmpty() ? "" : "the " + place.key + " of ") + place.entry + " " + why);
      this.path = place.entry + (place.key.isEmpty() ? "" : "." + place.key);
      this.why = why;
    }

    /** The place as a request's error names it. */
    public String path() {
      return path;
    }

    /** Goes on from the place's name. */
    public String why() {
      return why;
    }
  }

  public static Turn of(Role role, String text, String entry) {
    return new Turn(role, "", text, List.of(), "", true, false, new Place(entry, ""));
  }

  static Turn result(String text, String callId, Place place) {
    return new Turn(Role.TOOL, "", text, List.of(), callId, false, false, place);
  }

  Turn learnedIf(boolean condition) {
    return new Turn(role, reasoning, text, calls, callId, learned && condition, isItem, place);
  }

  Turn with(String otherText, List<Call> otherCalls) {
    return new Turn(role, reasoning, otherText, otherCalls, callId, learned, isItem, place);
  }
}
