package io.tributary.training;

import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.Examples;
import io.tributary.training.samediff.SameDiffTextEncoder;
import java.nio.IntBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * What a frozen encoder makes of texts, computed once a text and kept for as long as the encoder
 * stays the same.
 *
 * <pre>
 *   weights ──(frozen part equal to the one before, value by value?)──► else forget everything
 *   tokens ──(kept?)──► vector            else encode, keep, forget those used longest ago
 * </pre>
 *
 * <p>Nothing is assumed: the frozen weights of every task are compared with those that the vectors
 * were made by, and the key of a vector is all of its text's tokens. As a vector depends on these
 * two alone, results are the same to the last bit whether it was kept or not.
 *
 * <p>Belongs to one thread; {@link #prepare} has others of its own.
 */
final class FrozenFeatures implements AutoCloseable {
  /** Most bytes of vectors and their keys: about 80,000 texts of 128 tokens at a width of 384. */
  static final long MAX_BYTES = 192L << 20;

  /** What an entry of the map costs beside its arrays. */
  private static final int ENTRY_BYTES = 144;

  private static final Set<String> HEAD =
      Set.of(
          ModelTensors.weight(ModelTensors.CLASSIFIER), ModelTensors.bias(ModelTensors.CLASSIFIER));

  private final Layout layout;
  private final TransformerConfig config;
  private final SameDiffTextEncoder encoder;
  private final long maxBytes;
  private final Map<IntBuffer, float[]> kept = new LinkedHashMap<>(16, 0.75f, true);
  private float[] weights;
  private long bytes;
  private long encoded;

  /**
   * None yet.
   *
   * @param config of a transformer with a classifier, as {@link #serve} says
   * @param maxBytes of vectors and keys together; 0 keeps nothing
   */
  FrozenFeatures(TextModelConfig config, long maxBytes) {
    this.config = (TransformerConfig) config;
    this.layout = config.layout();
    this.encoder = new SameDiffTextEncoder(this.config);
    this.maxBytes = maxBytes;
  }

  /**
   * Whether a model's training leaves all but a classifier's last layer as it is. Not with experts:
   * they add a term to the loss that no text's vector shows.
   */
  static boolean serve(TextModelConfig config) {
    return config instanceof TransformerConfig transformer
        && config.base() == null
        && config.head().kind() == HeadRules.Kind.CLASSIFICATION
        && transformer.feedForward().kind() != FeedForwardRules.Kind.EXPERTS
        && config.layout().trainableTensors().stream()
            .allMatch(tensor -> HEAD.contains(tensor.name()));
  }

  /**
   * Says which weights the texts to come are encoded by.
   *
   * @param parameters flat vector; may change afterwards
   */
  void use(float[] parameters) {
    if (weights != null && sameFrozen(parameters)) {
      return;
    }
    kept.clear();
    bytes = 0;
    weights = parameters.clone(); // the caller's may change
    encoder.load(weights);
  }

  private boolean sameFrozen(float[] parameters) {
    for (TensorSpec tensor : layout.tensors()) {
      int from = (int) tensor.offset();
      int to = (int) tensor.end();
      if (!tensor.trainable() && !Arrays.equals(weights, from, to, parameters, from, to)) {
        return false;
      }
    }
    return true;
  }

  /** A text's vector: d values, never to be changed. */
  float[] of(TokenBatch batch, int sequence) {
    IntBuffer tokens = tokens(batch, sequence);
    float[] vector = kept.get(tokens);
    if (vector == null) {
      vector = encoder.encode(batch, sequence);
      encoded++;
      keep(tokens, vector);
    }
    return vector;
  }

  /**
   * Encodes texts ahead, on several threads with an encoder each, as far as they fit; the vectors
   * are the same as if each was encoded when it is needed.
   *
   * @param checkNotCancelled called before each text; leaves by exception
   */
  void prepare(Examples examples, int threads, Runnable checkNotCancelled) {
    Map<IntBuffer, Integer> missing = new LinkedHashMap<>();
    TokenBatch one = TokenBatch.of(config, 1);
    long room = maxBytes;
    for (int i = 0; i < examples.count() && room > 0; i++) {
      one.clear();
      examples.fill(i, one, 0);
      IntBuffer tokens = tokens(one, 0);
      if (!kept.containsKey(tokens) && missing.putIfAbsent(tokens, i) == null) {
        room -= bytes(tokens, width());
      }
    }
    if (missing.size() < 2 * threads) {
      return; // not worth a thread
    }
    List<IntBuffer> texts = List.copyOf(missing.keySet());
    float[][] vectors = new float[texts.size()][];
    AtomicInteger next = new AtomicInteger();
    Runnable work =
        () -> {
          TokenBatch mine = TokenBatch.of(config, 1);
          try (SameDiffTextEncoder own = new SameDiffTextEncoder(config)) {
            own.load(weights);
            int i = next.getAndIncrement();
            while (i < vectors.length) {
              checkNotCancelled.run();
              mine.clear();
              examples.fill(missing.get(texts.get(i)), mine, 0);
              vectors[i] = own.encode(mine, 0);
              i = next.getAndIncrement();
            }
          }
        };
    CompletableFuture<?>[] workers = new CompletableFuture<?>[threads];
    for (int i = 0; i < threads; i++) {
      workers[i] = CompletableFuture.runAsync(work, each -> Daemons.start("text-encoder", each));
    }
    try {
      CompletableFuture.allOf(workers).join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof RuntimeException own) {
        throw own; // a cancellation among others
      }
      throw e;
    }
    for (int i = 0; i < vectors.length; i++) {
      encoded++;
      keep(texts.get(i), vectors[i]);
    }
  }

  private int width() {
    return layout.tensor(ModelTensors.weight(ModelTensors.CLASSIFIER)).shape().get(0);
  }

  private void keep(IntBuffer tokens, float[] vector) {
    kept.put(tokens, vector);
    bytes += bytes(tokens, vector.length);
    var eldest = kept.entrySet().iterator();
    while (bytes > maxBytes) {
      Map.Entry<IntBuffer, float[]> oldest = eldest.next();
      bytes -= bytes(oldest.getKey(), oldest.getValue().length);
      eldest.remove();
    }
  }

  private static long bytes(IntBuffer tokens, int width) {
    return ENTRY_BYTES + (long) Integer.BYTES * (tokens.capacity() + width);
  }

  /** Texts that were encoded so far. */
  long encoded() {
    return encoded;
  }

  /** Bytes that are kept. */
  long bytes() {
    return bytes;
  }

  @Override
  public void close() {
    encoder.close();
  }

  /**
   * All that a text's vector depends on beside the weights: its ids up to the last, −1 for none. A
   * buffer, because those are equal by content.
   */
  private static IntBuffer tokens(TokenBatch batch, int sequence) {
    int first = sequence * batch.length();
    int count = batch.length();
    while (count > 0 && !batch.present(first + count - 1)) {
      count--;
    }
    int[] ids = new int[count];
    for (int i = 0; i < count; i++) {
      ids[i] = batch.present(first + i) ? batch.input(first + i) : -1;
    }
    return IntBuffer.wrap(ids);
  }
}
