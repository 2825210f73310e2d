package io.tributary.training.engine;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.function.IntUnaryOperator;
import org.nd4j.linalg.factory.Nd4j;
import org.nd4j.nativeblas.NativeOps;
import org.nd4j.nativeblas.NativeOpsHolder;

/**
 * How many cores work that a thread starts may use. Another number gives other bits.
 *
 * <p>The launcher has waiting OpenMP threads spin only shortly ({@code GOMP_SPINCOUNT}). By default
 * they spin for milliseconds, and beside one busy process a step with two threads took five times
 * as long as with one.
 */
public final class ComputeThreads {
  /** Values below which another thread costs more than it saves. */
  private static final int WORTH_SPLITTING = 1 << 16;

  private static volatile int count = 1;

  /** Takes the place of the process's number, on the threads that have one. */
  private static final ThreadLocal<Integer> OWN_COUNT = new ThreadLocal<>();

  private static final ThreadLocal<IntSupplier> BORROWED = ThreadLocal.withInitial(() -> () -> 1);

  /** OpenMP keeps a number for each thread, and only ND4J could read it. */
  private static final ThreadLocal<Integer> OPEN_MP =
      ThreadLocal.withInitial(() -> {
        String stated = System.getenv().getOrDefault("OMP_NUM_THREADS", "");
        return stated.matches("[1-9]\\d{0,5}")
            ? Integer.parseInt(stated)
            : Runtime.getRuntime().availableProcessors();
      });

  /** Whether OpenBLAS may have more than one thread. That number holds for the whole process. */
  private static volatile boolean blasSplits = true;

  private ComputeThreads() {}

  /** A stretch of a loop. */
  @FunctionalInterface
  public interface Stretch {
    /** Takes the turns from {@code from} to before {@code to}. */
    void run(int from, int to);
  }

  /**
   * Sets the number for work started by the calling thread, which must be the one that owns the
   * engine. Loads ND4J.
   *
   * <p>Where oneDNN multiplies, OpenBLAS gets one thread: it is left with the small products of
   * attention, and its own pool would fight OpenMP's.
   *
   * @param threads at least 1
   */
  public static void use(int threads) {
    useInJava(threads);
    OPEN_MP.set(threads);
    Nd4j.getEnvironment().setMaxThreads(threads);
    Nd4j.getEnvironment().setMaxMasterThreads(threads);
    NativeOps natives = NativeOpsHolder.getInstance().getDeviceNativeOps();
    natives.setOmpNumThreads(threads);
    Nd4j.factory().blas().setMaxThreads(natives.buildInfo().contains("ONEDNN") ? 1 : threads);
    blasSplits = true;
  }

  /**
   * Gives OpenBLAS one thread until the next {@link #use}, for a caller that splits its matmuls
   * itself. Otherwise the two thread pools fight for the cores.
   */
  public static void useOneBlasThread() {
    if (blasSplits) {
      synchronized (ComputeThreads.class) {
        Nd4j.factory().blas().setMaxThreads(1);
        blasSplits = false;
      }
    }
  }

  /** Sets the number for the loops that are split here, without loading ND4J. */
  public static void useInJava(int threads) {
    if (threads < 1) {
      throw new IllegalArgumentException("threads is " + threads + ": it must be at least 1");
    }
    if (OWN_COUNT.get() == null) {
      count = threads;
    } else {
      OWN_COUNT.set(threads);
    }
  }

  /** Gives the calling thread its own number, so that a site in this process keeps its bits. */
  public static void useOnThisThread(int threads) {
    OWN_COUNT.set(threads);
  }

  /** Returns the number that OpenMP has for the calling thread. */
  public static int ofOpenMp() {
    return OPEN_MP.get();
  }

  /** The number in use. */
  public static int count() {
    Integer own = OWN_COUNT.get();
    return own == null ? count : own;
  }

  /** Lets the calling thread's loops use so many times its number, which changes no bit. */
  public static void borrowOnThisThread(IntSupplier factor) {
    BORROWED.set(factor);
  }

  /** The number with the idle cores of this moment. No result may depend on it. */
  public static int available() {
    return count() * BORROWED.get().getAsInt();
  }

  /** Splits a loop over single values, if they are many. */
  public static void splitValues(int from, int to, Stretch loop) {
    splitRows(to - from, 1, (a, b) -> loop.run(from + a, from + b));
  }

  /** Splits a loop over rows, if they hold many values. */
  public static void splitRows(int rows, int width, Stretch loop) {
    if (rows * width < WORTH_SPLITTING) {
      loop.run(0, rows);
    } else {
      split(0, rows, loop);
    }
  }

  /**
   * As {@link #split}, but a thread takes a smaller stretch whenever it has ended one, so that none
   * waits for a slower core.
   */
  public static void share(int turns, Stretch loop) {
    int threads = Math.min(available(), turns);
    IntUnaryOperator endOf =
        from ->
            threads == 1
                ? turns
                : Math.min(turns, from + Math.max(1, (turns - from) / (threads + 1)));
    AtomicInteger next = new AtomicInteger();
    split(
        0,
        threads,
        (_, _) -> {
          for (int from = next.getAndUpdate(endOf); from < turns; from = next.getAndUpdate(endOf)) {
            loop.run(from, endOf.applyAsInt(from));
          }
        });
  }

  /**
   * Runs a loop of Java, each thread a stretch of it: for turns that do not depend on each other,
   * so that the number of threads changes no bit.
   */
  public static void split(int from, int to, Stretch loop) {
    int parts = Math.min(available(), to - from);
    if (parts <= 1) {
      loop.run(from, to);
      return;
    }
    long turns = (long) to - from;
    SharedLoop.run(
        parts,
        part ->
            loop.run(
                from + (int) (turns * part / parts), from + (int) (turns * (part + 1) / parts)));
  }
}
