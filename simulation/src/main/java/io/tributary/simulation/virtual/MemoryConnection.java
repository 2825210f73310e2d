package io.tributary.simulation.virtual;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.tributary.common.time.VirtualTime;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.ChunkSource;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireConnection;
import io.tributary.common.wire.WireListener;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Refusal;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * One end of a virtual client's connection: what it sends is an event of the other end, at the same
 * virtual time, in order. No socket, no TLS, no frames; messages and chunks are those of the real
 * wire, and back-pressure is honoured, so that the bounds of both sides hold here too.
 */
final class MemoryConnection implements WireConnection {
  /** A thing on its way to the other end. */
  private interface Outgoing {
    /** Hands over the next piece; says whether more follows. */
    boolean handOver() throws IOException;

    /** The connection is gone. */
    default void cut() {}
  }

  private final VirtualTime time;
  private final SiteName site;
  private final WireListener listener; // hears what comes to this end
  private final Deque<Outgoing> outgoing = new ArrayDeque<>();
  private MemoryConnection other;
  private boolean open = true;
  private boolean closing; // what is sent from now on is lost
  private boolean paused; // this end does not read
  private boolean pumping;
  private long sent;

  private MemoryConnection(VirtualTime time, SiteName site, WireListener listener) {
    this.time = time;
    this.site = site;
    this.listener = listener;
  }

  /**
   * Connects a client with the coordinator; both have heard of it on return.
   *
   * @return the client's end
   */
  static MemoryConnection open(
      VirtualTime time, SiteName site, WireListener client, WireListener coordinator) {
    MemoryConnection near = new MemoryConnection(time, site, client);
    MemoryConnection far = new MemoryConnection(time, site, coordinator);
    near.other = far;
    far.other = near;
    coordinator.opened(far);
    client.opened(near);
    return near;
  }

  /** This end's process is gone, without a word: only the other end hears of it. */
  void drop(String reason) {
    if (open) {
      cut();
      other.listener.closed(other, reason);
    }
  }

  private void cut() {
    for (MemoryConnection end : new MemoryConnection[] {this, other}) {
      end.open = false;
      List<Outgoing> lost = List.copyOf(end.outgoing);
      end.outgoing.clear();
      lost.forEach(Outgoing::cut);
    }
  }

  @Override
  public void send(Envelope message) {
    send(() -> {
      sent += message.getSerializedSize();
      other.listener.control(other, message);
      return false;
    });
  }

  @Override
  public CompletableFuture<Void> sendChunks(TaskId task, ChunkSource source, ChunkSet lacking) {
    Transfer transfer = new Transfer(task, source, lacking.copy());
    if (isOpen()) {
      send(transfer);
    } else {
      transfer.cut();
    }
    return transfer.done;
  }

  private final class Transfer implements Outgoing {
    private final TaskId task;
    private final ChunkSource source;
    private final ChunkSet left;
    private final CompletableFuture<Void> done = new CompletableFuture<>();

    Transfer(TaskId task, ChunkSource source, ChunkSet left) {
      this.task = task;
      this.source = source;
      this.left = left;
    }

    @Override
    public boolean handOver() throws IOException {
      if (left.isEmpty() || done.isDone()) { // it may have been cancelled
        boolean unusedFirst = done.complete(null);
        return false;
      }
      int index = left.next(0);
      left.remove(index);
      ByteBuf data = Unpooled.buffer(source.manifest().chunkLength(index));
      try {
        source.read(index, data);
        sent += data.readableBytes();
        other.listener.chunk(other, task, index, data);
      } finally {
        data.release();
      }
      return true;
    }

    @Override
    public void cut() {
      boolean unusedFirst = done.completeExceptionally(new IOException("the connection is gone"));
    }
  }

  private void send(Outgoing thing) {
    if (isOpen()) {
      outgoing.add(thing);
      pump();
    }
  }

  private void pump() {
    if (!pumping) {
      pumping = true;
      time.execute(this::pumpNow);
    }
  }

  private void pumpNow() {
    pumping = false;
    while (open && !other.paused && !outgoing.isEmpty()) {
      Outgoing first = outgoing.peek();
      try {
        if (!first.handOver()) {
          boolean unusedRemoved = outgoing.remove(first);
        }
      } catch (ProtocolException e) {
        closeNow("refused: " + e.getMessage());
      } catch (IOException e) {
        throw new IllegalStateException("memory does not fail so", e);
      }
    }
  }

  private void closeNow(String reason) {
    if (open) {
      cut();
      other.listener.closed(other, reason);
      listener.closed(this, reason);
    }
  }

  @Override
  public void close(Refusal refusal) {
    close("refused: " + refusal.getReason());
  }

  @Override
  public void close(String reason) {
    closing = true;
    time.execute(() -> closeNow(reason)); // after what was sent before
  }

  @Override
  public void pauseReading() {
    paused = true;
  }

  @Override
  public void resumeReading() {
    paused = false;
    other.pump();
  }

  @Override
  public boolean isOpen() {
    return open && !closing;
  }

  @Override
  public PeerIdentity peer() {
    throw new UnsupportedOperationException("virtual site " + site + " has no certificate");
  }

  @Override
  public SocketAddress remoteAddress() {
    return InetSocketAddress.createUnresolved(site.value(), 0);
  }

  @Override
  public long bytesReceived() {
    return other.sent;
  }

  @Override
  public long bytesSent() {
    return sent;
  }
}
