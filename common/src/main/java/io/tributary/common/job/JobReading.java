package io.tributary.common.job;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.ReadAs;
import org.jspecify.annotations.NullMarked;

/** Fills in the keys of a job that follow from its other keys. */
@NullMarked
record JobReading() implements ReadAs.Reading {
  @Override
  public boolean complete(JsonNode stated) {

    return StudyKeys.fillCohort(stated);
  }

  @Override
  public boolean completeYaml(JsonNode stated) {
    boolean lowered = !JobKeys.hasAllDefaults(stated) && JobKeys.keepStatedWeight(stated);
    boolean filled =
        !TableDefaults.fillIn(stated, /* maySolve= */ true, () -> TableDefaults.UNKNOWN_SITES)
            .isEmpty();
    return complete(stated) || lowered || filled;
  }
}
