package io.tributary.coordinator.job;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.UnweightedMean;
import io.tributary.common.head.HeadSolver;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.model.KebabCase;
import io.tributary.common.program.Exchanges;
import io.tributary.common.program.JointSteps;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.Trait;
import io.tributary.common.stated.FittedRounds;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.TunedDefaults;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.round.Attendance;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * How much of the sites' training data a job reads. It follows from the job's steps and the sites'
 * sizes, so it does not know of a site that chooses its own steps. Where batches or sites are drawn
 * at random, it gives the expected number.
 */
@NullMarked
public final class DataCoverage {
  private final JobSpec job;
  private Optional<String> unsolved = Optional.empty();
  private final Map<String, Long> sizes = new TreeMap<>();
  private final Map<String, BitSet> trainedIn = new TreeMap<>(); // rounds, from 0
  private final Set<String> seen = new HashSet<>();
  private final Set<String> inHead = new HashSet<>();
  private final LateSites late = new LateSites();
  private int rounds;

  public DataCoverage(JobSpec job) {
    this.job = job;
  }

  /** Takes a site's number of training examples. A coordinator learns it only from an update. */
  public void addSite(String site, long examples) {
    sizes.merge(site, examples, Math::max);
    seen.add(site);
  }

  /** Takes the job's next record. */
  public void add(RoundRecord record) {
    late.add(record);
    if (record.heldOut() != null) {
      record.heldOut().sites().forEach(site -> seen.add(site.site()));
    }
    record.sites().forEach(site -> seen.add(site.site()));
    if (record.outcome().equals(Exchanges.SOLVED)
        && KebabCase.of(HeadSolver.Phase.CUT_SHORT).equals(record.headSolve())) {
      unsolved =
          Optional.of(
              "The rounds trained the head, which is weaker at unequal sites: "
                  + record.reason()
                  + ".");
    }
    if (record.outcome().equals(Exchanges.SOLVED)) {
      record.sites().stream()
          .filter(site -> site.state().equals("folded"))
          .forEach(site -> inHead.add(site.site()));
    }
    if (!record.outcome().equals("committed")) {
      return;
    }
    for (RoundRecord.Site site : record.sites()) {
      if (site.state().equals("folded") && site.weight() != null) {
        addSite(site.site(), site.weight());
        trainedIn.computeIfAbsent(site.site(), any -> new BitSet()).set(rounds);
      }
    }
    rounds++;
  }

  /** Says what a job in this state will read, or has left unread. */
  public List<JobNote> notes(JobState state, Supplier<Optional<StatedJob>> stated) {
    List<JobNote> notes = new ArrayList<>();
    if (state == JobState.QUEUED) {
      openRounds(stated).map(JobNote::plan).ifPresent(notes::add);
    } else {
      longRounds(stated).map(JobNote::warning).ifPresent(notes::add);
    }
    if (state.isEnded()) {
      shortfalls().stream().map(JobNote::warning).forEach(notes::add);
    } else {
      planned().map(JobNote::plan).ifPresent(notes::add);
      cutWeights().map(JobNote::warning).ifPresent(notes::add);
    }
    return notes;
  }

  /** An external trainer draws its own batches. */
  private boolean applies() {
    return job.rounds() > 0 && !job.method().isAnalysis() && job.model().external() == null;
  }

  /** Says what a fine-tuning job will read, or any job that will leave examples unread. */
  public Optional<String> planned() {
    if (Trait.SINGLE_PASS.holdsFor(job) && job.data().features() != null) {
      return Optional.empty(); // the name of its method says all
    } else if (Trait.SINGLE_PASS.holdsFor(job)) {
      return Optional.of(
          "The job makes one pass over "
              + encoded()
              + " to encode them, and fits the head on their vectors.");
    }
    return plannedTraining()
        .map(sentence ->
            sentence
                + (Trait.ENCODES_RECORDS.holdsFor(job)
                    ? " Before and after that, it encodes " + encoded() + " and fits the head."
                    : "")
                + fittedRounds());
  }

  private String fittedRounds() {
    return FittedRounds.isFitted(job)
        ? " To keep the largest site's rounds short, it has %s of them, and scores %s."
            .formatted(
                job.rounds(), IntStream.rangeClosed(1, job.rounds()).filter(job::evaluates).count())
        : "";
  }

  /** Says of a queued job that its rounds are not settled yet. */
  public Optional<String> openRounds(Supplier<Optional<StatedJob>> stated) {
    return TunedDefaults.followsData(job)
            && stated.get().filter(keys -> FittedRounds.applies(keys, job)).isPresent()
        ? Optional.of("The job makes more and shorter rounds if a site turns out to be large.")
        : Optional.empty();
  }

  /** Warns of open rounds that could not be fitted to the largest site. */
  public Optional<String> longRounds(Supplier<Optional<StatedJob>> stated) {
    long largest =
        Math.max(
            sizes.values().stream().mapToLong(size -> size).max().orElse(0),
            job.model().base() == null || job.model().textConfig().head().perToken()
                ? 0
                : (long) (late.largestValidationSet() * (1 / job.data().heldOutShare() - 1)));
    if (!TunedDefaults.followsData(job)
        || FittedRounds.rounded(largest) == 0
        || perRound(largest) <= 2L * FittedRounds.STEPS * job.local().batchSize()
        || stated.get().filter(keys -> FittedRounds.applies(keys, job)).isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "The rounds are long, because the largest site did not tell its size before the start, or a site's policy allows no more rounds. See Large sites in docs/reference/pretrained.md.");
  }

  private String encoded() {
    int most = RoundProgram.of(job).maxSites();
    return sizes.size() > most ? "the records of up to " + sites(most) : "all records";
  }

  private Optional<String> plannedTraining() {
    boolean finetunes = job.model().base() != null;
    if (!applies() || sizes.isEmpty()) {
      return applies() && finetunes ? Optional.of(rule()) : Optional.empty();
    }
    double chosen = Math.min(1, (double) job.round().cohort() / seen.size());
    double read = 0;
    double unread = 0;
    for (long size : sizes.values()) {
      double passes = (double) perRound(size) * job.rounds() / size;
      read += chosen * passes * size;
      unread +=
          size
              * (continues(size)
                  ? Math.pow(1 - chosen, Math.floor(passes)) * (1 - chosen * (passes % 1))
                  : Math.pow(1 - chosen * shareOfRound(size), job.rounds()));
    }
    if (!finetunes && unread < 1) {
      return Optional.empty();
    }
    return Optional.of(
        String.format(
                Locale.ROOT,
                "The job reads %,.0f examples, or %.2f passes over the %,d training examples of %s.",
                read,
                read / total(),
                total(),
                sites(sizes.size()))
            + (unread < 1 || Trait.ENCODES_RECORDS.holdsFor(job)
                ? ""
                : String.format(
                    Locale.ROOT,
                    " About %,.0f of them (%.1f %%) will stay unread.",
                    unread,
                    100 * unread / total())));
  }

  private String rule() {
    LocalTraining local = job.local();
    if (job.method() == Method.JOINT_STEPS) {
      return String.format(
          Locale.ROOT,
          "Each round is one step, which reads up to about %,d examples of all sites together.",
          local.batchSize());
    }
    if (local.epochs() != null) {
      return "In each of its rounds, a site reads all its training examples "
          + times(local.epochs())
          + ".";
    }
    return TunedDefaults.spreadsPasses(job)
        ? "Over all rounds, a site reads all its training examples at least "
            + times(FittedRounds.passes(job))
            + "."
        : String.format(
            Locale.ROOT,
            "Over all rounds, a site reads up to %,d examples, however many it has.",
            (long) local.steps() * local.batchSize() * job.rounds());
  }

  /** Says what the rounds so far have not read, and which sites did not count in full. */
  public List<String> shortfalls() {
    List<String> lines = new ArrayList<>(unsolved.stream().toList());
    late.loss(Trait.SINGLE_PASS.holdsFor(job) ? Map.of() : sizes).ifPresent(lines::add);
    if (!applies() || trainedIn.isEmpty()) {
      return Stream.concat(lines.stream(), cutWeights().stream()).toList();
    }
    double unread =
        sizes.keySet().stream()
            .filter(site -> !inHead.contains(site))
            .mapToDouble(this::unread)
            .sum();
    if (unread >= 1) {
      lines.add(
          String.format(
              Locale.ROOT,
              "About %,.0f of %,d training examples (%.1f %%) stayed unread: %s.",
              unread,
              total(),
              100 * unread / total(),
              advice(unread)));
    }
    long idle =
        seen.stream().filter(site -> !sizes.containsKey(site) && !inHead.contains(site)).count();
    if (idle > 0) {
      lines.add("All data of " + sites(idle) + " that trained in no round stayed unread.");
    }
    cutWeights().ifPresent(lines::add);
    return Collections.unmodifiableList(lines);
  }

  /**
   * Names the sites whose weight has reached its bound. Such a site reports the bound, so the
   * coordinator does not know its size. Before any update, it gives the low bound of a masked job.
   */
  public Optional<String> cutWeights() {
    if (job.rounds() == 0
        || !Trait.LOCAL_STEPS.holdsFor(job)
        || job.aggregator() instanceof UnweightedMean) {
      return Optional.empty();
    }
    long max = job.update().maxWeight();
    if (sizes.isEmpty() && job.masksUpdates()) {
      return Optional.of(
          String.format(
              Locale.ROOT,
              "Under secure aggregation a site counts with at most %,d examples: raise update.max-weight if one has more.",
              max));
    }
    List<String> cut =
        sizes.entrySet().stream()
            .filter(site -> site.getValue() >= max)
            .map(Map.Entry::getKey)
            .toList();
    return cut.isEmpty()
        ? Optional.empty()
        : Optional.of(
            String.format(
                Locale.ROOT,
                "%s reached update.max-weight, %,d: raise it, so that further examples count. The weight is cut at %s.",
                sites(cut.size()),
                max,
                Attendance.names(cut)));
  }

  private double unreadWithoutAbsences() {
    return sizes.entrySet().stream()
        .filter(site -> !inHead.contains(site.getKey()))
        .mapToDouble(site -> site.getValue() * Math.pow(1 - shareOfRound(site.getValue()), rounds))
        .sum();
  }

  /** Names the cause of most of what stayed unread. */
  private String advice(double unread) {
    if (job.local().epochs() != null
        || TunedDefaults.spreadsPasses(job)
        || unreadWithoutAbsences() < unread / 2) {
      return "not every site trained in all of the job's rounds";
    }
    return job.protectsRecords()
        ? "DP-SGD draws its batches at random"
        : "set local.epochs in place of local.steps to read them all";
  }

  private double unread(String site) {
    long size = sizes.getOrDefault(site, 1L);
    BitSet trained = trainedIn.getOrDefault(site, new BitSet());
    if (!continues(size)) {
      return size * Math.pow(1 - shareOfRound(size), trained.cardinality());
    }
    // All passes have one order, so each round reads an arc of a circle. We add up the gaps.
    long length = perRound(size);
    long[] starts = trained.stream().mapToLong(round -> round * length % size).sorted().toArray();
    long gaps = starts.length == 0 ? size : 0;
    for (int i = 0; i < starts.length; i++) {
      long next = i + 1 < starts.length ? starts[i + 1] : starts[0] + size;
      gaps += Math.max(0, next - starts[i] - length);
    }
    return (double) gaps;
  }

  private boolean continues(long size) {
    return TunedDefaults.spreadsPasses(job) && perRound(size) < size;
  }

  private long perRound(long size) {
    if (Trait.SINGLE_PASS.holdsFor(job)) {
      return size;
    }
    LocalTraining local = TunedDefaults.atSite(job, size);
    long batch =
        job.protectsRecords()
            ? Math.round(size * JointSteps.drawnRate(job, Math.max(1, size)))
            : local.batchSize();
    return local.steps() == null ? size * local.epochs() : local.steps() * batch;
  }

  /** The probability that one round reads a given example. */
  private double shareOfRound(long size) {
    return job.protectsRecords() && !Trait.SINGLE_PASS.holdsFor(job)
        ? 1 - Math.pow(1 - JointSteps.drawnRate(job, size), job.local().steps())
        : Math.min(1, (double) perRound(size) / size);
  }

  private long total() {
    return sizes.values().stream().mapToLong(size -> size).sum();
  }

  private static String sites(long count) {
    return count + (count == 1 ? " site" : " sites");
  }

  private static String times(int count) {
    return count == 1 ? "once" : count + " times";
  }
}
