package io.tributary.training.frozen;

import io.tributary.common.config.OneLine;
import io.tributary.common.head.HeadRecord;
import io.tributary.common.head.HeadShape;
import io.tributary.common.head.HeadSums;
import io.tributary.common.head.LastLayer;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.spill.BlockStore;
import io.tributary.common.store.FloatFile;
import io.tributary.common.store.Sha256;
import io.tributary.training.backend.cpu.HeadMatmuls;
import io.tributary.training.engine.BatchImage;
import io.tributary.training.engine.ClassWeights;
import io.tributary.training.engine.Document;
import io.tributary.training.engine.ForwardQueue;
import io.tributary.training.engine.HeadEncoder;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.Examples;
import java.nio.ByteBuffer;
import java.nio.FloatBuffer;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.slf4j.LoggerFactory;

/**
 * A model whose head is being solved. It encodes each batch once for all exchanges and evaluations,
 * and computes the last layer itself. A text's vector depends on its batch in the last bits, so the
 * whole batch is its key in the cache. Images are encoded one by one.
 */
public final class HeadVectors implements AutoCloseable {
  private static final int BATCH = 16;

  /** A tagger has a vector for each word. So many of BERT's take 750 MB. */
  private static final int MAX_WORDS = 250_000;

  private final TextModelConfig config;
  private final HeadEncoder encoder;
  private final float[] parameters;
  private final HeadShape shape;
  private final float[] head;
  private final VectorCache cache;
  private final boolean apart;
  private final Optional<HeadMatmuls> matmuls;
  private Supplier<List<TokenBatch>> upcoming = List::of;

  /** Serves one task. The engine stays open when this is closed. */
  public HeadVectors(TextModelConfig config, HeadEncoder encoder, float[] parameters) {
    this(config, encoder, parameters, false);
  }

  /**
   * With {@code apart} it takes batches of one, and no record's vector depends on another record.
   */
  public HeadVectors(
      TextModelConfig config, HeadEncoder encoder, float[] parameters, boolean apart) {
    this.apart = apart;
    LastLayer last = LastLayer.of(config).orElseThrow();
    this.config = config;
    this.encoder = encoder;
    this.parameters = parameters;
    this.shape = last.shape();
    this.head = last.read(parameters);
    this.matmuls =
        !apart && HeadMatmuls.serve(shape)
            ? Optional.of(new HeadMatmuls(shape, head))
            : Optional.empty();
    long below =
        FloatFile.checksum(0, parameters, 0, last.first())
            + FloatFile.checksum(
                last.end(), parameters, last.end(), parameters.length - last.end());
    this.cache = VectorCache.of(config, encoder.arithmetic(), below, apart);
  }

  /**
   * Returns a site's answer in an exchange.
   *
   * @param progress is told how many examples are done, and may leave by exception
   */
  public HeadSums sums(
      ExampleSource data, ClassWeights weights, boolean census, LongConsumer progress) {
    HeadSums sums = new HeadSums(shape, census);
    Examples all = data.training(0, 0);
    int stride = stride(config, data);
    add(
        summed(config, data),
        weights,
        (vector, targets, weight) ->
            matmuls
                .filter(any -> !census)
                .ifPresentOrElse(
                    fast -> fast.add(sums, true, vector, targets, stride * weight),
                    () -> sums.addTraining(head, vector, targets, stride * weight)),
        done -> progress.accept(Math.min(all.count(), done * stride)));
    matmuls.ifPresent(fast -> fast.finish(sums, true));
    add(
        data.heldOut(),
        weights,
        (vector, targets, weight) ->
            matmuls.ifPresentOrElse(
                fast -> fast.add(sums, false, vector, targets, weight),
                () -> sums.addValidation(head, vector, targets, weight)),
        done -> progress.accept(data.trainingCount() + done));
    matmuls.ifPresent(fast -> fast.finish(sums, false));
    return sums;
  }

  /** Returns a number that changes with any input or target that {@link #sums} reads. */
  public static long fingerprint(TextModelConfig config, ExampleSource data) {
    int values =
        config.head().realTargets() ? LastLayer.of(config).orElseThrow().shape().outputs() : 0;
    TokenBatch one = TokenBatch.of(config, 1);
    long all = data.trainingCount();
    for (Examples part : List.of(data.training(0, 0), data.heldOut())) {
      for (int i = 0; i < part.count(); i++) {
        one.clear();
        part.fill(i, one, 0);
        int[] targets =
            IntStream.concat(
                    IntStream.range(0, one.slots()).map(one::target),
                    IntStream.range(0, values).map(at -> Float.floatToIntBits(one.value(0, at))))
                .toArray();
        long image =
            VisionRules.of(config).isPresent()
                ? Objects.requireNonNull(original(one, 0).identity())
                : 0;
        all = CounterRandom.deriveSeed(all, image, digest(one, targets).getLong());
      }
    }
    return all;
  }

  private static BatchImage original(TokenBatch batch, int sequence) {
    return Objects.requireNonNullElse(batch.image(sequence).original(), batch.image(sequence));
  }

  /** Returns the training examples that enter the {@link #sums}. */
  public static Examples summed(TextModelConfig config, ExampleSource data) {
    Examples all = data.training(0, 0);
    int stride = stride(config, data);
    return Examples.of(
        (all.count() + stride - 1) / stride,
        index -> all.record(index * stride),
        (index, batch, sequence) -> all.fill(index * stride, batch, sequence));
  }

  /** Returns k: at a large site, a tagger encodes every k-th text and gives it weight k. */
  private static int stride(TextModelConfig config, ExampleSource data) {
    double words =
        (double) data.trainingCount() * data.heldOutTargets() / Math.max(1, data.heldOut().count());
    return config.head().perToken() ? 1 + (int) (words / MAX_WORDS) : 1;
  }

  private interface Adder {
    void add(float[] vector, float[] targets, double weight);
  }

  private void add(Examples examples, ClassWeights weights, Adder sums, LongConsumer progress) {
    try (ForwardQueue queue = encoder.forwardQueue()) {
      for (int first = 0; first < examples.count(); first += BATCH) {
        TokenBatch batch = TokenBatch.of(config, BATCH);
        int end = Math.min(examples.count(), first + BATCH);
        for (int i = first; i < end; i++) {
          examples.fill(i, batch, i - first);
        }
        vectors(
            queue,
            batch,
            (vector, slot) ->
                sums.add(vector, targets(batch, slot), weights.ofLoss(batch.target(slot))));
        queue.then(() -> progress.accept(end));
      }
      queue.finish();
    }
  }

  /** Returns what the head reads of a batch of one. */
  public HeadRecord inputs(TokenBatch one, double weight) {
    HeadRecord record = new HeadRecord(new ArrayList<>(), new ArrayList<>(), 1, weight);
    vectors(
        ForwardQueue.direct(encoder),
        one,
        (vector, slot) -> {
          record.vectors().add(vector);
          record.targets().add(targets(one, slot));
        });
    return record;
  }

  private float[] targets(TokenBatch batch, int slot) {
    float[] targets = new float[shape.outputs()];
    if (config.head().realTargets()) {
      for (int i = 0; i < targets.length; i++) {
        targets[i] = batch.value(slot, i);
      }
    } else {
      targets[batch.target(slot)] = 1;
    }
    return targets;
  }

  /** Gives the logits of each slot that has a target, with that slot. */
  public void logitsAtTargets(TokenBatch batch, ObjIntConsumer<float[]> each) {
    logitsAtTargets(ForwardQueue.direct(encoder), batch, logits -> logits.accept(each));
  }

  /** The same in the encoder's queue. The callback gets what gives the logits. */
  public void logitsAtTargets(
      ForwardQueue queue, TokenBatch batch, Consumer<Consumer<ObjIntConsumer<float[]>>> callback) {
    List<float[]> all = new ArrayList<>();
    vectors(queue, batch, (vector, slot) -> all.add(vector));
    queue.then(() -> {
      Iterator<float[]> logits =
          matmuls
              .map(fast -> fast.logits(all))
              .orElseGet(() -> all.stream().map(this::logits).toList())
              .iterator();
      callback.accept(
          each -> IntStream.of(slots(batch)).forEach(slot -> each.accept(logits.next(), slot)));
    });
  }

  private float[] logits(float[] vector) {
    double[] exact = shape.logits(head, vector);
    float[] logits = new float[exact.length];
    for (int i = 0; i < logits.length; i++) {
      logits[i] = (float) exact[i];
    }
    return logits;
  }

  /** Names the next texts, which are encoded together once one of them is not in the cache. */
  public void expect(Supplier<List<TokenBatch>> singles) {
    upcoming = singles;
  }

  private void encodeUpcoming() {
    Supplier<List<TokenBatch>> asked = upcoming;
    upcoming = List::of;
    try {
      List<TokenBatch> singles =
          asked.get().stream().filter(one -> cache.wants(key(one, slots(one)))).toList();
      Iterator<float[]> encoded =
          encoder.vectorsApart(parameters, singles, shape.width()).iterator();
      for (TokenBatch one : singles) {
        int[] slots = slots(one);
        float[] vectors = joined(encoded, slots.length);
        float[] unused = cache.get(key(one, slots), () -> vectors);
      }
    } catch (RuntimeException | OutOfMemoryError e) {
      // Each is then encoded alone, so that none is lost for another.
      LoggerFactory.getLogger(HeadVectors.class)
          .warn("several texts cannot be encoded at once: {}", OneLine.of(e));
    }
  }

  private static BlockStore.Key key(TokenBatch batch, int[] slots) {
    ByteBuffer digest = digest(batch, slots);
    return new BlockStore.Key(digest.getLong(), digest.getLong());
  }

  private float[] joined(Iterator<float[]> vectors, int count) {
    FloatBuffer all = FloatBuffer.allocate(count * shape.width());
    while (all.hasRemaining()) {
      all.put(vectors.next());
    }
    return all.array();
  }

  private static int[] slots(TokenBatch batch) {
    int rowsOfSlot = batch.rows() / batch.slots();
    return IntStream.range(0, batch.slots())
        .filter(
            slot -> batch.target(slot) != TokenBatch.NO_TARGET && batch.present(slot * rowsOfSlot))
        .toArray();
  }

  private void vectors(ForwardQueue queue, TokenBatch batch, ObjIntConsumer<float[]> each) {
    int[] slots = slots(batch);
    if (slots.length == 0 || VisionRules.of(config).isPresent()) {
      IntStream.of(slots)
          .forEach(
              slot -> ofImage(queue, original(batch, slot), vector -> each.accept(vector, slot)));
      return;
    }
    BlockStore.Key key = key(batch, slots);
    if (apart && cache.wants(key)) {
      encodeUpcoming();
    }
    int width = shape.width();
    findOrEncode(
        queue,
        key,
        engine ->
            joined(
                (apart
                        ? engine.vectorsApart(parameters, List.of(batch), width)
                        : engine.vectors(parameters, batch, width))
                    .iterator(),
                slots.length),
        all -> {
          for (int i = 0; i < slots.length; i++) {
            each.accept(Arrays.copyOfRange(all, i * width, (i + 1) * width), slots[i]);
          }
        });
  }

  private void ofImage(ForwardQueue queue, BatchImage image, Consumer<float[]> callback) {
    findOrEncode(
        queue,
        new BlockStore.Key(0, Objects.requireNonNull(image.identity())),
        engine -> {
          TokenBatch one = TokenBatch.of(config, 1);
          one.setImage(0, image);
          one.setLabel(0, 0);
          return engine.vectors(parameters, one, shape.width()).get(0);
        },
        callback);
  }

  private void findOrEncode(
      ForwardQueue queue,
      BlockStore.Key key,
      Function<HeadEncoder, float[]> encode,
      Consumer<float[]> callback) {
    Optional<float[]> known = cache.find(key);
    if (known.isPresent()) {
      queue.then(() -> callback.accept(known.get()));
    } else {
      queue.submit(
          engine -> encode.apply((HeadEncoder) engine),
          vectors -> callback.accept(cache.put(key, vectors)));
    }
  }

  private static ByteBuffer digest(TokenBatch batch, int[] more) {
    MessageDigest sha256 = Sha256.begin();
    ByteBuffer bytes = ByteBuffer.allocate(3 * Integer.BYTES);
    for (int row = 0; row < batch.rows(); row++) {
      if (batch.present(row)) {
        sha256.update(
            bytes.clear().putInt(row).putInt(batch.input(row)).putInt(batch.type(row)).flip());
      }
    }
    for (int sequence = 0; sequence < batch.sequences(); sequence++) {
      Document document = batch.document(sequence);
      for (int i = 0; document != null && i < document.count(); i++) {
        sha256.update(
            bytes
                .clear()
                .putInt(batch.rows() + sequence)
                .putInt(document.token().applyAsInt(i))
                .flip());
      }
    }
    for (int value : more) {
      sha256.update(bytes.clear().putInt(~value).flip());
    }
    return ByteBuffer.wrap(sha256.digest());
  }

  @Override
  public void close() {
    cache.close();
    matmuls.ifPresent(HeadMatmuls::close);
  }
}
