package io.tributary.common.history;

import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.tributary.common.config.Checks;
import io.tributary.common.config.OneLine;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A way in which its sites have shaped a job.
 *
 * @param count of the sites that it is about
 * @param sites their names; empty where those are withheld
 * @param keys of the job that have changed, or the columns that are merged
 * @param reason for people, often in a site's own words
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record PlanNote(
    Kind kind,
    int count,
    List<String> sites,
    List<String> keys,
    @Nullable String reason,
    @Nullable Cost cost) {
  private static final int MAX_NAMED = 10;

  public enum Kind {
    @JsonProperty("left-out")
    LEFT_OUT,
    @JsonProperty("small-sites-left-out")
    SMALL_SITES_LEFT_OUT,
    @JsonProperty("merged")
    MERGED,
    @JsonProperty("pooled-cells")
    POOLED_CELLS,
    @JsonProperty("masked")
    MASKED,
    @JsonProperty("requirement-unmet")
    REQUIREMENT_UNMET,
    @JsonProperty("values-added")
    VALUES_ADDED,
    @JsonProperty("values-lacking")
    VALUES_LACKING,

    @JsonProperty("conversations-cut")
    CONVERSATIONS_CUT,
    @JsonProperty("conversations-uncounted")
    CONVERSATIONS_UNCOUNTED,
    @JsonProperty("thinks")
    THINKS,
    @JsonProperty("tools")
    TOOLS,
    @JsonProperty("rare-tokens")
    RARE_TOKENS,
    @JsonProperty("rows-left-out")
    ROWS_LEFT_OUT,
    @JsonProperty("no-exact-sums")
    NO_EXACT_SUMS,
    @JsonProperty("fallback-for-small-sites")
    FALLBACK_FOR_SMALL_SITES,
    /** Only stored plans have this kind and the next four. */
    @JsonProperty("prose")
    PROSE,
    @JsonProperty("capped-counts")
    CAPPED_COUNTS,
    @JsonProperty("fallback-for-release")
    FALLBACK_FOR_RELEASE,
    @JsonProperty("fallback-for-policy")
    FALLBACK_FOR_POLICY,
    @JsonProperty("fallback-for-approval")
    FALLBACK_FOR_APPROVAL,
    /** Only its reason can be shown, as for a note that another release wrote. */
    @JsonEnumDefaultValue
    @JsonProperty("other")
    OTHER
  }

  /** What a fallback gives up. */
  public enum Cost {
    @JsonProperty("classes")
    CLASSES("The model may lose the classes that have no records in this job."),
    @JsonProperty("epsilon")
    EPSILON("The same epsilon is spent on a weaker method."),
    @JsonEnumDefaultValue
    @JsonProperty("accuracy")
    ACCURACY("The model may be much less accurate.");

    private final String text;

    Cost(String text) {
      this.text = text;
    }
  }

  public PlanNote {
    Checks.required("kind", kind);
    sites = List.copyOf(sites);
    keys = List.copyOf(keys);
  }

  public static PlanNote of(
      Kind kind,
      List<String> sites,
      List<String> keys,
      @Nullable String reason,
      @Nullable Cost cost) {
    return new PlanNote(kind, sites.size(), sites, keys, reason, cost);
  }

  public boolean weakensMethod() {
    return cost != null && kind != Kind.SMALL_SITES_LEFT_OUT;
  }

  /** Whether it is a warning, and does not only inform. */
  public boolean warns() {
    return !Set.of(
            Kind.PROSE,
            Kind.CONVERSATIONS_UNCOUNTED,
            Kind.THINKS,
            Kind.TOOLS,
            Kind.RARE_TOKENS,
            Kind.MERGED,
            Kind.POOLED_CELLS,
            Kind.MASKED,
            Kind.VALUES_ADDED)
        .contains(kind);
  }

  /**
   * Returns what still holds, since a site that was left out at the start may have joined later.
   */
  public Optional<PlanNote> after(Set<String> contributors) {
    if (kind != Kind.LEFT_OUT
        && kind != Kind.SMALL_SITES_LEFT_OUT
        && kind != Kind.REQUIREMENT_UNMET) {
      return Optional.of(this);
    }
    List<String> absent = sites.stream().filter(site -> !contributors.contains(site)).toList();
    return absent.isEmpty() ? Optional.empty() : Optional.of(of(kind, absent, keys, reason, cost));
  }

  /** A site's own words may show who it is. */
  PlanNote withoutSiteNames() {
    return new PlanNote(kind, count, List.of(), keys, null, cost);
  }

  /** Describes it for whoever runs the job. */
  public String text() {
    String who = sites.isEmpty() ? counted() : listed(sites);
    String why = reason == null ? "" : ": " + reason.replaceFirst("\\.$", "");
    String remark = reason == null ? "" : " " + reason;
    String earlier = "The job takes earlier defaults for " + listed(keys) + ", because ";
    String text =
        switch (kind) {
          case LEFT_OUT -> "The job goes on without " + who + why + ".";
          case SMALL_SITES_LEFT_OUT ->
              "The job goes on without sites that have too few rows of a class for exact sums (policy.least-cell): %s. Leaving sites out by their outcomes can bias the predictions.%s"
                  .formatted(who, remark);
          case MERGED ->
              "To hide small groups (policy.least-cell), sites merge rare values with commoner ones, and leave small classes out. That changes most in %s, at %s. From three sites on, `privacy: {masked: true, least-cell: 10}` merges only what is rare in all."
                  .formatted(listed(keys), who);
          case POOLED_CELLS ->
              "The job uses secure aggregation and applies the least cell to the totals, because there are few rows of a class at %s. So real sites have scores of their own only if they are large, and at least three others are small."
                  .formatted(who);
          case MASKED ->
              "The job uses secure aggregation, to meet the policy.require of " + who + ".";
          case REQUIREMENT_UNMET ->
              "The job does not meet the policy.require of " + who + why + ".";
          case VALUES_ADDED ->
              "The job takes further common values of %s from %s.".formatted(listed(keys), who);
          case VALUES_LACKING ->
              "The job lacks common values of %s at %s, because they do not fit into it, or a site has approved the job without them. To see which, add them to its file and check it%s."
                  .formatted(listed(keys), who, why);
          case PROSE ->
              "The job makes a few long rounds in place of balanced ones, because the texts are prose at every site that tells.";
          case RARE_TOKENS ->
              "What only one record of a site has is learned in one pass, and the rest in all. To teach such facts, raise schedule.rare-token-passes.";
          case ROWS_LEFT_OUT ->
              "Rows of 10 persons or more are left out at %s, for a missing value or an unknown class in %s. `tributary client data` there counts them."
                  .formatted(who, listed(keys));
          case CAPPED_COUNTS ->
              "With Tributary 0.4.0 at %s, the totals can show a small site's count of cases, and two such jobs can show one patient. Upgrade there, or use differential privacy."
                  .formatted(who);
          case CONVERSATIONS_CUT -> "Not all conversations are learned whole at " + who + why + ".";
          case CONVERSATIONS_UNCOUNTED ->
              reason == null
                  ? "How many conversations are too long is not reported by %s, because of policy.statistics or DP-SGD. `tributary client data` there counts them."
                      .formatted(who)
                  : "Some conversations may be too long for model.context-length at %s%s. A site counts their tokens once it has the model, and `job show` then says how many are cut off."
                      .formatted(who, why);
          case TOOLS ->
              "The conversations have tools, so the model learns to call them. `tributary evaluate` scores its calls.";
          case THINKS ->
              "Most answers of a site have a think block, so the trained model thinks before it answers. If other answers have none, ask for those with --no-think.";
          case FALLBACK_FOR_RELEASE -> earlier + "of an older release at " + who + ".";
          case FALLBACK_FOR_POLICY ->
              earlier + "a site's policy declines newer ones, at " + who + why + ".";
          case FALLBACK_FOR_APPROVAL ->
              earlier + "a steward has approved only those, at " + who + ".";
          case NO_EXACT_SUMS ->
              "The job trains its model in place of fitting it from sums, because of the policy of "
                  + who
                  + why
                  + ".";
          case FALLBACK_FOR_SMALL_SITES ->
              "The job trains its model in place of fitting it from sums, because it needs sites with too few rows of a class for exact sums: %s. The coordinator then sees their validation counts, even small ones.%s"
                  .formatted(who, remark);
          case OTHER ->
              Objects.requireNonNullElse(reason, "The job's plan has a note of another release.");
        };
    if (keys.contains("data.label.link") || keys.contains("analysis.trees.non-negative")) {
      text += " Predictions may be negative.";
    }
    return OneLine.of(cost == null ? text : text + " " + cost.text, Integer.MAX_VALUE);
  }

  /** Says what it means for the model's answers, in words that follow the job's name. */
  Optional<String> caveat() {
    return switch (kind) {
      case SMALL_SITES_LEFT_OUT ->
          Optional.of(
              "left out %s with too few rows of a class, so the predictions may be biased."
                  .formatted(counted()));
      case MERGED ->
          Optional.of(
              "could not use rare values of %s at %s, so answers for such values are less reliable."
                  .formatted(listed(keys), counted()));
      default ->
          Optional.ofNullable(cost)
              .map(lost ->
                  "fell back to an earlier method because of %s. %s"
                      .formatted(counted(), lost.text));
    };
  }

  private String counted() {
    return count + (count == 1 ? " site" : " sites");
  }

  private static String listed(List<String> names) {
    return names.stream().limit(MAX_NAMED).collect(Collectors.joining(", "))
        + (names.size() > MAX_NAMED ? " and " + (names.size() - MAX_NAMED) + " more" : "");
  }
}
