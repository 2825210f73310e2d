package io.tributary.common.wire;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.ContinuationWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.netty.handler.ssl.SslCompletionEvent;
import io.netty.util.ReferenceCountUtil;
import io.tributary.common.config.OneLine;
import java.io.IOException;

/**
 * Makes an open WebSocket look like a socket to the handlers behind it, at both ends. It neither
 * copies nor queues, so the channel's own back pressure reaches them.
 *
 * <pre>
 * [site: HTTPS] → Netty's WebSocket codec → WebSocketTunnel → the pipeline of a direct connection
 * </pre>
 */
final class WebSocketTunnel extends ChannelDuplexHandler {
  static final String SUBPROTOCOL = "tributary";

  /** The largest payload of a frame. A usual frame holds one TLS record of 16 KiB. */
  static final int MAX_FRAME_BYTES = 64 << 10;

  private boolean closing;

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof BinaryWebSocketFrame || message instanceof ContinuationWebSocketFrame) {
      context.fireChannelRead(((WebSocketFrame) message).content());
      return;
    }
    try {
      if (message instanceof PingWebSocketFrame ping) {
        // Netty's protocol handler would queue pongs without bound for a peer that does not read.
        if (!closing && context.channel().isWritable()) {
          var unused = context.writeAndFlush(new PongWebSocketFrame(ping.content().retain()));
        }
      } else if (message instanceof CloseWebSocketFrame) {
        close(context, context.newPromise());
      } else if (!(message instanceof PongWebSocketFrame || message instanceof HttpContent)) {
        exceptionCaught(context, new IOException("the WebSocket carries more than binary frames"));
      }
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    ByteBuf bytes = (ByteBuf) message;
    while (bytes.readableBytes() > MAX_FRAME_BYTES) {
      var unused =
          context.write(new BinaryWebSocketFrame(bytes.readRetainedSlice(MAX_FRAME_BYTES)));
    }
    // TLS writes an empty buffer to learn when all before it is sent. That needs no frame.
    var unused =
        context.write(bytes.isReadable() ? new BinaryWebSocketFrame(bytes) : bytes, promise);
  }

  @Override
  public void close(ChannelHandlerContext context, ChannelPromise promise) {
    if (!closing && context.channel().isActive()) {
      closing = true;
      var unused =
          context.writeAndFlush(new CloseWebSocketFrame(WebSocketCloseStatus.NORMAL_CLOSURE));
    }
    var unused = context.close(promise);
  }

  /** The handlers behind must not take an event of the outer TLS for one of the inner. */
  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof SslCloseCompletionEvent) {
      var unused = context.close();
    } else if (!(event instanceof SslCompletionEvent)) {
      context.fireUserEventTriggered(event);
    }
  }

  /** Whatever fails outside the tunnel is a broken connection, and says nothing about the peer. */
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    context.fireExceptionCaught(new IOException(OneLine.of(cause)));
    var unused = context.close();
  }
}
