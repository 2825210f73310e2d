package io.tributary.common.receipts;

import io.tributary.common.algorithm.Counted;
import io.tributary.common.config.Checks;
import io.tributary.common.config.OneLine;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.TaskId;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * One round in a run's append-only, hash-chained transparency log; entry 0 names the job and its
 * initial weights.
 *
 * @param runId the run
 * @param sequence the round, from 0
 * @param previousHash {@link StatementBodies#hash} of entry {@code sequence - 1}; zeros in entry 0
 * @param jobDigest SHA-256 of the job's canonical JSON as it was submitted
 * @param attempt that was published; 0 in entry 0
 * @param baseDigest SHA-256 of the weights that the round started from; zeros in entry 0
 * @param folded every update in the model, by pseudonym
 * @param dropped every other selected site, by pseudonym
 * @param resultDigest SHA-256 of the new weights
 * @param optimizerState SHA-256 of what the server's optimizer remembers after the round; none in
 *     entry 0, and for plain averaging. The next round starts from it as from the weights, so
 *     without it no round could be aggregated again, or tell that the state was exchanged
 * @param publishedAt by the coordinator's clock; cut to milliseconds
 * @param opened how a masked round's sum was opened
 */
public record LogEntry(
    String runId,
    int sequence,
    Digest previousHash,
    Digest jobDigest,
    int attempt,
    Digest baseDigest,
    List<Folded> folded,
    List<Dropped> dropped,
    Digest resultDigest,
    Optional<Digest> optimizerState,
    Instant publishedAt,
    Optional<Opened> opened) {
  /** Of a round without masks. */
  public LogEntry(
      String runId,
      int sequence,
      Digest previousHash,
      Digest jobDigest,
      int attempt,
      Digest baseDigest,
      List<Folded> folded,
      List<Dropped> dropped,
      Digest resultDigest,
      Optional<Digest> optimizerState,
      Instant publishedAt) {
    this(
        runId,
        sequence,
        previousHash,
        jobDigest,
        attempt,
        baseDigest,
        folded,
        dropped,
        resultDigest,
        optimizerState,
        publishedAt,
        Optional.empty());
  }

  /**
   * The digests of the committee and of the sum of the keys, and the pseudonyms of the members that
   * gave it.
   */
  public record Opened(Digest committee, Digest key, List<String> by) {
    /** Checks the pseudonyms. */
    public Opened {
      by = List.copyOf(by);
      by.forEach(Pseudonyms::require);
      requireSorted("opening", by, Function.identity());
    }
  }

  /** Of {@code LogEntryBody}. */
  public static final int FORMAT = 1;

  /**
   * Most sites, folded and dropped together: with {@link Dropped#MAX_REASON_CHARACTERS} it keeps
   * the largest entry within {@link StatementBodies#MAX_BODY_BYTES}. A job must also fit a frame,
   * which only a simulation makes that large.
   */
  public static final int MAX_SITES = 32_768;

  /** Most bytes that one site adds to an entry. */
  public static final int SITE_BYTES = 256;

  /** What stands for "nothing before" in entry 0. */
  public static final Digest NOTHING = Digest.of(new byte[Digest.BYTES]);

  /**
   * An update in the model.
   *
   * @param pseudonym whose
   * @param updateDigest digest of its manifest
   * @param weight that its site claimed, as in its receipt, at least 1
   * @param counted for how much it counted; none where the rule is no mean, and in the entries of
   *     versions in which every update counted as claimed
   */
  public record Folded(
      String pseudonym, Digest updateDigest, long weight, Optional<Counted> counted) {

    /** Checks every part. */
    public Folded {
      Pseudonyms.require(pseudonym);
      Objects.requireNonNull(updateDigest, "updateDigest");
      Checks.atLeast("weight", weight, 1);
    }

    /** What its receipt says of it as well. */
    public Folded claimed() {
      return new Folded(pseudonym, updateDigest, weight, Optional.empty());
    }
  }

  /**
   * A selected site without a part in the model.
   *
   * @param pseudonym which
   * @param state {@code dropped}, {@code late} or {@code refused}
   * @param reason in the coordinator's words: 1 to {@link #MAX_REASON_CHARACTERS} printable ASCII
   *     characters
   */
  public record Dropped(String pseudonym, String state, String reason) {
    /** Longest reason. */
    public static final int MAX_REASON_CHARACTERS = 180;

    private static final Set<String> STATES = Set.of("dropped", "late", "refused");

    /** Checks every part. */
    public Dropped {
      Pseudonyms.require(pseudonym);
      if (!STATES.contains(state)) {
        throw new IllegalArgumentException(
            "a site without a part in the model is dropped, late or refused");
      }
      if (!reason.matches("[ -~]{1," + MAX_REASON_CHARACTERS + "}")) {
        throw new IllegalArgumentException(
            "a reason has 1 to " + MAX_REASON_CHARACTERS + " printable ASCII characters");
      }
    }

    /** Makes one of any reason, cut and cleaned to fit: publication must not fail for a word. */
    public static Dropped saying(String pseudonym, String state, String reason) {
      String ascii = OneLine.of(reason, MAX_REASON_CHARACTERS).replaceAll("[^ -~]", "?");
      return new Dropped(pseudonym, state, ascii.isEmpty() ? "no reason is known" : ascii);
    }
  }

  /**
   * Copies the lists and checks every part.
   *
   * @throws IllegalArgumentException naming the part that is wrong
   */
  public LogEntry {
    folded = List.copyOf(folded);
    dropped = List.copyOf(dropped);
    Objects.requireNonNull(jobDigest, "jobDigest");
    Objects.requireNonNull(resultDigest, "resultDigest");
    publishedAt = StatementBodies.instant("published at", publishedAt);
    if (!TaskId.isRunId(runId)) {
      throw new IllegalArgumentException("the run id breaks its grammar");
    }
    Checks.atLeast("sequence", sequence, 0);
    boolean first = sequence == 0;
    if (previousHash.equals(NOTHING) != first || baseDigest.equals(NOTHING) != first) {
      throw new IllegalArgumentException(
          "previous hash and base digest are zeros in entry 0 and in no other");
    }
    if (first && optimizerState.isPresent()) {
      throw new IllegalArgumentException("entry 0 has no optimizer state: no step was made yet");
    }
    if (first && attempt != 0) {
      throw new IllegalArgumentException("entry 0 belongs to no attempt");
    }
    Checks.atLeast("attempt", attempt, first ? 0 : 1);
    if (folded.isEmpty() != first || (first && !dropped.isEmpty())) {
      throw new IllegalArgumentException(
          "entry 0 names no sites, and every other at least one aggregated update");
    }
    if (folded.size() + dropped.size() > MAX_SITES) {
      throw new IllegalArgumentException(
          "an entry names at most %s sites, not %s"
              .formatted(MAX_SITES, folded.size() + dropped.size()));
    }
    requireSorted("folded", folded, Folded::pseudonym);
    requireSorted("dropped", dropped, Dropped::pseudonym);
    requireCountedAlike(folded);
    Set<String> counted = new HashSet<>();
    folded.forEach(update -> counted.add(update.pseudonym()));
    if (dropped.stream().anyMatch(site -> counted.contains(site.pseudonym()))) {
      throw new IllegalArgumentException("a site is both aggregated and dropped");
    }
  }

  /**
   * One bound cuts all weights of a round: whoever reads the entry sees that no site was counted
   * for less than another with the same claim.
   */
  private static void requireCountedAlike(List<Folded> folded) {
    long most =
        folded.stream()
            .flatMap(update -> update.counted().stream())
            .mapToLong(Counted::weight)
            .max()
            .orElse(0);
    for (Folded update : folded) {
      long weight = update.counted().map(Counted::weight).orElse(0L);
      if (weight != Math.min(update.weight(), most)) {
        throw new IllegalArgumentException(
            ("the update of %s with weight %s counts for %s, but in a round in which another"
                    + " counts for %s it must count for %s")
                .formatted(
                    update.pseudonym(),
                    update.weight(),
                    weight,
                    most,
                    Math.min(update.weight(), most)));
      }
    }
  }

  /** Sorted and unique at once, so that an entry can be written in one way only. */
  private static <T> void requireSorted(String name, List<T> sites, Function<T, String> pseudonym) {
    for (int i = 1; i < sites.size(); i++) {
      if (pseudonym.apply(sites.get(i - 1)).compareTo(pseudonym.apply(sites.get(i))) >= 0) {
        throw new IllegalArgumentException(
            "the " + name + " sites are not in the order of their pseudonyms, each once");
      }
    }
  }
}
