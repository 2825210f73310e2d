package io.tributary.common.system;

import static io.tributary.common.config.UserErrorException.failed;

import io.tributary.common.config.OneLine;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads a file of authorities block by block, since Java refuses a whole file for one block that it
 * does not know. Skipping a block only trusts less.
 */
@NullMarked
final class CaBundle {
  private static final Logger LOG = LoggerFactory.getLogger(CaBundle.class);

  /** A system's whole bundle has a few hundred KiB. */
  private static final int MAX_BYTES = 4 << 20;

  /**
   * A block begins its line, so that a comment sign disables it. Joined files keep their byte-order
   * marks.
   */
  private static final Pattern BLOCK =
      Pattern.compile(
          "(?m)(?:^|(?<=-----))(?:\\xEF\\xBB\\xBF)?[ \\t]*-----BEGIN ((?:TRUSTED |X509 )?CERTIFICATE|PKCS7)-----([^-]*)");

  private static final byte TRUSTED_USES = 0x30;
  private static final byte REJECTED_USES = (byte) 0xA0;

  /** The object identifiers serverAuth and anyExtendedKeyUsage. */
  private static final List<ByteBuffer> SERVER_USES =
      Stream.of("2b06010505070301", "551d2500")
          .map(HexFormat.of()::parseHex)
          .map(ByteBuffer::wrap)
          .toList();

  private CaBundle() {}

  static List<X509Certificate> read(Path file) {
    byte[] bytes = bytesOf(file);
    List<MatchResult> blocks =
        BLOCK.matcher(new String(bytes, StandardCharsets.ISO_8859_1)).results().toList();
    List<X509Certificate> roots = new ArrayList<>();
    for (int i = 0; i < Math.max(1, blocks.size()); i++) {
      try {
        roots.addAll(blocks.isEmpty() ? parse(bytes) : inBlock(blocks.get(i))); // DER has no blocks
      } catch (CertificateException
          | IllegalArgumentException
          | IndexOutOfBoundsException
          | BufferUnderflowException e) {
        LOG.warn(
            "certificate {} of {} is skipped, because Java cannot read it ({}): replace it if a server needs this CA",
            i + 1,
            file,
            OneLine.of(e));
      }
    }
    return roots;
  }

  private static byte[] bytesOf(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MAX_BYTES + 1);
      if (bytes.length > MAX_BYTES) {
        throw failed(file + " is larger than " + MAX_BYTES + " bytes: it is no PEM file");
      }
      return bytes;
    } catch (IOException e) {
      throw failed(file + " cannot be read (" + OneLine.of(e) + ")", e);
    }
  }

  private static List<X509Certificate> inBlock(MatchResult block) throws CertificateException {
    byte[] der = Base64.getMimeDecoder().decode(block.group(2));
    if (!block.group(1).startsWith("TRUSTED")) {
      return parse(der);
    }
    ByteBuffer rest = ByteBuffer.wrap(der);
    ByteBuffer unusedCertificate = nextValue(rest);
    byte[] certificate = Arrays.copyOf(der, rest.position());
    return !rest.hasRemaining() || allowsServers(nextValue(rest)) ? parse(certificate) : List.of();
  }

  private static List<X509Certificate> parse(byte[] bytes) throws CertificateException {
    return CertificateFactory.getInstance("X.509")
        .generateCertificates(new ByteArrayInputStream(bytes))
        .stream()
        .map(X509Certificate.class::cast)
        .toList();
  }

  /** OpenSSL appends the uses of a TRUSTED CERTIFICATE, by which a bundle can also distrust it. */
  private static boolean allowsServers(ByteBuffer settings) {
    while (settings.hasRemaining()) {
      byte tag = settings.get(settings.position());
      ByteBuffer uses = nextValue(settings);
      if ((tag == TRUSTED_USES && !namesServers(uses))
          || (tag == REJECTED_USES && namesServers(uses))) {
        return false;
      }
    }
    return true;
  }

  private static boolean namesServers(ByteBuffer uses) {
    while (uses.hasRemaining()) {
      if (SERVER_USES.contains(nextValue(uses))) {
        return true;
      }
    }
    return false;
  }

  /** Moves past the tag, length and value of one DER element, and returns the value. */
  private static ByteBuffer nextValue(ByteBuffer der) {
    int first = der.getShort() & 0xFF;
    int length = first < 0x80 ? first : 0;
    for (int i = 0x80; i < first; i++) {
      length = (length << 8) | (der.get() & 0xFF);
    }
    ByteBuffer value = der.slice(der.position(), length);
    der.position(der.position() + length);
    return value;
  }
}
