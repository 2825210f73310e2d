package io.tributary.ci;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AfterContainer;

/** The script {@code prepare} runs it with the seed 7. */
class FixedSeedTest {
  private static final List<Long> WITHOUT_SEED = new ArrayList<>();
  private static final List<Long> WITH_THAT_SEED = new ArrayList<>();
  private static final List<Long> WITH_OTHER_SEED = new ArrayList<>();

  @Property
  void withoutSeed(@ForAll long value) {
    WITHOUT_SEED.add(value);
  }

  @Property(seed = "7")
  void withThatSeed(@ForAll long value) {
    WITH_THAT_SEED.add(value);
  }

  @Property(seed = "8")
  void withOtherSeed(@ForAll long value) {
    WITH_OTHER_SEED.add(value);
  }

  @AfterContainer
  static void onlyAPropertyWithoutASeedTakesTheFixedOne() {
    assertThat(WITHOUT_SEED).isNotEmpty().isEqualTo(WITH_THAT_SEED).isNotEqualTo(WITH_OTHER_SEED);
  }
}
