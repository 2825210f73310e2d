package io.tributary.training.frozen;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.model.HeadRules;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.training.TinyModel;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.Examples;
import io.tributary.training.examples.LabelledExamples;
import io.tributary.training.examples.LabelledTexts;
import io.tributary.training.examples.TextTokens;
import io.tributary.training.examples.TokenMarks;
import org.junit.jupiter.api.Test;

class FrozenFeaturesTest {
  private static final TransformerConfig CONFIG =
      TinyModel.CONFIG
          .edit()
          .stack(Stack.ENCODER)
          .head(HeadRules.classification(2, HeadRules.Pooling.MEAN))
          .tuning(TuningRules.of(TuningRules.Kind.HEAD_ONLY))
          .build();

  /** A vector that comes from the heap is the same array as before. */
  private static FrozenFeatures features(int vectors) {
    return new TextFeatures(CONFIG, encoder -> new VectorCache("", 128 * vectors));
  }

  private static FrozenFeatures shared(long seed) {
    FrozenFeatures features = new TextFeatures(CONFIG, encoder -> VectorCache.of(encoder, 4));
    features.use(TinyModel.weights(CONFIG, seed));
    return features;
  }

  private static TokenBatch batch(int sequences, String... texts) {
    TokenBatch batch = TokenBatch.of(CONFIG, sequences);
    for (int sequence = 0; sequence < texts.length; sequence++) {
      for (int i = 0; i < texts[sequence].length(); i++) {
        batch.setInput(sequence, i, texts[sequence].charAt(i));
      }
    }
    return batch;
  }

  @Test
  void aTextIsEncodedOnceWhereverItStands() {
    try (FrozenFeatures features = features(9)) {
      features.use(TinyModel.weights(CONFIG, 1));
      float[] alone = features.of(batch(1, "hello"), 0);
      float[] amongOthers = features.of(batch(3, "a", "bc", "hello"), 2);
      assertThat(amongOthers).isSameAs(alone);

      assertThat(features.of(batch(1, "hell"), 0)).isNotEqualTo(alone);
    }
  }

  @Test
  void aTextsVectorDoesNotDependOnItsNeighbours() {
    try (FrozenFeatures features = features(1)) {
      features.use(TinyModel.weights(CONFIG, 1));
      float[] alone = features.of(batch(1, "hello"), 0);
      features.use(TinyModel.weights(CONFIG, 2)); // which empties the cache
      features.use(TinyModel.weights(CONFIG, 1));
      assertThat(features.of(batch(3, "a", "bc", "hello"), 2)).isEqualTo(alone).isNotSameAs(alone);
    }
  }

  @Test
  void aTokenOfIdZeroIsNotAbsence() {
    try (FrozenFeatures features = features(9)) {
      features.use(TinyModel.weights(CONFIG, 1));
      assertThat(features.of(batch(1, "hi\0"), 0)).isNotEqualTo(features.of(batch(1, "hi"), 0));
    }
  }

  @Test
  void weightsThatOnlyDifferInTheHeadForgetNothing() {
    try (FrozenFeatures features = features(9)) {
      float[] weights = TinyModel.weights(CONFIG, 1);
      features.use(weights);
      float[] before = features.of(batch(1, "hello"), 0);
      weights[weights.length - 1] += 1; // the head stands last
      features.use(weights.clone());
      assertThat(features.of(batch(1, "hello"), 0)).isSameAs(before);
      weights[weights.length - 11] += 1; // and the array that was used before may change
      features.use(weights);
      assertThat(features.of(batch(1, "hello"), 0)).isNotEqualTo(before);
    }
  }

  @Test
  void sitesShareTheVectorsOfEqualEncodersUntilTheLastOneCloses() {
    TokenBatch hello = batch(1, "hello");
    float[] vector;
    try (FrozenFeatures one = shared(1);
        FrozenFeatures equal = shared(1);
        FrozenFeatures other = shared(2)) {
      vector = one.of(hello, 0);
      assertThat(equal.of(hello, 0)).isSameAs(vector);
      assertThat(other.of(hello, 0)).isNotEqualTo(vector);
    }
    try (FrozenFeatures later = shared(1)) {
      assertThat(later.of(hello, 0)).isEqualTo(vector).isNotSameAs(vector);
    }
  }

  @Test
  void neitherTheDiskNorASmallCacheNorEncodingAheadChangesABit() {
    LabelledTexts texts = new LabelledTexts(TextTokens.ofBytes(TinyModel.text(200)));
    for (int i = 0; i < 24; i++) {
      texts.add(8L * i, 8L * i + 1 + i % 7, i % 2);
    }
    Examples examples = new LabelledExamples(texts, TokenMarks.BYTES, 6, 0.25, 1).training(0, 0);
    for (int room : new int[] {3, 99}) {
      try (FrozenFeatures cached = features(room);
          FrozenFeatures fresh = features(1)) {
        fresh.use(TinyModel.weights(CONFIG, 1));
        cached.use(TinyModel.weights(CONFIG, 1));
        cached.prepare(examples, 2, () -> {});
        for (int i = 0; i < examples.count(); i++) {
          TokenBatch one = batch(1);
          examples.fill(i, one, 0);
          assertThat(cached.of(one, 0)).isEqualTo(fresh.of(one, 0));
        }
      }
    }
  }
}
