package io.tributary.cli;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.ssl.SslContext;
import io.tributary.common.tls.TlsContexts;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.tls.TlsProvider;
import io.tributary.common.wire.v1.ChunkHeader;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.TaskKey;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Clock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;

/**
 * Stands between one site and its coordinator, with the test's keys of both, and keeps all that the
 * site sends.
 */
final class Wiretap implements AutoCloseable {
  private static final String HOST = "127.0.0.1";
  private static final int CONTROL = 1;

  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final Queue<Envelope> messages = new ConcurrentLinkedQueue<>();
  private final Map<TaskKey, SortedMap<Integer, ByteString>> chunks = new ConcurrentHashMap<>();
  private final Channel listening;

  Wiretap(Path pki, String site, int coordinatorPort) {
    Clock clock = Clock.systemUTC();
    SslContext toSite =
        TlsContexts.forCoordinator(
            TlsMaterial.loadCoordinator(pki, clock), TlsProvider.preferred());
    SslContext asSite =
        TlsContexts.forSite(
            TlsMaterial.loadSite(pki.resolve("sites/" + site), clock), TlsProvider.preferred());
    listening =
        new ServerBootstrap()
            .group(loop)
            .channel(NioServerSocketChannel.class)
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel near) {
                    Channel far =
                        new Bootstrap()
                            .group(loop)
                            .channel(NioSocketChannel.class)
                            .handler(
                                new ChannelInitializer<>() {
                                  @Override
                                  protected void initChannel(Channel dialed) {
                                    dialed
                                        .pipeline()
                                        .addLast(
                                            TlsContexts.dialing(
                                                asSite, dialed.alloc(), HOST, coordinatorPort),
                                            new Relay(near, false));
                                  }
                                })
                            .connect(HOST, coordinatorPort)
                            .channel();
                    near.pipeline()
                        .addLast(
                            TlsContexts.accepting(toSite, near.alloc()),
                            new LengthFieldBasedFrameDecoder(1 << 24, 0, Integer.BYTES, 1, 0),
                            new Relay(far, true));
                  }
                })
            .bind(HOST, 0)
            .syncUninterruptibly()
            .channel();
  }

  private final class Relay extends ChannelInboundHandlerAdapter {
    private final Channel other;
    private final boolean keeps;

    Relay(Channel other, boolean keeps) {
      this.other = other;
      this.keeps = keeps;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes)
        throws InvalidProtocolBufferException {
      if (keeps) {
        keep(((ByteBuf) bytes).duplicate().skipBytes(Integer.BYTES));
      }
      var unusedSent = other.writeAndFlush(bytes);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      var unusedClosed = other.close();
    }
  }

  private void keep(ByteBuf frame) throws InvalidProtocolBufferException {
    if (frame.readByte() == CONTROL) {
      messages.add(Envelope.parseFrom(ByteBufUtil.getBytes(frame)));
    } else {
      ChunkHeader header =
          ChunkHeader.parseFrom(ByteBufUtil.getBytes(frame.readSlice(frame.readUnsignedShort())));
      chunks
          .computeIfAbsent(header.getKey(), _ -> new ConcurrentSkipListMap<>())
          .put(header.getIndex(), ByteString.copyFrom(ByteBufUtil.getBytes(frame)));
    }
  }

  int port() {
    return ((InetSocketAddress) listening.localAddress()).getPort();
  }

  List<Envelope> messages() {
    return List.copyOf(messages);
  }

  Map<TaskKey, ByteString> uploads() {
    Map<TaskKey, ByteString> whole = new HashMap<>();
    chunks.forEach((task, parts) -> whole.put(task, ByteString.copyFrom(parts.values())));
    return whole;
  }

  @Override
  public void close() {
    var unusedEnded = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
  }
}
