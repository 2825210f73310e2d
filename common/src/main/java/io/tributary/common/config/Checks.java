package io.tributary.common.config;

/** The sentences in which records refuse a value: key, value, bound. */
public final class Checks {
  private Checks() {}

  public static void required(String key, Object value) {
    if (value == null) {
      throw new IllegalArgumentException(key + " is missing: the job must set it");
    }
  }

  /** Demands a value that a choice needs. */
  public static void required(String key, Object value, String owner) {
    if (value == null) {
      throw new IllegalArgumentException(key + " is missing: " + owner + " needs it");
    }
  }

  /** Refuses a value that would be ignored: who states it expects something of it. */
  public static void absent(String key, Object value, String owner) {
    if (value != null) {
      throw new IllegalArgumentException(
          key + " is " + value + " but belongs to " + owner + " only: leave it out");
    }
  }

  /** Demands a SHA-256 as 64 lower-case hexadecimal digits. */
  public static void digest(String key, String value, String of) {
    if (value == null || !value.matches("[0-9a-f]{64}")) {
      throw new IllegalArgumentException(
          "%s is %s: it must be the 64 lower-case hexadecimal digits of %s"
              .formatted(key, value, of));
    }
  }

  public static void atLeast(String key, long value, long least) {
    if (value < least) {
      throw new IllegalArgumentException(key + " is " + value + " but must be at least " + least);
    }
  }

  public static void range(String key, long value, long least, long most) {
    if (value < least || value > most) {
      throw new IllegalArgumentException(
          key + " is " + value + " but must be " + least + " to " + most);
    }
  }

  public static void range(String key, double value, double least, double most) {
    if (!(value >= least && value <= most)) {
      throw new IllegalArgumentException(
          key + " is " + value + " but must be " + least + " to " + most);
    }
  }

  public static void positive(String key, double value) {
    if (!(value > 0) || Double.isInfinite(value)) {
      throw new IllegalArgumentException(key + " is " + value + " but must be finite and above 0");
    }
  }
}
