package io.tributary.coordinator.ledger;

import com.google.protobuf.ByteString;

/**
 * One fact of a masked job.
 *
 * @param round 0 for what holds for the whole run
 * @param kind of the fact
 * @param name tells those of a round and kind apart
 * @param value not empty
 */
public record MaskRow(int round, Kind kind, String name, ByteString value) {
  /** What a row holds. */
  public enum Kind {
    /** A site's key statement; named by the site and by how many it had stated before. */
    SITE_KEY,
    /** The run's committee. */
    COMMITTEE,
    /** The key of a site's upload, where the site has stated more than one. */
    UPLOAD_KEY,
    /** How many of {@code round.opening-millis} are used up, in digits. */
    OPENING,
    /** The packed sum of the keys; named by the members that gave it. */
    OPENED
  }
}
