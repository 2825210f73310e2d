package io.tributary.training.finetune;

import io.tributary.common.model.BaseVariant;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.Patches;
import io.tributary.training.backend.Normalization;
import io.tributary.training.backend.Tensor;
import io.tributary.training.backend.Weight;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The vectors that a head reads: the backbone's at the asked positions, or each text's mean. */
@NullMarked
final class HeadInputs {
  /** So small that the normalized sum is the normalized mean, and nothing needs dividing. */
  private static final double EPSILON = 1e-12;

  private final Workspace space;
  private final Backbone backbone;
  private final boolean averages;
  private final boolean normalizes;
  private final Weight unitGain;
  private final @Nullable ClassAndMean ofImages;
  private @Nullable Normalization last;

  HeadInputs(Workspace space, Backbone backbone) {
    this.space = space;
    this.backbone = backbone;
    HeadRules head = space.config.head();
    BaseVariant.ModernBert modern = space.config.variant().modernBert();
    this.normalizes = head.pooling() == HeadRules.Pooling.MEAN;
    this.averages =
        normalizes
            || (modern != null
                && modern.meanPooling()
                && !head.perToken()
                && !head.poolsDirectly());
    this.ofImages =
        Patches.of(space.config.base())
            .filter(Patches::dinov2)
            .map(patches -> new ClassAndMean(space, patches))
            .orElse(null);
    float[] ones = new float[space.config.width()];
    Arrays.fill(ones, 1);
    this.unitGain = new Weight(space.constant(1, ones.length, ones), null, false);
  }

  /** One row for each slot of the micro-batch, valid until the next call. */
  Tensor forward(MicroBatch micro) {
    if (ofImages != null) {
      return ofImages.forward(backbone.forward(micro.sequences, null));
    }
    if (!averages) {
      return backbone.forward(micro.sequences, micro.askedRows());
    }
    int[] texts = textOfEachRow(micro);
    Tensor tokens = backbone.forward(micro.sequences, IntStream.range(0, texts.length).toArray());
    Tensor sums = space.scratch("pooling.sums", micro.sequences.size(), tokens.columns());
    space.backend.clear(sums);
    space.backend.scatterAddRows(tokens, texts, sums);
    if (!normalizes) {
      divideByLengths(micro, sums);
      return sums;
    }
    Tensor pooled = space.scratch("pooling.output", sums.rows(), sums.columns());
    last =
        new Normalization(
            true,
            EPSILON,
            unitGain,
            null,
            space.scratch("pooling.normalized", sums.rows(), sums.columns()),
            space.scratch("pooling.inverse-rms", sums.rows(), 1));
    space.backend.norm(last, sums, pooled);
    return pooled;
  }

  /** As {@link Backbone#backward}, from the gradient of the last result. */
  void backward(MicroBatch micro, Tensor gradient, List<Workspace.Owner> owners) {
    if (ofImages != null) {
      backbone.backward(micro.sequences, ofImages.backward(gradient), owners);
      return;
    }
    if (!averages) {
      backbone.backward(micro.sequences, gradient, owners);
      return;
    }
    int[] texts = textOfEachRow(micro);
    if (normalizes) {
      space.backend.normBackward(Objects.requireNonNull(last), gradient);
    } else {
      divideByLengths(micro, gradient);
    }
    Tensor gradTokens = space.scratch("pooling.grad-tokens", texts.length, gradient.columns());
    space.backend.gatherRows(gradient, texts, false, gradTokens);
    space.owners = owners;
    backbone.backward(micro.sequences, gradTokens, owners);
  }

  private static int[] textOfEachRow(MicroBatch micro) {
    return micro.sequences.stream()
        .flatMapToInt(text -> IntStream.of(text.tokens()).map(token -> text.index()))
        .toArray();
  }

  private void divideByLengths(MicroBatch micro, Tensor byText) {
    int width = byText.columns();
    float[] values = new float[byText.rows() * width];
    micro.sequences.forEach(text ->
        Arrays.fill(
            values, text.index() * width, (text.index() + 1) * width, 1f / text.tokens().length));
    Tensor factors = space.scratch("pooling.factors", byText.rows(), width);
    space.backend.write(values, factors);
    space.backend.multiply(byText, factors, byText);
  }
}
