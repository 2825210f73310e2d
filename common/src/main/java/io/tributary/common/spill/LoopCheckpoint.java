package io.tributary.common.spill;

import io.tributary.common.program.SolverState;
import io.tributary.common.random.CounterRandom;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.FloatBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;

/** Saves the state of a task's long loop now and then, in the thread's {@link WorkScope}. */
public final class LoopCheckpoint {
  private static final String KIND = "loop-";

  // Within these bounds, saving takes a hundredth of the time.
  private static final long MIN_MILLIS = 30_000;
  private static final long MAX_MILLIS = 300_000;

  private static final int PIECE = 1 << 18;

  private final Optional<WorkScope> scope = WorkScope.saving();
  private final String ofTask = KIND + scope.map(own -> SavedWork.hash(own.task())).orElse("");
  private final String name;
  private final SolverState state;
  private long dueMillis;
  private int saved;

  /** The inputs tell apart the loops of one task. */
  public LoopCheckpoint(Supplier<List<Object>> inputs, SolverState state) {
    this.name = ofTask + scope.map(any -> SavedWork.hash(inputs.get().toString())).orElse("");
    this.state = state;
    this.dueMillis = scope.map(own -> own.millis().getAsLong() + MIN_MILLIS).orElse(0L);
  }

  /**
   * Takes up a whole checkpoint of this loop on this data, and returns how many turns it has done.
   */
  public int resume() {
    WorkScope own = scope.orElse(null);
    if (own == null) {
      return 0;
    }
    discard(own, file -> file.startsWith(KIND) && !file.startsWith(ofTask));
    if (own.work().has(name)) {
      own.work()
          .read(name, own.digest())
          .ifPresent(store -> {
            try (store) {
              load(own, store);
            }
          });
    }
    return saved;
  }

  private void load(WorkScope own, BlockStore store) {
    Optional<ByteBuffer> turns = store.get(key(own, 0));
    AtomicInteger missing = new AtomicInteger();
    inPieces(own, (key, piece) -> missing.addAndGet(store.get(key).isPresent() ? 0 : 1));
    if (turns.isPresent() && missing.get() == 0) {
      inPieces(own, (key, piece) -> piece.put(store.floats(key).orElseThrow()));
      saved = turns.get().getInt();
      LoggerFactory.getLogger(LoopCheckpoint.class)
          .info("the task goes on from its checkpoint at step {}", saved);
    }
  }

  /** Saves if that is due. A long loop saves its end too, since another may follow in its task. */
  public void reached(int turns, int total) {
    WorkScope own = scope.orElse(null);
    if (own == null || (own.millis().getAsLong() < dueMillis && (turns < total || saved == 0))) {
      return;
    }
    String digest = own.digest();
    long began = own.millis().getAsLong();
    own.work()
        .replace(
            name,
            digest,
            store -> {
              store.put(key(own, 0), ByteBuffer.allocate(Integer.BYTES).putInt(turns).array());
              inPieces(
                  own,
                  (key, piece) ->
                      store.put(
                          key, Arrays.copyOfRange(piece.array(), piece.position(), piece.limit())));
            });
    saved = turns;
    long now = own.millis().getAsLong();
    dueMillis = now + Math.max(MIN_MILLIS, Math.min(MAX_MILLIS, 100 * (now - began)));
  }

  /** Deletes the checkpoint, or throws. No later result can then share any noise with this one. */
  public void delete() {
    scope.ifPresent(own -> discard(own, name::equals));
  }

  private static void discard(WorkScope own, Predicate<String> names) {
    try {
      own.work().discard(names);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static BlockStore.Key key(WorkScope own, int piece) {
    return new BlockStore.Key(CounterRandom.streamOf(own.digest()), piece);
  }

  private void inPieces(WorkScope own, BiConsumer<BlockStore.Key, FloatBuffer> each) {
    AtomicInteger pieces = new AtomicInteger();
    try {
      state.store(values -> {
        for (int at = 0; at < values.length; at += PIECE) {
          each.accept(
              key(own, pieces.incrementAndGet()),
              FloatBuffer.wrap(values, at, Math.min(PIECE, values.length - at)));
        }
      });
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
