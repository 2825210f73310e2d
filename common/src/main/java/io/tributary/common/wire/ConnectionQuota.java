package io.tributary.common.wire;

import io.netty.channel.Channel;
import io.netty.util.NetUtil;
import io.tributary.common.time.Durations;
import io.tributary.common.tls.PeerGate;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.v1.RefusalCode;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Counts a server's connections, and those of them whose peer is not known yet, so that strangers
 * can neither fill the process nor keep the sites out by number alone.
 *
 * <p>When there are too many unfinished handshakes the oldest makes room, not the newest: a site
 * needs a fraction of a second for its own, a stranger who only holds connections open loses them.
 * One remote address may have half of them at most, but for 127.0.0.1 and ::1, where a whole
 * federation may run. An IPv6 network of 64 bits is one address.
 *
 * <p>It also keeps the rates of {@link WireLimits} for each address and site.
 */
final class ConnectionQuota {
  private final WireLimits limits;
  private final int maxHandshakesPerAddress;

  // Guarded by this.
  private final Set<Share> handshakes = new LinkedHashSet<>(); // oldest first
  private int connections;

  private final RateLimit<String> failures;
  private final RateLimit<String> secrets;
  private final RateLimit<SiteName> arrivals;
  private final RateLimit<SiteName> messages;

  ConnectionQuota(WireLimits limits) {
    this(limits, () -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
  }

  ConnectionQuota(WireLimits limits, LongSupplier nowMillis) {
    this.failures = new RateLimit<>(WireLimits.FAILURES_OF_ADDRESS, nowMillis);
    this.secrets = new RateLimit<>(WireLimits.SECRETS_OF_ADDRESS, nowMillis);
    this.arrivals = new RateLimit<>(WireLimits.CONNECTIONS_OF_SITE, nowMillis);
    this.messages = new RateLimit<>(WireLimits.MESSAGES_OF_SITE, nowMillis);
    this.limits = limits;
    this.maxHandshakesPerAddress = Math.max(1, limits.maxConcurrentHandshakes() / 2);
  }

  /** One connection's share; given back when its channel closes. */
  final class Share {
    private final Channel channel;
    private final long waitMillis;
    private final String address; // null where it does not count
    private boolean released; // guarded by the quota

    private Share(Channel channel, InetAddress counted) {
      this.channel = channel;
      this.address =
          counted == null
              ? null
              : HexFormat.of().formatHex(Arrays.copyOf(counted.getAddress(), Long.BYTES));
      this.waitMillis =
          address == null ? 0 : failures.take(address, 1, WireLimits.HANDSHAKE_WAIT_MILLIS);
    }

    /** How long the handshake waits, because many of this address have failed. */
    long waitMillis() {
      return waitMillis;
    }

    /** Begins the handshake after {@link #waitMillis}. Until then the channel is not read. */
    void whenDue(Runnable handshake) {
      if (waitMillis == 0) {
        handshake.run();
        return;
      }
      channel.config().setAutoRead(false);
      Runnable due =
          () -> {
            if (channel.isActive()) {
              handshake.run();
              channel.config().setAutoRead(true);
            }
          };
      var unused = channel.eventLoop().schedule(due, waitMillis, TimeUnit.MILLISECONDS);
    }

    /** TLS has proved a site; throws a {@link ProtocolException} when it connects too often. */
    void identified(SiteName site) {
      if (arrivals.take(site, 1, 0) < 0) {
        throw new ProtocolException(
            RefusalCode.REFUSAL_CODE_LIMIT_EXCEEDED,
            "site %s connects more often than once in %s: pause between attempts"
                .formatted(
                    site, Durations.ofMillis(WireLimits.CONNECTIONS_OF_SITE.intervalMillis())));
      }
    }

    /** A guest tries a secret; throws a {@link ProtocolException} after too many wrong ones. */
    void triesSecret() {
      if (secrets.take(address, 1, 0) < 0) {
        throw new ProtocolException(
            RefusalCode.REFUSAL_CODE_LIMIT_EXCEEDED,
            "too many enrolments from this address were refused: try again in a minute");
      }
    }

    /** The secret was right. */
    void enrolled() {
      secrets.refund(address);
    }

    /** Counts a site's control message; returns for how long its connection is not to be read. */
    long pauseMillis(SiteName site, int bytes) {
      return messages.take(site, 1 + bytes / WireLimits.MESSAGE_BYTES, Long.MAX_VALUE);
    }

    /** The peer is known: it no longer counts as a handshake. */
    void opened() {
      synchronized (ConnectionQuota.this) {
        if (handshakes.remove(this)) {
          failures.refund(address);
        }
      }
    }

    /** The connection no longer counts here. */
    void release() {
      synchronized (ConnectionQuota.this) {
        handshakes.remove(this);
        connections -= released ? 0 : 1;
        released = true;
      }
    }
  }

  /**
   * Counts a new connection; may close the oldest unfinished handshake in its favour.
   *
   * @return null when there is no room; the caller closes the channel
   */
  Share take(Channel channel) {
    InetAddress remote =
        channel.remoteAddress() instanceof InetSocketAddress inet ? inet.getAddress() : null;
    boolean exempt = NetUtil.LOCALHOST4.equals(remote) || NetUtil.LOCALHOST6.equals(remote);
    return take(channel, exempt ? null : remote);
  }

  /** The same for a caller behind a reverse proxy. No such caller is exempt, not even loopback. */
  Share takeForwarded(Channel channel, InetAddress caller) {
    return take(channel, caller);
  }

  /** The same for a reverse proxy that has not yet said who calls. */
  Share takeWithoutAddress(Channel channel) {
    return take(channel, null);
  }

  private Share take(Channel channel, InetAddress counted) {
    Share share = new Share(channel, counted);
    Share evicted;
    synchronized (this) {
      if (share.waitMillis < 0 || connections >= limits.maxConnections()) {
        return null;
      }
      evicted = evict(share);
      connections++;
      handshakes.add(share);
    }
    channel.closeFuture().addListener(closed -> share.release());
    if (evicted != null) {
      // Its session tells the reason with those of all strangers: anybody can bring this about.
      evicted
          .channel
          .pipeline()
          .fireUserEventTriggered(
              new PeerGate.Refused("its handshake was the oldest of too many; " + this));
      var unused = evicted.channel.close();
    }
    return share;
  }

  /** Takes the one that must make room, if any, out of the handshakes. */
  private Share evict(Share arriving) {
    long ofItsAddress =
        arriving.address == null
            ? 0
            : handshakes.stream().filter(share -> arriving.address.equals(share.address)).count();
    boolean addressFull = ofItsAddress >= maxHandshakesPerAddress;
    if (!addressFull && handshakes.size() < limits.maxConcurrentHandshakes()) {
      return null;
    }
    Share oldest =
        handshakes.stream()
            .filter(share -> !addressFull || arriving.address.equals(share.address))
            .findFirst()
            .orElseThrow();
    handshakes.remove(oldest);
    return oldest;
  }

  @Override
  public synchronized String toString() {
    return "%d of at most %d connections, %d of at most %d unfinished handshakes"
        .formatted(
            connections,
            limits.maxConnections(),
            handshakes.size(),
            limits.maxConcurrentHandshakes());
  }
}
