package io.tributary.training.finetune;

import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.backend.Backend;
import io.tributary.training.backend.Weight;
import io.tributary.training.pretrained.checkpoint.Checkpoint;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * A base model's tensors, once on a device however many engines use them. The last one to close
 * frees them.
 */
final class FrozenWeights implements AutoCloseable {
  private static final Map<Place, FrozenWeights> LOADED =
      new HashMap<>(); // guarded by itself, as users is

  private final Place place;
  private final Map<Key, Weight> tensors = new ConcurrentHashMap<>();
  private int users;

  /**
   * A tensor is kept in the form that its user needs.
   *
   * @param trained whether a change is added to it, so that it must lie as in our layout
   */
  private record Key(String name, boolean trained) {}

  private record Place(String digest, String device) {}

  private FrozenWeights(Place place) {
    this.place = place;
  }

  /** Those that a model needs; what another engine has loaded is not read again. */
  static FrozenWeights of(TransformerConfig model, Backend backend) {
    synchronized (LOADED) {
      FrozenWeights weights =
          LOADED.computeIfAbsent(
              new Place(model.base().digest(), backend.device()), FrozenWeights::new);
      weights.users++;
      try (Checkpoint checkpoint = Checkpoint.of(model.base())) {
        weights.load(
            new TensorReader(checkpoint, backend),
            checkpoint,
            checkpoint.whole(model),
            model.layout());
        return weights;
      } catch (RuntimeException | Error e) {
        weights.close();
        throw e;
      }
    }
  }

  private void load(
      TensorReader reader, Checkpoint checkpoint, TransformerConfig whole, Layout trained) {
    Map<String, List<Checkpoint.Part>> parts =
        checkpoint.parts(whole).stream().collect(Collectors.groupingBy(Checkpoint.Part::ours));
    for (TensorSpec tensor : whole.wholeLayout().tensors()) {
      Key key = new Key(tensor.name(), trained.find(tensor.name()).isPresent());
      if (whole.isInBase(tensor.name()) && !tensors.containsKey(key)) {
        List<Checkpoint.Part> own = parts.get(tensor.name());
        boolean lacksOne =
            whole.variant().hasGemmaBlocks() && tensor.name().endsWith(ModelTensors.gain(""));
        tensors.put(
            key,
            lacksOne ? reader.readPlusOne(own.get(0)) : reader.read(tensor, own, key.trained()));
      }
    }
  }

  /** Never to be changed. */
  Weight get(TensorSpec tensor) {
    return tensors.get(new Key(tensor.name(), tensor.trainable()));
  }

  @Override
  public void close() {
    synchronized (LOADED) {
      if (--users == 0) {
        LOADED.remove(place);
        tensors.values().forEach(weight -> weight.value().free());
        tensors.clear();
      }
    }
  }
}
