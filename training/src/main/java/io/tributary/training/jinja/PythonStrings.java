package io.tributary.training.jinja;

/** Python's {@code strip}, whose white space is not Java's. */
public final class PythonStrings {
  /** What {@code str.isspace} accepts. */
  public static final String SPACE =
      " \t\n\013\f\r\034\035\036\037\205\240\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200a\u2028\u2029\u202f\u205f\u3000";

  private PythonStrings() {}

  /** Removes these characters from both ends. */
  public static String strip(String text, String characters) {
    return lstrip(rstrip(text, characters), characters);
  }

  /** Removes these characters from the start. */
  public static String lstrip(String text, String characters) {
    return text.substring((int) text.chars().takeWhile(c -> characters.indexOf(c) >= 0).count());
  }

  /** Removes these characters from the end. */
  public static String rstrip(String text, String characters) {
    int end = text.length();
    while (end > 0 && characters.indexOf(text.charAt(end - 1)) >= 0) {
      end--;
    }
    return text.substring(0, end);
  }
}
