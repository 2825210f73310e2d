package io.tributary.common.wire;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.websocketx.WebSocketClientHandshaker;
import io.netty.handler.codec.http.websocketx.WebSocketClientHandshakerFactory;
import io.netty.handler.codec.http.websocketx.WebSocketHandshakeException;
import io.netty.handler.codec.http.websocketx.WebSocketVersion;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.tributary.common.config.OneLine;
import io.tributary.common.time.Durations;
import io.tributary.common.tls.OuterTls;
import java.net.URI;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.function.Consumer;

/**
 * The site's end of an ingress. It opens HTTPS and a WebSocket, and then gives its place to a
 * {@link WebSocketTunnel}. It follows no redirect.
 */
final class IngressDialer extends SimpleChannelInboundHandler<HttpResponse> {
  private static final int MAX_HEADER_BYTES = 32 << 10;
  private static final int MAX_LOCATION_CHARACTERS = 100;
  private static final String NO_COORDINATOR =
      "so this is no coordinator's ingress: check the URL and its path";

  private final Route route;
  private final SslHandler outer;
  private final long timeoutMillis;
  private final Runnable opened;
  private final Consumer<String> failed;
  private final WebSocketClientHandshaker handshaker;
  private Future<?> deadline; // once TCP is connected
  private boolean ended;

  /**
   * Prepares one connection.
   *
   * @param outer the HTTPS to the proxy
   * @param opened adds the handlers of a direct connection
   * @param failed hears in one line why there is no WebSocket
   */
  IngressDialer(
      Route route, SslHandler outer, long timeoutMillis, Runnable opened, Consumer<String> failed) {
    this.route = route;
    this.outer = outer;
    this.timeoutMillis = timeoutMillis;
    this.opened = opened;
    this.failed = failed;
    this.handshaker =
        WebSocketClientHandshakerFactory.newHandshaker(
            URI.create("wss://ingress" + route.path()), // URI cannot hold every host name
            WebSocketVersion.V13,
            WebSocketTunnel.SUBPROTOCOL,
            /* allowExtensions= */ false,
            new DefaultHttpHeaders()
                .set(HttpHeaderNames.HOST, route.authority())
                .set(HttpHeaderNames.USER_AGENT, "tributary"), // firewalls often demand one
            WebSocketTunnel.MAX_FRAME_BYTES,
            /* performMasking= */ true,
            /* allowMaskMismatch= */ false,
            /* forceCloseTimeoutMillis= */ -1,
            /* absoluteUpgradeUrl= */ false,
            /* generateOriginHeader= */ false);
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    outer.setHandshakeTimeoutMillis(0); // our deadline covers it
    context
        .pipeline()
        .addBefore(context.name(), null, outer)
        .addBefore(
            context.name(),
            null,
            new HttpClientCodec(
                new HttpDecoderConfig().setMaxHeaderSize(MAX_HEADER_BYTES), false, false));
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    Runnable late =
        () -> fail(context, "opened no WebSocket within " + Durations.ofMillis(timeoutMillis));
    deadline = context.executor().schedule(late, timeoutMillis, MILLISECONDS);
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof SslHandshakeCompletionEvent done) {
      if (done.isSuccess()) {
        handshaker.handshake(context.channel()).addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
      } else {
        exceptionCaught(context, done.cause());
      }
    }
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, HttpResponse response) {
    if (ended) {
      return;
    } else if (response.decoderResult().isFailure()) {
      fail(context, "gave no answer in HTTP/1.1, " + NO_COORDINATOR);
      return;
    } else if (!response.status().equals(HttpResponseStatus.SWITCHING_PROTOCOLS)) {
      fail(context, "answered " + response.status().code() + explain(response));
      return;
    }
    try {
      handshaker.finishHandshake(
          context.channel(),
          new DefaultFullHttpResponse(
              response.protocolVersion(),
              response.status(),
              Unpooled.EMPTY_BUFFER,
              response.headers(),
              EmptyHttpHeaders.INSTANCE));
    } catch (WebSocketHandshakeException e) {
      fail(context, "opened a WebSocket of another service, " + NO_COORDINATOR);
      return;
    }
    ended = true;
    WebSocketTunnel tunnel = new WebSocketTunnel();
    context.pipeline().replace(this, null, tunnel);
    opened.run();
    context.pipeline().context(tunnel).fireChannelActive();
  }

  private static String explain(HttpResponse response) {
    Optional<IngressAnswer> own = IngressAnswer.in(response);
    if (own.isPresent()) {
      // A health check's answer means that a proxy has dropped the whole handshake.
      return ": " + (own.get() == IngressAnswer.READY ? IngressAnswer.NO_UPGRADE : own.get()).text;
    }
    String exempt = "its operator must exempt this path from any sign-in or filter";
    if (response.status().codeClass() == HttpStatusClass.SERVER_ERROR) {
      return ": the reverse proxy does not reach the coordinator. Is that running, and does the"
          + " proxy fit its ingress.host, ingress.port and ingress.proxies?";
    }
    return switch (response.status().code()) {
      case 301, 302, 303, 307, 308 ->
          ", a redirect to %s, which is not followed: check the URL. If that is a login page, %s"
              .formatted(location(response), exempt);
      case 401, 403, 407 -> ": a proxy demands a sign-in, or blocks WebSockets; " + exempt;
      case 404 -> ": the reverse proxy does not know this path; compare the URL with ingress.url";
      case 429 -> ": the reverse proxy limits the rate of connections; try again later";
      default -> " in place of a WebSocket, " + NO_COORDINATOR;
    };
  }

  /** Without its query, which may hold a token. */
  private static String location(HttpResponse response) {
    String location = response.headers().get(HttpHeaderNames.LOCATION, "nowhere");
    return OneLine.of(location.split("[?#;\\s]", -1)[0], MAX_LOCATION_CHARACTERS);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    fail(context, OuterTls.explain(cause, route.host(), route.httpsCa()));
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    fail(context, "closed the connection before it opened a WebSocket");
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    if (deadline != null) {
      deadline.cancel(false);
    }
  }

  private void fail(ChannelHandlerContext context, String what) {
    if (!ended) {
      ended = true;
      // In the next turn: where TCP or an outgoing proxy has failed, its reason comes first.
      context.executor().execute(() -> failed.accept("the ingress at " + route + " " + what));
      var unused = context.close();
    }
  }
}
