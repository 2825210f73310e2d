package io.tributary.training;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.model.RecurrentConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.recurrent.RecurrentEngine;
import io.tributary.training.samediff.SameDiffEngine;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ModelEnginesTest {
  @Test
  void eachKindOfModelHasItsEngine() {
    RecurrentConfig recurrent = new RecurrentConfig(RecurrentConfig.Cell.GRU, 9, 2, 3, 1, 4, null);
    try (LanguageModelEngine engine = ModelEngines.open(recurrent, 2, true);
        LanguageModelEngine other = ModelEngines.open(TinyModel.CONFIG, 3, false)) {
      assertThat(engine).isInstanceOf(RecurrentEngine.class);
      assertThat(other).isInstanceOf(SameDiffEngine.class);
      assertThat(answers(engine, recurrent, 2)).isEqualTo(2 * 4 * 9);
      assertThat(answers(other, TinyModel.CONFIG, 3))
          .isEqualTo(3 * TinyModel.CONFIG.contextLength() * TinyModel.CONFIG.vocabularySize());
    }
  }

  private static int answers(LanguageModelEngine engine, TextModelConfig config, int sequences) {
    float[] parameters = new float[config.layout().parameterCount()];
    return engine.logits(parameters, TokenBatch.of(config, sequences)).length;
  }
}
