package io.tributary.client.train.data;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataProblem.Topic;
import io.tributary.client.data.cells.LabelCells;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.files.DataProblems;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.PrivateData;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.FixedSplit;
import io.tributary.common.job.JobClasses;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.runtime.Derived;
import io.tributary.common.store.Sha256;
import io.tributary.common.wire.SiteCheck;
import io.tributary.training.TrainingEngine;
import io.tributary.training.examples.RecordPersons;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A site's rows, texts, conversations or images, as one job reads them. Records are numbered from
 * 0. An instance is cheap to make, and is used by one thread.
 *
 * <p>A {@link TaskRefusedException} travels to the coordinator, so it names neither a file nor a
 * label of the site. Warnings and findings are for the site's own eyes.
 */
public abstract class Dataset {
  /**
   * How well texts suit a job.
   *
   * @param truncated texts that are longer than the model's context
   * @param unknownLabels labels that the job cannot read, with the number of texts of each
   */
  public record Fit(int truncated, List<String> absentClasses, Map<String, Integer> unknownLabels) {
    public static final Fit NO_FINDINGS = new Fit(0, List.of(), Map.of());
  }

  /** What a report says of a job. The counts are null without a split. */
  public record Review(
      List<DataProblem> problems,
      List<String> proposals,
      @Nullable Integer training,
      @Nullable Integer heldOut) {
    public static final Review NONE = new Review(List.of(), List.of(), null, null);
  }

  private static final Derived<String> DIGESTS = new Derived<>();
  private static final Derived<BitSet> CLASSES = new Derived<>();

  final JobSpec job;
  final SiteData data;

  Dataset(JobSpec job, SiteData data) {
    this.job = job;
    this.data = data;
  }

  /** Names a record in the plural, such as "rows". */
  public abstract String unit();

  public abstract int count();

  /** Estimates the examples without a tokenizer, for a job that leaves its rounds open. */
  public long roughExamples() {
    return count();
  }

  /** Returns a record's label as text, or null if it has none. */
  public abstract @Nullable String label(int record);

  /** Returns the data of a site that has only these records, which ascend. */
  public abstract SiteData select(int[] records);

  /** Returns the records of each person, ordered by the first of each. Others stand alone. */
  public List<int[]> groups() {
    return recordPersons().groups(count());
  }

  /** Returns whose each record is. */
  RecordPersons recordPersons() {
    return RecordPersons.NONE;
  }

  /**
   * Sorts records into the classes by which a partition deals. Those of a number are its tenths.
   */
  public List<LabelClass> classes(IntStream records, Consumer<String> warnings) {
    IntFunction<String> label = record -> Objects.toString(label(record), "");
    return job.objective() == Objective.REGRESSION
        ? LabelClass.ofTenths(records, label)
        : LabelClass.ofLabels(records, label);
  }

  /**
   * Sorts texts or images by what the job learns from their labels, however these are written: a
   * class, a set of classes, or the tenth of a number.
   */
  public final List<LabelClass> classesOfTargets(IntStream records) {
    List<String> names = job.data().classes();
    if (names == null) {
      return classes(records, warning -> {});
    }
    Vocabulary known = Vocabulary.ofValues(names);
    LabelCells cells = new LabelCells(names);
    return LabelClass.ofLabels(
        records,
        record -> {
          List<String> own =
              labels(record, cells).stream()
                  .map(label -> known.contains(label) ? names.get(known.indexOf(label)) : label)
                  .distinct()
                  .sorted()
                  .toList();
          return own.isEmpty() ? "(no label)" : LabelCells.join(own);
        });
  }

  List<String> labels(int record, LabelCells cells) {
    return cells.split(Objects.toString(label(record), ""));
  }

  /** Returns hashes of the records, which are equal for equal records of two data sets. */
  public abstract LongStream identities();

  /** Returns a digest of all records and their labels, which nobody can compute without them. */
  public String digest() {
    return DIGESTS.get(
        data,
        job.data(),
        () -> {
          MessageDigest sha256 = Sha256.begin();
          ByteBuffer word = ByteBuffer.allocate(Long.BYTES);
          LongStream.concat(
                  identities(), data.images().isPresent() ? persons() : LongStream.empty())
              .forEachOrdered(each -> sha256.update(word.putLong(0, each).array()));
          data.images()
              .ifPresent(all ->
                  IntStream.range(0, all.count())
                      .forEach(image ->
                          sha256.update(
                              (all.label(image) + "\0").getBytes(StandardCharsets.UTF_8))));
          return Sha256.hex(sha256);
        });
  }

  /** Returns a hash of each record's person, in the manner of {@link SiteData#persons}. */
  public LongStream persons() {
    return data.persons();
  }

  /** Returns a hash of each image's Patient ID, if the job uses that. */
  public final LongStream patientIds() {
    return data.images().filter(any -> job.data().patientIds() != null).stream()
        .flatMapToLong(all -> IntStream.range(0, all.count()).mapToLong(all::patientId))
        .filter(id -> id != 0);
  }

  /** Whether unrelated records are often equal, as rows of a few coarse columns are. */
  public boolean repeatsByChance() {
    return false;
  }

  /** Splits the data for a job without DP-SGD, or refuses the job. */
  public abstract Split split();

  /** Returns the validation set of {@link #split} record by record. */
  public abstract ScoringSet validationSet();

  /** Returns the records that {@link #testSet} scores, ascending. */
  abstract int[] usableRecords();

  /** Returns the records of {@link #validationSet}, if all are usable and none is running text. */
  abstract IntStream validationRecords();

  /** Returns the data for DP-SGD. This must never refuse because of what a record holds. */
  public abstract PrivateData privateData(TrainingEngine engine);

  /** Returns the usable records of one side of a private job's split. */
  public abstract ScoringSet usable(int[][] side);

  /**
   * Returns all usable records as a test set, which messages call by this name.
   *
   * @throws UserErrorException if a label does not fit the job, or no record is usable
   */
  public abstract ScoringSet testSet(String name, Consumer<String> warnings);

  /** Returns what a coordinator may hear about the columns; empty if the data has none. */
  public Optional<SiteCheck> checkColumns() {
    return Optional.empty();
  }

  /** Returns how many tokens of a text the model reads; 0 if the records are no texts. */
  public int contextLength() {
    return 0;
  }

  /** Returns the records whose annotations a pretrained model cannot learn. */
  public Misfits misfits() {
    return new Misfits(unit());
  }

  /** Returns the labels that the job's classes lack, each with its number of records. */
  public Map<String, Integer> unknownLabels() {
    return misfits().labels();
  }

  /** Counts the labels that pass a test, in one spelling each. */
  final Map<String, Integer> countLabels(Predicate<String> wanted) {
    Map<String, Long> spellings =
        IntStream.range(0, count())
            .mapToObj(this::label)
            .filter(label -> label != null && !Words.isMissing(label) && wanted.test(label))
            .collect(Collectors.groupingBy(label -> label, TreeMap::new, Collectors.counting()));
    Map<String, Integer> counts = new TreeMap<>();
    Vocabulary.merged(spellings).forEach((label, count) -> counts.put(label, count.intValue()));
    return counts;
  }

  /** Returns the outputs of the job's classifier that some training record has. */
  public final BitSet trainingClasses() {
    return CLASSES.get(
        data,
        List.of(job.model(), job.data(), job.seed(), FixedSplit.holdsFor(job)),
        () -> split().trainingClasses(job));
  }

  /** Measures texts against the job, or refuses a job that cannot read them. */
  public Fit fit() {
    return Fit.NO_FINDINGS;
  }

  /** Lists the warnings that hold with and without DP-SGD. */
  public List<DataProblem> warnings() {
    return List.of();
  }

  /** Warns if the base model's tokenizer does not know much of the texts. */
  public Optional<String> vocabularyWarning() {
    return Optional.empty();
  }

  /** Lists the further problems of a job without DP-SGD. */
  public abstract List<DataProblem> findings();

  /** Reviews the data for a job without DP-SGD, even if it is refused. */
  public Review review() {
    try {
      Split split = split();
      int heldOut = Math.toIntExact(split.plan(job).evaluationExamples());
      return new Review(findings(), List.of(), split.trainingCount(), heldOut);
    } catch (TaskRefusedException toldByTheAdmission) {
      return new Review(findings(), List.of(), null, null);
    }
  }

  /** Lists what a site's owner should know under DP-SGD, given which records the job can use. */
  final List<DataProblem> privateFindings(int count, IntPredicate usable) {
    List<DataProblem> found = new ArrayList<>(DataProblems.ofUnusable(unit(), count, usable));
    if (!found.isEmpty() && !new JobClasses(job).names().isEmpty()) {
      try {
        found.addAll(DataProblems.ofUnknownLabels(unknownLabels()));
      } catch (TaskRefusedException | UserErrorException e) { // a private job reads them anyway
        found.add(DataProblems.warning("the labels cannot be listed: " + e.getMessage()));
      }
    }
    return withWarnings(found, privacyWarnings());
  }

  /** Warns where DP-SGD protects less than the site may expect. */
  List<String> privacyWarnings() {
    return List.of();
  }

  /** Says why DP-SGD cannot use some records, which never makes the site refuse. */
  public Review privateReview() {
    return Review.NONE;
  }

  /** Warns of the classes that only one side of a split has, given the class of each record. */
  final List<DataProblem> oneSidedClasses(IntStream training, IntStream validation) {
    Set<String> trained = classesAmong(training);
    Set<String> validated = classesAmong(validation);
    List<String> unscored = trained.stream().filter(name -> !validated.contains(name)).toList();
    List<String> untrained = validated.stream().filter(name -> !trained.contains(name)).toList();
    List<DataProblem> warnings = new ArrayList<>();
    if (!unscored.isEmpty() && !validated.isEmpty()) {
      warnings.add(
          DataProblems.warning(
                  "this site's validation scores do not cover classes that only the training set has: "
                      + DataProblems.some(unscored))
              .about(Topic.UNSCORED_CLASSES));
    }
    if (!untrained.isEmpty() && !trained.isEmpty()) {
      warnings.add(
          DataProblems.warning(
                  "classes that only the validation set has, so this site does not train on them: "
                      + DataProblems.some(untrained))
              .about(Topic.UNTRAINED_CLASSES));
    }
    return warnings;
  }

  private Set<String> classesAmong(IntStream labels) {
    List<String> names = job.data().classNames();
    return labels
        .distinct()
        .limit(names.size())
        .mapToObj(names::get)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  static List<int[]> filter(int[][] records, IntPredicate usable) {
    List<int[]> kept =
        Stream.of(records)
            .map(record -> IntStream.of(record).filter(usable).toArray())
            .filter(record -> record.length > 0)
            .toList();
    if (kept.isEmpty()) {
      throw new TaskRefusedException("its training set or its validation set has no usable record");
    }
    return kept;
  }

  static List<DataProblem> withWarnings(List<DataProblem> problems, List<String> warnings) {
    return Stream.concat(problems.stream(), warnings.stream().map(DataProblems::warning)).toList();
  }
}
