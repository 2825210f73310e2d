package io.tributary.client.analysis;

import io.tributary.client.analysis.UsedRows.RowSet;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableExamples;
import io.tributary.client.train.ComparisonTask;
import io.tributary.client.train.Outlook;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.data.SharedRecords;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.job.ComparisonJob;
import io.tributary.common.job.FixedSplit;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelToCompare;
import io.tributary.common.model.Feature;
import io.tributary.common.model.TableConfig;
import io.tributary.common.program.Trait;
import io.tributary.common.runtime.Derived;
import io.tributary.common.store.Sha256;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** What one job takes from a site's records without noise. They are sketched when first needed. */
@NullMarked
public final class ExactRelease {
  private static final Derived<Map<String, RowSet>> SETS = new Derived<>();

  final JobSpec job;
  final SitePolicy policy;
  private Supplier<UsedRows> rows;

  ExactRelease(JobSpec job, SitePolicy policy, Supplier<UsedRows> rows) {
    this.job = job;
    this.policy = policy;
    this.rows = rows;
  }

  private static ExactRelease ofSets(
      JobSpec job, SitePolicy policy, Supplier<Map<String, RowSet>> sets) {
    return new ExactRelease(job, policy, () -> new UsedRows(sets.get(), null, job.dataset(), null));
  }

  /** Returns that of the statistics of these columns. */
  public static ExactRelease ofStatistics(
      JobSpec job, SitePolicy policy, Table table, List<String> columns) {
    return ofSets(
        job, policy, () -> new TableSketches(table).of(IntStream.range(0, table.rows()), columns));
  }

  /** Whether a job fits or scores a model without noise. */
  static boolean isOfModel(JobSpec job) {
    return !job.protectsRecords() && !job.asksStatistics() && !job.method().isAnalysis();
  }

  /** Returns that of such a job. It is empty if only a trainer of the site's own knows the data. */
  public static Optional<ExactRelease> ofModel(
      JobSpec job, SitePolicy policy, Function<JobSpec, Optional<SiteData>> source) {
    if (job.compare() != null) {
      return ofComparison(job, policy, source.apply(job));
    } else if (!isOfModel(job) || job.model().external() != null) {
      return Optional.empty();
    }
    SiteData data = source.apply(job).orElse(null);
    if (data instanceof SiteTexts texts) {
      return Optional.of(
          ofSets(
              job,
              policy,
              () -> SETS.get(data, "", () -> RecordSketches.of(texts.texts().store()))));
    } else if (data != null && data.images().isPresent()) {
      return Optional.of(
          ofSets(
              job, policy, () -> SETS.get(data, "", () -> RecordSketches.of(data.images().get()))));
    } else if (data instanceof SiteTable site && job.modelConfig() instanceof TableConfig) {
      TableExamples examples = site.examples(job, toldByThePlan -> {});
      if (examples.check().refusal() != null) {
        throw new TaskRefusedException(examples.check().refusal());
      }
      int cell = smallestCell(job, policy);
      boolean inTotals = job.masksUpdates() && Trait.EXACT_TABLE_MODEL.holdsFor(job);
      Supplier<Map<String, RowSet>> sets =
          () -> {
            TableSketches sketches = new TableSketches(site.table());
            Map<String, RowSet> all = sketches.of(examples, FixedSplit.seed(job), cell);
            if (inTotals) {
              all.putAll(sketches.trained(examples));
            }
            return all;
          };
      return Optional.of(
          ofSets(job, policy, () -> SETS.get(examples, List.of(cell, inTotals), sets)));
    } else if (Trait.POOLED_CELLS.holdsFor(job) && Trait.EXACT_TABLE_MODEL.holdsFor(job)) {
      throw new TaskRefusedException(
          "this site's own trainer reads the table, so its cells cannot be counted for privacy.least-cell",
          Outlook.UNSUITED.cause(null));
    }
    return Optional.empty();
  }

  /**
   * A table's rows count as those that all models can read, so that a model which leaves out one
   * person makes a near repeat.
   */
  private static Optional<ExactRelease> ofComparison(
      JobSpec job, SitePolicy policy, Optional<SiteData> data) {
    List<JobSpec> readings = ComparisonJob.readings(job);
    if (!(data.orElse(null) instanceof SiteTable site) || site.images().isPresent()) {
      return ofModel(readings.getFirst(), policy, _ -> data)
          .map(first -> new ExactRelease(job, policy, first::rows));
    }
    return Optional.of(ofSets(job, policy, () -> comparedRows(job, site, policy.leastCell())));
  }

  private static Map<String, RowSet> comparedRows(JobSpec job, SiteTable site, int cell) {
    TableSketches sketches = new TableSketches(site.table());
    SharedRecords usable = new SharedRecords(new ComparisonTask(job, _ -> false, false), site);
    Map<String, RowSet> sets =
        sketches.of(
            ((SiteTable) usable.data()).rows(),
            ComparisonJob.readings(job).stream()
                .map(JobSpec::data)
                .flatMap(rules ->
                    Stream.concat(
                        Stream.of(rules.label().name()),
                        rules.features().stream().map(Feature::name)))
                .distinct()
                .toList());
    for (ModelToCompare model : job.compare().reversed()) {
      for (ModelToCompare.Training training : model.trainedBy().reversed()) {
        if (training.seed() != null) {
          JobSpec split = model.job(job.name(), job.dataset(), training);
          sketches
              .of(site.examples(split, toldByThePlan -> {}), FixedSplit.seed(split), cell)
              .forEach(sets::putIfAbsent);
        }
      }
    }
    return sets;
  }

  static ExactRelease ofNetwork(JobSpec job, SitePolicy policy, long[] persons) {
    return ofSets(job, policy, () -> RecordSketches.ofNumbers(persons));
  }

  /** Describes a user's trainer by its number of examples, since we cannot see its records. */
  static ExactRelease ofCount(JobSpec job, SitePolicy policy, long examples) {
    String program = job.model().external() == null ? "" : job.model().external().program();
    String split =
        Sha256.hex(
            ConfigReader.toCanonicalJson(
                List.of(Objects.toString(job.dataset()), program, job.data(), job.seed())));
    return ofSets(
        job,
        policy,
        () -> Map.of("examples" + UsedRows.IN + split, RecordSketches.ofCount(examples)));
  }

  /** Only in the totals of all sites can a smaller class or value have sums of its own. */
  static int smallestCell(JobSpec job, SitePolicy policy) {
    return job.masksUpdates() ? 0 : policy.leastCell();
  }

  synchronized UsedRows rows() {
    UsedRows known = rows.get();
    rows = () -> known; // lets go of the table
    return known;
  }
}
