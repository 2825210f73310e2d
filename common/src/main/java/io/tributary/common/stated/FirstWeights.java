package io.tributary.common.stated;

import io.tributary.common.head.MatchedHead;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.StartingWeights;
import io.tributary.common.program.Trait;
import io.tributary.common.store.FloatFile;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The weights of round 0 for a job that starts from another model. */
@NullMarked
public final class FirstWeights {
  private final ModelConfig model;
  private final long seed;
  private final ModelDirectory directory;
  private final ModelDescription source;
  private final Optional<MatchedHead> head;

  public FirstWeights(JobSpec job, ModelDirectory start) {
    this(
        job.modelConfig(),
        job.seed(),
        job.data().classes(),
        Trait.KEEPS_CLASSES.holdsFor(job),
        start);
  }

  /** For a model whose job is not known. */
  public FirstWeights(
      ModelConfig model,
      long seed,
      @Nullable List<String> classes,
      boolean onlyByName,
      ModelDirectory start) {
    this.model = model;
    this.seed = seed;
    this.directory = start;
    this.source = start.description();
    this.head = MatchedHead.of(model, classes, onlyByName, source);
  }

  /**
   * Checks that the models fit, and the order of any classes that are not matched by name.
   *
   * @throws IllegalArgumentException naming what does not fit
   */
  public void requireFit(@Nullable List<String> classes) {
    if (model.base() != null) { // a key to state helps more than a missing tensor
      StartingWeights.requireSameMeaning(model, source.config());
    }
    StartingWeights.requireFit(copiedLayout(), source.config().layout());
    StartingWeights.requireSameMeaning(model, source.config());
    if (head.isEmpty()) {
      StartingWeights.requireSameOrder(classes, source.classes());
    }
  }

  /** A head that is matched gets new names here, so that it is not copied. */
  private Layout copiedLayout() {
    if (head.isEmpty()) {
      return model.layout();
    }
    Layout.Builder renamed = Layout.builder();
    for (TensorSpec tensor : model.layout().tensors()) {
      boolean matched = head.get().layer().tensors().contains(tensor.name());
      renamed.add(
          (matched ? ModelTensors.CLASSIFIER + ".matched." : "") + tensor.name(),
          tensor.initializer(),
          tensor.shape().toArray(Integer[]::new));
    }
    return renamed.build();
  }

  private Path file() {
    return directory.weightsFile(source.digest());
  }

  private StartingWeights open() throws IOException {
    Layout layout = source.config().layout();
    directory.check(source.digest(), layout.parameterCount());
    return StartingWeights.open(copiedLayout(), seed, layout, file());
  }

  /** Writes them without holding them in memory. */
  public void write(Path to) throws IOException {
    Path copy = head.isEmpty() ? to : to.resolveSibling("matching.scratch");
    try (StartingWeights weights = open()) {
      ModelDirectory.write(copy, weights);
    }
    if (head.isPresent()) {
      try (FloatFile copied = FloatFile.open(copy);
          FloatFile earlier = FloatFile.open(file())) {
        long unusedChecksum = head.get().layer().rewrite(copied, to, head.get().read(earlier));
      } finally {
        Files.deleteIfExists(copy);
      }
    }
  }

  public float[] toArray() throws IOException {
    float[] values = new float[model.layout().parameterCount()];
    try (StartingWeights weights = open();
        FloatFile earlier = FloatFile.open(file())) {
      weights.next(values, values.length);
      head.ifPresent(found -> found.layer().write(found.read(earlier).toArray(), values, 0));
    }
    return values;
  }
}
