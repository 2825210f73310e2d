package io.tributary.client.history;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.consent.SiteConsent;
import io.tributary.common.job.ShownState;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One job as the lines of a site's audit tell of it, from the first question to its end. */
final class Offer {
  private static final String SIZE = "its number of records";

  final String name;
  final String firstAt;

  /** Null while the coordinator has only asked about a draft. */
  @Nullable String run;

  String digest = "";
  @Nullable String submittedBy;
  @Nullable String purpose;
  @Nullable String reference;

  /** Why the site's policy, budget or data rule the job out. */
  @Nullable String declined;

  /** Whether it would have taken one of the forms that a plan has asked about. */
  boolean takesSomeForm;

  boolean agreed;

  private String state = "not submitted";
  private String reason = "";
  private boolean ended;
  private boolean declinedWithMasks;
  private boolean resultsTellSize;
  private final Tally uploads = new Tally("uploads");
  private final Tally evaluations = new Tally("evaluation results");
  private final Set<String> toldBefore = new LinkedHashSet<>();

  /** Counts the releases of one kind. One that is sent again counts once. */
  private static final class Tally {
    @Nullable String what;
    int count;
    String last = "";

    Tally(String what) {
      this.what = what;
    }

    void add(JsonNode line) {
      String release = line.path("round").asText() + line.path("digest").asText();
      count += release.equals(last) ? 0 : 1;
      last = release;
    }

    boolean hasAny() {
      return what != null && count > 0;
    }

    @Override
    public String toString() {
      return what + (count == 1 ? "" : ", " + count + " times");
    }
  }

  Offer(String name, String firstAt) {
    this.name = name;
    this.firstAt = firstAt;
  }

  void add(String did, JsonNode line) {
    switch (did) {
      case "checked-job" -> {
        describe(line);
        checked(line);
      }
      case "named-values" -> toldBefore.add("common values of " + line.path("columns").asText());
      case "sent-labels" -> toldBefore.add("the labels " + line.path("labels").asText());
      case "examined-job" -> {
        describe(line);
        uploads.what = line.path("uploads").asText("uploads");
        resultsTellSize = line.has("metrics");
        evaluations.what = line.path("evaluations").textValue();
      }
      case "announced" -> {
        digest = line.path("job").asText();
        moveTo(line.path("state").asText());
      }
      case "answered" -> {
        String verdict = line.path("verdict").asText();
        declined = verdict.equals("refuses") ? ownReason(line) : null;
        takesSomeForm = false;
        agreed |= verdict.equals("agrees");
      }
      case "offered-update" -> uploads.add(line);
      case "sent-evaluation" -> evaluations.add(line);
      case "ended-job" -> {
        end(ending(line));
        reason = line.path("reason").asText();
      }
      case "logged-end" -> {
        if (!ended) {
          end(ending(line));
        }
      }
      default -> {}
    }
  }

  /** A plan adds masks if a site needs them, so a refusal with them has the real cause. */
  private void checked(JsonNode line) {
    boolean masked = line.path("masked").asBoolean();
    takesSomeForm |= !line.has("reason");
    if (line.has("reason") && (masked || !declinedWithMasks)) {
      declined = ownReason(line);
      declinedWithMasks = masked;
    }
    if (line.has("metrics")) {
      toldBefore.add(SIZE);
    }
  }

  private void describe(JsonNode line) {
    if (run == null || line.has("run")) {
      digest = line.path("job").asText();
    }
    submittedBy = line.path("submitted-by").asText(submittedBy);
    purpose = line.path("purpose").textValue();
    reference = line.path("reference").textValue();
  }

  /** A steward's refusal has a line of its own, which names the person. */
  private static @Nullable String ownReason(JsonNode line) {
    String why = line.path("reason").asText();
    return why.startsWith(SiteConsent.STEWARD_REFUSES) ? null : why;
  }

  private static String ending(JsonNode line) {
    if (line.path("completed").asBoolean()) {
      return "completed";
    } else if (!line.has("stopped")) {
      return "ended";
    }
    return line.path("stopped").asBoolean() ? "stopped" : "failed";
  }

  private void moveTo(String next) {
    reason = next.equals(state) ? reason : "";
    state = next;
    ended = ShownState.of(next).isEnded();
  }

  void end(String how) {
    moveTo(how);
    ended = true;
  }

  boolean hasEnded() {
    return ended;
  }

  String progress() {
    return reason.isEmpty() || state.equals("completed")
        ? state
        : reason.startsWith(state) ? reason : state + ": " + reason;
  }

  boolean hasSentResults() {
    return uploads.hasAny() || evaluations.hasAny();
  }

  List<String> left() {
    Set<String> all = new LinkedHashSet<>();
    for (Tally tally : List.of(uploads, evaluations)) {
      if (tally.hasAny()) {
        all.add(tally.toString());
      }
    }
    if (resultsTellSize && hasSentResults()) {
      all.add(SIZE);
    }
    all.addAll(toldBefore);
    return List.copyOf(all);
  }
}
