package io.tributary.common.history;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.tributary.common.config.Checks;
import io.tributary.common.model.BaseModel;
import org.jspecify.annotations.Nullable;

/**
 * What a model held apart from the work of the jobs in its history.
 *
 * @param name of the base model or the imported source
 * @param revision the hub's commit, if the name is one on the hub
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record Origin(Kind kind, @Nullable String name, @Nullable String revision) {
  public static final Origin SCRATCH = new Origin(Kind.SCRATCH, null, null);
  public static final Origin SUPPLIED = new Origin(Kind.OUTSIDE, null, null);
  public static final Origin UNKNOWN = new Origin(Kind.UNKNOWN, null, null);

  /** Ordered by how little can be promised of such a model. */
  public enum Kind {
    /** Weights that follow from a job's seed. */
    @JsonProperty("scratch")
    SCRATCH,
    /** Weights that no job of Tributary's is known to have trained. */
    @JsonProperty("outside")
    OUTSIDE,
    /** Jobs may have trained it that the history does not list. */
    @JsonProperty("unknown")
    UNKNOWN,
    /** Another program has changed the weights after one of the jobs. */
    @JsonProperty("changed")
    CHANGED
  }

  public Origin {
    Checks.required("origin.kind", kind);
  }

  public static Origin of(BaseModel base) {
    return new Origin(Kind.OUTSIDE, base.name(), base.revision());
  }

  /** Without a record, a local base may be a model that a job of an earlier release has trained. */
  public static Origin ofUnrecorded(BaseModel base) {
    return base.revision() == null ? of(base).atBest(Kind.UNKNOWN) : of(base);
  }

  /** Returns the same source, of the kind that promises less. */
  Origin atBest(Kind other) {
    return other.compareTo(kind) > 0 ? new Origin(other, name, revision) : this;
  }

  /** Describes it for people. */
  public String text() {
    String source = name + (revision == null ? "" : " at revision " + revision);
    return switch (kind) {
      case SCRATCH -> "none, trained from scratch";
      case OUTSIDE -> name == null ? "initial weights that the user supplied" : source;
      case UNKNOWN -> (name == null ? "" : source + "; ") + "earlier training is unknown";
      case CHANGED -> (name == null ? "" : source + "; ") + "also changed outside Tributary";
    };
  }
}
