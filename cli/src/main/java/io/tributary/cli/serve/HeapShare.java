package io.tributary.cli.serve;

import java.io.IOException;
import java.util.concurrent.Semaphore;

/** An eighth of the heap, which large requests take turns to use. Small ones never wait for it. */
final class HeapShare {
  /** What a request does in its turn. */
  interface Turn {
    void run() throws IOException;
  }

  private final int kibibytes =
      Math.clamp((Runtime.getRuntime().maxMemory() / 8) >> 10, 1, Integer.MAX_VALUE);
  private final Semaphore free = new Semaphore(kibibytes, /* fair= */ true);

  /** Waits until so many bytes are free. Work that needs more than there is runs alone. */
  void use(long bytes, Turn work) throws IOException {
    int needed = Math.clamp(bytes >> 10, 0, kibibytes);
    if (needed <= kibibytes / ModelServer.MAX_REQUESTS) {
      work.run();
      return;
    }
    free.acquireUninterruptibly(needed);
    try {
      work.run();
    } finally {
      free.release(needed);
    }
  }
}
