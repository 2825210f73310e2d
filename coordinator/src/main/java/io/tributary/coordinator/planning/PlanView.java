package io.tributary.coordinator.planning;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.tributary.common.history.PlanNote;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.SiteValues;
import io.tributary.common.model.KebabCase;
import io.tributary.common.program.PrivateOutlook;
import io.tributary.common.program.Trait;
import io.tributary.common.stated.JobMethod;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import io.tributary.common.wire.SiteCheck;
import io.tributary.coordinator.round.Attendance;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A plan as the terminal and the page show it: the answer of {@code POST /v1/plan}.
 *
 * @param checks of the connected and the named sites
 * @param undecided those of them that may still accept
 * @param away the absent sites, each with the reason
 * @param awaitsSteward whether {@code POST /v1/check} would lay the job before a steward
 * @param costs the warnings of a weaker method, which the lead should get to decline
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record PlanView(
    Outcome outcome,
    String method,
    @Nullable String methodName,
    int quorum,
    SortedMap<String, SiteCheck> checks,
    List<String> undecided,
    SortedMap<String, String> away,
    boolean awaitsSteward,
    List<String> notes,
    List<String> warnings,
    List<String> costs,
    List<Alternative> alternatives) {

  public enum Outcome {
    @JsonProperty("run")
    RUN,
    @JsonProperty("wait")
    WAIT,
    @JsonProperty("refuse")
    REFUSE
  }

  /** A {@link Plan.Alternative}, with its job as a body of {@code POST /v1/jobs}. */
  public record Alternative(String action, String keys, String body) {}

  public static PlanView of(Plan.Decided plan, Submission submitted) {
    Plan.Outline outline = plan.outline();
    JobSpec job = outline.job();
    Answers answers = outline.answers();
    SortedMap<String, SiteCheck> checks = new TreeMap<>();
    answers.bySite().forEach((site, answer) -> checks.put(site, answer.check()));
    SortedMap<String, String> away = new TreeMap<>();
    outline.away().forEach(site -> away.put(site.name(), site.whyAway()));
    List<String> notes = new ArrayList<>();
    List<String> warnings = new ArrayList<>();
    List<String> costs = new ArrayList<>();
    for (PlanNote note : outline.notes()) {
      if (note.kind() != PlanNote.Kind.LEFT_OUT) { // the checks say that
        (note.cost() != null ? costs : note.warns() ? warnings : notes).add(note.text());
      }
    }
    warnings.addAll(
        JobMethod.warnings(
            submitted.stated().orElseGet(() -> StatedJob.copyOf(job)), job, outline.notes()));
    if (Trait.EXACT_TABLE_MODEL.holdsFor(job)
        && !Trait.POOLED_CELLS.holdsFor(job)
        && outline.notes().stream().noneMatch(note -> note.kind() == PlanNote.Kind.MERGED)
        && SiteValues.hasOpenCategory(job)) {
      notes.add(
          "A value that fewer than policy.least-cell persons of a site have is merged there, and may lose its effect. `tributary client data --job` shows that at each site.");
    }
    List<Long> records =
        checks.values().stream().map(SiteCheck::usableRows).filter(Objects::nonNull).toList();
    // A site that is away, or that waits for its steward, may be large.
    if (records.size() >= Math.max(checks.size(), job.round().cohort())) {
      PrivateOutlook.warning(job, records).ifPresent(warnings::add);
    }
    PrivateOutlook.sharing(job, job.round().cohort()).ifPresent(notes::add);
    boolean ready = answers.sites(Willingness.ACCEPTS::equals).size() >= job.round().quorum();
    return new PlanView(
        plan instanceof Plan.Refuse refuse && refuse.isFinal()
            ? Outcome.REFUSE
            : ready ? Outcome.RUN : Outcome.WAIT,
        KebabCase.of(outline.method()),
        JobMethod.name(job)
            .orElse(
                switch (outline.method()) {
                  case TRAINED -> "training by local steps, in rounds 1 to " + job.rounds();
                  case DP_SGD -> "DP-SGD, in rounds 1 to " + job.rounds();
                  default -> null;
                }),
        job.round().quorum(),
        checks,
        answers.sites(answer -> answer.mayAccept() && answer != Willingness.ACCEPTS),
        away,
        answers.has(Willingness.UNAPPROVED),
        notes,
        warnings,
        costs,
        outline.alternatives().stream()
            .map(other ->
                new Alternative(
                    other.action(),
                    other.keys(),
                    new String(other.job().toJson(), StandardCharsets.UTF_8)))
            .toList());
  }

  /** Says why nobody should submit the job; null unless its outcome is {@link Outcome#REFUSE}. */
  @JsonProperty
  public @Nullable String refusal() {
    if (outcome != Outcome.REFUSE) {
      return null;
    }
    String lost =
        "nothing was submitted, because the job cannot reach its quorum of %d without %s."
            .formatted(quorum, Attendance.listed(declining()));
    return Stream.concat(Stream.of(lost), warnings.stream()).collect(Collectors.joining(" "));
  }

  /** Returns the reasons of the sites whose refusal is final. */
  public SortedMap<String, String> declining() {
    SortedMap<String, String> reasons = new TreeMap<>();
    checks.forEach((site, check) -> {
      if (check.refusal() != null && !undecided.contains(site) && !away.containsKey(site)) {
        reasons.put(site, check.refusal());
      }
    });
    return reasons;
  }

  public List<String> accepting() {
    return checks.entrySet().stream()
        .filter(site -> site.getValue().refusal() == null)
        .map(Map.Entry::getKey)
        .toList();
  }
}
