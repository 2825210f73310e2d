package io.tributary.coordinator.job;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.round.SiteState;
import io.tributary.coordinator.round.SiteTask;
import java.util.List;
import java.util.Optional;

/**
 * A job as it stands: {@code GET /v1/status}. Component names are the JSON's keys and part of the
 * contract.
 *
 * @param job its name
 * @param state {@code starting}, {@code training}, {@code evaluating}, {@code completed}, {@code
 *     failed}, {@code stopped}, {@code paused} or {@code suspended}
 * @param reason why it failed or stopped, or which members it waits for
 * @param round the round in work, or the last one
 * @param rounds how many there will be
 * @param attempt at the round in work
 * @param phase state of the round or evaluation machine, such as {@code collecting}
 * @param waiting what the round in work lacks to begin; absent if nothing
 * @param modelDigest SHA-256 of the head
 * @param sites every connected site and every site with a task
 * @param history ended attempts, oldest first, at most the last {@link #MAX_HISTORY}
 * @param bytesUp from sites, in this process; of a job that it did not work on, in all rounds
 * @param bytesDown to sites, likewise
 * @param seconds since this process took the job up, likewise
 * @param peakResidentBytes of the process, some seconds old at most; absent where the system does
 *     not tell
 * @param roundsAtMost true if {@code rounds} is only an upper bound, as of an analysis; else absent
 * @param headExchange while the head is being solved, the exchange in work, from 1; else absent
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record JobStatus(
    String job,
    String state,
    String reason,
    int round,
    int rounds,
    Integer attempt,
    String phase,
    Waiting waiting,
    String modelDigest,
    List<Site> sites,
    List<RoundRecord> history,
    long bytesUp,
    long bytesDown,
    double seconds,
    Long peakResidentBytes,
    Boolean roundsAtMost,
    Integer headExchange) {

  /** Most records kept in memory; {@code rounds.jsonl} has all. */
  public static final int MAX_HISTORY = 256;

  /**
   * A round for which too few sites are there.
   *
   * @param there sites that can take part, with those whose update is there already
   * @param needed fewest that it takes
   * @param millisLeft how long it still waits before the job fails
   */
  public record Waiting(int there, int needed, long millisLeft) {}

  /**
   * One site.
   *
   * @param site its name
   * @param connected whether it is connected now
   * @param state of its task: {@code idle} if it has none
   * @param done steps, windows or bytes done; absent where there is nothing to count
   * @param total of them
   * @param reason why its task ended without a result, or that its updates are bounded round after
   *     round
   * @param rejoins how often it came back while its task was open
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Site(
      String site,
      boolean connected,
      String state,
      Long done,
      Long total,
      String reason,
      int rejoins) {
    /** A site as it stands; {@code otherwise} is why it is selected last, if it is. */
    static Site of(
        SiteName name, boolean connected, Optional<SiteTask> task, Optional<String> otherwise) {
      Optional<SiteState> state = task.map(SiteTask::state);
      Optional<SiteState> counting = state.filter(known -> known.total() > 0);
      return new Site(
          name.value(),
          connected,
          state.map(SiteState::label).orElse("idle"),
          counting.map(SiteState::done).orElse(null),
          counting.map(SiteState::total).orElse(null),
          state
              .map(SiteState::reason)
              .filter(reason -> !reason.isEmpty())
              .or(() -> otherwise)
              .orElse(null),
          task.map(SiteTask::rejoins).orElse(0));
    }
  }
}
