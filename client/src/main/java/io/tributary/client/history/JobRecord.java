package io.tributary.client.history;

import io.tributary.common.page.Sheet;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One job that a site was offered. Its components are the keys of {@code client jobs --output
 * json}.
 *
 * @param state at this site: waits, approved, refused, taken or declined by its policy, or
 *     undecided
 * @param by who made the decision that holds now, for {@code reason}
 * @param question what a near repeat could show, until that is approved
 * @param run null if the job was never submitted
 * @param progress where the job stands at the coordinator, as far as the site has heard
 * @param declined why the site's policy, budget or data rule the job out
 * @param left what the site has sent for it
 * @param sentResults whether that is more than its answers to the coordinator's plan
 * @param epsilon what it has cost; null if nothing has left with noise
 * @param scores of its finished model, on this site's validation data
 * @param reviewable whether the site still has the job's text
 */
public record JobRecord(
    String name,
    String digest,
    String state,
    @Nullable String by,
    @Nullable String reason,
    @Nullable String submittedBy,
    @Nullable String purpose,
    @Nullable String reference,
    @Nullable String question,
    @Nullable String run,
    @Nullable String offeredAt,
    String progress,
    boolean ended,
    List<Decision> decisions,
    @Nullable String declined,
    List<String> left,
    boolean sentResults,
    @Nullable Double epsilon,
    @Nullable String scores,
    boolean reviewable) {

  /** A person has approved or refused. */
  public record Decision(String at, String who, String did, @Nullable String reason) {
    boolean repeats(Decision other) {
      return who.equals(other.who) && did.equals(other.did) && Objects.equals(reason, other.reason);
    }
  }

  public boolean waits() {
    return state.equals("waits");
  }

  /** Says when the job came, from whom, and for what. */
  public String asked() {
    return Objects.toString(offeredAt, "at an unknown time")
        + (submittedBy == null ? "" : ", by " + submittedBy)
        + (purpose == null ? "" : ": " + purpose);
  }

  /** Says who decided what, the oldest decision first. */
  public String decided() {
    List<String> all = new ArrayList<>();
    String before = "";
    for (Decision made : decisions) {
      all.add(
          "%s by %s, %s%s"
              .formatted(
                  before.equals("approved") && made.did.equals("refused") ? "withdrawn" : made.did,
                  made.who,
                  made.at,
                  made.reason == null ? "" : ": " + made.reason));
      before = made.did;
    }
    if (declined != null) {
      all.add("declined by this site: " + declined);
    }
    if (!all.isEmpty()) {
      return String.join("; ", all);
    }
    return state.equals("taken") ? "taken by this site's policy" : "nobody has decided";
  }

  public String whatLeft() {
    return left.isEmpty() ? "no results" : String.join("; ", left);
  }

  public String cost() {
    if (epsilon != null) {
      return "epsilon " + Sheet.number(epsilon);
    }
    return sentResults ? "unbounded, since it has no noise" : "nothing";
  }
}
