package io.tributary.client.train.data;

import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.ComparisonTask;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.job.ComparisonJob;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelToCompare;
import io.tributary.common.job.ModelToCompare.Training;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * The records on which a site scores all models of a comparison. Every model can read them. If
 * models were trained on this data, they are the validation set of the last of those, because a
 * model looks better on what it has seen.
 */
@NullMarked
public final class SharedRecords {
  private final ComparisonTask task;
  private final JobSpec job;
  private final SiteData all;
  private final Map<ModelToCompare, int[]> usable = new HashMap<>();
  private final BitSet chosen;
  private final SiteData data;
  private final Optional<Training> split;

  /** The validation set of running text is stretches of it, and no choice of its records. */
  private final boolean running;

  public SharedRecords(ComparisonTask task, SiteData all) {
    this.task = task;
    this.job = task.job();
    this.all = all;
    Dataset first = dataset(job.compare().getFirst(), all);
    running = first instanceof SequenceData sequences && sequences.isRunningText();
    chosen = bits(IntStream.range(0, first.count()));
    for (ModelToCompare model : job.compare()) {
      usable.put(model, dataset(model, all).usableRecords());
      chosen.and(bits(IntStream.of(usable.get(model))));
    }
    Optional<ModelToCompare> trained =
        job.compare().reversed().stream()
            .filter(model -> !ComparisonJob.scoresAll(job) && lastSplit(model).isPresent())
            .findFirst();
    split = trained.flatMap(this::lastSplit);
    if (trained.isPresent() && !running) {
      chosen.and(heldOut(trained.get(), split.orElseThrow()));
    }
    if (chosen.isEmpty()) {
      throw new TaskRefusedException("this site has no record that all of the models can score");
    }
    data = select(first, chosen.stream().toArray());
  }

  private static BitSet bits(IntStream records) {
    return records.collect(BitSet::new, BitSet::set, BitSet::or);
  }

  private SiteData select(Dataset from, int[] records) {
    return records.length == from.count() ? all : from.select(records);
  }

  private Dataset dataset(ModelToCompare model, SiteData of) {
    return Datasets.atSite(model.reading(job.name(), job.dataset()), of);
  }

  private List<Training> trainingsHere(ModelToCompare model) {
    return model.trainedBy().stream().filter(task.readHere()).toList();
  }

  private Optional<Training> lastSplit(ModelToCompare model) {
    return trainingsHere(model).reversed().stream().filter(each -> each.seed() != null).findFirst();
  }

  /** A record's side follows from its content or its person, so others may come and go. */
  private BitSet heldOut(ModelToCompare model, Training training) {
    int[] own = Objects.requireNonNull(usable.get(model));
    Dataset read =
        Datasets.atSite(
            model.job(job.name(), job.dataset(), training), select(dataset(model, all), own));
    return bits(read.validationRecords().map(record -> own[record]));
  }

  /** Returns a site's data with only these records. */
  public SiteData data() {
    return data;
  }

  public int count() {
    return chosen.cardinality();
  }

  public boolean areAValidationSet() {
    return split.isPresent();
  }

  /** Whether every model must read the same tokens, or they would score other passages. */
  public boolean areStretches() {
    return running && split.isPresent();
  }

  /** Returns them as a model reads them. */
  public ScoringSet of(ModelToCompare model) {
    return areStretches()
        ? Datasets.atSite(model.job(job.name(), job.dataset(), split.orElseThrow()), data)
            .validationSet()
        : dataset(model, data).testSet("this site's data", _ -> {});
  }

  /** Returns how many of them lie outside the validation set of a job that trained the model. */
  public long trainedOn(ModelToCompare model) {
    BitSet unseen = (BitSet) chosen.clone();
    for (Training training : trainingsHere(model)) {
      if (training.seed() == null || (running && split.filter(training::splitsAs).isEmpty())) {
        return count();
      } else if (!running) {
        unseen.and(heldOut(model, training));
      }
    }
    return (long) count() - unseen.cardinality();
  }
}
