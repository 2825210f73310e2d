package io.tributary.common.http;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.tributary.common.store.Json;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Receives one request on the event loop. A body beyond {@link #SMALL_BYTES} is read on only if the
 * handler asks for it, so a stranger cannot fill the memory.
 */
final class HttpConnection extends SimpleChannelInboundHandler<HttpObject> {
  /** For the handshake and the request; and again for taking an answer that is no stream. */
  static final int LIMIT_SECONDS = 10;

  /** It has room for a sign-in provider's answer, which the page sends back as a body. */
  private static final int SMALL_BYTES = HttpListener.MAX_LINE_BYTES + (1 << 10);

  private final Channel channel;
  private final String address;
  private final Executor threads;
  private final Consumer<Exchange> handler;
  private final CompletableFuture<byte[]> body = new CompletableFuture<>();
  private final CompletableFuture<Boolean> arrived = new CompletableFuture<>();
  private final CompletableFuture<Boolean> left = new CompletableFuture<>();
  private final AtomicInteger workers = new AtomicInteger();
  private ByteArrayOutputStream received = new ByteArrayOutputStream();
  private @Nullable HttpRequest undispatched;
  private @Nullable Future<?> deadline;
  private volatile boolean handled;
  private volatile int maxBodyBytes = Exchange.MAX_BODY_BYTES;

  HttpConnection(Channel channel, Executor threads, Consumer<Exchange> handler) {
    this.channel = channel;
    this.address =
        channel.remoteAddress() instanceof InetSocketAddress remote
            ? remote.getAddress().getHostAddress()
            : "unknown";
    this.threads = threads;
    this.handler = handler;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    awaitRequest(LIMIT_SECONDS);
    channel
        .closeFuture()
        .addListener(closed -> {
          body.completeExceptionally(new EOFException("the request broke off"));
          left.complete(true);
        });
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
    if (arrived.isDone()) {
      return;
    }
    if (part.decoderResult().isFailure()) {
      refuse(
          HttpResponseStatus.BAD_REQUEST,
          part.decoderResult().cause() instanceof TooLongFrameException tooLong
              ? "the request is too large: " + tooLong.getMessage()
              : "this is no request of HTTP/1.1");
      return;
    }
    if (part instanceof HttpRequest head) {
      undispatched = head;
    }
    if (part instanceof HttpContent content && !body.isDone()) {
      if (received.size() + content.content().readableBytes() > maxBodyBytes) {
        body.completeExceptionally(new Exchange.TooLargeException(maxBodyBytes));
      } else {
        received.writeBytes(ByteBufUtil.getBytes(content.content()));
      }
    }
    if (part instanceof LastHttpContent) {
      channel.config().setAutoRead(false);
      body.complete(received.toByteArray());
      received = new ByteArrayOutputStream();
      arrived.complete(true);
    }
    if (undispatched != null && (arrived.isDone() || received.size() > SMALL_BYTES)) {
      dispatch(new Exchange(this, channel, undispatched));
      undispatched = null;
    }
  }

  private void dispatch(Exchange exchange) {
    channel.config().setAutoRead(false);
    handled = true;
    try {
      handleOn(threads, () -> handler.accept(exchange));
    } catch (RejectedExecutionException e) {
      refuse(HttpResponseStatus.SERVICE_UNAVAILABLE, "too many requests wait: ask again");
    }
  }

  /** The last of the request's threads to finish cuts it off, if none has answered. */
  void handleOn(Executor executor, Runnable work) {
    workers.incrementAndGet();
    try {
      executor.execute(() -> {
        try {
          work.run();
        } finally {
          if (workers.decrementAndGet() == 0 && handled) {
            cut();
          }
        }
      });
    } catch (RejectedExecutionException e) {
      workers.decrementAndGet();
      throw e;
    }
  }

  private void refuse(HttpResponseStatus status, String why) {
    FullHttpResponse response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            status,
            Unpooled.copiedBuffer(Json.of(Map.of("error", why)), StandardCharsets.UTF_8));
    response
        .headers()
        .set("Content-Type", "application/json")
        .set("Content-Length", response.content().readableBytes())
        .set("Connection", "close");
    end(response);
  }

  /** Waits for the rest of the body. */
  byte[] body(int maxBytes) throws IOException {
    maxBodyBytes = maxBytes;
    if (maxBytes > Exchange.MAX_BODY_BYTES) {
      channel
          .eventLoop()
          .execute(() -> awaitRequest(LIMIT_SECONDS * (maxBytes / Exchange.MAX_BODY_BYTES)));
    }
    readOn();
    try {
      return body.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof IOException cause ? cause : new IOException(e);
    }
  }

  /** Only a socket that is read shows that its peer has closed it. */
  void whenLeft(Runnable action) {
    channel.eventLoop().execute(() -> channel.config().setAutoRead(true));
    var unused = left.thenRun(action);
  }

  boolean hasArrived() {
    return arrived.isDone();
  }

  /**
   * Sends the answer's last part. What is left of the request is dropped first, or a reset would
   * overtake the answer.
   */
  void end(HttpObject last) {
    handled = false;
    body.completeExceptionally(new EOFException("the request is answered"));
    readOn();
    var unusedLimit = cutAfter(LIMIT_SECONDS);
    ChannelFuture written = channel.writeAndFlush(last);
    var unused = arrived.thenRun(() -> written.addListener(ChannelFutureListener.CLOSE));
  }

  private void readOn() {
    channel.eventLoop().execute(() -> channel.config().setAutoRead(!arrived.isDone()));
  }

  /** Replaces the deadline for the whole request. */
  private void awaitRequest(int seconds) {
    if (deadline != null) {
      deadline.cancel(false);
    }
    Future<?> limit = cutAfter(seconds);
    deadline = limit;
    var unused = arrived.thenRun(() -> limit.cancel(false));
  }

  private Future<?> cutAfter(int seconds) {
    Future<?> limit = channel.eventLoop().schedule(this::cut, seconds, TimeUnit.SECONDS);
    channel.closeFuture().addListener(closed -> limit.cancel(false));
    return limit;
  }

  /** Closes the socket at once, without waiting for TLS to take leave. */
  void cut() {
    ChannelHandlerContext first = channel.pipeline().firstContext();
    if (first != null && channel.isOpen()) {
      var unused = first.close();
    }
  }

  boolean isHandled() {
    return handled;
  }

  String address() {
    return address;
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent) {
      left.complete(true);
      if (!arrived.isDone()) {
        cut();
      }
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    cut(); // not logged: anybody can cause it
  }
}
