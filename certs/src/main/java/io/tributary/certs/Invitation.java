package io.tributary.certs;

import static io.tributary.common.config.UserErrorException.usage;

import io.tributary.common.tls.SiteName;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The one line with which a site joins: {@code tributary://SITE@HOST:PORT/ROOT/SECRET/EXPIRY}.
 *
 * <p>The URL of an ingress stands in it as {@code https+HOST+PATH}. Slashes separate the parts of
 * the line, so the address cannot have any.
 *
 * @param address of the coordinator: {@code HOST:PORT}, or the URL of an ingress
 * @param root the root's fingerprint
 * @param secret hexadecimal; it works for one key
 */
public record Invitation(
    SiteName site, String address, String root, String secret, Instant expiry) {
  /** What a line begins with. */
  public static final String SCHEME = "tributary://";

  static final int SECRET_BYTES = 16;

  private static final Pattern LINE =
      Pattern.compile(SCHEME + "([^@/]+)@([^/]+)/([0-9a-f]{64})/([0-9a-f]{32})/([0-9TZ:-]{20})");

  /** Reads a line, also one that a mail program has broken. */
  public static Invitation parse(String line) {
    Matcher parts = LINE.matcher(line.replaceAll("\\s", ""));
    String advice =
        "the invitation is cut or changed: copy the whole line, "
            + SCHEME
            + "SITE@HOST:PORT/ROOT/SECRET/EXPIRY";
    if (!parts.matches()) {
      throw usage(advice);
    }
    try {
      return new Invitation(
          new SiteName(parts.group(1)),
          parts.group(2).replaceFirst("^https\\+", "https://").replace('+', '/'),
          parts.group(3),
          parts.group(4),
          Instant.parse(parts.group(5)));
    } catch (DateTimeParseException e) {
      throw usage(advice, e);
    }
  }

  /** The line, with the secret. */
  public String line() {
    String place = address.replaceFirst("^https://", "https+").replace('/', '+');
    return SCHEME + String.join("/", site + "@" + place, root, secret, expiry.toString());
  }

  /** The secret as it is sent. */
  public byte[] secretBytes() {
    return HexFormat.of().parseHex(secret);
  }

  @Override
  public String toString() {
    return "invitation of " + site + " to " + address;
  }
}
