package io.tributary.common.config;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What went wrong for a reason the user can act on: a bad key in a file, a missing certificate, a
 * home already in use.
 *
 * <p>Every module throws it; only the command line catches it, prints the message alone (never a
 * stack trace) and leaves with {@link Kind#exitCode()}. So the message must stand by itself: name,
 * value, bound, and what to do.
 */
public final class UserErrorException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** How the process ends; the numbers are part of the command line's contract. */
  public enum Kind {
    /** The attempt was right but did not succeed: a file cannot be read, a port is taken. */
    FAILED(1),
    /** The request itself is wrong: an unknown key, a value outside its bounds. */
    USAGE(2),
    /** A policy says no: a file would be overwritten, a home is in use. */
    REFUSED(3);

    private final int exitCode;

    Kind(int exitCode) {
      this.exitCode = exitCode;
    }

    /** Returns the exit code of a process that ends for this reason. */
    public int exitCode() {
      return exitCode;
    }
  }

  /** The errors that some caller tells from the others, to go on or to give its own advice. */
  public enum Topic {
    NO_TEXT_COLUMN,
    UNKNOWN_KEY,
    FORBIDDEN,
    OTHER_SIMULATION
  }

  /**
   * What is wrong with a file, apart from where.
   *
   * @param line from 1; null if it is about no one line
   */
  public record InFile(@Nullable Integer line, String what) {}

  private final Kind kind;
  private transient @Nullable InFile inFile;
  private @Nullable Topic topic;

  /** Makes an error with a message that is printed alone. */
  public UserErrorException(Kind kind, String message) {
    this(kind, message, null);
  }

  /** Makes an error with a message that is printed alone and a cause for the debug log only. */
  public UserErrorException(Kind kind, String message, Throwable cause) {
    super(Objects.requireNonNull(message, "message"), cause);
    this.kind = Objects.requireNonNull(kind, "kind");
  }

  /** Makes an error of kind {@link Kind#FAILED}. */
  public static UserErrorException failed(String message) {
    return failed(message, null);
  }

  /** The same with a cause. */
  public static UserErrorException failed(String message, Throwable cause) {
    return new UserErrorException(Kind.FAILED, message, cause);
  }

  /** Makes an error of kind {@link Kind#USAGE}. */
  public static UserErrorException usage(String message) {
    return usage(message, null);
  }

  /** The same with a cause. */
  public static UserErrorException usage(String message, Throwable cause) {
    return new UserErrorException(Kind.USAGE, message, cause);
  }

  /** Makes an error of kind {@link Kind#REFUSED}. */
  public static UserErrorException refused(String message) {
    return refused(message, null);
  }

  /** The same with a cause. */
  public static UserErrorException refused(String message, Throwable cause) {
    return new UserErrorException(Kind.REFUSED, message, cause);
  }

  /** Makes an error of kind {@link Kind#USAGE} about a whole file. */
  public static UserErrorException inFile(String file, String what, @Nullable Throwable cause) {
    return usage(file + ": " + what, cause).at(new InFile(null, what));
  }

  UserErrorException at(InFile place) {
    inFile = place;
    return this;
  }

  /**
   * Returns the error without the file's name and its quoted line, for a reader who sees no file.
   */
  public InFile withoutFile() {
    return inFile == null ? new InFile(null, String.valueOf(getMessage())) : inFile;
  }

  /** Gives a new error its topic. */
  public UserErrorException about(Topic topic) {
    this.topic = topic;
    return this;
  }

  /** Whether this error, or one that it explains, has the topic. */
  public boolean isAbout(Topic wanted) {
    return topic == wanted
        || (getCause() instanceof UserErrorException cause && cause.isAbout(wanted));
  }

  /** Returns how the process should end. */
  public Kind kind() {
    return kind;
  }
}
