package io.tributary.common.tls;

import static io.tributary.common.config.UserErrorException.failed;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads and writes PEM files for {@link TlsMaterial} and for the authority, with errors that name
 * the file.
 */
public final class PemFiles {
  /** Largest PEM file read; a chain of a few certificates has under 8 KiB. */
  public static final int MAX_BYTES = 64 * 1024;

  private static final Pattern KEY =
      Pattern.compile("-----BEGIN PRIVATE KEY-----([A-Za-z0-9+/=\\s]+)-----END PRIVATE KEY-----");

  private PemFiles() {}

  /**
   * Reads one or more certificates.
   *
   * @throws UserErrorException when the file is missing, unreadable, too big or holds none
   */
  public static List<X509Certificate> certificates(Path file) {
    return certificates(read(file), file.toString());
  }

  static List<X509Certificate> certificates(byte[] bytes, String file) {
    List<X509Certificate> certificates = new ArrayList<>();
    try {
      CertificateFactory factory = CertificateFactory.getInstance("X.509");
      for (var certificate : factory.generateCertificates(new ByteArrayInputStream(bytes))) {
        certificates.add((X509Certificate) certificate);
      }
    } catch (CertificateException e) {
      throw failed(file + " holds no readable certificate: it must be PEM (BEGIN CERTIFICATE)", e);
    }
    if (certificates.isEmpty()) {
      throw failed(file + " holds no certificate: it must be PEM (BEGIN CERTIFICATE)");
    }
    return certificates;
  }

  /**
   * Reads one unencrypted PKCS#8 key.
   *
   * @param algorithm the JDK's name of the key's algorithm, as the certificate's public key has it
   * @throws UserErrorException when the file is missing, unreadable, too big or holds another key
   */
  public static PrivateKey privateKey(Path file, String algorithm) {
    byte[] bytes = read(file);
    Matcher matcher = KEY.matcher(new String(bytes, StandardCharsets.ISO_8859_1));
    Arrays.fill(bytes, (byte) 0);
    if (!matcher.find()) {
      throw failed(
          file
              + " holds no unencrypted PKCS#8 key (BEGIN PRIVATE KEY): convert it with"
              + " `openssl pkcs8 -topk8 -nocrypt`");
    }
    try {
      byte[] der = Base64.getMimeDecoder().decode(matcher.group(1));
      return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(der));
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw failed(file + " holds no readable " + algorithm + " key", e);
    }
  }

  /** Writes certificates, one after the other. */
  public static byte[] pem(List<X509Certificate> certificates) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    certificates.forEach(each -> all.writeBytes(pem("CERTIFICATE", Certificates.der(each))));
    return all.toByteArray();
  }

  /** RFC 7468: lines of 64 characters. */
  public static byte[] pem(String label, byte[] der) {
    String lines = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
    return ("-----BEGIN " + label + "-----\n" + lines + "\n-----END " + label + "-----\n")
        .getBytes(StandardCharsets.US_ASCII);
  }

  /** Reads a file of at most {@link #MAX_BYTES}. */
  public static byte[] read(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MAX_BYTES + 1);
      if (bytes.length > MAX_BYTES) {
        throw failed(file + " is larger than " + MAX_BYTES + " bytes: it is no PEM file");
      }
      return bytes;
    } catch (NoSuchFileException e) {
      throw failed(
          file
              + " is missing: check the path; `tributary certs init` and `certs issue` make"
              + " certificates, and a site gets its own by `client join` with a new invitation",
          e);
    } catch (IOException e) {
      throw failed(file + " cannot be read (" + OneLine.of(e) + "): check its permissions", e);
    }
  }
}
