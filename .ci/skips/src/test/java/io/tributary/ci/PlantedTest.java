package io.tributary.ci;

import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each way to skip a single test. The script {@code prepare} requires that all are noticed. */
class PlantedTest {
  @Test
  @Disabled("planted")
  void disabled() {}

  @Test
  void aborted() {
    abort("planted\nin two lines");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void abortedInOneCase(boolean runs) {
    assumeTrue(runs, "planted");
  }

  @Property
  @net.jqwik.api.Disabled("planted")
  void disabledProperty(@ForAll int unused) {}

  @Example
  void abortedExample() {
    abort("planted");
  }
}
