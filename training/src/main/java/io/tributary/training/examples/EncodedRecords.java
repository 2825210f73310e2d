package io.tributary.training.examples;

import io.tributary.common.config.ThreadsVariable;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.runtime.LongWork;
import io.tributary.common.spill.BlockStore;
import io.tributary.common.spill.SpilledBytes;
import io.tributary.common.spill.WorkScope;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * A few integers for each record of a site, such as its tokens, in one row that lies on disk. They
 * are computed on all cores, and saved with the site's run as they come.
 */
@NullMarked
public final class EncodedRecords implements TextTokens {
  /** One thread encodes so many characters at a time. */
  public static final int BLOCK_CHARS = 1 << 18;

  /** The tokenizer's library takes about 100 bytes for each character that it works on. */
  private static final int MAX_CHARS_AT_ONCE = 8 << 20;

  /** The work for one record, which any thread may do. */
  public record Input(int chars, Supplier<int[]> encode) {}

  private record Block(int chars, CompletableFuture<ByteBuffer> encoded) {}

  private final String identity;
  private final SpilledBytes values = new SpilledBytes();
  private final List<Integer> blockStarts = new ArrayList<>(List.of(0));
  private long[] starts = new long[16];
  private int count;

  /**
   * Encodes all inputs.
   *
   * @param identity names the encoding, in words that a restart does not change
   */
  public EncodedRecords(String identity, Iterator<Input> inputs, long totalBytes) {
    this.identity = identity;
    int threads = ThreadsVariable.orAllCores();
    ExecutorService pool = Executors.newFixedThreadPool(threads, Daemons.named("tokenizer"));
    Deque<Block> open = new ArrayDeque<>();
    try (LongWork progress = LongWork.begin("tokenizing", totalBytes)) {
      for (int block = 0; inputs.hasNext() || !open.isEmpty(); ) {
        if (inputs.hasNext()
            && open.size() <= threads
            && open.stream().mapToLong(Block::chars).sum() < MAX_CHARS_AT_ONCE) {
          open.add(begin(block++, inputs, pool));
        } else {
          append(Daemons.resultOf(open.getFirst().encoded()));
          progress.advance(open.removeFirst().chars());
          save();
        }
      }
    } finally {
      pool.shutdown();
      // The caller may close the tokenizer next.
      open.forEach(block -> block.encoded().handle((done, failure) -> block).join());
    }
  }

  private Block begin(int index, Iterator<Input> inputs, ExecutorService pool) {
    List<Input> own = new ArrayList<>();
    int chars = 0;
    while (inputs.hasNext() && chars < BLOCK_CHARS) {
      own.add(inputs.next());
      chars += own.get(own.size() - 1).chars() + 1;
    }
    if (index == 0 && !inputs.hasNext()) {
      return new Block(chars, CompletableFuture.completedFuture(encode(own)));
    }
    return new Block(
        chars,
        store()
            .flatMap(saved -> saved.get(key(index)))
            .map(CompletableFuture::completedFuture)
            .orElseGet(() -> CompletableFuture.supplyAsync(() -> encode(own), pool)));
  }

  private static ByteBuffer encode(List<Input> inputs) {
    return bytes(inputs.stream().map(input -> input.encode().get()));
  }

  private static ByteBuffer bytes(Stream<int[]> records) {
    int[] all = PackedInts.join(records.toArray(int[][]::new));
    ByteBuffer bytes = ByteBuffer.allocate(all.length * Integer.BYTES);
    bytes.asIntBuffer().put(all);
    return bytes;
  }

  private void append(ByteBuffer block) {
    while (block.hasRemaining()) {
      int bytes = block.getInt() * Integer.BYTES;
      values.append(block.slice(block.position(), bytes));
      block.position(block.position() + bytes);
      if (++count == starts.length) {
        starts = Arrays.copyOf(starts, count + count / 2);
      }
      starts[count] = size();
    }
    blockStarts.add(count);
  }

  /** Saves the blocks that the thread's run lacks. A single block is not worth that. */
  public void save() {
    int blocks = blockStarts.size() - 1;
    BlockStore store = blocks < 2 ? null : store().orElse(null);
    if (store == null) {
      return;
    }
    int first = blocks;
    while (first > 0 && store.wants(key(first - 1))) {
      first--;
    }
    for (int block = first; block < blocks; block++) {
      store.put(
          key(block),
          bytes(
                  IntStream.range(blockStarts.get(block), blockStarts.get(block + 1))
                      .mapToObj(this::get))
              .array());
    }
  }

  private Optional<BlockStore> store() {
    return WorkScope.storeOfData("tokens", identity);
  }

  private static BlockStore.Key key(int block) {
    return new BlockStore.Key(0, block);
  }

  public int count() {
    return count;
  }

  /** Returns where a record begins in the row, or after the last one its end. */
  public long start(int record) {
    return starts[record];
  }

  public int[] get(int record) {
    return window(starts[record], starts[record + 1]);
  }

  @Override
  public int[] window(long start, long end) {
    int[] ints = new int[(int) (end - start)];
    ByteBuffer.wrap(values.read(start * Integer.BYTES, end * Integer.BYTES))
        .asIntBuffer()
        .get(ints);
    return ints;
  }

  @Override
  public long size() {
    return values.size() / Integer.BYTES;
  }

  @Override
  public int token(long index) {
    return values.getInt(index * Integer.BYTES);
  }
}
