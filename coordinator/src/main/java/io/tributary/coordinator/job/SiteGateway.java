package io.tributary.coordinator.job;

import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.RefusalCode;

/** How a job reaches its sites: Netty connections, or fake sites in a test. Never blocks. */
public interface SiteGateway {
  /** Sends a message; returns false if the site is not connected. */
  boolean send(SiteName site, Envelope message);

  /** Sends chunks of a model, in place of any that are still being sent to the site. */
  void sendModel(SiteName site, TaskId task, ModelReference model, ChunkSet lacking);

  /** Stops sending model chunks to the site. */
  void stopModel(SiteName site);

  /** Closes the site's connection because it broke the protocol. */
  void refuse(SiteName site, RefusalCode code, String reason);

  /**
   * Closes the site's connection through no fault of its own: it comes back and goes on where it
   * stood.
   */
  void disconnect(SiteName site, String reason);

  /** Sends a message to every connected site and closes nothing. */
  void broadcast(Envelope message);

  /**
   * Bytes of chunks that the site's connection has carried so far either way, also of one that is
   * still under way; 0 if it is not connected, or if they are not counted: then only steps are
   * progress.
   */
  default long movedBytes(SiteName site) {
    return 0;
  }

  /** The job has moved on, and may need other sites now. */
  default void needChanged() {}

  /** Whether the job must wait here, until {@link AwaitedSites#release} is called. */
  default boolean holds(Hold hold) {
    return false;
  }

  /** A round or an evaluation goes on after its default deadline; the cause is for people. */
  default void delayed(TaskId.Kind kind, String cause) {}

  /** Whether the job's clock is stopped while it lacks sites, so that it can wait for them. */
  default boolean waitsForSites() {
    return false;
  }

  /** Bytes received from all sites so far. */
  long bytesUp();

  /** Bytes sent to all sites so far. */
  long bytesDown();
}
