package io.tributary.ci;

import static org.junit.jupiter.api.Assumptions.abort;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A whole class that an assumption ends. */
class PlantedClassTest {
  @BeforeAll
  static void abortAll() {
    abort("planted");
  }

  @Test
  void neverRuns() {}
}
