package io.tributary.common.config;

import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Text that a peer, a file or a library chose, as a log, a message or a terminal may show it: one
 * bounded line without anything that is not seen or that changes how the rest is seen.
 */
public final class OneLine {
  /** Longest text, where a caller names no other bound. */
  public static final int MAX_CHARACTERS = 500;

  private static final String CUT = "...";

  private static final Map<Class<?>, String> REASONS =
      Map.of(
          AccessDeniedException.class, "permission denied",
          NoSuchFileException.class, "no such file or directory",
          FileAlreadyExistsException.class, "a file of that name is there",
          NotDirectoryException.class, "not a directory",
          DirectoryNotEmptyException.class, "the directory is not empty");

  private OneLine() {}

  /** Returns what went wrong, in the failure's words or else by its class. */
  public static String of(Throwable failure) {
    String message = failure.getMessage();
    if (failure instanceof FileSystemException file && file.getReason() == null) {
      // Java gives the path alone, and the reason only by the class.
      message += ": " + REASONS.getOrDefault(file.getClass(), file.getClass().getSimpleName());
    }
    return message == null || message.isBlank() ? failure.getClass().getSimpleName() : of(message);
  }

  /** Returns the text, cut to {@link #MAX_CHARACTERS}. */
  public static String of(String text) {
    return of(text, MAX_CHARACTERS);
  }

  /**
   * Returns the text without white space behind it. Line ends and tabs become spaces; other
   * controls, format characters (also those that turn the direction of writing), lone surrogates,
   * and characters that are private or not assigned become question marks.
   *
   * @param maxCharacters of the result; a longer text ends in three dots
   */
  public static String of(String text, int maxCharacters) {
    StringBuilder shown = new StringBuilder(text.length());
    text.codePoints().forEach(c -> shown.appendCodePoint(isSpelling(shown, c) ? c : shown(c)));
    String line = shown.toString().stripTrailing();
    return line.codePointCount(0, line.length()) <= maxCharacters
        ? line
        : line.substring(0, line.offsetByCodePoints(0, maxCharacters - CUT.length())) + CUT;
  }

  /**
   * Returns a text of ours that may quote others, each of its lines as {@link #of(String, int)}
   * shows it. Nothing is cut.
   */
  public static String ofEach(String text) {
    return text.lines().map(line -> of(line, Integer.MAX_VALUE)).collect(Collectors.joining("\n"));
  }

  /** Persian and the scripts of India spell words with joiners, which change a letter's shape. */
  private static boolean isSpelling(CharSequence before, int c) {
    if ((c != 0x200c && c != 0x200d) || before.isEmpty()) {
      return false;
    }
    char letter = before.charAt(before.length() - 1);
    return letter >= 0x620 && letter <= 0xdff;
  }

  private static int shown(int c) {
    return switch (Character.getType(c)) {
      case Character.LINE_SEPARATOR, Character.PARAGRAPH_SEPARATOR -> ' ';
      case Character.CONTROL -> c == '\n' || c == '\r' || c == '\t' || c == 0x85 ? ' ' : '?';
      case Character.FORMAT, Character.SURROGATE, Character.PRIVATE_USE, Character.UNASSIGNED ->
          '?';
      default -> c;
    };
  }
}
