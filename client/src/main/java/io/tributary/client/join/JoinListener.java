package io.tributary.client.join;

import io.tributary.client.explain.DataReport;
import io.tributary.common.job.Requirement;
import io.tributary.common.wire.Route;
import java.nio.file.Path;
import java.util.Optional;

/** Hears how a join goes on. */
public interface JoinListener {
  /** Hears nothing. */
  JoinListener SILENT = new JoinListener() {};

  /** A check has passed, such as that of the disk. */
  default void found(String what, String finding) {}

  /** Asks what a new site requires of every job. Without an answer, its file makes no choice. */
  default Optional<Requirement> requirement() {
    return Optional.empty();
  }

  /** Asks which column of a new site's data names the person of each row, if any does. */
  default Optional<String> personColumn() {
    return Optional.empty();
  }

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
