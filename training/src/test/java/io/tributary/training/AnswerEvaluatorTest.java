package io.tributary.training;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.model.HeadRules;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.scores.RightAnswers;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class AnswerEvaluatorTest {
  private static final TransformerConfig WORDS = new TransformerConfig(3, 4, 1, 1, 4, 2);

  /** Its logits are its parameters. */
  private static final LanguageModelEngine ECHO =
      new LanguageModelEngine() {
        @Override
        public float[] logits(float[] parameters, TokenBatch batch) {
          return parameters;
        }

        @Override
        public double lossAndGradient(float[] parameters, TokenBatch batch, float[] gradient) {
          throw new AssertionError("an evaluation needs no gradient");
        }

        @Override
        public void close() {}
      };

  @Test
  void addsUpLossAndRightAnswersOfTargetsAlone() {
    TokenBatch batch = TokenBatch.of(WORDS, 2);
    batch.setTarget(0, 0, 2);
    batch.setTarget(1, 1, 0);
    float[] logits = {
      0, 0, (float) Math.log(2), // p(2) = 1/2: right
      9, 9, 9, // not asked for
      9, 9, 9,
      0, (float) Math.log(6), 0 // p(0) = 1/8: wrong
    };
    AnswerEvaluator judge = new AnswerEvaluator(WORDS, 2);
    judge.add(ECHO, logits, batch);
    Evaluation evaluation = judge.evaluation();
    assertThat(evaluation.totalLoss()).isCloseTo(Math.log(2) + Math.log(8), within(1e-6));
    assertThat(evaluation.targetCount()).isEqualTo(2);
    assertThat(evaluation.rightCount()).isEqualTo(1);
    assertThat(evaluation.accuracy()).isEqualTo(0.5);
    assertThat(evaluation.meanLoss()).isCloseTo(Math.log(4), within(1e-6));
  }

  @Test
  void eachRunOfTargetsIsAnAnswerThatOneWrongTokenSpoils() {
    TransformerConfig config = new TransformerConfig(3, 4, 1, 1, 4, 5);
    int[][] targets = {{0, 1, -1, 0, 0}, {0, -1, -1, 0, 0}, {0, 0, 0, 0, 0}};
    TokenBatch batch = TokenBatch.of(config, 3);
    for (int slot = 0; slot < 15; slot++) {
      batch.setTarget(slot / 5, slot % 5, targets[slot / 5][slot % 5]);
    }
    batch.setAnswersEnd(0, 5);
    batch.setAnswersEnd(
        1, 3); // its second answer is cut off, and the third sequence is running text
    float[] alwaysZero = new float[45];
    AnswerEvaluator judge = new AnswerEvaluator(config, 3);

    judge.add(ECHO, alwaysZero, batch);

    assertThat(judge.evaluation().rightAnswers()).isEqualTo(new RightAnswers(2, 3, null));
    assertThat(AnswerEvaluator.ofEachSequence(config, ECHO, alwaysZero, batch))
        .map(Evaluation::rightAnswers)
        .containsExactly(new RightAnswers(1, 2, null), new RightAnswers(1, 1, null), null);
  }

  @Test
  void aClassifierHasOneAnswerForEachSequence() {
    TransformerConfig config =
        WORDS
            .edit()
            .stack(Stack.ENCODER)
            .head(HeadRules.classification(2, HeadRules.Pooling.MEAN))
            .build();
    TokenBatch batch = TokenBatch.of(config, 2);
    batch.setLabel(1, 1);
    AnswerEvaluator judge = new AnswerEvaluator(config, 2);
    judge.add(ECHO, new float[] {5, 5, 0, (float) Math.log(3)}, batch);
    assertThat(judge.evaluation().totalLoss()).isCloseTo(Math.log(4 / 3.0), within(1e-6));
    assertThat(judge.evaluation().targetCount()).isEqualTo(1);
  }

  @Test
  void ofSeveralPredictedTokensOnlyTheNextCounts() {
    TransformerConfig config = WORDS.edit().head(HeadRules.predicting(2)).build();
    TokenBatch batch = TokenBatch.of(config, 1);
    batch.setWindow(0, 0, 1, 2);
    assertThat(batch.targetCount()).isEqualTo(3);
    AnswerEvaluator judge = new AnswerEvaluator(config, 1);
    judge.add(ECHO, new float[12], batch);
    assertThat(judge.evaluation().targetCount()).isEqualTo(2);
    assertThat(judge.evaluation().totalLoss()).isCloseTo(2 * Math.log(3), within(1e-9));
  }

  @Test
  void aModelOfNaNsIsNeverRightAndATargetBeyondTheVocabularyIsRefused() {
    TokenBatch batch = TokenBatch.of(WORDS, 1);
    batch.setTarget(0, 0, 0);
    AnswerEvaluator judge = new AnswerEvaluator(WORDS, 1);
    float[] nothing = new float[6];
    Arrays.fill(nothing, Float.NaN);
    judge.add(ECHO, nothing, batch);
    assertThat(judge.evaluation().totalLoss()).isNaN();
    assertThat(judge.evaluation().rightCount()).isZero();
    batch.setTarget(0, 0, 3);
    assertThatThrownBy(() -> judge.add(ECHO, nothing, batch))
        .hasMessageContaining("target 3 is none of the model's 3 answers");
  }
}
