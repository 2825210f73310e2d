package io.tributary.common.runtime;

import org.jspecify.annotations.NullMarked;

/**
 * Names the JVM's settings for an error's advice. Only the launcher reads our variables, so a
 * program that uses the libraries is told Java's own options.
 */
@NullMarked
public final class JavaOptions {
  static final String NATIVE_BYTES = "org.bytedeco.javacpp.maxbytes";

  private JavaOptions() {}

  public static String heap() {
    return hasLauncher() ? "-Xmx by TRIBUTARY_JAVA_OPTS" : "-Xmx among Java's options";
  }

  public static String nativeMemory() {
    return hasLauncher() ? "TRIBUTARY_MEMORY" : "Java's option -D" + NATIVE_BYTES;
  }

  public static String temporaryDirectory() {
    return (hasLauncher() ? "TRIBUTARY_JAVA_OPTS=" : "Java's option ") + "-Djava.io.tmpdir=DIR";
  }

  private static boolean hasLauncher() {
    return System.getProperty("tributary.dist") != null;
  }
}
