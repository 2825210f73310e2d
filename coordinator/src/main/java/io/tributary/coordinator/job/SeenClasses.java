package io.tributary.coordinator.job;

import io.tributary.common.config.Kinds;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.JobClasses;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.Scores;
import io.tributary.common.program.Trait;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.v1.EvaluationReport;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Which classes a job's sites have shown, and which of them its model has had records of. */
@NullMarked
final class SeenClasses {
  /** With more classes every round's record would be long. */
  private static final int MAX_SCORED = 100;

  private final JobSpec job;
  private final JobClasses classes;
  private final Map<String, BitSet> inTraining = new HashMap<>(); // by site
  private final Map<String, BitSet> inValidation =
      new HashMap<>(); // of the sites that tell only that
  private final Set<String> uncounted = new HashSet<>(); // they have trained, on unknown classes
  private final BitSet trained = new BitSet();
  private Optional<BitSet> bySums = Optional.empty();

  SeenClasses(JobSpec job) {
    this.job = job;
    this.classes = new JobClasses(job);
  }

  void reported(SiteName site, EvaluationReport report) {
    if (report.hasTrainingClasses()) {
      inTraining.put(
          site.value(),
          classes.withOutput(BitSet.valueOf(report.getTrainingClasses().toByteArray())::get));
    } else {
      validated(report.getAnswerCountsList())
          .ifPresent(found -> inValidation.put(site.value(), found));
    }
  }

  private Optional<BitSet> validated(List<Long> counts) {
    if (classes.names().isEmpty() || counts.size() < 3 * classes.names().size()) {
      return Optional.empty();
    }
    BitSet found = new BitSet();
    IntStream.range(0, classes.names().size())
        .filter(c -> counts.get(3 * c) > 0)
        .forEach(found::set);
    return Optional.of(found);
  }

  void published(ModelReference model) {
    bySums =
        model
            .untrained()
            .map(none -> classes.allBut(classes.withOutput(output -> !none.get(output))));
  }

  /** Returns the classes of which these sites have shown no record; empty if that is hidden. */
  Optional<List<String>> lackingAt(Set<SiteName> sites) {
    if (inTraining.isEmpty() && inValidation.isEmpty()) {
      return bySums.map(classes::named);
    }
    BitSet shown = new BitSet();
    for (SiteName site : sites) {
      shown.or(
          inTraining.getOrDefault(
              site.value(), inValidation.getOrDefault(site.value(), new BitSet())));
    }
    return Optional.of(classes.named(classes.allBut(shown)));
  }

  /** Takes the job's next record, also after a restart. */
  void add(RoundRecord record) {
    SiteRounds.aggregated(record).forEach(site -> uncounted.add(site.site()));
    if (record.untrainedClasses() != null) {
      trained.or(classes.allBut(JobClasses.ofHex(record.untrainedClasses())));
      uncounted.clear();
    }
  }

  /** Returns {@link RoundRecord#untrainedClasses} after a round with these sites. */
  @Nullable String untrainedAfter(List<RoundRecord.Site> sites) {
    List<String> folded =
        sites.stream()
            .filter(site -> site.state().equals("folded"))
            .map(RoundRecord.Site::site)
            .toList();
    if (classes.names().isEmpty() || folded.isEmpty()) {
      return null;
    } else if (Trait.COUNTS_CLASSES.holdsFor(job) || bySums.isPresent()) {
      return bySums.map(JobClasses::hex).orElse(null);
    }
    uncounted.addAll(folded);
    uncounted.stream().map(inTraining::get).filter(Objects::nonNull).forEach(trained::or);
    uncounted.removeIf(inTraining::containsKey);
    BitSet untrained = classes.allBut(trained);
    return uncounted.isEmpty() || untrained.isEmpty() ? JobClasses.hex(untrained) : null;
  }

  /** Returns {@link RoundRecord.HeldOut#unscoredClasses} for the sum of the sites' answers. */
  @Nullable String unscored(AnswerSums answers) {
    return validated(answers.counts())
        .map(classes::allBut)
        .filter(none -> !none.isEmpty())
        .map(JobClasses::hex)
        .orElse(null);
  }

  /**
   * Scores that sum. Only the sum is scored by class, since one site's classes may be a few
   * patients.
   */
  @Nullable Scores scores(AnswerSums answers, long examples, @Nullable Double threshold) {
    Scores scores = answers.scores(job, examples, threshold);
    int count = classes.names().size();
    if (scores == null || scores.majority() == null || count > MAX_SCORED) {
      return scores;
    }
    List<Long> counts = new ArrayList<>(answers.counts().subList(0, 3 * count));
    counts.add(0L); // several labels are counted alike, but for this last number
    return Kinds.with(
        scores,
        "by-class",
        new AnswerSums(counts, List.of())
            .scoresByF1(Objective.MULTI_LABEL, classes.names(), examples)
            .byClass());
  }
}
