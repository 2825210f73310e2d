package io.tributary.client.analysis;

import io.tributary.client.config.SitePolicy;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableExamples;
import io.tributary.client.train.Outlook;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.program.Trait;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The exact sums that one job asks of a table. Their rows are sketched when first needed. */
@NullMarked
public final class ExactRelease {
  final JobSpec job;
  final SitePolicy policy;

  /** Is the same object for as long as the job and its rows are the same. */
  final Object reading;

  private Supplier<UsedRows> rows;

  ExactRelease(JobSpec job, SitePolicy policy, Object reading, Supplier<UsedRows> rows) {
    this.job = job;
    this.policy = policy;
    this.reading = reading;
    this.rows = rows;
  }

  /** Returns that of the first statistics of these columns. */
  public static ExactRelease ofStatistics(
      JobSpec job, SitePolicy policy, Table table, List<String> columns) {
    return new ExactRelease(
        job,
        policy,
        table,
        () ->
            new UsedRows(
                new TableSketches(table).of(IntStream.range(0, table.rows()), columns),
                null,
                job.dataset(),
                null));
  }

  /** Returns that of a job which solves a table's model exactly, and is empty for any other. */
  public static Optional<ExactRelease> ofSolving(
      JobSpec job, SitePolicy policy, Function<JobSpec, Optional<SiteData>> source) {
    return ofSolving(job, policy, source, UsedRows.UNKNOWN_SITES);
  }

  /**
   * The same with the sites in its totals. A plan asks about forms of a job that will never run, so
   * only a task knows them.
   */
  static Optional<ExactRelease> ofSolving(
      JobSpec job,
      SitePolicy policy,
      Function<JobSpec, Optional<SiteData>> source,
      @Nullable Long sites) {
    if (!Trait.EXACT_TABLE_MODEL.holdsFor(job)) {
      return Optional.empty();
    }
    if (!(source.apply(job).orElse(null) instanceof SiteTable data)) {
      if (Trait.POOLED_CELLS.holdsFor(job)) {
        throw new TaskRefusedException(
            "this site's own trainer reads the table, so its cells cannot be counted for privacy.least-cell",
            Outlook.UNSUITED.cause(null));
      } else if (Boolean.TRUE.equals(policy.refuseSimilarRows())) {
        throw new TaskRefusedException(
            "this site's own trainer reads the table, so policy.refuse-similar-rows cannot compare its rows: state local.head: trained",
            Outlook.UNSUITED.cause(null));
      }
      return Optional.empty();
    }
    TableExamples examples = data.examples(job, policy.oneClass(), toldByThePlan -> {});
    if (examples.check().refusal() != null) {
      throw new TaskRefusedException(examples.check().refusal());
    }
    return Optional.of(
        new ExactRelease(
            job,
            policy,
            examples,
            () ->
                new UsedRows(
                    new TableSketches(data.table())
                        .of(examples, job.seed(), smallestCell(job, policy)),
                    null,
                    job.dataset(),
                    sites)));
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

  boolean refusesSimilarRows() {
    return Boolean.TRUE.equals(policy.refuseSimilarRows());
  }
}
