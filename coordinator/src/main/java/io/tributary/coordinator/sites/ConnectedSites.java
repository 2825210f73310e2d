package io.tributary.coordinator.sites;

import com.google.protobuf.ByteString;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Caller;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.ChunkSource;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireConnection;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Heartbeat;
import io.tributary.common.wire.v1.Refusal;
import io.tributary.common.wire.v1.RefusalCode;
import io.tributary.coordinator.job.ModelReference;
import io.tributary.coordinator.job.Timer;
import io.tributary.coordinator.store.EjectedSites;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connections of all sites, one per site: a newer one replaces the older, because a site that
 * lost its network comes back before its old connection has timed out. A second agent with the
 * site's certificate is told from it by its home: it gets the place only when the first does not
 * answer ({@link #makeRoom}), for two that replace each other would never get anything done. Runs
 * reach the sites through their {@code ActiveJob}. Confined to the owner's thread.
 */
public final class ConnectedSites {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectedSites.class);

  /** Longest wait for a sign of life from a site whose place another home asks for. */
  static final long ANSWER_MILLIS = 5_000;

  private static final long LOOK_MILLIS = 50;

  private static final Envelope ASK =
      Envelope.newBuilder().setHeartbeat(Heartbeat.newBuilder().setAnswer(true)).build();

  private static final String EJECTED =
      "the coordinator's operator has ejected this site: ask whoever runs it; once the site is"
          + " readmitted, its next attempt succeeds";

  private static final class Link {
    final WireConnection connection;
    final ByteString homeId;
    boolean asked; // for a sign of life
    boolean silent; // it gave none: its place is free
    CompletableFuture<Void> transfer = CompletableFuture.completedFuture(null);
    String transferRunId = "";
    String payingRunId = "";
    long countedUp;
    long countedDown;

    Link(WireConnection connection, ByteString homeId) {
      this.connection = connection;
      this.homeId = homeId;
    }

    /** Without the name that Java puts before the slash. */
    String address() {
      return connection.remoteAddress().toString().replaceFirst("^.*/", "");
    }

    /** Clients that say no home cannot be told apart: there the newer connection counts. */
    boolean bars(ByteString otherHomeId) {
      return !silent
          && connection.isOpen()
          && !homeId.isEmpty()
          && !otherHomeId.isEmpty()
          && !homeId.equals(otherHomeId);
    }
  }

  /** Bytes of connections as far as they have been counted. */
  private static final class Account {
    long bytesUp;
    long bytesDown;
  }

  private final Map<SiteName, Link> links = new HashMap<>();
  private final Map<WireConnection, Link> open = new HashMap<>();
  private final Map<String, Account> accounts = new HashMap<>();
  private final EjectedSites ejected;
  private boolean closing;

  public ConnectedSites(EjectedSites ejected) {
    this.ejected = ejected;
  }

  /**
   * Sees to it that a site may connect from a home.
   *
   * @return completes at once when no other home has the place, or within {@link #ANSWER_MILLIS}
   *     when the one that has it does not answer; else, and for every further one that comes
   *     meanwhile, fails with a {@link ProtocolException}
   */
  public CompletableFuture<Void> makeRoom(Caller caller, Timer timer) {
    Optional<ProtocolException> objection = objection(caller.site(), caller.homeId());
    if (objection.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    Link first = links.get(caller.site());
    if (ejected.contains(caller.site()) || first.asked) {
      return CompletableFuture.failedFuture(objection.get());
    }
    first.asked = true;
    long before = first.connection.bytesReceived();
    first.connection.send(ASK);
    CompletableFuture<Void> room = new CompletableFuture<>();
    listen(caller, first, before, timer.nowMillis() + ANSWER_MILLIS, timer, room);
    return room;
  }

  private void listen(
      Caller caller,
      Link first,
      long before,
      long untilMillis,
      Timer timer,
      CompletableFuture<Void> room) {
    if (first.connection.bytesReceived() != before) {
      first.asked = false;
      room.completeExceptionally(occupied(caller.site(), first));
    } else if (!first.connection.isOpen()) {
      room.complete(null);
    } else if (timer.nowMillis() >= untilMillis) {
      LOG.warn(
          "site={} at {} does not answer: another state directory, at {}, takes its place",
          caller.site(),
          first.address(),
          caller.address());
      first.silent = true;
      room.complete(null);
    } else {
      Runnable unusedCancel =
          timer.schedule(
              timer.nowMillis() + LOOK_MILLIS,
              () -> listen(caller, first, before, untilMillis, timer, room));
    }
  }

  /** Why a site may not connect from a home now, if it may not. */
  private Optional<ProtocolException> objection(SiteName site, ByteString homeId) {
    if (ejected.contains(site)) {
      return Optional.of(new ProtocolException(RefusalCode.REFUSAL_CODE_EJECTED, EJECTED));
    }
    return Optional.ofNullable(links.get(site))
        .filter(first -> first.bars(homeId))
        .map(first -> occupied(site, first));
  }

  private static ProtocolException occupied(SiteName site, Link first) {
    return new ProtocolException(
        RefusalCode.REFUSAL_CODE_ALREADY_CONNECTED,
        ("site %s is connected from %s with another state directory: stop the agent there, or give this one a"
                + " certificate of its own")
            .formatted(site, first.address()));
  }

  /**
   * A connection was admitted.
   *
   * @param homeId see {@link Caller#homeId}
   * @return whether it replaces another one of the site
   */
  public boolean opened(SiteName site, ByteString homeId, WireConnection connection) {
    if (closing) {
      connection.close(
          refusal(RefusalCode.REFUSAL_CODE_SHUTTING_DOWN, "the coordinator is stopping"));
      return false;
    }
    Optional<ProtocolException> objection = objection(site, homeId); // since it was admitted
    if (objection.isPresent()) {
      connection.close(refusal(objection.get().code(), objection.get().getMessage()));
      return false;
    }
    Link link = new Link(connection, homeId);
    open.put(connection, link);
    Link older = links.put(site, link);
    if (older == null) {
      return false;
    }
    LOG.info("site={} connected again from {}", site, connection.remoteAddress());
    boolean unusedCancelled = older.transfer.cancel(false);
    older.connection.close(
        refusal(
            RefusalCode.REFUSAL_CODE_REPLACED_BY_NEWER_CONNECTION,
            "a newer connection with this site's certificate came from "
                + connection.remoteAddress()));
    return true;
  }

  /**
   * A connection is gone.
   *
   * @return whether the site is disconnected by that
   */
  public boolean closed(SiteName site, WireConnection connection) {
    Link link = open.remove(connection);
    if (link != null) {
      count(link);
    }
    return isCurrent(site, connection) && links.remove(site) != null;
  }

  /** From now on a site that connects is told that the coordinator is stopping. */
  public void admitNoMore() {
    closing = true;
  }

  /** Whether the coordinator is stopping. */
  public boolean admitsNoMore() {
    return closing;
  }

  /** Whether the connection is the one that speaks for its site. */
  @SuppressWarnings("ReferenceEquality")
  public boolean isCurrent(SiteName site, WireConnection connection) {
    Link link = links.get(site);
    return link != null && link.connection == connection;
  }

  /** How long ago a connected site's last frame came. */
  public long silentMillis(SiteName site) {
    return links.get(site).connection.silentMillis();
  }

  /** Where a site is connected from, if it is. */
  public Optional<String> addressOf(SiteName site) {
    return Optional.ofNullable(links.get(site)).map(Link::address);
  }

  /**
   * Closes an ejected site's connection and gives its place up at once: nothing is sent to it any
   * more.
   */
  public void expel(SiteName site) {
    refuse(site, RefusalCode.REFUSAL_CODE_EJECTED, EJECTED);
    links.remove(site);
  }

  /** The names of the sites that are connected, in a set of their own. */
  public SortedSet<SiteName> names() {
    return new TreeSet<>(links.keySet());
  }

  /** Bytes that have come on the connections of now: while it moves, a site is there. */
  public long bytesReceived() {
    return links.values().stream().mapToLong(link -> link.connection.bytesReceived()).sum();
  }

  /** Sends a message; returns false if the site is not connected. */
  public boolean send(SiteName site, Envelope message) {
    Link link = links.get(site);
    if (link == null || !link.connection.isOpen()) {
      return false;
    }
    link.connection.send(message);
    return true;
  }

  /** Sends chunks of a job's model, in place of any that are still being sent to the site. */
  public void sendModel(
      String runId, SiteName site, TaskId task, ModelReference model, ChunkSet lacking) {
    sendChunks(runId, site, task, ChunkSource.ofFile(model.offered(), model.manifest()), lacking);
  }

  /** The same of any file that a job's task needs. */
  public void sendChunks(
      String runId, SiteName site, TaskId task, ChunkSource source, ChunkSet lacking) {
    Link link = links.get(site);
    if (link == null) {
      return;
    }
    boolean unusedCancelled = link.transfer.cancel(false);
    if (lacking.isEmpty()) {
      return;
    }

    link.transferRunId = runId;
    link.transfer = link.connection.sendChunks(task, source, lacking);
    var unused =
        link.transfer.exceptionally(failure -> {
          LOG.debug("task={} site={} model not sent: {}", task, site, failure.toString());
          return null;
        });
  }

  /** Stops sending a job's model to the site; another job's is sent on. */
  public void stopModel(String runId, SiteName site) {
    Link link = links.get(site);
    if (link != null && link.transferRunId.equals(runId)) {
      boolean unusedCancelled = link.transfer.cancel(false);
    }
  }

  /** Closes the site's connection because it broke the protocol. */
  public void refuse(SiteName site, RefusalCode code, String reason) {
    Link link = links.get(site);
    if (link != null) {
      link.connection.close(refusal(code, reason));
    }
  }

  /** Closes the site's connection through no fault of its own: it comes back. */
  public void disconnect(SiteName site, String reason) {
    Link link = links.get(site);
    if (link != null) {
      link.connection.close(reason);
    }
  }

  /** Bytes of chunks that a site's connection has carried so far; 0 if it is not connected. */
  public long movedBytes(SiteName site) {
    Link link = links.get(site);
    return link == null ? 0 : link.connection.chunkBytesMoved();
  }

  /** From now on a site's bytes are counted for this job, until another job's turn comes. */
  public void countFor(String runId, SiteName site) {
    Link link = links.get(site);
    if (link == null || link.payingRunId.equals(runId)) {
      return;
    }
    if (!link.payingRunId.isEmpty()) {
      count(link);
    }
    link.payingRunId = runId;
  }

  private void count(Link link) {
    Account account = accounts.computeIfAbsent(link.payingRunId, runId -> new Account());
    long up = link.connection.bytesReceived();
    long down = link.connection.bytesSent();
    account.bytesUp += up - link.countedUp;
    account.bytesDown += down - link.countedDown;
    link.countedUp = up;
    link.countedDown = down;
  }

  private Account account(String runId) {
    open.values().stream().filter(link -> link.payingRunId.equals(runId)).forEach(this::count);
    return accounts.getOrDefault(runId, new Account());
  }

  /** Bytes received so far from sites while they worked for a job. */
  public long bytesUp(String runId) {
    return account(runId).bytesUp;
  }

  /** Bytes sent so far to sites while they worked for a job. */
  public long bytesDown(String runId) {
    return account(runId).bytesDown;
  }

  /** Forgets what was counted for a job. */
  public void forget(String runId) {
    accounts.remove(runId);
  }

  private static Refusal refusal(RefusalCode code, String reason) {
    return Refusal.newBuilder().setCode(code).setReason(reason).build();
  }
}
