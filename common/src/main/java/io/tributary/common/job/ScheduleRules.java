package io.tributary.common.job;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.tributary.common.config.Checks;
import io.tributary.common.model.KebabCase;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The job's {@code schedule}: how a language model's steps are spread over sites and rounds. See
 * docs/design/balanced-rounds.md. Its passes are {@code local.site-steps.min-passes}.
 *
 * @param name default balanced
 * @param minSteps how many steps a small site takes over all rounds; default 80
 * @param rareTokenPasses in how many passes a token counts in the loss if only one of the site's
 *     records has it; default 1
 * @param keptChange the share of the way from the initial weights that the last round keeps;
 *     absent: all of it
 */
@NullMarked
public record ScheduleRules(
    Name name, Integer minSteps, Integer rareTokenPasses, @Nullable Double keptChange) {
  public static final String KEPT_CHANGE = "schedule.kept-change";

  /** The schedules. */
  public enum Name {
    /** Short rounds in which a small site's task counts too. */
    BALANCED,
    /** No schedule: the job's other keys say everything. */
    PLAIN;

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /** Fills defaults and checks every value. */
  public ScheduleRules(
      @Nullable Name name,
      @Nullable Integer minSteps,
      @Nullable Integer rareTokenPasses,
      @Nullable Double keptChange) {
    if (name == Name.PLAIN) {
      Checks.absent("schedule.min-steps", minSteps, "schedule.name balanced");
      Checks.absent("schedule.rare-token-passes", rareTokenPasses, "schedule.name balanced");
      Checks.absent(KEPT_CHANGE, keptChange, "schedule.name balanced");
    }
    this.name = Objects.requireNonNullElse(name, Name.BALANCED);
    this.minSteps = Objects.requireNonNullElse(minSteps, 80);
    this.rareTokenPasses = Objects.requireNonNullElse(rareTokenPasses, 1);
    Checks.range("schedule.min-steps", this.minSteps, 1, 1_000_000);
    Checks.range("schedule.rare-token-passes", this.rareTokenPasses, 1, 10_000);
    if (keptChange != null) {
      Checks.range(KEPT_CHANGE, keptChange, 0.01, 1);
    }
    this.keptChange = keptChange == null || keptChange == 1 ? null : keptChange;
  }

  /** {@code passes} is gone once {@code model.from} is resolved, but is a key that errors name. */
  @JsonCreator(mode = JsonCreator.Mode.PROPERTIES)
  static ScheduleRules read(
      @JsonProperty("name") @Nullable Name name,
      @JsonProperty("passes") @Nullable Integer passes,
      @JsonProperty("min-steps") @Nullable Integer minSteps,
      @JsonProperty("rare-token-passes") @Nullable Integer rareTokenPasses,
      @JsonProperty("kept-change") @Nullable Double keptChange) {
    if (passes != null) {
      throw new IllegalArgumentException(
          "schedule.passes needs model.from: in a printed job, set local.site-steps.min-passes to "
              + passes);
    }
    return new ScheduleRules(name, minSteps, rareTokenPasses, keptChange);
  }

  /** Returns a schedule with its defaults, as {@code schedule: balanced} does. */
  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  public static ScheduleRules of(String name) {
    for (Name known : Name.values()) {
      if (known.toString().equals(name)) {
        return new ScheduleRules(known, null, null, null);
      }
    }
    throw new IllegalArgumentException("schedule is " + name + " but must be balanced or plain");
  }
}
