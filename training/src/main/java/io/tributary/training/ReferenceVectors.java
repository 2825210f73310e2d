package io.tributary.training;

import io.tributary.common.head.HeadShape;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.common.privacy.NoisySum;
import io.tributary.common.program.Exchanges;
import io.tributary.training.engine.BatchImage;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.TextInput;
import io.tributary.training.frozen.HeadVectors;
import io.tributary.training.pretrained.BaseTokenizers;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * What the encoder makes of public inputs. A coordinator has no engine, so the sites compute it.
 */
@NullMarked
final class ReferenceVectors {
  private ReferenceVectors() {}

  /**
   * Returns the length of an invented record's vector, and then the vector of each class's name.
   * The names get zeros, unless a sentence model reads single texts.
   */
  static double[] of(JobSpec job, HeadVectors cached) {
    TextModelConfig config = job.model().textConfig();
    HeadShape shape = Exchanges.layer(job).shape();
    Function<String, float[]> encode =
        text -> cached.inputs(batch(config, text), 1).vectors().get(0);
    double[] references = new double[1 + shape.outputs() * shape.width()];
    references[0] =
        Math.sqrt(NoisySum.squares(encode.apply("This is an example."), 0, shape.width()));
    List<String> names = job.data().classNames();
    if (names != null
        && config.head().pooling() == HeadRules.Pooling.MEAN
        && config.head().pairs() == null) {
      for (int output = 0; output < shape.outputs(); output++) {
        float[] vector =
            encode.apply(names.get(output).replaceAll("_|(?<=\\p{Ll})(?=\\p{Lu})", " "));
        for (int i = 0; i < vector.length; i++) {
          references[1 + output * vector.length + i] = vector[i];
        }
      }
    }
    return references;
  }

  private static TokenBatch batch(TextModelConfig config, String text) {
    TokenBatch one = TokenBatch.of(config, 1);
    one.clear();
    Optional<VisionRules> vision = VisionRules.of(config);
    int middle = 0;
    if (vision.isPresent()) {
      one.setImage(0, new BatchImage(BatchImage.invented(vision.get()).pixels(), 0L));
    } else {
      int[] tokens =
          BaseTokenizers.with(
              config.base(),
              tokenizer ->
                  Stream.of(
                          TextInput.opening(tokenizer, config),
                          tokenizer.encode(text),
                          tokenizer.suffix())
                      .flatMapToInt(IntStream::of)
                      .limit(one.length())
                      .toArray());
      for (int at = 0; at < tokens.length; at++) {
        one.setInput(0, at, tokens[at]);
      }
      middle = tokens.length / 2;
    }
    if (config.head().perToken()) {
      one.setTarget(0, middle, 0);
    } else if (config.head().realTargets()) {
      one.setValues(0, new float[config.head().classes()]);
    } else {
      one.setLabel(0, 0);
    }
    return one;
  }
}
