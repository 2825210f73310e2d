package io.tributary.common.signon;

import io.tributary.common.access.NotSignedInException;
import io.tributary.common.access.Passes;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Clock;
import java.time.Duration;
import java.util.Base64;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Sign-ins that have begun. Anybody may begin one, so nothing is stored for it: the browser keeps a
 * secret, and state, nonce and PKCE verifier are derived from that with a key of this process.
 * Whoever sees the provider's answer but lacks the secret can do nothing with it.
 */
final class Attempts {
  private static final Duration LIFE = Duration.ofMinutes(15);

  /** The secret is {@code END.RANDOM}, with the end in milliseconds. */
  record Attempt(String secret, String state, String nonce, String verifier) {
    @Override
    public String toString() {
      return "an attempt";
    }
  }

  private final byte[] key = bytes(Passes.newSecret());
  private final Clock clock;

  /** Only those that gave a pass, so strangers add nothing. */
  private final Set<String> spent = ConcurrentHashMap.newKeySet();

  Attempts(Clock clock) {
    this.clock = clock;
  }

  Attempt begin() {
    return of((clock.millis() + LIFE.toMillis()) + "." + Passes.newSecret());
  }

  /** The attempt of a browser's secret, if the provider's answer has its state. */
  Attempt resume(String secret, String state) throws NotSignedInException {
    Attempt attempt = of(secret);
    // Only begin() gives a state away, so a matching one also proves the secret's end.
    if (!MessageDigest.isEqual(bytes(state), bytes(attempt.state()))) {
      throw new NotSignedInException(
          null,
          "this sign-in has the wrong state. It began in another tab or browser, or before a restart: sign in again");
    }
    if (isOver(secret) || spent.contains(secret)) {
      throw usedOrOver();
    }
    return attempt;
  }

  /** Succeeds once for each attempt. */
  synchronized void spend(Attempt attempt) throws NotSignedInException {
    spent.removeIf(this::isOver);
    if (isOver(attempt.secret()) || !spent.add(attempt.secret())) {
      throw usedOrOver();
    }
  }

  private static NotSignedInException usedOrOver() {
    return new NotSignedInException(
        null,
        "this sign-in is used, or began over " + LIFE.toMinutes() + " minutes ago: sign in again");
  }

  private boolean isOver(String secret) {
    return clock.millis() >= Long.parseLong(secret.substring(0, secret.indexOf('.')));
  }

  private Attempt of(String secret) {
    return new Attempt(
        secret, derive("state " + secret), derive("nonce " + secret), derive("verifier " + secret));
  }

  private String derive(String text) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(key, mac.getAlgorithm()));
      return Base64.getUrlEncoder().withoutPadding().encodeToString(mac.doFinal(bytes(text)));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java has no HMAC-SHA256", e);
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
