package io.tributary.common.access;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Instant;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * What a link's code or a browser's pass says: {@code KIND.END[-NONCE][.HOLDER].MAC}.
 *
 * @param id the end in milliseconds and base 36, and the nonce
 * @param holder nothing; or who made the link; or, for a person, who, account and stamp; or what
 *     {@link GroupRoles#holder} gives
 */
record Claim(Kind kind, String id, List<String> holder) {
  /** That of {@code view-token}. */
  static final Claim MONITOR = new Claim(Kind.VIEW, "zzzzzzzzzz", List.of());

  private static final int MAC_BYTES = 16;
  private static final String ID = "[0-9a-z]{1,10}(?:-[0-9a-f]{1,8})?";
  private static final Pattern FORM =
      Pattern.compile("(admin|view|person|sso)\\.(" + ID + ")(?:\\.([\\w-]+))?\\.[0-9a-f]{32}");

  enum Kind {
    ADMIN,
    VIEW,
    PERSON,
    /** By single sign-on. A release that does not know this kind refuses the pass. */
    SSO
  }

  static Claim until(Instant end, Kind kind, List<String> holder) {
    return new Claim(
        kind,
        Long.toString(end.toEpochMilli(), Character.MAX_RADIX)
            + "-"
            + Integer.toHexString(new SecureRandom().nextInt()),
        holder);
  }

  /** The claim of a text that this key has signed, whether or not it is over. */
  static Optional<Claim> verified(String text, String key) {
    Matcher parts = FORM.matcher(text);
    if (!parts.matches()
        || !MessageDigest.isEqual(
            bytes(text), bytes(withMac(text.substring(0, text.lastIndexOf('.')), key)))) {
      return Optional.empty();
    }
    return Optional.of(
        new Claim(
            Kind.valueOf(parts.group(1).toUpperCase(Locale.ROOT)),
            parts.group(2),
            parts.group(3) == null
                ? List.of()
                : new String(Base64.getUrlDecoder().decode(parts.group(3)), StandardCharsets.UTF_8)
                    .lines()
                    .toList()));
  }

  String signed(String key) {
    String named =
        Base64.getUrlEncoder().withoutPadding().encodeToString(bytes(String.join("\n", holder)));
    return withMac(
        kind.name().toLowerCase(Locale.ROOT) + "." + id + (named.isEmpty() ? "" : "." + named),
        key);
  }

  /** Whether a text is the id of a claim that has ended. */
  static boolean isOver(String id, Clock clock) {
    return id.matches(ID) && !clock.instant().isBefore(end(id));
  }

  static Instant end(String id) {
    return Instant.ofEpochMilli(Long.parseLong(id.split("-", -1)[0], Character.MAX_RADIX));
  }

  /** As the audit names the holder. */
  String who() {
    return holder.isEmpty() ? kind.name().toLowerCase(Locale.ROOT) + " token" : holder.get(0);
  }

  private static String withMac(String text, String key) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(bytes(key), mac.getAlgorithm()));
      return text + "." + HexFormat.of().formatHex(mac.doFinal(bytes(text)), 0, MAC_BYTES);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java has no HMAC-SHA256", e);
    }
  }

  static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
