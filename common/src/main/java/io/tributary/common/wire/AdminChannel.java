package io.tributary.common.wire;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.tributary.common.page.PageServer.Answer;
import io.tributary.common.tls.PeerGate;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A person's end of one connection to {@link AdminHttp}. It carries one request at a time. */
@NullMarked
final class AdminChannel extends SimpleChannelInboundHandler<FullHttpResponse> {
  private static final int MAX_ANSWER_BYTES = 32 << 20;

  private final Route route;
  private final CompletableFuture<AdminChannel> opened;
  private @Nullable ChannelHandlerContext context;
  private volatile CompletableFuture<Answer> awaited = new CompletableFuture<>();
  private volatile @Nullable Throwable failure;

  /** Completes {@code opened} when the coordinator has proved who it is. */
  AdminChannel(Route route, CompletableFuture<AdminChannel> opened) {
    this.route = route;
    this.opened = opened;
  }

  boolean isOpen() {
    return failure == null;
  }

  CompletableFuture<Answer> ask(String method, String path, byte[] body, boolean keep) {
    FullHttpRequest request =
        new DefaultFullHttpRequest(
            HttpVersion.HTTP_1_1, HttpMethod.valueOf(method), path, Unpooled.wrappedBuffer(body));
    request
        .headers()
        .set("Host", route.authority())
        .set("Content-Length", body.length)
        .set("Accept", "application/json")
        .set("Connection", keep ? "keep-alive" : "close");
    CompletableFuture<Answer> answer = new CompletableFuture<>();
    awaited = answer;
    if (failure == null) {
      var unused = Objects.requireNonNull(context).writeAndFlush(request);
    } else {
      answer.completeExceptionally(failure);
    }
    return answer.orTimeout(2 * WireLimits.DEFAULT.handshakeTimeoutMillis(), TimeUnit.MILLISECONDS);
  }

  @Override
  public void handlerAdded(ChannelHandlerContext added) {
    context = added;
    added.pipeline().get(PeerGate.class).takeHttp();
    added
        .pipeline()
        .addBefore(added.name(), null, new HttpObjectAggregator(MAX_ANSWER_BYTES))
        .replace(FrameDecoder.class, null, new HttpClientCodec());
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event instanceof PeerGate.Opened) {
      opened.complete(this);
    } else if (event instanceof PeerGate.Refused refused) {
      exceptionCaught(ctx, new IOException(refused.reason()));
    }
  }

  @Override
  protected void channelRead0(ChannelHandlerContext ctx, FullHttpResponse response) {
    if (response.decoderResult().isFailure()) {
      exceptionCaught(ctx, new IOException("its answer broke off"));
      return;
    }
    if (!HttpUtil.isKeepAlive(response)) {
      failure = new IOException("the coordinator has closed the connection");
    }
    awaited.complete(
        new Answer(
            response.status().code(),
            response.headers().get("Content-Type"),
            response.content().toString(StandardCharsets.UTF_8),
            null));
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    exceptionCaught(ctx, new IOException("the connection was cut"));
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    Throwable first = Objects.requireNonNullElse(failure, cause);
    failure = first;
    // In the next turn: where a proxy has failed, its reason comes first.
    ctx.executor()
        .execute(() -> {
          opened.completeExceptionally(first);
          awaited.completeExceptionally(first);
        });
  }
}
