package io.tributary.training;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.training.GpuCard.ComputeCapability;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class GpuCardTest {

  @Test
  void linesWithAndWithoutCapabilityAreRead() {
    assertThat(GpuCard.parse("NVIDIA H100 PCIe, 81559, 580.65.06, 9.0\nTesla K80, 11441, 470.57\n"))
        .containsExactly(
            new GpuCard(
                "NVIDIA H100 PCIe",
                Optional.of(new ComputeCapability(9, 0)),
                81559L << 20,
                "580.65.06"),
            new GpuCard(
                "Tesla K80", Optional.of(new ComputeCapability(3, 7)), 11441L << 20, "470.57"));
  }

  @Test
  void oddAnswersAreNoCardsOrUnknownParts() {
    assertThat(GpuCard.parse("")).isEmpty();
    assertThat(GpuCard.parse("No devices were found\n")).isEmpty();
    assertThat(GpuCard.parse("GB10, [N/A], 580, 12.x\n"))
        .containsExactly(new GpuCard("GB10", Optional.empty(), 0, "580"));
  }

  @Test
  void dl4jFitsKeplersLastCardToAdaAndNoOther() {
    for (String fits : "3.7 5.0 5.2 5.3 6.0 6.1 7.0 7.5 8.0 8.6 8.9".split(" ", -1)) {
      assertThat(card(fits).excludesDl4j()).as(fits).isFalse();
    }
    for (String other : "2.1 3.0 3.5 9.0 10.0 12.0".split(" ", -1)) {
      assertThat(card(other).excludesDl4j()).as(other).isTrue();
    }
    assertThat(card("[N/A]").excludesDl4j()).as("it is tried").isFalse();
    assertThat(GpuCard.parse("Tesla K40m, 11441, 470.57").get(0).excludesDl4j()).isTrue();
  }

  @Test
  void cardsAreCountedAsCudaShowsThem() {
    List<GpuCard> all = List.of(card("8.0"), card("9.0"));
    assertThat(GpuCard.visible(all, null)).isEqualTo(all);
    assertThat(GpuCard.visible(all, "1,7,0")).containsExactly(card("9.0"));
    assertThat(GpuCard.visible(all, "")).isEmpty();
    assertThat(GpuCard.visible(all, "-1")).isEmpty();
  }

  private static GpuCard card(String capability) {
    return new GpuCard("card", ComputeCapability.parse(capability), 0, "580");
  }
}
