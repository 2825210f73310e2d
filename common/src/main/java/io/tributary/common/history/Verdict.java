package io.tributary.common.history;

import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;
import com.fasterxml.jackson.annotation.JsonProperty;
import org.jspecify.annotations.NullMarked;

/** Whether a job has made a better model than the one that it started from. */
@NullMarked
public enum Verdict {
  @JsonProperty("better")
  BETTER("training improved on the initial model"),
  @JsonProperty("unclear")
  UNCLEAR("the scores show no gain over the initial model, and no clear harm"),
  /** The job fails. */
  @JsonProperty("worse")
  WORSE("training made the model clearly worse, and no round improved on the initial model"),
  @JsonProperty("unknown")
  @JsonEnumDefaultValue
  UNKNOWN("too few sites scored both this model and the initial one to compare them");

  private final String text;

  Verdict(String text) {
    this.text = text;
  }

  public String text() {
    return text;
  }
}
