package io.tributary.common.wire;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.websocketx.WebSocketDecoderConfig;
import io.netty.handler.codec.http.websocketx.WebSocketServerHandshaker13;
import io.netty.handler.codec.http.websocketx.WebSocketVersion;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;

/**
 * The coordinator's end of an ingress. It takes one HTTP request on each connection of a reverse
 * proxy, and hands the WebSocket on as if the caller had connected directly. Any path will do,
 * because the proxy may rewrite it.
 */
final class IngressAcceptor {
  private static final int MAX_LINE_BYTES = 4 << 10;
  private static final int MAX_HEADER_BYTES = 16 << 10;
  private static final WebSocketDecoderConfig FRAMES =
      WebSocketDecoderConfig.newBuilder()
          .maxFramePayloadLength(WebSocketTunnel.MAX_FRAME_BYTES)
          .closeOnProtocolViolation(false)
          .build();

  private final TrustedProxies proxies;
  private final WireLimits limits;
  private final ConnectionQuota quota;
  private final StrangerLog strangers;
  private final BiConsumer<SocketChannel, ConnectionQuota.Share> secure;

  /**
   * Connections whose caller is not known yet. They are counted apart, or one caller's flood would
   * push out the others' handshakes before the limit of its address applies.
   */
  private final ConnectionQuota unread;

  IngressAcceptor(
      TrustedProxies proxies,
      WireLimits limits,
      ConnectionQuota quota,
      StrangerLog strangers,
      BiConsumer<SocketChannel, ConnectionQuota.Share> secure) {
    this.proxies = proxies;
    this.limits = limits;
    this.quota = quota;
    this.strangers = strangers;
    this.secure = secure;
    this.unread = new ConnectionQuota(limits);
  }

  void accept(SocketChannel channel) {
    boolean trusted = proxies.include(channel.remoteAddress());
    ConnectionQuota.Share share = trusted ? unread.takeWithoutAddress(channel) : null;
    if (share == null) {
      strangers.add(
          "peer at " + WireClient.hostAndPort(channel.remoteAddress()),
          "turned away from ingress.port: "
              + (trusted ? "no room beside " + unread : "its address is not in ingress.proxies"));
      var unused = channel.close();
      return;
    }
    channel
        .pipeline()
        .addLast(
            new HttpServerCodec(
                new HttpDecoderConfig()
                    .setMaxInitialLineLength(MAX_LINE_BYTES)
                    .setMaxHeaderSize(MAX_HEADER_BYTES)),
            new Request(channel, share));
  }

  /** Decides by the head of the first request. It drops whatever follows. */
  private final class Request extends SimpleChannelInboundHandler<HttpRequest> {
    private final SocketChannel channel;
    private final ConnectionQuota.Share unreadShare;
    private final Future<?> deadline;
    private boolean asked;

    Request(SocketChannel channel, ConnectionQuota.Share unreadShare) {
      this.channel = channel;
      this.unreadShare = unreadShare;
      Runnable late =
          () -> {
            var unused = channel.close();
          };
      this.deadline =
          channel.eventLoop().schedule(late, limits.handshakeTimeoutMillis(), MILLISECONDS);
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpRequest request) {
      if (asked) {
        return;
      }
      asked = true;
      HttpHeaders headers = request.headers();
      boolean upgrades =
          headers.containsValue(HttpHeaderNames.UPGRADE, HttpHeaderValues.WEBSOCKET, true)
              && headers.containsValue(HttpHeaderNames.CONNECTION, HttpHeaderValues.UPGRADE, true);
      Optional<ForwardedAddress> caller = ForwardedAddress.in(headers, proxies);
      if (request.decoderResult().isFailure()) {
        refuse(IngressAnswer.MALFORMED);
      } else if (!headers.contains(HttpHeaderNames.SEC_WEBSOCKET_KEY)) {
        answer(IngressAnswer.READY); // a health check
      } else if (!upgrades) {
        refuse(IngressAnswer.NO_UPGRADE);
      } else if (!isHandshake(request)) {
        refuse(IngressAnswer.MALFORMED);
      } else if (caller.isEmpty()) {
        refuse(IngressAnswer.NO_ADDRESS);
      } else {
        admit(request, caller.get());
      }
    }

    private void admit(HttpRequest request, ForwardedAddress caller) {
      caller.attachTo(channel);
      ConnectionQuota.Share share = quota.takeForwarded(channel, caller.ip);
      if (share == null) {
        refuse(IngressAnswer.BUSY);
        return;
      }
      unreadShare.release();
      FullHttpRequest head =
          new DefaultFullHttpRequest(request.protocolVersion(), request.method(), request.uri());
      head.headers().set(request.headers());
      share.whenDue(() -> upgrade(head, share));
    }

    private void upgrade(FullHttpRequest head, ConnectionQuota.Share share) {
      try {
        new WebSocketServerHandshaker13(head.uri(), WebSocketTunnel.SUBPROTOCOL, FRAMES)
            .handshake(channel, head)
            .addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
      } finally {
        head.release();
      }
      channel.pipeline().replace(this, null, new WebSocketTunnel());
      secure.accept(channel, share);
    }

    private void refuse(IngressAnswer answer) {
      strangers.add("peer at " + ForwardedAddress.describe(channel), answer.text);
      answer(answer);
    }

    private void answer(IngressAnswer answer) {
      channel.writeAndFlush(answer.response()).addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
      deadline.cancel(false);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      var unused = context.close(); // health checks often end with a reset
    }
  }

  private static boolean isHandshake(HttpRequest request) {
    return request.method().equals(HttpMethod.GET)
        && request
            .headers()
            .contains(
                HttpHeaderNames.SEC_WEBSOCKET_VERSION,
                WebSocketVersion.V13.toHttpHeaderValue(),
                false)
        && HttpUtil.getContentLength(request, 0L) == 0
        && !HttpUtil.isTransferEncodingChunked(request);
  }
}
