package io.tributary.training.finetune;

import io.tributary.common.model.ImageSize;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.Patches;
import io.tributary.common.model.VisionRules;
import io.tributary.training.backend.Backend;
import io.tributary.training.backend.Matmul;
import io.tributary.training.backend.Sequence;
import io.tributary.training.backend.Tensor;
import io.tributary.training.backend.Transpose;
import io.tributary.training.backend.Weight;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The first vectors of an image (Dosovitskiy et al., 2021): the class token, and a linear map of
 * each patch, all with their positions added. An image has P patches, and T = 1 + P tokens.
 */
@NullMarked
final class PatchEmbeddings implements Embeddings {
  private final Workspace space;
  private final Backend backend;
  private final Patches patches;
  private final ImageSize size;
  private final int width;
  private final Linear projection;
  private final Weight classToken; // (1, d)
  private final Weight positions; // (stored positions, d)

  /** (T, stored positions); null if the checkpoint has the image's own grid. */
  private final @Nullable Tensor interpolation;

  private final Tensor added; // (T, d): the positions, and the class token in the first row
  private boolean addedIsKnown;

  PatchEmbeddings(Workspace space, Patches patches) {
    this.space = space;
    this.backend = space.backend;
    this.patches = patches;
    this.size = VisionRules.of(space.config).orElseThrow().size();
    this.width = space.config.width();
    this.projection = new Linear(space, Patches.PROJECTION);
    this.classToken = space.weight(Patches.CLASS_TOKEN);
    this.positions = space.weight(ModelTensors.POSITION_EMBEDDING);
    this.interpolation =
        PositionGrid.interpolation(patches)
            .map(weights -> space.constant(patches.tokens(), patches.storedPositions(), weights))
            .orElse(null);
    this.added = space.constant(patches.tokens(), width, new float[patches.tokens() * width]);
  }

  @Override
  public Tensor forward(List<Sequence> sequences) {
    int count = patches.count();
    Tensor flat = space.scratch("patches", sequences.size() * count, patches.values());
    for (Sequence each : sequences) {
      backend.write(
          flattened(Objects.requireNonNull(each.image()).pixels().get()),
          flat.rows(each.index() * count, count));
    }
    Tensor projected =
        projection.forward(flat, false, space.scratch("patches.projected", flat.rows(), width));
    if (!addedIsKnown) {
      computeAdded();
      addedIsKnown = positions.gradient() == null;
    }
    Tensor x = space.scratch("embedded", Sequence.rows(sequences), width);
    for (Sequence each : sequences) {
      backend.copy(added, x.rows(each.firstRow(), patches.tokens()));
      backend.add(projected.rows(each.index() * count, count), x.rows(each.firstRow() + 1, count));
    }
    return x;
  }

  /** From (channels, height, width) to (P, channels · side · side), as a convolution reads it. */
  private float[] flattened(float[] pixels) {
    int side = patches.side();
    float[] flat = new float[patches.count() * patches.values()];
    int at = 0;
    for (int patch = 0; patch < patches.count(); patch++) {
      int corner = (patch / patches.columns() * size.width() + patch % patches.columns()) * side;
      for (int channel = 0; channel < size.channels(); channel++) {
        for (int y = 0; y < side; y++, at += side) {
          System.arraycopy(
              pixels, corner + (channel * size.height() + y) * size.width(), flat, at, side);
        }
      }
    }
    return flat;
  }

  private void computeAdded() {
    int[] all = IntStream.range(0, patches.storedPositions()).toArray();
    if (interpolation == null) {
      backend.gatherRows(positions.value(), all, false, added);
    } else {
      Tensor stored = space.scratch("positions", all.length, width); // a frozen one may be packed
      backend.gatherRows(positions.value(), all, false, stored);
      backend.matmul(new Matmul(interpolation, stored, Transpose.NEITHER, 1), false, added);
    }
    backend.add(classToken.value(), added.rows(0, 1));
  }

  @Override
  public void backward(List<Sequence> sequences, Tensor gradient) {
    int count = patches.count();
    Tensor gradProjected = space.scratch("patches.projected", sequences.size() * count, width);
    Tensor gradAdded = space.scratch("patches.grad-added", patches.tokens(), width);
    backend.clear(gradAdded);
    for (Sequence each : sequences) {
      backend.copy(
          gradient.rows(each.firstRow() + 1, count),
          gradProjected.rows(each.index() * count, count));
      backend.add(gradient.rows(each.firstRow(), patches.tokens()), gradAdded);
    }
    projection.addWeightGradients(gradProjected);
    Tensor gradPositions = positions.gradient();
    if (gradPositions == null) {
      return;
    }
    backend.add(gradAdded.rows(0, 1), Objects.requireNonNull(classToken.gradient()));
    if (interpolation == null) {
      backend.add(gradAdded, gradPositions);
    } else {
      backend.matmul(new Matmul(interpolation, gradAdded, Transpose.FIRST, 1), true, gradPositions);
    }
  }
}
