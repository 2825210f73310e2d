package io.tributary.training.frozen;

import io.tributary.common.model.TransformerConfig;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.spill.BlockStore;
import io.tributary.common.spill.WorkScope;
import io.tributary.common.store.Sha256;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.engine.VocabularyEnds;
import io.tributary.training.examples.Examples;
import io.tributary.training.samediff.SameDiffTextEncoder;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The vectors of texts, for a model whose frozen weights come with every task. Each task's weights
 * are compared, value by value, with those that made the vectors.
 */
final class TextFeatures implements FrozenFeatures {

  private final Layout layout;
  private final TransformerConfig config;
  private final SameDiffTextEncoder encoder;
  private final VocabularyEnds ends;
  private final Function<Object, VectorCache> caches;
  private float[] weights = {};
  private @Nullable VectorCache cache;

  /** The function opens the cache of an encoder. */
  TextFeatures(TransformerConfig config, Function<Object, VectorCache> caches) {
    this.config = config;
    this.layout = config.layout();
    this.encoder = new SameDiffTextEncoder(config);
    this.ends = new VocabularyEnds(config);
    this.caches = caches;
  }

  @Override
  public void use(float[] parameters) {
    if (cache == null || !sameFrozen(parameters)) {
      discardVectors();
      weights = layout.withTrainableValues(parameters, new float[layout.trainableCount()]);
      encoder.load(weights);
      BlockStore.Key digest = digest(weights.length, i -> Float.floatToRawIntBits(weights[i]));
      cache = caches.apply(List.of(digest, ComputeThreads.count()));
    }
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

  @Override
  public float[] of(TokenBatch batch, int sequence) {
    return cache().get(key(batch, sequence), () -> encoder.encode(batch, sequence));
  }

  private VectorCache cache() {
    return Objects.requireNonNull(cache, "no weights are in use");
  }

  /** Each thread has a copy of the encoder. */
  @Override
  public void prepare(Examples examples, int threads, Runnable checkNotCancelled) {
    int[] missing =
        IntStream.range(0, examples.count())
            .filter(i -> cache().wants(key(alone(examples, i), 0)))
            .toArray();
    if (missing.length < 2 * threads) {
      return; // not worth a thread
    }
    AtomicInteger next = new AtomicInteger();
    Runnable work =
        () -> {
          try (SameDiffTextEncoder own = new SameDiffTextEncoder(config)) {
            own.load(weights);
            for (int i = next.getAndIncrement(); i < missing.length; i = next.getAndIncrement()) {
              checkNotCancelled.run();
              TokenBatch one = alone(examples, missing[i]);
              if (cache().wants(key(one, 0))) {
                cache().get(key(one, 0), () -> own.encode(one, 0));
              }
            }
          }
        };
    Optional<WorkScope> scope = WorkScope.current();
    CompletableFuture<?>[] workers = new CompletableFuture<?>[threads];
    for (int i = 0; i < threads; i++) {
      workers[i] =
          CompletableFuture.runAsync(
              () ->
                  scope.ifPresentOrElse(
                      own ->
                          own.run(() -> {
                            work.run();
                            return own;
                          }),
                      work),
              each -> Daemons.start("text-encoder", each));
    }
    try {
      CompletableFuture.allOf(workers).join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof RuntimeException own) {
        throw own; // a cancellation among others
      }
      throw e;
    }
  }

  private TokenBatch alone(Examples examples, int index) {
    TokenBatch one = TokenBatch.of(config, 1);
    examples.fill(index, one, 0);
    return one;
  }

  private static BlockStore.Key key(TokenBatch batch, int sequence) {
    int first = sequence * batch.length();
    return digest(batch.length(), i -> batch.present(first + i) ? batch.input(first + i) : -1);
  }

  private static BlockStore.Key digest(int count, IntUnaryOperator value) {
    MessageDigest digest = Sha256.begin();
    ByteBuffer block = ByteBuffer.allocate(512);
    for (int i = 0; i < count; i++) {
      if (!block.putInt(value.applyAsInt(i)).hasRemaining() || i == count - 1) {
        digest.update(block.flip());
        block.clear();
      }
    }
    ByteBuffer bytes = ByteBuffer.wrap(digest.digest());
    return new BlockStore.Key(bytes.getLong(), bytes.getLong());
  }

  @Override
  public double loss(float[] logits, TokenBatch batch, float[] gradLogits) {
    return ends.crossEntropy(logits, batch, gradLogits);
  }

  private void discardVectors() {
    if (cache != null) {
      cache.close();
      cache = null;
      VectorCache.discardUnused(0);
    }
  }

  @Override
  public void close() {
    encoder.close();
    discardVectors();
  }
}
