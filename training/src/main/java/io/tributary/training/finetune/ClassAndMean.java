package io.tributary.training.finetune;

import io.tributary.common.model.Patches;
import io.tributary.training.backend.Backend;
import io.tributary.training.backend.Tensor;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** What DINOv2's classifier reads of an image: its class token, and beside it its patches' mean. */
@NullMarked
final class ClassAndMean {
  private final Workspace space;
  private final Backend backend;
  private final int tokens;
  private final int width;
  private final Tensor shares; // (1, d), each 1 / patches

  ClassAndMean(Workspace space, Patches patches) {
    this.space = space;
    this.backend = space.backend;
    this.tokens = patches.tokens();
    this.width = space.config.width();
    float[] values = new float[width];
    Arrays.fill(values, 1f / patches.count());
    this.shares = space.constant(1, width, values);
  }

  /** From all tokens (B · T, d) to (B, 2 d). */
  Tensor forward(Tensor all) {
    int images = all.rows() / tokens;
    Tensor sums = space.scratch("pooling.sums", 2 * images, width);
    backend.clear(sums);
    backend.scatterAddRows(all, sumOfEachRow(images), sums);
    backend.multiply(sums.rows(images, images), shares, sums.rows(images, images));
    Tensor pooled = space.scratch("pooling.output", images, 2 * width);
    backend.copy(sums.rows(0, images), pooled.columns(0, width));
    backend.copy(sums.rows(images, images), pooled.columns(width, width));
    return pooled;
  }

  /** From (B, 2 d) to the gradient of all tokens. */
  Tensor backward(Tensor gradient) {
    int images = gradient.rows();
    Tensor gradSums = space.scratch("pooling.sums", 2 * images, width);
    backend.copy(gradient.columns(0, width), gradSums.rows(0, images));
    backend.copy(gradient.columns(width, width), gradSums.rows(images, images));
    backend.multiply(gradSums.rows(images, images), shares, gradSums.rows(images, images));
    Tensor gradAll = space.scratch("pooling.grad-tokens", images * tokens, width);
    backend.gatherRows(gradSums, sumOfEachRow(images), false, gradAll);
    return gradAll;
  }

  /** The class tokens go to the first B sums, and the patches to the others. */
  private int[] sumOfEachRow(int images) {
    return IntStream.range(0, images * tokens)
        .map(row -> row / tokens + (row % tokens == 0 ? 0 : images))
        .toArray();
  }
}
