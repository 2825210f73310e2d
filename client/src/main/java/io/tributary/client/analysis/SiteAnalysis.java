package io.tributary.client.analysis;

import io.tributary.client.config.SitePolicy;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.data.tables.TableColumns;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.analysis.Analysis;
import io.tributary.common.analysis.AnalysisFormat;
import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.SiteRows;
import io.tributary.common.analysis.SumFormat;
import io.tributary.common.analysis.SumWriter;
import io.tributary.common.analysis.SumsRefusedException;
import io.tributary.common.analysis.Verdict;
import io.tributary.common.analysis.methods.Analyses;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.Feature;
import io.tributary.common.program.AnalysisProgram;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.SiteCheck;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One analysis on this site's rows, as they were when it was opened. */
public final class SiteAnalysis<S> {
  /** Every task has weight 1: the number of rows is one of the sums. */
  public static final LocalPlan PLAN = new LocalPlan(1, 1, 1);

  private static final Logger LOG = LoggerFactory.getLogger(SiteAnalysis.class);

  private final JobSpec job;
  private final ExactRelease release;
  private final Analysis<S> analysis;
  private final Analysis.Site<S> site;
  private final List<Verdict> verdicts;
  private final long fingerprint;
  private final SiteRows rows;

  private SiteAnalysis(JobSpec job, SitePolicy policy, Analysis<S> analysis, TableColumns columns) {
    this.job = job;
    SiteRows all = new SiteRows(job.analysis(), columns.values());
    this.rows = job.data().patientIds() == null ? all : all.ofPatients(columns.patients());
    this.analysis = analysis;
    site = analysis.at(rows);
    verdicts = site.verdicts(ReleasePolicy.leastCell(policy, job.analysis(), analysis));
    fingerprint = rows.fingerprint();
    release =
        new ExactRelease(
            job, policy, () -> usedRows(new SiteTable(columns.table(), columns.rows()), policy));
  }

  /** Reads the table, and logs what is wrong with it. */
  public static TableColumns read(JobSpec job, LocalTrainer trainer) {
    try {
      TableColumns columns = trainer.columns(job);
      columns
          .problems()
          .forEach(problem -> LOG.warn("job={} {}", job.name(), OneLine.of(problem.toString())));
      return columns;
    } catch (UserErrorException e) {
      LOG.warn("job={} {}", job.name(), e.getMessage());
      throw new TaskRefusedException("this site's table cannot be read now: its log says why", e);
    }
  }

  /** Throws {@link TaskRefusedException} if the table is not understood. */
  public static SiteAnalysis<?> open(JobSpec job, SitePolicy policy, TableColumns columns) {
    if (columns.check().refusal() != null) {
      throw new TaskRefusedException(columns.check().refusal());
    }
    return new SiteAnalysis<>(job, policy, Analyses.of(AnalysisProgram.plan(job)), columns);
  }

  /** The answer to {@code job check}, for which the run is null, or to a run that is announced. */
  public static SiteCheck check(
      @Nullable String run,
      JobSpec job,
      SitePolicy policy,
      LocalTrainer trainer,
      ReleaseGate gate) {
    TableColumns columns = read(job, trainer);
    SiteCheck found = columns.check();
    if (found.refusal() == null) {
      SiteAnalysis<?> analysis = open(job, policy, columns);
      analysis.requireRules();
      gate.check(analysis.release);
    }
    return job.masksUpdates() ? Kinds.with(found, "usable-rows", null) : found;
  }

  public List<Verdict> verdicts() {
    return verdicts;
  }

  public ExactRelease release() {
    return release;
  }

  /** About how much memory its rows take. */
  long bytes() {
    return (long) Double.BYTES * rows.count() * job.analysis().columnNames().size();
  }

  long fingerprint() {
    return fingerprint;
  }

  private UsedRows usedRows(SiteTable data, SitePolicy policy) {
    AnalysisRules rules = job.analysis();
    int[] places = data.rows().toArray();
    int[] complete = rows.withValuesIn(SiteRows.required(rules)).stream().toArray();
    int[] inTable = IntStream.of(complete).map(row -> places[row]).toArray();
    List<Feature> read =
        rules.variables().stream()
            .sorted(Comparator.comparing(variable -> !variable.equals(rules.outcome())))
            .map(AnalysisRules.Variable::feature)
            .toList();
    TableSketches sketches = new TableSketches(data.table());
    Map<String, UsedRows.RowSet> cells =
        sketches.of(IntStream.of(inTable), read.stream().map(Feature::name).toList());
    SiteRows selected = rows.select(complete);
    cells.putAll(
        sketches.byValue(
            inTable,
            read,
            f -> selected.column(read.get(f).name()),
            ExactRelease.smallestCell(job, policy)));
    UsedRows used = UsedRows.of(rules, rows).with(cells, job.dataset());
    return AnalysisProgram.plan(job).has(AnalysisFormat.V3) ? used.inFormat3() : used;
  }

  /** Whether small counts at this site keep a figure out of the result. */
  public boolean withholds() {
    return site.withholds();
  }

  /** Names the first rule that is broken, but not where: that could itself be a small count. */
  public Optional<String> refusal() {
    return verdicts.stream()
        .filter(verdict -> !verdict.holds())
        .findFirst()
        .map(broken ->
            "this site's rows break the rule that %s. Its log and `tributary client explain` say more. For small counts, see least-cell and cells: pooled in docs/reference/analyses.md"
                .formatted(broken.rule()));
  }

  public void requireRules() {
    verdicts.stream()
        .filter(verdict -> !verdict.holds())
        .forEach(broken -> LOG.warn("job={} {}", job.name(), broken.sentence()));
    refusal()
        .ifPresent(why -> {
          throw new TaskRefusedException(why);
        });
  }

  /** The values that are uploaded for a round's state. */
  public synchronized long[] answer(SiteName name, int round, float[] weights) {
    AnalysisPlan plan = AnalysisProgram.plan(job);
    SumWriter sums = new SumWriter(analysis.words(round));
    try {
      AnalysisState state =
          round == 1 ? AnalysisState.first(plan, List.of()) : AnalysisState.of(weights);
      AnalysisState.Header header = state.header();
      int place = header.sites().indexOf(name.value());
      if (round > 1
          && (header.ended()
              || header.round() != round - 1
              || !header.plan().equals(plan)
              || header.sites().size() != plan.sites()
              || place < 0)) {
        throw new TaskRefusedException("the offered state is not of this job, round and site");
      }
      site.answer(state.own(analysis), round, place, sums);
    } catch (SumsRefusedException e) {
      throw new TaskRefusedException(e.getMessage(), e);
    } catch (IOException e) {
      throw new TaskRefusedException("the offered state is not readable", e);
    }
    return new SumFormat(plan.sites()).split(sums.words());
  }
}
