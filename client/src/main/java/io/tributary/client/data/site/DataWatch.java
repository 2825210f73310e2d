package io.tributary.client.data.site;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.files.DamagedRecords;
import io.tributary.client.data.files.FileChanges;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.runtime.Daemons;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that a site's files have changed and reads them anew, on a thread of its own that lives
 * only while it does; what the site holds stays as it is until a task takes the new data.
 *
 * <p>A look compares fingerprints and, if they differ, reads everything, tokens included. Data that
 * changed again while it was read is looked at again the next time; data that cannot be used is
 * warned of once. While new data is read the old is held, so new files may have half of the room. A
 * database keeps the limits of the start.
 */
public final class DataWatch implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DataWatch.class);
  private static final long THREAD_IDLE_SECONDS = 1;
  private static final long SLOW_LOOK_NANOS = 2_000_000_000;

  private final DataSource source;
  private final Path tokenizer;
  private final DataLimits limits;
  private final ThreadPoolExecutor thread;
  private final SiteData first;
  private final Reading reading;

  // Guarded by this.
  private Future<?> looking;
  private SiteData fresh;
  private SiteData latest;
  private Version seen; // of the last reading, whether or not that could be used
  private String fault; // why it could not; else null
  private long expiries;
  private long nextLookNanos = System.nanoTime();

  /** The fingerprint is empty if nothing is there. */
  private record Version(String fingerprint, long expiries) {}

  private interface Reading {
    SiteData of(DataLimits limits, SiteData earlierOrNull);
  }

  private DataWatch(DataSource source, Path tokenizer, DataLimits limits, Reading reading) {
    this.source = source;
    this.tokenizer = tokenizer;
    this.limits = limits;
    this.reading = reading;
    // Before the reading, so that what changes meanwhile is seen as a change.
    this.seen = new Version(FileChanges.look(source, limits), 0);
    this.first = UnstatedPersons.requireNone(source, reading.of(limits, null));
    this.latest = first;
    this.thread =
        new ThreadPoolExecutor(
            1,
            1,
            THREAD_IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Daemons.named("site-data"));
    thread.allowCoreThreadTimeOut(true);
  }

  /**
   * Reads a site's data for the first time.
   *
   * @param tokenizer a {@code tokenizer.json}, or null for bytes alone
   * @throws UserErrorException if either cannot be used
   */
  public static DataWatch open(DataSource source, Path tokenizer) {
    return open(source, tokenizer, DataLimits.standard());
  }

  static DataWatch open(DataSource source, Path tokenizer, DataLimits limits) {
    return new DataWatch(
        source,
        tokenizer,
        limits,
        (room, earlier) -> SiteData.read(source, tokenizer, room, earlier, DamagedRecords.REFUSED));
  }

  /**
   * Like {@link #open}, but it also gives data with {@linkplain SiteData#damage damaged records}.
   */
  public static DataWatch openWithBlanks(DataSource source, Path tokenizer) {
    return new DataWatch(
        source,
        tokenizer,
        DataLimits.standard(),
        (room, earlier) -> SiteData.readWithBlanks(source, tokenizer, room, earlier));
  }

  private Version version() {
    long began = System.nanoTime();
    String fingerprint = FileChanges.look(source, limits);
    long took = System.nanoTime() - began;
    synchronized (this) {
      // Listing a million files before each task would keep a core busy.
      nextLookNanos = began + (took > SLOW_LOOK_NANOS ? 20 * took : 0);
      return new Version(fingerprint, expiries);
    }
  }

  /**
   * Has the data read again if it was unusable, or if its files would not show a change, as with a
   * database.
   */
  public synchronized void expire() {
    if (fault != null || !FileChanges.showsAllChanges(source)) {
      expiries++;
    }
  }

  /**
   * The data as it is now, and never an older one.
   *
   * @param waitMillis how long to wait for a reading that this call begins
   * @return empty while it is being read
   * @throws UserErrorException if what is there now cannot be used
   */
  public Optional<SiteData> current(long waitMillis) {
    Version now = version();
    Future<?> begun = null;
    synchronized (this) {
      if (!now.equals(seen) && (looking == null || looking.isDone())) {
        looking = thread.submit(this::lookAndRead);
        begun = looking;
      }
    }
    if (begun != null) {
      await(begun, waitMillis);
    }
    synchronized (this) {
      if (!now.equals(seen)) {
        return Optional.empty();
      }
      if (fault != null) {
        throw UserErrorException.failed(fault);
      }
      fresh = null;
      return Optional.of(latest);
    }
  }

  /** The site's {@code tokenizer.json}, or null. */
  public Path tokenizer() {
    return tokenizer;
  }

  /** The data as it was when this was opened. */
  public SiteData first() {
    return first;
  }

  /**
   * The data that is new since this was asked last, if it has changed.
   *
   * @param waitMillis how long to wait for it; what is read later is there the next time
   */
  public Optional<SiteData> changed(long waitMillis) {
    Future<?> look;
    synchronized (this) {
      if (fresh == null
          && System.nanoTime() - nextLookNanos >= 0
          && (looking == null || looking.isDone())) {
        looking = thread.submit(this::lookAndRead);
      }
      look = looking;
    }
    if (look != null) {
      await(look, waitMillis);
    }
    synchronized (this) {
      SiteData taken = fresh;
      fresh = null;
      return Optional.ofNullable(taken);
    }
  }

  private void await(Future<?> look, long waitMillis) {
    try {
      look.get(waitMillis, TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      LOG.debug("the data in {} is still being read", source.path());
    } catch (ExecutionException e) {
      LOG.error("looking at the data in {} failed: the old stays in use", source.path(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void lookAndRead() {
    Version before = version();
    synchronized (this) {
      if (before.equals(seen)) {
        return;
      }
    }
    SiteData read = null;
    String why = null;
    try {
      // Every new job reads a database again, so whatever fitted at the start must fit now.
      read =
          reading.of(
              FileChanges.showsAllChanges(source) ? limits.besideOthers() : limits, newest());
      UnstatedPersons.requireNone(source, read);
      if (!read.tokenizer().equals(first.tokenizer())) {
        why = "the tokenizer has changed, not only the data: start the site again to use them";
      }
    } catch (UserErrorException e) {
      why = e.getMessage();
    } catch (RuntimeException e) {
      why = OneLine.of(e);
    } catch (OutOfMemoryError e) {
      why = "no memory is left to read it beside the old: raise -Xmx, or start again";
    }
    if (before.equals(version())) {
      settle(before, read, why);
    } else {
      LOG.info("the data in {} is still changing: looking again later", source.path());
    }
  }

  private synchronized SiteData newest() {
    return latest;
  }

  private synchronized void settle(Version version, SiteData read, String why) {
    if (why == null) {
      latest = read;
      fresh = read;
    } else if (!why.equals(fault)) {
      LOG.warn(
          "the data has changed but cannot be used, so new jobs are declined, and the old stays in use for running ones: {}",
          why);
    }
    seen = version;
    fault = why;
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
