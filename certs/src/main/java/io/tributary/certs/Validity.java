package io.tributary.certs;

import io.tributary.common.config.Checks;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.tls.Certificates;
import java.time.Duration;

/**
 * How long certificates live.
 *
 * @param root life of the root, at least that of a leaf and at most {@link #LONGEST_DAYS}
 * @param leaf life of the coordinator's and the receipt signer's certificates, at least one minute
 * @param site life of a site's, at least a second; each renewal lives as long again
 */
public record Validity(Duration root, Duration leaf, Duration site) {
  /** No certificate lives longer. */
  public static final int LONGEST_DAYS = 36_500;

  /**
   * Ten years for the root; 397 days for the coordinator, as public authorities give; 30 for a
   * site.
   */
  public static final Validity DEFAULT =
      new Validity(Duration.ofDays(3650), Duration.ofDays(397), Duration.ofDays(30));

  /** Certificates begin this much in the past, for machines whose clocks run behind. */
  public static final Duration CLOCK_SKEW = Certificates.CLOCK_SKEW;

  /** One life for all but the root. */
  public Validity(Duration root, Duration leaf) {
    this(root, leaf, leaf);
  }

  /**
   * Checks the bounds.
   *
   * @throws UserErrorException of kind USAGE
   */
  public Validity {
    if (leaf.compareTo(Duration.ofMinutes(1)) < 0) {
      throw new UserErrorException(
          Kind.USAGE,
          "certificate validity is " + leaf + ": it must be at least one minute (PT1M)");
    }
    if (root.compareTo(leaf) < 0 || root.compareTo(Duration.ofDays(LONGEST_DAYS)) > 0) {
      throw new UserErrorException(
          Kind.USAGE,
          "root validity is "
              + root
              + ": it must be at least the certificates' "
              + leaf
              + " and at most "
              + LONGEST_DAYS
              + " days");
    }
    Checks.range("seconds of a site's certificate", site.toSeconds(), 1, root.toSeconds());
  }
}
