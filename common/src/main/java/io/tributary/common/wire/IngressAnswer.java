package io.tributary.common.wire;

import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a coordinator answers to a request that opens no WebSocket. A header names the answer, so a
 * site can tell it from a proxy's own page.
 */
enum IngressAnswer {
  READY(200, "a Tributary coordinator takes WebSockets here"),
  MALFORMED(400, "the request that reached the coordinator is too large, or no valid handshake"),
  NO_ADDRESS(
      400,
      "the reverse proxy must add the caller's IP address as the last entry of X-Forwarded-For"),
  NO_UPGRADE(
      426,
      "a proxy does not pass WebSockets: it must use HTTP/1.1, and pass the headers Upgrade and"
          + " Connection"),
  BUSY(
      429,
      "the coordinator has no room, or too many connections from this address have failed: try"
          + " again later");

  private static final String HEADER = "Tributary-Ingress";

  private final int status;
  final String text;

  IngressAnswer(int status, String text) {
    this.status = status;
    this.text = text;
  }

  FullHttpResponse response() {
    FullHttpResponse response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            HttpResponseStatus.valueOf(status),
            Unpooled.copiedBuffer(text + "\n", StandardCharsets.US_ASCII));
    response
        .headers()
        .set(HEADER, name())
        .set(HttpHeaderNames.CONTENT_TYPE, HttpHeaderValues.TEXT_PLAIN)
        .set(HttpHeaderNames.CONTENT_LENGTH, response.content().readableBytes())
        .set(HttpHeaderNames.CACHE_CONTROL, HttpHeaderValues.NO_STORE)
        .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
    return response;
  }

  /** Empty if someone else has answered. */
  static Optional<IngressAnswer> in(HttpResponse response) {
    String named = response.headers().get(HEADER);
    return Stream.of(values()).filter(answer -> answer.name().equals(named)).findAny();
  }
}
