package io.tributary.common.tags;

/**
 * A word's tag in IOB1, IOB2, IOBES, BILOU or BMES, or one without a prefix.
 *
 * @param type of the entity, such as PER
 */
public record Tag(Position position, String type) {
  /** The tag of a word in no entity. */
  public static final String OUTSIDE = "O";

  /** Where a word stands in its entity. */
  public enum Position {
    OUTSIDE,
    BEGIN,
    INSIDE,
    END,
    SINGLE,
    /** The tag has no prefix. */
    UNSTATED
  }

  /** Reads any name. */
  public static Tag of(String name) {
    if (name.equals(OUTSIDE)) {
      return new Tag(Position.OUTSIDE, OUTSIDE);
    }
    Position position =
        name.length() > 2 && (name.charAt(1) == '-' || name.charAt(1) == '_')
            ? position(name.charAt(0))
            : Position.UNSTATED;
    if (position != Position.UNSTATED) {
      return new Tag(position, name.substring(2));
    }
    return name.equals("B") || name.equals("I")
        ? new Tag(position(name.charAt(0)), "_")
        : new Tag(position, name);
  }

  private static Position position(char prefix) {
    return switch (prefix) {
      case 'B' -> Position.BEGIN;
      case 'I', 'M' -> Position.INSIDE;
      case 'E', 'L' -> Position.END;
      case 'S', 'U' -> Position.SINGLE;
      default -> Position.UNSTATED;
    };
  }

  /** Whether a name is O or has a prefix, and so is hardly anything but a tag. */
  public static boolean isEvident(String name) {
    return name.equals(OUTSIDE) || (name.length() > 2 && of(name).position != Position.UNSTATED);
  }

  /** Whether this word belongs to the entity of the word before it. */
  boolean continues(Tag before) {
    return type.equals(before.type)
        && position != Position.BEGIN
        && position != Position.SINGLE
        && before.position != Position.END
        && before.position != Position.SINGLE
        && before.position != Position.OUTSIDE;
  }
}
