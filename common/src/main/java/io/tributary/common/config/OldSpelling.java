package io.tributary.common.config;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Tells who uses a released version's spelling how it is written now. */
public final class OldSpelling {
  private static final Set<String> NOTED = ConcurrentHashMap.newKeySet();

  private OldSpelling() {}

  /** The line for standard error. */
  public static String note(String old, String now) {
    return "note: " + old + " is now written " + now;
  }

  /** Prints the line once in a process: a file may be read many times. */
  public static void noteOnce(String old, String now) {
    if (NOTED.add(old)) {
      System.err.println(note(old, now));
    }
  }
}
