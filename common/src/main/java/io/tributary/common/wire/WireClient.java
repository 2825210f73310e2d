package io.tributary.common.wire;

import com.google.protobuf.ByteString;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.proxy.HttpProxyHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.resolver.DefaultAddressResolverGroup;
import io.netty.resolver.NoopAddressResolverGroup;
import io.netty.util.concurrent.GenericFutureListener;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.page.PageServer;
import io.tributary.common.runtime.EventLoops;
import io.tributary.common.time.Durations;
import io.tributary.common.tls.CertificateRole;
import io.tributary.common.tls.OuterTls;
import io.tributary.common.tls.PeerGate;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsContexts;
import io.tributary.common.tls.TlsFailure;
import io.tributary.common.wire.v1.CertificateAnswer;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.RefusalCode;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.net.ssl.SSLSession;

/**
 * The site's end of the wire: one thread that opens connections to the coordinator. When and how
 * often to try again is the caller's business.
 */
public final class WireClient implements AutoCloseable {
  private static final long CLOSE_TIMEOUT_MILLIS = 2_000;

  private final Clock clock;
  private final EventLoopGroup group;
  private final SendingBudget budget = new SendingBudget();

  /**
   * Starts the thread.
   *
   * @param clock by which certificates are in date
   */
  public WireClient(Clock clock) {
    this.clock = Objects.requireNonNull(clock, "clock");
    this.group = EventLoops.named("wire-client", 1);
  }

  /**
   * Opens a connection: TCP, TLS, hello and welcome, within {@link
   * WireLimits#handshakeTimeoutMillis} each for TCP, an ingress's WebSocket, and the rest.
   *
   * @param host as the user wrote it: the coordinator's certificate must carry it
   * @param tls {@link TlsContexts#forSite}
   * @param site the name in this site's certificate
   * @param software name and version, told to the coordinator
   * @param homeId see {@link Caller#homeId}
   * @return completes on the event loop, after {@link WireListener#opened}; fails with a {@link
   *     WireConnectException} that explains in one line. Cancelling it closes the connection.
   */
  public CompletableFuture<WireConnection> connect(
      String host,
      int port,
      SslContext tls,
      WireLimits limits,
      SiteName site,
      String software,
      ByteString homeId,
      WireListener listener) {
    return connect(new Route(host, port, null), tls, limits, site, software, homeId, listener);
  }

  /** The same, through a proxy if the route has one. */
  public CompletableFuture<WireConnection> connect(
      Route route,
      SslContext tls,
      WireLimits limits,
      SiteName site,
      String software,
      ByteString homeId,
      WireListener listener) {
    CompletableFuture<WireConnection> connected = new CompletableFuture<>();
    Greeting greeting = new SiteGreeting(limits, site, software, homeId, listener, connected);
    dial(
        route,
        tls,
        limits,
        decoder -> new WireSession(limits, greeting, decoder, budget, route.address()),
        connected);
    return connected;
  }

  /**
   * Asks about a certificate on a connection of its own, which disturbs no other one of the site.
   *
   * @param verified is given the session once the coordinator has proved itself; nothing is sent
   *     before
   * @return fails with a {@link WireConnectException}
   */
  public CompletableFuture<CertificateAnswer> ask(
      Route route, SslContext tls, Envelope request, Consumer<SSLSession> verified) {
    CompletableFuture<CertificateAnswer> answer = new CompletableFuture<>();
    dial(
        route,
        tls,
        WireLimits.DEFAULT,
        decoder -> new Question(route, request, verified, answer),
        answer);
    return answer;
  }

  /** Sends one message, and takes one. */
  private static final class Question extends ChannelInboundHandlerAdapter {
    private final Route route;
    private final Envelope request;
    private final Consumer<SSLSession> verified;
    private final CompletableFuture<CertificateAnswer> answer;

    Question(
        Route route,
        Envelope request,
        Consumer<SSLSession> verified,
        CompletableFuture<CertificateAnswer> answer) {
      this.route = route;
      this.request = request;
      this.verified = verified;
      this.answer = answer;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
      long millis = WireLimits.DEFAULT.handshakeTimeoutMillis();
      Future<?> late =
          context
              .executor()
              .schedule(
                  () -> fail("gave no answer within " + Durations.ofMillis(millis), null),
                  millis,
                  TimeUnit.MILLISECONDS);
      var unused =
          answer.whenComplete((given, failure) -> {
            late.cancel(false);
            var unusedClose = context.close();
          });
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      if (event instanceof PeerGate.Opened) {
        verified.accept(TlsContexts.innermost(context.pipeline()).engine().getSession());
        var unused = context.writeAndFlush(FrameEncoder.control(context.alloc(), request));
      } else if (event instanceof PeerGate.Refused refused) {
        // In the next turn: where a proxy has failed, its reason comes first.
        context
            .executor()
            .execute(() ->
                answer.completeExceptionally(
                    new WireConnectException(refused.reason(), null, refused.ofCertificate())));
      }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object frame) {
      Envelope message =
          frame instanceof Frame.Control control
              ? control.message()
              : Envelope.getDefaultInstance();
      if (message.hasCertificateAnswer()) {
        answer.complete(message.getCertificateAnswer());
      } else if (message.hasRefusal()) {
        fail(
            "refuses: " + OneLine.of(message.getRefusal().getReason()),
            message.getRefusal().getCode());
      } else {
        fail("broke the protocol", null);
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      fail("is lost: " + OneLine.of(cause), null);
    }

    private void fail(String what, RefusalCode code) {
      answer.completeExceptionally(
          new WireConnectException(
              "the coordinator at " + route.address() + " " + what, code, false));
    }
  }

  /** Asks the admin API, with a person's context. */
  public CompletableFuture<PageServer.Answer> http(
      Route route, SslContext tls, String method, String path, byte[] body) {
    return openAdmin(route, tls).thenCompose(channel -> channel.ask(method, path, body, false));
  }

  CompletableFuture<AdminChannel> openAdmin(Route route, SslContext tls) {
    CompletableFuture<AdminChannel> opened = new CompletableFuture<>();
    dial(route, tls, WireLimits.DEFAULT, decoder -> new AdminChannel(route, opened), opened);
    int steps = route.isIngress() ? 3 : 2;
    return opened.orTimeout(
        steps * WireLimits.DEFAULT.handshakeTimeoutMillis(), TimeUnit.MILLISECONDS);
  }

  private void dial(
      Route route,
      SslContext tls,
      WireLimits limits,
      Function<FrameDecoder, ChannelHandler> last,
      CompletableFuture<?> connected) {
    String host = route.host();
    int port = route.port();
    String dialed = route.address();
    Consumer<String> fail =
        reason -> connected.completeExceptionally(new WireConnectException(reason, null, false));
    SslContext https;
    try {
      https = route.isIngress() ? OuterTls.context(route.httpsCa()) : null;
    } catch (UserErrorException e) {
      fail.accept(
          "the ingress at %s is not contacted: its certificate needs a CA, but %s. Check --https-ca or coordinator.https-ca"
              .formatted(dialed, e.getMessage()));
      return;
    }
    GenericFutureListener<io.netty.util.concurrent.Future<Object>> explain =
        step -> {
          if (!step.isSuccess()) {
            String reason =
                route.proxy() == null
                    ? TlsFailure.explain(step.cause(), CertificateRole.SITE, dialed)
                    : route.explainProxy(step.cause());
            fail.accept(reason);
          }
        };
    ChannelFuture dialing =
        new Bootstrap()
            .resolver(
                route.proxy() == null
                    ? DefaultAddressResolverGroup.INSTANCE
                    : NoopAddressResolverGroup.INSTANCE)
            .group(group)
            .channel(NioSocketChannel.class)
            .option(
                ChannelOption.CONNECT_TIMEOUT_MILLIS,
                Math.toIntExact(limits.handshakeTimeoutMillis()))
            .option(ChannelOption.ALLOCATOR, FrameBuffers.SHARED)
            .option(ChannelOption.TCP_NODELAY, true)
            .option(ChannelOption.SO_KEEPALIVE, true)
            .option(ChannelOption.WRITE_BUFFER_WATER_MARK, WireServer.waterMark(limits))
            .handler(
                new ChannelInitializer<SocketChannel>() {
                  @Override
                  protected void initChannel(SocketChannel channel) {
                    if (route.proxy() != null) {
                      HttpProxyHandler tunnel = route.tunnel();
                      tunnel.connectFuture().addListener(explain);
                      channel.pipeline().addLast(tunnel);
                    }
                    Runnable inner = () -> secure(channel, route, tls, limits, last);
                    if (https == null) {
                      inner.run();
                    } else {
                      long millis = limits.handshakeTimeoutMillis();
                      SslHandler outer = TlsContexts.dialing(https, channel.alloc(), host, port);
                      channel
                          .pipeline()
                          .addLast(new IngressDialer(route, outer, millis, inner, fail));
                    }
                  }
                })
            .connect(InetSocketAddress.createUnresolved(TlsContexts.withoutBrackets(host), port));
    dialing.addListener(explain);
    Channel channel = dialing.channel();
    var unused =
        connected.whenComplete((connection, failure) -> {
          if (connected.isCancelled()) {
            var unusedClose = channel.close();
          }
        });
  }

  private void secure(
      Channel channel,
      Route route,
      SslContext tls,
      WireLimits limits,
      Function<FrameDecoder, ChannelHandler> last) {
    SslHandler handshake = TlsContexts.dialing(tls, channel.alloc(), route.host(), route.port());
    handshake.setHandshakeTimeoutMillis(limits.handshakeTimeoutMillis());
    FrameDecoder decoder = new FrameDecoder(limits.forBases());
    channel
        .pipeline()
        .addLast(handshake, PeerGate.atSite(route.toString(), clock), decoder)
        .addLast(last.apply(decoder));
  }

  static String hostAndPort(InetSocketAddress address) {
    return address.getHostString() + ":" + address.getPort();
  }

  /**
   * Closes every connection and ends the thread, within a few seconds; all listeners have heard
   * {@link WireListener#closed} then. Not to be called from a listener.
   */
  @Override
  public void close() {
    group
        .shutdownGracefully(0, CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
        .awaitUninterruptibly(2 * CLOSE_TIMEOUT_MILLIS);
  }
}
