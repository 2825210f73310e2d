package io.tributary.client.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.process.LoraTrial.Step;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LoraTrialTest {
  private final Layout layout = new TransformerConfig(8, 4, 1, 1, 4, 4).layout();

  private Step step(double loss, double tokensPerSecond) {
    float[] gradient = new float[layout.parameterCount()];
    Arrays.fill(gradient, 1);
    return new Step(loss, gradient, tokensPerSecond);
  }

  @Test
  @Tag("slow")
  void bothBackEndsPassTheTrialHere(@TempDir Path scratch) throws IOException {
    assertThat(LoraTrial.run(scratch, LoraTrial.Size.USUAL))
        .contains("in the default precision")
        .containsPattern("within \\d\\.\\de-0[5-8] .* [\\d,]+ tokens/s on nd4j and [\\d,]+ on cpu");
  }

  @Test
  void theDefaultPrecisionMayDifferMoreThanFloat32ButNotByATenth() {
    assertThat(LoraTrial.roundedVerdict(layout, step(2.04, 9), step(2, 1))).contains("2.0e-02");
    assertThatThrownBy(() -> LoraTrial.verdict(layout, step(2.04, 9), step(2, 1)))
        .hasMessageContaining("in float32");
    assertThatThrownBy(() -> LoraTrial.roundedVerdict(layout, step(2.2, 9), step(2, 1)))
        .hasMessageContaining("in the default precision");
  }

  @Test
  void stepsThatAgreeAreReportedWithBothSpeeds() {
    assertThat(LoraTrial.verdict(layout, step(2.002, 50_000), step(2, 700)))
        .contains("within 1.0e-03", "50,000 tokens/s on nd4j", "700 on cpu");
  }

  @Test
  void aWrongLossOrOneWrongTensorFailsByName() {
    assertThatThrownBy(() -> LoraTrial.verdict(layout, step(Double.NaN, 1), step(2, 1)))
        .hasMessageContaining("computes wrongly: the loss");
    Step wrong = step(2, 1);
    TensorSpec last = layout.tensors().get(layout.tensors().size() - 1);
    wrong.gradient()[(int) last.offset()] = 0;
    assertThatThrownBy(() -> LoraTrial.verdict(layout, wrong, step(2, 1)))
        .hasMessageContaining("the gradient of " + last.name());
  }
}
