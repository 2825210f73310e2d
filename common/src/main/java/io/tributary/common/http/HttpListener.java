package io.tributary.common.http;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpServerExpectContinueHandler;
import io.netty.handler.ssl.SslContext;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.runtime.EventLoops;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One port, and one request for each connection. A request gets a thread only once it has arrived,
 * so slow callers cost a socket each and keep nobody out.
 */
public final class HttpListener implements AutoCloseable {
  static final int MAX_CONNECTIONS = 256;

  private static final int THREADS = 40;
  private static final int MAX_WAITING = 64;

  /** A browser sends the cookies of every other service on the same host. */
  private static final int MAX_HEADER_BYTES = 32 << 10;

  /** A sign-in provider may send a browser back with a code of several thousand characters. */
  static final int MAX_LINE_BYTES = 16 << 10;

  private final EventLoopGroup loop = EventLoops.named("page-io", 1);
  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          THREADS,
          THREADS,
          1, // each request starts a thread, also beside idle ones: they need not stay
          TimeUnit.MILLISECONDS,
          new ArrayBlockingQueue<>(MAX_WAITING),
          Daemons.named("page"));
  private final Set<HttpConnection> connections = new LinkedHashSet<>(); // the loop's; oldest first
  private final CompletableFuture<Consumer<Exchange>> handler = new CompletableFuture<>();
  private final Channel listening;

  /** Takes a port on loopback. */
  public static HttpListener onLoopback(int port) throws IOException {
    return new HttpListener(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), null);
  }

  /** Takes a port for HTTPS. */
  public static HttpListener withTls(InetSocketAddress address, SslContext tls) throws IOException {
    return new HttpListener(address, Objects.requireNonNull(tls));
  }

  /** Takes a port for plain HTTP. Off loopback, the user must have declined TLS. */
  public static HttpListener withoutTls(InetSocketAddress address) throws IOException {
    return new HttpListener(address, null);
  }

  private HttpListener(InetSocketAddress address, @Nullable SslContext tls) throws IOException {
    if (address.isUnresolved()) {
      close();
      throw new IOException("there is no such host");
    }
    threads.allowCoreThreadTimeOut(true);
    ChannelFuture bound =
        new ServerBootstrap()
            .group(loop)
            .channel(NioServerSocketChannel.class)
            .option(ChannelOption.AUTO_READ, false)
            .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
            .childHandler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    accept(channel, tls);
                  }
                })
            .bind(address)
            .awaitUninterruptibly();
    listening = bound.channel();
    if (!bound.isSuccess()) {
      close();
      throw new IOException(bound.cause().getMessage(), bound.cause());
    }
  }

  /** Begins to answer. The handler may block; what it leaves unanswered is cut off. */
  public void serve(Consumer<Exchange> requests) {
    handler.complete(requests);
    listening.config().setAutoRead(true);
  }

  /** The port that it has taken. */
  public int port() {
    return ((InetSocketAddress) listening.localAddress()).getPort();
  }

  private void accept(Channel channel, @Nullable SslContext tls) {
    if (connections.size() >= MAX_CONNECTIONS) {
      makeRoom();
    }
    HttpConnection connection = new HttpConnection(channel, threads, handler.join());
    connections.add(connection);
    channel.closeFuture().addListener(closed -> connections.remove(connection));
    if (tls != null) {
      channel.pipeline().addLast(tls.newHandler(channel.alloc()));
    }
    channel
        .pipeline()
        .addLast(
            new HttpServerCodec(
                new HttpDecoderConfig()
                    .setMaxInitialLineLength(MAX_LINE_BYTES)
                    .setMaxHeaderSize(MAX_HEADER_BYTES)),
            new HttpServerExpectContinueHandler(),
            connection);
  }

  /** The address with the most connections that no thread works for loses its oldest. */
  private void makeRoom() {
    connections.stream()
        .filter(each -> !each.isHandled())
        .collect(
            Collectors.groupingBy(HttpConnection::address, LinkedHashMap::new, Collectors.toList()))
        .values()
        .stream()
        .max(Comparator.comparingInt(List::size))
        .ifPresent(most -> most.get(0).cut());
  }

  @Override
  public void close() {
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
    threads.shutdownNow();
  }
}
