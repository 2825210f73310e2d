package io.tributary.common.wire;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.page.PageServer;
import io.tributary.common.runtime.EventLoops;
import io.tributary.common.tls.PeerGate;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsContexts;
import io.tributary.common.wire.v1.Refusal;
import io.tributary.common.wire.v1.RefusalCode;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;

/** The coordinator's end of the wire: accepts sites, and persons who ask the admin API. */
public final class WireServer implements AutoCloseable {
  @SuppressWarnings("deprecation") // Netty 4.1 has only this name.
  private static final ChannelOption<RecvByteBufAllocator> READ_SIZES =
      ChannelOption.RCVBUF_ALLOCATOR;

  /** Chunks are hashed and spooled on these threads; more than a few only cost memory. */
  private static final int MAX_IO_THREADS = 4;

  private static final int BACKLOG_CONNECTIONS = 1024;

  /**
   * Most that is read from a socket at once. What is left of it is a TLS record that has not come
   * whole, and holds all of this memory until the rest comes, for every connection.
   */
  private static final int MAX_READ_BYTES = 32 << 10;

  private static final int LEAST_READ_BYTES = 2 << 10;

  private final SslContext tls;
  private final WireLimits limits;
  private final String software;
  private final Function<Caller, CompletableFuture<WireListener>> admission;
  private final Registrar registrar;
  private final Clock clock;
  private final ConnectionQuota quota;
  private final StrangerLog strangers;
  private final SendingBudget budget = new SendingBudget();
  private final Set<WireSession> sessions = ConcurrentHashMap.newKeySet();
  private final EventLoopGroup group;
  private Channel listening;
  private volatile Channel ingress; // null without one
  private volatile Function<AdminHttp.Request, CompletableFuture<PageServer.Answer>>
      admin; // null without one

  private WireServer(
      SslContext tls,
      WireLimits limits,
      String software,
      Function<Caller, CompletableFuture<WireListener>> admission,
      Registrar registrar,
      Clock clock) {
    this.registrar = registrar;
    this.tls = Objects.requireNonNull(tls, "tls");
    this.limits = Objects.requireNonNull(limits, "limits");
    this.software = Objects.requireNonNull(software, "software");
    this.admission = Objects.requireNonNull(admission, "admission");
    this.clock = Objects.requireNonNull(clock, "clock");
    this.quota = new ConnectionQuota(limits);
    this.strangers = new StrangerLog(clock);
    int threads = Math.min(MAX_IO_THREADS, Runtime.getRuntime().availableProcessors());
    this.group = EventLoops.named("wire-server", threads);
  }

  /**
   * Listens for sites.
   *
   * @param address where to listen; port 0 takes a free one, see {@link #port}
   * @param tls {@link TlsContexts#forCoordinator}
   * @param software name and version, told to sites
   * @param admission called on the event loop once TLS and hello are good: gives who hears the
   *     connection, at once or after having asked others, within {@link
   *     WireLimits#handshakeTimeoutMillis}; a {@link ProtocolException} refuses the site with its
   *     code and message
   * @param registrar issues, renews and revokes certificates
   * @param clock by which certificates are in date
   * @throws UserErrorException when the address cannot be listened on
   */
  public static WireServer start(
      InetSocketAddress address,
      SslContext tls,
      WireLimits limits,
      String software,
      Function<Caller, CompletableFuture<WireListener>> admission,
      Registrar registrar,
      Clock clock) {
    WireServer server = new WireServer(tls, limits, software, admission, registrar, clock);
    try {
      server.listen(address);
      return server;
    } catch (RuntimeException e) {
      var unused = server.group.shutdownGracefully(0, 1, SECONDS);
      throw e;
    }
  }

  private void listen(InetSocketAddress address) {
    listening = bind(address, this::accept);
    var unused =
        group.scheduleWithFixedDelay(
            strangers::tell, StrangerLog.QUIET_MILLIS, StrangerLog.QUIET_MILLIS / 4, MILLISECONDS);
  }

  /**
   * Also takes connections inside the WebSockets of a reverse proxy, under the same quotas. Once.
   *
   * @return the port on which it listens for plain HTTP
   * @throws UserErrorException when the address cannot be listened on
   */
  public int listenBehind(TrustedProxies proxies, InetSocketAddress address) {
    ingress =
        bind(address, new IngressAcceptor(proxies, limits, quota, strangers, this::secure)::accept);
    return ((InetSocketAddress) ingress.localAddress()).getPort();
  }

  private Channel bind(InetSocketAddress address, Consumer<SocketChannel> acceptor) {
    ChannelFuture bound =
        new ServerBootstrap()
            .group(group)
            .channel(NioServerSocketChannel.class)
            .option(ChannelOption.SO_BACKLOG, BACKLOG_CONNECTIONS)
            .option(ChannelOption.SO_REUSEADDR, true)
            .childOption(ChannelOption.ALLOCATOR, FrameBuffers.SHARED)
            .childOption(
                READ_SIZES,
                new AdaptiveRecvByteBufAllocator(
                    LEAST_READ_BYTES, LEAST_READ_BYTES, MAX_READ_BYTES))
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childOption(ChannelOption.SO_KEEPALIVE, true)
            .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, waterMark(limits))
            .childHandler(
                new ChannelInitializer<SocketChannel>() {
                  @Override
                  protected void initChannel(SocketChannel channel) {
                    acceptor.accept(channel);
                  }
                })
            .bind(address)
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      String cause = String.valueOf(bound.cause().getMessage());
      throw new UserErrorException(
          UserErrorException.Kind.FAILED,
          "cannot listen on %s:%d: %s"
              .formatted(
                  address.getHostString(),
                  address.getPort(),
                  address.isUnresolved() || cause.contains("assign requested address")
                      ? "this machine has no such address; 0.0.0.0 stands for all that it has"
                      : cause + "; is another coordinator running, or the port taken?"),
          bound.cause());
    }
    return bound.channel();
  }

  static WriteBufferWaterMark waterMark(WireLimits limits) {
    return new WriteBufferWaterMark(
        limits.outboundLowWaterBytes(), limits.outboundHighWaterBytes());
  }

  private void accept(SocketChannel channel) {
    String peer = WireClient.hostAndPort(channel.remoteAddress());
    ConnectionQuota.Share share = quota.take(channel);
    if (share == null) {
      strangers.add(
          "peer at " + peer,
          "turned away: no room beside " + quota + "; or too many failures of its address");
      var unused = channel.close();
      return;
    }
    share.whenDue(() -> secure(channel, share));
  }

  private void secure(SocketChannel channel, ConnectionQuota.Share share) {
    String peer = ForwardedAddress.describe(channel);
    SslHandler handshake = TlsContexts.accepting(tls, channel.alloc());
    PeerGate gate = PeerGate.atCoordinator(peer, clock);
    if (registrar.invites()) {
      gate.takeGuests(handshake);
    }
    handshake.setHandshakeTimeoutMillis(limits.handshakeTimeoutMillis());
    FrameDecoder decoder = new FrameDecoder(limits);
    Greeting greeting =
        new CoordinatorGreeting(limits, software, peer, admission, registrar, share, strangers);
    WireSession session = new WireSession(limits, greeting, decoder, budget, peer);
    channel.pipeline().addLast(handshake, gate);
    if (admin != null) {
      gate.takeHttp();
      channel.pipeline().addLast(new AdminHttp.Serving(admin, share, peer));
    }
    channel.pipeline().addLast(decoder, session);
    sessions.add(session); // only now: close() uses what the pipeline has given it
    channel.closeFuture().addListener(closed -> sessions.remove(session));
  }

  /**
   * Asks the registrar about every connection again; closes those it refuses, and returns their
   * sites.
   */
  public Set<SiteName> checkAgain() {
    Set<SiteName> cut = new TreeSet<>();
    for (WireSession session : sessions) {
      if (session.peer() instanceof PeerIdentity.Site site) {
        try {
          registrar.check(site);
        } catch (ProtocolException e) {
          if (session.isOpen()) {
            cut.add(site.name());
          }
          session.close(Refusal.newBuilder().setCode(e.code()).setReason(e.getMessage()).build());
        }
      }
    }
    return cut;
  }

  /**
   * Serves the admin API too, from now on. It is called on an event loop, and decides who may do
   * what.
   */
  public void serve(Function<AdminHttp.Request, CompletableFuture<PageServer.Answer>> api) {
    admin = api;
  }

  /** Returns the port it listens on. */
  public int port() {
    return ((InetSocketAddress) listening.localAddress()).getPort();
  }

  /**
   * Stops listening, tells every site that the coordinator shuts down, and returns when all their
   * listeners have heard {@link WireListener#closed}, after at most a few seconds. Not to be called
   * from a listener.
   */
  @Override
  public void close() {
    listening.close().awaitUninterruptibly(limits.closeTimeoutMillis());
    if (ingress != null) {
      ingress.close().awaitUninterruptibly(limits.closeTimeoutMillis());
    }
    Refusal refusal =
        Refusal.newBuilder()
            .setCode(RefusalCode.REFUSAL_CODE_SHUTTING_DOWN)
            .setReason("the coordinator shuts down")
            .build();
    for (WireSession session : sessions) {
      session.close(refusal);
    }
    long deadline = System.nanoTime() + MILLISECONDS.toNanos(2 * limits.closeTimeoutMillis());
    for (WireSession session : sessions) { // they close side by side: one wait for all of them
      session.awaitClosed(Math.max(1, NANOSECONDS.toMillis(deadline - System.nanoTime())));
    }
    group
        .shutdownGracefully(0, limits.closeTimeoutMillis(), MILLISECONDS)
        .awaitUninterruptibly(2 * limits.closeTimeoutMillis());
  }
}
