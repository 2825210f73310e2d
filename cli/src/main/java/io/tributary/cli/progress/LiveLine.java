package io.tributary.cli.progress;

import io.tributary.common.config.OneLine;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.runtime.LongWork;
import java.io.PrintStream;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;

/**
 * Says what this process does: on a terminal in one line that is drawn again in its place, in a log
 * by a whole line when there is news. The longer a command runs, the rarer those lines are.
 *
 * <pre>
 *   System.out ─┐
 *   System.err ─┴─► line is wiped ─► text ─► line is drawn again
 * </pre>
 *
 * <p>Whatever is printed or logged goes through here once the process has {@link #begin begun}, so
 * that nothing lands in the middle of the line.
 */
public final class LiveLine {
  private static final long DRAW_MILLIS = 250;

  /** A command that is over before that needs no line. */
  private static final long FIRST_MILLIS = 500;

  private static final long STILL_MILLIS = 1_000;
  private static final long PLAIN_MILLIS = 10_000;
  private static final long RAREST_PLAIN_MILLIS = 300_000;
  private static final int MAX_WIDTH = 79;

  /** From the left edge, and cut off at the right one, however narrow the window is. */
  private static final String START = "\r\u001b[?7l";

  private static final String END = "\u001b[K\u001b[?7h";
  private static final String WIPE = "\r\u001b[K";

  private static final LiveLine PROCESS =
      new LiveLine(
          System.out, System.err, Boolean.getBoolean("tributary.terminal"), System::nanoTime);

  private final PrintStream out;
  private final PrintStream err;
  private final boolean terminal;
  private final LongSupplier nanoTime;

  // Guarded by this.
  private Supplier<Activity> activity; // null: there is nothing to say
  private boolean over;
  private String drawn = "";
  private boolean withinLine; // what was printed last had no end of line

  // The drawing thread only.
  private String text = "";
  private long changedNanos;
  private long plainNanos;
  private final long begunNanos;
  private String news = "";

  LiveLine(PrintStream out, PrintStream err, boolean terminal, LongSupplier nanoTime) {
    this.out = out;
    this.err = err;
    this.terminal = terminal;
    this.nanoTime = nanoTime;
    this.changedNanos = nanoTime.getAsLong();
    this.plainNanos = changedNanos;
    this.begunNanos = changedNanos;
  }

  /**
   * Has this process say what it does, from now on until it ends.
   *
   * @param arguments of the command, whose name is said if it takes long and does not {@link #show}
   *     anything better
   */
  public static void begin(String[] arguments) {
    if (PROCESS.terminal) {
      System.setOut(PROCESS.beside(PROCESS.out));
      System.setErr(PROCESS.beside(PROCESS.err));
      Runtime.getRuntime().addShutdownHook(new Thread(LiveLine::finish, "live-line-end"));
    }
    Daemons.start("live-line", () -> PROCESS.run(arguments));
  }

  /**
   * Says this from now on.
   *
   * @param activity asked several times a second, on one thread
   */
  public static void show(Supplier<Activity> activity) {
    PROCESS.say(activity);
  }

  /** Says that this process works at something of which nothing is counted. */
  public static void show(String work) {
    show(() -> Activity.working(work));
  }

  /** Says nothing any more: results come now, or the process ends. */
  public static void finish() {
    PROCESS.end();
  }

  private void run(String[] arguments) {
    try {
      TimeUnit.MILLISECONDS.sleep(FIRST_MILLIS);
      String verb = arguments.length > 1 && !arguments[1].startsWith("-") ? " " + arguments[1] : "";
      if (arguments.length > 0) {
        sayIfSilent(() -> Activity.working("running " + arguments[0] + verb));
      }
      while (true) {
        tickQuietly();
        TimeUnit.MILLISECONDS.sleep(terminal ? DRAW_MILLIS : STILL_MILLIS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** What cannot be shown now must not keep the rest from being shown. */
  private void tickQuietly() {
    try {
      tick();
    } catch (RuntimeException e) {
      // Asked for here: most commands never need the log, which costs them a tenth of a second.
      LoggerFactory.getLogger(LiveLine.class).debug("nothing to show", e);
    }
  }

  private synchronized void sayIfSilent(Supplier<Activity> first) {
    if (activity == null) {
      say(first);
    }
  }

  synchronized void say(Supplier<Activity> next) {
    if (!over) {
      activity = next;
    }
  }

  synchronized void end() {
    over = true;
    activity = null;
    wipe();
    drawn = "";
  }

  /** Says what is to be said now. */
  void tick() {
    Supplier<Activity> current;
    synchronized (this) {
      current = activity;
    }
    if (current == null) {
      return;
    }
    Activity now = LongWork.current().map(Activity::working).orElseGet(current);
    long nanos = nanoTime.getAsLong();
    if (!now.text().equals(text)) {
      text = now.text();
      changedNanos = nanos;
    }
    if (terminal) {
      long still = TimeUnit.NANOSECONDS.toMillis(nanos - changedNanos) / STILL_MILLIS;
      String more = still == 0 ? "" : now.still().apply(still);
      draw(current, OneLine.of(text, MAX_WIDTH - more.length()) + more);
    } else if (!now.working()) {
      plainNanos = nanos;
    } else if (isTimeToLog(nanos) && !TimeLeft.without(text).equals(news)) {
      plainNanos = nanos;
      news = TimeLeft.without(text);
      log(current, OneLine.of(text, Integer.MAX_VALUE));
    }
  }

  private boolean isTimeToLog(long nanos) {
    long quarter = TimeUnit.NANOSECONDS.toMillis(nanos - begunNanos) / 4;
    return TimeUnit.NANOSECONDS.toMillis(nanos - plainNanos)
        >= Math.min(RAREST_PLAIN_MILLIS, Math.max(PLAIN_MILLIS, quarter));
  }

  @SuppressWarnings("ReferenceEquality")
  private synchronized void log(Supplier<Activity> said, String line) {
    if (activity == said) { // or it would land in a result that has begun meanwhile
      err.println(line);
    }
  }

  @SuppressWarnings("ReferenceEquality")
  private synchronized void draw(Supplier<Activity> said, String line) {
    if (activity == said) { // not over meanwhile
      drawn = line;
      redraw();
    }
  }

  private void redraw() {
    if (!withinLine && !drawn.isEmpty()) {
      out.print(START + drawn + END);
      out.flush();
    }
  }

  private void wipe() {
    if (!withinLine && !drawn.isEmpty()) {
      out.print(WIPE);
      out.flush();
    }
  }

  /** A stream whose text is printed in the place of the line, which moves below it. */
  PrintStream beside(PrintStream stream) {
    return new PrintStream(stream, true) {
      @Override
      public void write(byte[] bytes, int offset, int length) {
        if (length == 0) {
          return;
        }
        synchronized (LiveLine.this) {
          wipe();
          stream.write(bytes, offset, length);
          stream.flush();
          withinLine = bytes[offset + length - 1] != '\n';
          redraw();
        }
      }

      @Override
      public void write(int oneByte) {
        write(new byte[] {(byte) oneByte}, 0, 1);
      }
    };
  }
}
