package io.tributary.client.config;

import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.tls.SiteName;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

/** Reads the file that {@code policy.trusted-sites} names. */
public final class TrustedSites {

  private static final int MAX_TRUSTED_BYTES = 1 << 20;

  private TrustedSites() {}

  /** Reads the trusted sites' fingerprints, by name. */
  public static Map<String, String> trusted(SitePolicy policy) {
    Map<String, String> trusted = new HashMap<>();
    try {
      for (String line :
          new String(
                  BoundedFile.read(Path.of(policy.trustedSites()), MAX_TRUSTED_BYTES),
                  StandardCharsets.UTF_8)
              .lines()
              .toList()) {
        String[] words = line.replaceFirst("#.*", "").strip().split("\\s+", -1);
        if (!words[0].isEmpty()
            && (words.length != 2
                || SiteName.ifValid(words[0]).isEmpty()
                || !words[1].matches("\\p{XDigit}{64}")
                || trusted.put(words[0], words[1].toLowerCase(Locale.ROOT)) != null)) {
          throw UserErrorException.usage(
              "policy.trusted-sites %s has the line \"%s\": write each site once, as its name and the 64 hexadecimal digits that `tributary client explain` prints there"
                  .formatted(policy.trustedSites(), OneLine.of(line)));
        }
      }
    } catch (IOException e) {
      throw UserErrorException.failed(
          "policy.trusted-sites "
              + policy.trustedSites()
              + " cannot be read: name a text file of at most 1 MiB that this user may read",
          e);
    }
    return trusted;
  }
}
