package io.tributary.common.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** One request and its answer, for a thread that may block. */
public final class Exchange {
  /** The largest body of a request, unless its handler allows more. */
  public static final int MAX_BODY_BYTES = 1 << 20;

  private static final int PIECE_BYTES = 64 << 10;

  /** A stream has no limit as a whole, but ends when a piece is not taken for so long. */
  private static final int STALL_SECONDS = 60;

  /** The body is beyond its limit. */
  public static final class TooLargeException extends IOException {
    private static final long serialVersionUID = 1L;

    TooLargeException(int maxBytes) {
      super("the request has more than " + maxBytes + " bytes: send less");
    }
  }

  private final HttpConnection connection;
  private final Channel channel;
  private final HttpRequest request;
  private final HttpHeaders headers = new DefaultHttpHeaders().set("Connection", "close");
  private boolean begun;

  Exchange(HttpConnection connection, Channel channel, HttpRequest request) {
    this.connection = connection;
    this.channel = channel;
    this.request = request;
  }

  /** Such as GET. */
  public String method() {
    return request.method().name();
  }

  /** Path and query, as they were sent. */
  public String target() {
    return request.uri();
  }

  /** A header of the request; empty if there is none. */
  public String header(String name) {
    return request.headers().get(name, "");
  }

  /** The caller's IP address. */
  public String address() {
    return connection.address();
  }

  /** Waits for the body. Only for a caller who is known. */
  public byte[] body() throws IOException {
    return body(MAX_BODY_BYTES);
  }

  /** The same with another limit. */
  public byte[] body(int maxBytes) throws IOException {
    return connection.body(maxBytes);
  }

  /** The body as text, without waiting: empty if it is more than a few kilobytes. */
  public String shortText() throws IOException {
    return connection.hasArrived() ? new String(body(), StandardCharsets.UTF_8).strip() : "";
  }

  /**
   * Leaves the answer to another thread, so that slow work keeps none of the listener's.
   *
   * @throws java.util.concurrent.RejectedExecutionException if the executor has no room
   */
  public void handOver(Executor executor, Runnable answer) {
    connection.handleOn(executor, answer);
  }

  /** Runs an action, which must not block, once the caller has closed its side. */
  public void whenLeft(Runnable action) {
    connection.whenLeft(action);
  }

  /** Sets a header of the answer. */
  public void set(String name, String value) {
    headers.set(name, value);
  }

  /**
   * Answers without waiting. A stream that has begun is cut off instead, so that it does not look
   * whole.
   */
  public void send(int code, String type, String text) {
    if (begun || !channel.isOpen()) {
      return;
    }
    begun = true;
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    FullHttpResponse response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(code), Unpooled.wrappedBuffer(bytes));
    response.headers().set(headers).set("Content-Type", type).set("Content-Length", bytes.length);
    connection.end(response);
  }

  /**
   * Answers 200 with its first byte, and writes as fast as the caller reads. Close it only when all
   * is written.
   *
   * @param more headers of this answer alone
   */
  public OutputStream stream(Map<String, String> more) {
    HttpResponse head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
    head.headers().set(headers).set("X-Accel-Buffering", "no");
    more.forEach(head.headers()::set);
    // nginx asks in HTTP/1.0, which has no chunks.
    HttpUtil.setTransferEncodingChunked(
        head,
        !HttpUtil.isContentLengthSet(head)
            && !request.protocolVersion().equals(HttpVersion.HTTP_1_0));
    return new OutputStream() {
      @Override
      public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        begin(head);
        for (int at = 0; at < length; at += PIECE_BYTES) {
          deliver(
              new DefaultHttpContent(
                  Unpooled.wrappedBuffer(bytes, offset + at, Math.min(PIECE_BYTES, length - at))));
        }
      }

      @Override
      public void close() throws IOException {
        begin(head);
        connection.end(LastHttpContent.EMPTY_LAST_CONTENT);
      }
    };
  }

  private void begin(HttpResponse head) throws IOException {
    if (!begun) {
      begun = true;
      deliver(head);
    }
  }

  private void deliver(Object part) throws IOException {
    ChannelFuture written = channel.writeAndFlush(part);
    if (!written.awaitUninterruptibly(STALL_SECONDS, TimeUnit.SECONDS) || !written.isSuccess()) {
      connection.cut();
      throw new IOException("the answer was not taken", written.cause());
    }
  }
}
