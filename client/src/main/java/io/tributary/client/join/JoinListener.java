package io.tributary.client.join;

import io.tributary.client.explain.DataReport;
import io.tributary.common.wire.Route;
import java.nio.file.Path;

/** Hears how a join goes on. */
public interface JoinListener {
  /** Hears nothing. */
  JoinListener SILENT = new JoinListener() {};

  /** A check has passed, such as that of the disk. */
  default void found(String what, String finding) {}

  /** The site's data is being read. */
  default void reads(Path data) {}

  /** The site's texts cannot be used; the join fails next. */
  default void unreadable(DataReport texts) {}

  /** The coordinator is being asked. */
  default void waitsFor(Route coordinator) {}

  /**
   * The site has a key from an earlier join, and only the coordinator, which is away, knows whether
   * that is revoked.
   *
   * @return whether to go on. A client that starts now waits for the answer, and ends with it
   */
  default boolean acceptsUnconfirmedKey(String doubt) {
    return false;
  }
}
