package io.tributary.common.config;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HexFormat;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decodes a YAML file as editors and PowerShell save it. */
final class YamlEncoding {
  private static final Logger LOG = LoggerFactory.getLogger(YamlEncoding.class);

  private YamlEncoding() {}

  /** The file in UTF-8. Windows-1252 is assumed, with a warning, where no part of it is UTF-8. */
  static byte[] toUtf8(byte[] bytes, Path file) throws CharacterCodingException {
    Charset charset = unicode(HexFormat.of().formatHex(bytes, 0, Math.min(4, bytes.length)));
    String text;
    try {
      text = charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException e) {
      if (!charset.equals(StandardCharsets.UTF_8)
          || new String(bytes, charset)
              .chars()
              .anyMatch(c -> c < '\t' || (c > 0x7f && c != 0xfffd))) {
        throw e;
      }
      text = Charset.forName("windows-1252").newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
      LOG.warn("{} is read as Windows-1252: save it as UTF-8 to be sure of its letters", file);
    }
    return text.replaceFirst("^\ufeff+", "").getBytes(StandardCharsets.UTF_8);
  }

  /** By a byte-order mark, or by the zeros of a first ASCII character. */
  private static Charset unicode(String hex) {
    if (hex.matches("0000(feff|00..)")) {
      return Charset.forName("UTF-32BE");
    }
    if (hex.matches("(fffe|..00)0000")) {
      return Charset.forName("UTF-32LE");
    }
    if (hex.matches("(feff|00..).*")) {
      return StandardCharsets.UTF_16BE;
    }
    return hex.matches("(fffe|..00).*") ? StandardCharsets.UTF_16LE : StandardCharsets.UTF_8;
  }
}
