package io.tributary.coordinator.sites;

import io.tributary.common.wire.WireConnection;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Bounds what connections have handed over and is not worked off yet, by not reading from them:
 * each to a few items, and the bytes of all together. This is what bounds the owner's queue, the
 * disk pool's and the memory of chunks: a disk that is slower than the network must not fill the
 * memory, however many sites send.
 *
 * <p>What can wait beyond the bounds is what each connection had read already when it was told to
 * stop: one batch, which is handed over in one go.
 */
public final class ReadingBudget {
  /** Messages and chunks of one connection that may wait. */
  static final int MAX_WAITING = 8;

  /** Bytes of messages and chunks that may wait. */
  static final long MAX_WAITING_BYTES = 4L << 20;

  /** What a connection that reads on is expected to bring before it can be stopped again. */
  static final long BATCH_BYTES = 128L << 10;

  private final Set<Share> stopped = new LinkedHashSet<>(); // guarded by this
  private long waitingBytes; // guarded by this

  /** What one connection has handed over and is not worked off yet. */
  public final class Share {
    private final WireConnection connection;
    private int waiting; // guarded by this
    private boolean held; // guarded by this: the budget says when to read on

    public Share(WireConnection connection) {
      this.connection = connection;
    }

    /** One more item waits; on the connection's event loop. */
    public void enter(long bytes) {
      boolean pause;
      synchronized (this) {
        waiting++;
        if (!take(this, bytes)) {
          held = true;
        }
        // Not only at the bound itself: a resume that was handed to the event loop before this
        // pause may run after it, and what is still read then must pause again.
        pause = held || waiting >= MAX_WAITING;
      }
      if (pause) {
        connection.pauseReading();
      }
    }

    /** An item was worked off; on any thread. */
    public void leave(long bytes) {
      boolean resume;
      synchronized (this) {
        waiting--;
        resume = !held && waiting == MAX_WAITING - 1;
      }
      if (resume) {
        connection.resumeReading();
      }
      giveBack(bytes).forEach(Share::readOn);
    }

    /** The budget has room again; on any thread. */
    private void readOn() {
      boolean resume;
      synchronized (this) {
        held = false;
        resume = waiting < MAX_WAITING;
      }
      if (resume) {
        connection.resumeReading();
      }
    }
  }

  /** Counts bytes that wait; returns whether the connection may read on now. */
  private synchronized boolean take(Share share, long bytes) {
    waitingBytes += bytes;
    if (waitingBytes < MAX_WAITING_BYTES) {
      return true;
    }
    stopped.add(share);
    return false;
  }

  /** Returns as many connections as there is room for again, in the order in which they stopped. */
  private synchronized List<Share> giveBack(long bytes) {
    waitingBytes -= bytes;
    List<Share> released = new ArrayList<>();
    var next = stopped.iterator();
    for (long room = MAX_WAITING_BYTES - waitingBytes;
        room >= BATCH_BYTES && next.hasNext();
        room -= BATCH_BYTES) {
      released.add(next.next());
      next.remove();
    }
    return released;
  }
}
