package io.tributary.common.access;

import java.util.regex.Pattern;

/** Tells the addresses of this machine from those of others. */
public final class Loopback {
  private static final Pattern ADDRESS =
      Pattern.compile(
          "(?i)(?:https?://)?(?:localhost|127(?:\\.\\d{1,3}){3}|\\[::1])(?::\\d+)?(?:/.*)?");

  private Loopback() {}

  /** Takes a URL, an origin, or a host with its port. No name is looked up. */
  public static boolean isNamedBy(String address) {
    return ADDRESS.matcher(address).matches();
  }
}
