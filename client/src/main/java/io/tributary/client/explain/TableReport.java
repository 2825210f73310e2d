package io.tributary.client.explain;

import io.tributary.client.SiteConfig;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataProblem.Severity;
import io.tributary.client.data.FileLayout;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.data.site.UnstatedPersons;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableColumns;
import io.tributary.client.task.DataChecks;
import io.tributary.client.task.DataFindings;
import io.tributary.client.train.data.Dataset;
import io.tributary.client.train.data.Dataset.Review;
import io.tributary.client.train.data.Datasets;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.config.Word;
import io.tributary.common.job.JobSpec;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/**
 * What a site's table holds and what a job would make of it, for the site's own eyes: the content
 * of {@code tributary client data}. Nothing is sent.
 *
 * @param job its name; null without a job, as are the next two
 * @param problems the worst first
 * @param proposals entries of {@code data.columns} that would mend them
 * @param layouts how the files were read
 * @param images true if each row is an image; else null
 */
public record TableReport(
    String path,
    int rows,
    List<Column> columns,
    String job,
    Integer trainingRows,
    Integer heldOutRows,
    List<DataProblem> problems,
    List<String> proposals,
    List<FileLayout> layouts,
    Boolean images) {

  private static final int SHOWN_VALUES = 12;

  /**
   * One column as it stands in the file.
   *
   * @param least of its numbers; null if it has none
   * @param words cells that are neither a gap nor a number
   * @param values with their counts; null if there are many
   * @param numberFormat empty if there was nothing to decide
   * @param missingValues the markers that occur
   */
  public record Column(
      String name,
      long gaps,
      Float least,
      Float most,
      long words,
      Map<String, Long> values,
      String numberFormat,
      List<String> missingValues) {}

  /**
   * Reads a site's table and looks at it.
   *
   * @param job null for none
   */
  public static TableReport of(SiteConfig config, JobSpec job) {
    SiteConfig site = config.forDataset(job == null ? null : job.dataset());
    Table table = Table.read(site.data(), DataLimits.standard());
    SiteTable data = new SiteTable(table, null);
    List<Column> columns = new ArrayList<>();
    for (Table.Column column : table.columns()) {
      DoubleSummaryStatistics numbers = column.numbers();
      boolean any = numbers.getCount() > 0;
      Map<String, Long> values = column.values();
      columns.add(
          new Column(
              column.name(),
              column.gaps(),
              any ? (float) numbers.getMin() : null,
              any ? (float) numbers.getMax() : null,
              table.rows() - column.gaps() - numbers.getCount(),
              column.complete() && values.size() <= SHOWN_VALUES ? values : null,
              table.decisions().numberFormat(columns.size()),
              column.missingValues()));
    }
    List<DataProblem> problems = new ArrayList<>();
    Review review = Review.NONE;
    UnstatedPersons.in(site.data(), data).ifPresent(problems::add);
    if (job == null || job.asksStatistics()) {
      problems.addAll(table.decisions().withoutJob());
    }
    if (job != null && job.asksStatistics()) {
      var unusedOrRefused = UpdateExplanation.of(site, job);
    } else if (job != null && job.method().isAnalysis()) {
      TableColumns read = new TableColumns(table, null, job.analysis());
      problems.addAll(AnalysisExplanation.problems(site, job, read));
      review = new Review(List.of(), read.proposals(), null, null);
    } else if (job != null && (job.protectsRecords() || site.budgets().demandsNoise(job))) {
      problems.addAll(DataReport.privateFindings(site, job, data));
      problems.addAll(DataReport.ofOtherBudgets(config, job));
      review = Datasets.toReview(job, data).map(Dataset::privateReview).orElse(review);
      problems.addAll(review.problems());
    } else if (job != null) {
      review = Datasets.toReview(job, data).map(Dataset::review).orElse(review);
      problems.addAll(review.problems());
      String refusal =
          DataChecks.refusal(
              job,
              site.policy(),
              site.training(),
              new ModelTrainer(null, data).withLeastCell(site.policy().leastCell()));
      if (refusal != null
          && problems.stream().allMatch(problem -> problem.severity() == Severity.WARNING)) {
        problems.add(new DataProblem(Severity.REFUSED, site.data().path(), null, refusal));
      }
      DataFindings.coarseRows(job, data, site.policy().leastCell())
          .filter(rows -> rows.refusal().isEmpty())
          .flatMap(rows -> rows.warning(site.data().path()))
          .ifPresent(problems::add);
      problems.sort(Comparator.comparing(DataProblem::severity).reversed());
    }
    return new TableReport(
        site.data().path(),
        table.rows(),
        columns,
        job == null ? null : job.name(),
        review.training(),
        review.heldOut(),
        problems,
        review.proposals(),
        table.decisions().layouts(),
        table.holdsPictures() ? true : null);
  }

  /** The worst that was found, or null if nothing was. */
  public Severity worst() {
    return problems.isEmpty() ? null : problems.get(0).severity();
  }

  /** The report for people; several lines, the last one ended. */
  public String text() {
    StringBuilder out = new StringBuilder();
    DataReport.line(
        out, images == null ? "Table in %s: %,d rows" : "Images in %s: %,d", path, rows);
    DataReport.listLayouts(out, layouts);
    DataReport.line(out.append('\n'), "  %-24s %9s  %s", "column", "missing", "holds");
    for (Column column : columns) {
      StringJoiner holds = new StringJoiner(", ");
      if (column.values() != null) {
        column.values().forEach((value, count) -> holds.add(value + " (" + count + ")"));
      } else {
        if (column.least() != null) {
          holds.add("numbers from " + Word.of(column.least()) + " to " + Word.of(column.most()));
        }
        if (column.words() > 0) {
          holds.add(column.words() + " texts");
        }
      }
      if (!column.numberFormat().isEmpty()) {
        holds.add(column.numberFormat());
      }
      if (column.missingValues().stream().anyMatch(marker -> !marker.isEmpty())) {
        holds.add("missing: \"" + String.join("\" \"", column.missingValues()) + "\"");
      }
      DataReport.line(out, "  %-24s %,9d  %s", column.name(), column.gaps(), holds);
    }
    if (trainingRows != null) {
      DataReport.line(
          out.append('\n'),
          "For job %s: %,d %s to train on, %,d for validation",
          job,
          trainingRows,
          images == null ? "rows" : "images",
          heldOutRows);
    }
    List<DataProblem> toMend = new ArrayList<>();
    for (DataProblem problem : problems) {
      if (problem.topic() == DataProblem.Topic.MERGED_VALUES) {
        DataReport.line(out, "note: %s", problem.message());
      } else {
        toMend.add(problem);
      }
    }
    DataReport.line(out.append('\n'), toMend.isEmpty() ? "No problems were found." : "Problems");
    toMend.forEach(problem -> DataReport.line(out, "  %s: %s", problem.severity(), problem));
    if (!proposals.isEmpty()) {
      out.append(
              "\n"
                  + "For the site's file. These are guesses: check them, fill in COLUMN, VALUE and"
                  + " FACTOR,\n")
          .append("keep the other entries that you have, and ask again.\n\ndata:\n");
      DataReport.line(out, "  path: %s", Word.yaml(path));
      out.append("  columns:\n");
      proposals.forEach(entry -> DataReport.line(out, "    %s", entry));
    }
    return out.toString();
  }
}
