package io.tributary.training.torch;

import io.tributary.common.model.HeadRules;
import io.tributary.common.model.VisionRules;
import io.tributary.training.pretrained.BaseSource;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What transformers builds a model from.
 *
 * @param config the text of {@code config.json}
 * @param outputs of a head that is no language model's
 * @param tied null leaves it to the configuration
 * @param image the channels, height and width of what a model of images reads
 */
record Source(
    String config,
    List<BaseSource.Shard> shards,
    String head,
    @Nullable Integer outputs,
    @Nullable Boolean tied,
    @Nullable String pooling,
    @Nullable List<Integer> image) {
  static Source of(
      BaseSource files, HeadRules head, @Nullable Boolean tied, @Nullable VisionRules vision) {
    return new Source(
        files.config(),
        files.shards(),
        head.kind().toString(),
        head.classes(),
        tied,
        Objects.toString(head.pooling(), null),
        vision == null
            ? null
            : List.of(vision.size().channels(), vision.size().height(), vision.size().width()));
  }

  Source with(List<BaseSource.Shard> others) {
    return new Source(config, others, head, outputs, tied, pooling, image);
  }
}
