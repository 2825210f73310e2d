package io.tributary.client.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.decode.DecodingEngines;
import io.tributary.training.engine.Precision;
import org.junit.jupiter.api.Test;

class PretrainedEnginesTest {
  /** Any other factory computes all prompts of a batch in one step, and shares no beginning. */
  @Test
  void aSiteGeneratesAsASimulationDoes() {
    try (var engines =
        new PretrainedEngines(EngineRules.DL4J, null, 1, Precision.FLOAT32, BackendKind.CPU)) {
      assertThat(engines.decoders(new TransformerConfig(8, 4, 1, 1, 4, 4)))
          .isEqualTo(DecodingEngines.cached());
    }
  }
}
