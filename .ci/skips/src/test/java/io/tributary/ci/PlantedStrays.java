package io.tributary.ci;

import net.jqwik.api.Example;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that belong to no tier. Maven overlooks a class with such a name. */
class PlantedStrays {
  @Test
  void misnamed() {}

  @Test
  @Tag("slow")
  @Tag("nightly")
  void unknownTag() {}

  @Test
  @Tag("heavy")
  void notSlow() {}

  @Example
  @Tag("slow")
  void otherEnginesTag() {}
}
