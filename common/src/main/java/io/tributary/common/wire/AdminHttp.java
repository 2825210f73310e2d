package io.tributary.common.wire;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.ssl.SslHandler;
import io.tributary.common.page.PageServer.Answer;
import io.tributary.common.tls.PeerGate;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.TlsContexts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * The coordinator's end of the admin API on the sites' port. A request has the time of a handshake.
 * A connection serves one, unless a person asks to keep it, as {@link AdminChannel} does.
 */
public final class AdminHttp {
  /** Most bytes that a person may send at once: a piece of a base model. */
  public static final int MAX_REQUEST_BYTES = 1 << 20;

  /** Tells the session that a kept connection is in use, so that its time begins anew. */
  record InUse() {}

  private AdminHttp() {}

  /**
   * One request.
   *
   * @param peer as TLS has proved it; null without a certificate
   */
  public record Request(
      PeerIdentity peer, String address, String method, String path, ByteString body) {}

  /**
   * Stands behind the gate. It leaves a connection of sites, and takes one of HTTP away from the
   * session, whose timer still ends it.
   */
  static final class Serving extends SimpleChannelInboundHandler<FullHttpRequest> {
    private final Function<Request, CompletableFuture<Answer>> api;
    private final ConnectionQuota.Share share;
    private final String address;
    private PeerIdentity peer;
    private boolean asked;
    private boolean answering;
    private boolean keep;

    Serving(
        Function<Request, CompletableFuture<Answer>> api,
        ConnectionQuota.Share share,
        String address) {
      this.api = api;
      this.share = share;
      this.address = address;
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      if (!(event instanceof PeerGate.Opened || event instanceof PeerGate.Guest)) {
        context.fireUserEventTriggered(event);
      } else if (TlsContexts.HTTP.equals(
          context.pipeline().get(SslHandler.class).applicationProtocol())) {
        peer = event instanceof PeerGate.Opened opened ? opened.peer() : null;
        int mostBytes =
            peer instanceof PeerIdentity.Person
                ? MAX_REQUEST_BYTES
                : WireLimits.DEFAULT.maxHelloFrameBytes();
        context
            .pipeline()
            .addBefore(context.name(), null, new HttpServerCodec())
            .addBefore(context.name(), null, new HttpObjectAggregator(mostBytes, true));
      } else {
        context.pipeline().remove(this);
        context.fireUserEventTriggered(event);
      }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, FullHttpRequest request) {
      if (answering) {
        keep = false; // requests are not queued
        return;
      }
      asked = true;
      answering = true;
      // HTTP's default does not count, since scripts may read an answer until its connection ends.
      keep =
          peer instanceof PeerIdentity.Person
              && request.decoderResult().isSuccess()
              && request.headers().containsValue("Connection", "keep-alive", true);
      if (keep) {
        context.fireUserEventTriggered(new InUse());
      }
      context.channel().config().setAutoRead(false);
      var unused =
          (request.decoderResult().isSuccess()
                  ? api.apply(
                      new Request(
                          peer,
                          address,
                          request.method().name(),
                          request.uri(),
                          ByteString.copyFrom(ByteBufUtil.getBytes(request.content()))))
                  : CompletableFuture.completedFuture(
                      Answer.error(400, "this is no request of HTTP/1.1")))
              .thenAcceptAsync(answer -> send(context, answer), context.executor());
    }

    private void send(ChannelHandlerContext context, Answer answer) {
      if (answer.code() == 401 || answer.code() == 403) {
        keep = false;
      } else {
        share.opened();
      }
      FullHttpResponse response =
          new DefaultFullHttpResponse(
              HttpVersion.HTTP_1_1,
              HttpResponseStatus.valueOf(answer.code()),
              Unpooled.wrappedBuffer(answer.body().getBytes(StandardCharsets.UTF_8)));
      response
          .headers()
          .set("Content-Type", answer.type())
          .set("Content-Length", response.content().readableBytes())
          .set("Connection", keep ? "keep-alive" : "close");
      Optional.ofNullable(answer.allow())
          .ifPresent(methods -> response.headers().set("Allow", methods));
      context
          .writeAndFlush(response)
          .addListener(written -> {
            if (keep && written.isSuccess()) {
              answering = false;
              context.fireUserEventTriggered(new InUse());
              context.channel().config().setAutoRead(true);
            } else {
              var unused = context.close();
            }
          });
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      if (!asked) {
        context.fireChannelInactive(); // the session counts it among those that never opened
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      context.fireExceptionCaught(new IOException(cause));
    }
  }
}
