package io.tributary.common.spill;

import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Sha256;
import java.io.Closeable;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import javax.crypto.Cipher;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/** A file in AES-CTR, read and written by position. Safe on any thread. */
final class CipherFile implements Closeable {
  private static final int BLOCK = 16;

  /** Java uses the processor's AES instructions only in a method that it has called often. */
  private static final int PIECE = 512;

  private final RandomAccessFile file; // one interrupted task would close a channel for all
  private final Closeable owner;
  private final SecretKeySpec key;
  private final Cipher cipher;

  /** A random salt leads the file, so that no two files have one key. */
  private CipherFile(RandomAccessFile file, Closeable owner, byte[] secret) throws IOException {
    this.file = file;
    this.owner = owner;
    try {
      byte[] salt = random(BLOCK);
      if (file.length() < BLOCK) {
        file.write(salt);
      } else {
        file.readFully(salt);
      }
      MessageDigest sha256 = Sha256.begin();
      sha256.update(salt);
      this.key = new SecretKeySpec(sha256.digest(secret), "AES");
      this.cipher = Cipher.getInstance("AES/CTR/NoPadding");
    } catch (GeneralSecurityException | IOException e) {
      owner.close();
      throw new IOException(e.getMessage(), e);
    }
  }

  /** Opens a file, or creates it for its owner alone. */
  static CipherFile open(Path path, byte[] secret) throws IOException {
    if (Files.notExists(path)) {
      DurableFiles.writeOwnerOnly(path, new byte[0]);
    }
    RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw");
    return new CipherFile(file, file, secret);
  }

  /** Creates a file that ends with this object. Its key exists only in memory. */
  static CipherFile temporary() throws IOException {
    TemporaryFile file = new TemporaryFile();
    return new CipherFile(file.content(), file, random(2 * BLOCK));
  }

  static byte[] random(int count) {
    byte[] bytes = new byte[count];
    new SecureRandom().nextBytes(bytes);
    return bytes;
  }

  synchronized long size() throws IOException {
    return file.length() - BLOCK;
  }

  synchronized void write(long at, byte[] bytes, int count) throws IOException {
    file.seek(BLOCK + at);
    file.write(crypt(at, bytes, count));
  }

  synchronized byte[] read(long at, int count) throws IOException {
    byte[] bytes = new byte[count];
    file.seek(BLOCK + at);
    file.readFully(bytes);
    return crypt(at, bytes, count);
  }

  private byte[] crypt(long at, byte[] bytes, int count) {
    try {
      cipher.init(
          Cipher.ENCRYPT_MODE,
          key,
          new IvParameterSpec(ByteBuffer.allocate(BLOCK).putLong(Long.BYTES, at / BLOCK).array()));
      cipher.update(new byte[(int) (at % BLOCK)]);
      byte[] result = new byte[count];
      for (int done = 0; done < count; done += PIECE) {
        cipher.update(bytes, done, Math.min(PIECE, count - done), result, done);
      }
      return result;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("AES-CTR failed", e);
    }
  }

  void force() throws IOException {
    file.getFD().sync();
  }

  @Override
  public synchronized void close() {
    try {
      owner.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
