package io.tributary.common.wire;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Heartbeat;
import io.tributary.common.wire.v1.RefusalCode;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Everything that one {@link WireSession} writes, and the bounds of what may wait to be written.
 *
 * <p>Control frames go straight to the channel, so they overtake every chunk that is still held
 * back. What waits is counted from the moment it is handed over, on whatever thread; all writing is
 * on the event loop.
 *
 * <p>Chunks are written as far as the channel's outbound buffer has room, and then when it has room
 * again. One turn writes at most {@link WireLimits#outboundHighWaterBytes} and then lets the other
 * connections of the loop have theirs; it never loops on {@code isWritable}, and it is never
 * re-entered from a flush.
 */
final class Outbound {
  static final Envelope HEARTBEAT =
      Envelope.newBuilder().setHeartbeat(Heartbeat.getDefaultInstance()).build();

  private final ChannelHandlerContext context;
  private final WireLimits limits;
  private final SendingBudget budget;
  private final AtomicLong bytesSent = new AtomicLong();
  private final AtomicLong waitingControlBytes = new AtomicLong();
  private volatile int peerMaxControlFrameBytes;
  private int peerMaxChunkBytes;
  private boolean wroteSinceBeat;

  // Chunks.
  private final Queue<Transfer> transfers = new ArrayDeque<>();
  private final AtomicLong chunkBytesWritten = new AtomicLong();
  private boolean turnScheduled;
  private long chunkBytesInFlight; // written, not yet taken by the operating system
  private boolean held; // the budget is used up: the next turn is when a write is done
  private IOException closed; // null while open

  /** One blob on its way. */
  private static final class Transfer {
    final TaskId task;
    final ChunkSource source;
    final ChunkSet lacking;
    final CompletableFuture<Void> done;
    int next; // the first index that has not been considered
    int inFlight; // written, not yet taken by the operating system
    boolean allWritten;

    Transfer(TaskId task, ChunkSource source, ChunkSet lacking, CompletableFuture<Void> done) {
      this.task = task;
      this.source = source;
      this.lacking = lacking;
      this.done = done;
    }
  }

  Outbound(ChannelHandlerContext context, WireLimits limits, SendingBudget budget) {
    this.context = context;
    this.limits = limits;
    this.budget = budget;
    this.peerMaxControlFrameBytes = limits.maxHelloFrameBytes();
  }

  /** Hello and welcome are done: the peer's bounds are known. */
  void agree(Greeting.Agreement agreement) {
    peerMaxControlFrameBytes = agreement.peerMaxControlFrameBytes();
    peerMaxChunkBytes = agreement.peerMaxChunkBytes();
  }

  /**
   * Returns the size of a message that may be sent.
   *
   * @throws ProtocolException when it is larger than the peer accepts
   */
  int checkedBytes(Envelope message) {
    if (message.getMessageCase() == Envelope.MessageCase.MESSAGE_NOT_SET) {
      throw new IllegalArgumentException("the envelope holds no message");
    }
    int bytes = message.getSerializedSize();
    if (bytes > peerMaxControlFrameBytes) {
      throw new ProtocolException(
          RefusalCode.REFUSAL_CODE_LIMIT_EXCEEDED,
          "%s has %d bytes but the peer accepts at most %d"
              .formatted(message.getMessageCase(), bytes, peerMaxControlFrameBytes));
    }
    return bytes;
  }

  /** Counts a message that will be written; false when too much waits already. */
  boolean reserve(int bytes) {
    if (waitingControlBytes.addAndGet(bytes) <= limits.maxPendingControlBytes()) {
      return true;
    }
    waitingControlBytes.addAndGet(-bytes);
    return false;
  }

  /**
   * Writes a reserved message, or gives the reservation back when the session is no longer open.
   */
  void writeReserved(Envelope message, int bytes, boolean open) {
    if (open) {
      write(message, bytes);
    } else {
      waitingControlBytes.addAndGet(-bytes);
    }
  }

  /** Writes one of the session's own messages, which are few and small. */
  void write(Envelope message) {
    write(message, 0);
  }

  private void write(Envelope message, int reservedBytes) {
    wroteSinceBeat = true;
    int frameBytes = Frame.PREFIX_BYTES + message.getSerializedSize();
    context
        .writeAndFlush(FrameEncoder.control(context.alloc(), message))
        .addListener(written -> {
          waitingControlBytes.addAndGet(-reservedBytes);
          if (written.isSuccess()) {
            bytesSent.addAndGet(frameBytes);
          }
        });
  }

  /** Shows the peer that this side is alive, unless it can see so already. */
  void beat() {
    // When the outbound buffer is full, the peer has frames to read anyway.
    if (!wroteSinceBeat && context.channel().isWritable()) {
      write(HEARTBEAT);
    }
    wroteSinceBeat = false;
  }

  void sendChunks(TaskId task, ChunkSource source, ChunkSet lacking, CompletableFuture<Void> done) {
    int chunkBytes = source.manifest().chunkBytes();
    if (chunkBytes > peerMaxChunkBytes) {
      done.completeExceptionally(
          new IOException(
              "chunks have %d bytes but the peer accepts at most %d"
                  .formatted(chunkBytes, peerMaxChunkBytes)));
      return;
    }
    if (closed != null) {
      done.completeExceptionally(closed);
      return;
    }
    transfers.removeIf(transfer -> transfer.done.isDone());
    if (transfers.size() >= limits.maxTransfersPerConnection()) {
      done.completeExceptionally(
          new IOException(
              "%d transfers wait on this connection already, the most that may: cancel one"
                  .formatted(transfers.size())));
      return;
    }
    transfers.add(new Transfer(task, source, lacking, done));
    scheduleTurn();
  }

  /** The outbound buffer has room, or may have. */
  void writabilityChanged() {
    if (context.channel().isWritable()) {
      scheduleTurn();
    }
  }

  /** Fails everything that is not done; what is written already stays in the outbound buffer. */
  void close(IOException reason) {
    if (closed != null) {
      return;
    }
    closed = reason;
    for (Transfer transfer = transfers.poll(); transfer != null; transfer = transfers.poll()) {
      transfer.done.completeExceptionally(reason);
    }
  }

  private void scheduleTurn() {
    if (!turnScheduled && !transfers.isEmpty()) {
      turnScheduled = true;
      context.executor().execute(this::turn);
    }
  }

  private void turn() {
    turnScheduled = false;
    long roomBytes = limits.outboundHighWaterBytes();
    boolean written = false;
    held = false;
    while (roomBytes > 0 && !transfers.isEmpty() && context.channel().isWritable()) {
      if (!budget.allows(chunkBytesInFlight)) {
        held = true;
        break;
      }
      int bytes = step(transfers.element());
      roomBytes -= bytes;
      written |= bytes > 0;
    }
    if (written) {
      context.flush();
    }
    if (!held) {
      writabilityChanged();
    }
  }

  /**
   * Writes one chunk of a transfer, or takes a finished one off the queue; returns bytes written.
   */
  private int step(Transfer transfer) {
    int index = transfer.done.isDone() ? -1 : transfer.lacking.next(transfer.next);
    if (index < 0) {
      transfers.remove();
      transfer.allWritten = true;
      completeIfTaken(transfer);
      return 0;
    }
    ByteBuf frame;
    try {
      frame = FrameEncoder.chunk(context.alloc(), transfer.task, index, transfer.source);
    } catch (IOException | RuntimeException e) {
      transfers.remove();
      transfer.done.completeExceptionally(new ChunkReadException(index, e));
      return 0;
    }
    int bytes = frame.readableBytes();
    transfer.next = index + 1;
    transfer.inFlight++;
    chunkBytesInFlight += bytes;
    var unusedTotal = chunkBytesWritten.addAndGet(bytes);
    budget.written(bytes);
    context
        .write(frame)
        .addListener(write -> {
          transfer.inFlight--;
          chunkBytesInFlight -= bytes;
          budget.gone(bytes);
          if (held) {
            scheduleTurn();
          }
          if (write.isSuccess()) {
            var unusedSent = bytesSent.addAndGet(bytes);
            completeIfTaken(transfer);
          } else {
            transfer.done.completeExceptionally(write.cause());
          }
        });
    return bytes;
  }

  private static void completeIfTaken(Transfer transfer) {
    if (transfer.allWritten && transfer.inFlight == 0) {
      transfer.done.complete(null);
    }
  }

  /**
   * Returns the chunk bytes that the operating system has taken, also of a frame it has in part.
   */
  long chunkBytesGone() {
    ChannelOutboundBuffer waiting = context.channel().unsafe().outboundBuffer();
    return chunkBytesWritten.get() - (waiting == null ? 0 : waiting.totalPendingWriteBytes());
  }

  long bytesSent() {
    return bytesSent.get();
  }
}
