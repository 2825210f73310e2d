package io.tributary.common.spill;

import java.util.Objects;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells the code on this thread where to save its work. It goes with the thread, because a user's
 * own trainer may stand between a site and an engine. A simulation has none, and saves nothing.
 *
 * @param task equal for all attempts at one task
 * @param data gives a digest of the site's data; null until a trainer names it
 */
public record WorkScope(
    SavedWork work, String task, LongSupplier millis, @Nullable Supplier<String> data) {
  private static final ThreadLocal<WorkScope> CURRENT = new ThreadLocal<>();

  /** Work that may throw. */
  public interface Body<T, E extends Exception> {
    T run() throws E;
  }

  public <T, E extends Exception> T run(Body<T, E> body) throws E {
    WorkScope outer = CURRENT.get();
    CURRENT.set(this);
    try {
      return body.run();
    } finally {
      CURRENT.set(outer);
    }
  }

  public static Optional<WorkScope> current() {
    return Optional.ofNullable(CURRENT.get());
  }

  /**
   * Names the data that the rest of the scope works on. The digest is asked for only when it is
   * needed.
   */
  public static void worksOn(Supplier<String> digest) {
    current()
        .ifPresent(
            scope -> CURRENT.set(new WorkScope(scope.work, scope.task, scope.millis, digest)));
  }

  static Optional<WorkScope> saving() {
    return current().filter(scope -> scope.data != null && scope.work.isKept());
  }

  String digest() {
    return Objects.requireNonNull(data).get();
  }

  /** Returns the run's one store of a kind. Its keys must cover the records that a block is of. */
  public static Optional<BlockStore> store(String kind, String identity) {
    return saving().flatMap(scope -> scope.work.store(kind, identity, scope.digest()));
  }

  /** The same for blocks that hold only for this very data. */
  public static Optional<BlockStore> storeOfData(String kind, String identity) {
    return saving().flatMap(scope -> store(kind, identity + scope.digest()));
  }
}
