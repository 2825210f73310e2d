package io.tributary.coordinator.results;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Map;

/**
 * One submitted job in a list: {@code GET /v1/jobs}. Component names are the JSON's keys and part
 * of the contract.
 *
 * @param job its name
 * @param runId its name on the wire and in receipts
 * @param state {@code queued}, {@code running}, {@code pausing}, {@code stopping}, {@code paused},
 *     {@code completed}, {@code failed} or {@code stopped}
 * @param reason why it is paused or has ended without a result
 * @param round rounds committed so far
 * @param rounds how many there will be
 * @param modelDigest SHA-256 of the finished model, or else the newest published one; absent if
 *     there is none
 * @param modelDirectory where it is; absent if there is none
 * @param submittedAt in ISO 8601, by the coordinator's clock
 * @param roundsAtMost true if {@code rounds} is only an upper bound, as of an analysis; else absent
 * @param submittedBy who submitted it; absent if that is not known
 * @param sites the sites that have accepted it; once it has ended, those that took part
 * @param missingSites its other sites, each with the reason; absent if there are none
 * @param waitsForSites true if it has stepped aside until its sites are back, or has ended for lack
 *     of them and can be resumed; else absent
 * @param waiting true if it has begun but cannot advance, for any reason; else absent
 * @param study the study that it belongs to; absent if it names none
 * @param waitsForRepeat true if it waits for {@code client approve}, as it could show a few persons
 *     or one site; else absent
 * @param waitKind for the coordinator's own page, and not in the JSON; null without such a wait
 * @param sitesInReason the sites that the reason of a wait lists, or null; not in the JSON either
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record JobView(
    String job,
    String runId,
    String state,
    String reason,
    int round,
    int rounds,
    String modelDigest,
    String modelDirectory,
    String submittedAt,
    Boolean roundsAtMost,
    String submittedBy,
    List<String> sites,
    Map<String, String> missingSites,
    Boolean waitsForSites,
    Boolean waiting,
    String study,
    Boolean waitsForRepeat,
    @JsonIgnore Wait waitKind,
    @JsonIgnore List<String> sitesInReason) {

  /** A wait whose reason continues the words "The job". */
  public enum Wait {
    /** It cannot go on yet. */
    NEEDED,
    /** It has its quorum, so its operator may let it go on without the other sites. */
    OPTIONAL
  }

  /** The committed rounds in words, and of how many if that is known. */
  public String progress() {
    return round + (roundsAtMost == null ? " of " + rounds : "");
  }
}
