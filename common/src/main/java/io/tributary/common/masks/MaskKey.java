package io.tributary.common.masks;

import com.google.protobuf.ByteString;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.spec.NamedParameterSpec;
import java.security.spec.X509EncodedKeySpec;
import java.security.spec.XECPrivateKeySpec;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import javax.crypto.KeyAgreement;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** A site's X25519 key of one run, and the secrets that it shares with other sites. */
public final class MaskKey {
  /** Of a private key, and of a public one. */
  public static final int BYTES = 32;

  /** How long after a run's last message a site keeps its key. */
  public static final Duration LIFE = Duration.ofDays(90);

  /** Most keys of others that a site remembers in a run. */
  public static final int MAX_KNOWN = 8192;

  private static final ByteString X509_PREFIX = ByteString.fromHex("302a300506032b656e032100");
  private static final ByteString BASE_POINT = ByteString.fromHex("09" + "00".repeat(BYTES - 1));

  private final byte[] secret;
  private final ByteString publicKey;
  private final Map<ByteString, byte[]> shared = new HashMap<>();
  private boolean destroyed;

  /** Takes the bytes over. */
  public MaskKey(byte[] secret) {
    this.secret = secret;
    this.publicKey = ByteString.copyFrom(x25519(secret, BASE_POINT).orElseThrow());
  }

  /** As RFC 7748 writes it. */
  public ByteString publicKey() {
    return publicKey;
  }

  /** False for a key of small order, with which every secret is all zeros. */
  static boolean isUsable(ByteString publicKey) {
    return publicKey.size() == BYTES && x25519(new byte[BYTES], publicKey).isPresent();
  }

  /** The first block of HKDF-SHA256 of the secret that this site shares with another. */
  synchronized byte[] derive(ByteString other, ByteString salt, ByteString info) {
    if (destroyed) {
      throw new IllegalStateException("the run's key is destroyed");
    }
    if (shared.size() >= MAX_KNOWN) {
      forget();
    }
    byte[] common = shared.computeIfAbsent(other, key -> x25519(secret, key).orElseThrow());
    return hmac(
        hmac(salt.toByteArray(), common), info.concat(ByteString.fromHex("01")).toByteArray());
  }

  /** Overwrites the secrets. */
  public synchronized void destroy() {
    destroyed = true;
    Arrays.fill(secret, (byte) 0);
    forget();
  }

  /** Whether its run has ended. */
  public synchronized boolean isDestroyed() {
    return destroyed;
  }

  private void forget() {
    shared.values().forEach(bytes -> Arrays.fill(bytes, (byte) 0));
    shared.clear();
  }

  private static byte[] hmac(byte[] key, byte[] text) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(key, "HmacSHA256"));
      Arrays.fill(key, (byte) 0);
      return mac.doFinal(text);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java has no HMAC", e);
    }
  }

  private static Optional<byte[]> x25519(byte[] secret, ByteString point) {
    try {
      KeyFactory keys = KeyFactory.getInstance("X25519");
      KeyAgreement agreement = KeyAgreement.getInstance("X25519");
      agreement.init(
          keys.generatePrivate(new XECPrivateKeySpec(NamedParameterSpec.X25519, secret)));
      agreement.doPhase(
          keys.generatePublic(new X509EncodedKeySpec(X509_PREFIX.concat(point).toByteArray())),
          true);
      return Optional.of(agreement.generateSecret());
    } catch (InvalidKeyException e) {
      return Optional.empty();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java has no X25519", e);
    }
  }
}
