package io.tributary.client.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.training.GpuCard;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EngineChoiceTest {
  private static EngineChoice auto(int major, EngineTrials trials) {
    GpuCard card =
        new GpuCard("card", Optional.of(new GpuCard.ComputeCapability(major, 0)), 0, "580");
    return EngineChoice.of(EngineRules.of("auto"), List.of(card), trials);
  }

  @ParameterizedTest
  @CsvSource({
    "true, true, true, cuda, false, pytorch: agrees",
    "true, false, true, cuda, false, pytorch: agrees",
    "true, true, false, cuda, true, crashed",
    "false, true, true, , false, dl4j: agrees",
    "false, false, true, , true, card stays unused",
  })
  void autoPrefersPyTorchAndTakesOnlyWhatHasWorked(
      boolean pyTorch, boolean cuda, boolean dl4j, String device, boolean amiss, String words) {
    EngineChoice choice = auto(8, new StatedTrials(pyTorch, cuda, dl4j));
    assertThat(choice.device()).isEqualTo(device);
    assertThat(choice.amiss()).isEqualTo(amiss);
    assertThat(choice.words()).contains(words);
  }

  @Test
  void aBuildForCudaDoesNotStartWhereNothingWorks() {
    assertThatThrownBy(() -> auto(8, new StatedTrials(false, true, false)))
        .hasMessageContaining("PyTorch: no kernel image. DL4J: crashed");
    assertThatThrownBy(() -> auto(9, new StatedTrials(false, true, true)))
        .hasMessageContaining("3.7 to 8.9");
  }
}
