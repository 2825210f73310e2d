package io.tributary.common.runtime;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/** A pass over data that may take minutes, for whoever shows this process's progress. */
@NullMarked
public final class LongWork implements AutoCloseable {
  private static final List<LongWork> OPEN = new CopyOnWriteArrayList<>();

  private final String what;
  private final long totalBytes;
  private final AtomicLong doneBytes = new AtomicLong();

  private LongWork(String what, long totalBytes) {
    this.what = what;
    this.totalBytes = totalBytes;
  }

  /** The total is 0 if it is unknown. */
  public static LongWork begin(String what, long totalBytes) {
    LongWork work = new LongWork(what, totalBytes);
    OPEN.add(work);
    return work;
  }

  public void advance(long bytes) {
    doneBytes.addAndGet(bytes);
  }

  /** Describes the oldest pass that has done a megabyte. */
  public static Optional<String> current() {
    return OPEN.stream()
        .filter(work -> work.doneBytes.get() >= 1_000_000)
        .findFirst()
        .map(work ->
            work.what
                + ": "
                + work.doneBytes.get() / 1_000_000
                + (work.totalBytes > 0 ? " of " + work.totalBytes / 1_000_000 : "")
                + " MB");
  }

  @Override
  public void close() {
    OPEN.remove(this);
  }
}
