package io.tributary.training.hub;

import io.tributary.common.store.Sha256;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * What the hub says of a file.
 *
 * @param hash the SHA-256 of a large file, or git's SHA-1 of a small one
 * @param size in bytes, or {@link #UNKNOWN_SIZE}
 */
record RemoteFile(String name, String commit, String hash, long size) {
  static final long UNKNOWN_SIZE = -1;

  static boolean isCommit(String text) {
    return text.matches("[0-9a-f]{40}");
  }

  static boolean isHash(String text) {
    return text.matches("[0-9a-f]{40}|[0-9a-f]{64}");
  }

  /** Whether a local file has this content. */
  boolean matches(Path file) throws IOException {
    MessageDigest digest = hash.length() == 64 ? Sha256.begin() : gitBlob(Files.size(file));
    try (InputStream in = new DigestInputStream(Files.newInputStream(file), digest)) {
      in.transferTo(OutputStream.nullOutputStream());
    }
    return HexFormat.of().formatHex(digest.digest()).equals(hash);
  }

  private static MessageDigest gitBlob(long bytes) {
    try {
      MessageDigest sha1 = MessageDigest.getInstance("SHA-1");
      sha1.update(("blob " + bytes + "\0").getBytes(StandardCharsets.US_ASCII));
      return sha1;
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java runtime must have SHA-1", e);
    }
  }
}
