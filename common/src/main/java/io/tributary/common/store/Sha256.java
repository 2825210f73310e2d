package io.tributary.common.store;

import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** SHA-256 of files and of what comes piece by piece, as {@code sha256sum} prints it. */
public final class Sha256 {
  private static final int BUFFER_BYTES = 64 * 1024;

  private Sha256() {}

  /** Begins a hash. */
  public static MessageDigest begin() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this Java runtime has no SHA-256", e); // each must have it
    }
  }

  /** Hashes bytes: 64 lower-case hexadecimal digits. */
  public static String hex(byte[] bytes) {
    return HexFormat.of().formatHex(begin().digest(bytes));
  }

  /** Hashes what is left of a stream: 64 lower-case hexadecimal digits. */
  public static String hex(InputStream in) throws IOException {
    MessageDigest sha256 = begin();
    byte[] buffer = new byte[BUFFER_BYTES];
    for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
      sha256.update(buffer, 0, read);
    }
    return hex(sha256);
  }

  /** Ends a hash: 64 lower-case hexadecimal digits. */
  public static String hex(MessageDigest begun) {
    return HexFormat.of().formatHex(begun.digest());
  }
}
