package io.tributary.coordinator.page;

import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.measures.Measure;
import io.tributary.common.measures.ScoreWords;
import io.tributary.common.page.Sheet;
import io.tributary.common.page.Sheet.Cell;
import io.tributary.common.page.Sheet.Look;
import io.tributary.common.page.Sheet.Section;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.results.Round;
import io.tributary.coordinator.results.RunResult;
import io.tributary.coordinator.views.ExternalValidation;
import io.tributary.coordinator.views.JobViews;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The scores of a job's validation sites, for its page and its report. */
final class ValidationSections {
  private ValidationSections() {}

  /** Empty for a job without such sites. */
  static List<Section> of(
      JobFigures ofJob, JobSpec job, JobView trained, @Nullable JobDetails validation) {
    if (job.validationSites() == null) {
      return List.of();
    } else if (validation == null) {
      return List.of(
          new Sheet.Prose(
              ExternalValidation.TITLE,
              Look.PLAIN,
              List.of(ExternalValidation.whyNone(job, trained))));
    }
    JobSpec scoring = ValidationJob.planned(job);
    JobFigures figures = ofJob.with(scoring);
    JobView view = validation.job();
    RunResult result = RunResult.of(scoring, validation);
    Optional<Round> kept = result.kept();
    Map<String, Cell> facts =
        Sheet.facts(
            "job", view.job(), "state", figures.state(JobViews.state(view), 0, view.reason()));
    facts.putAll(figures.results(view, result));
    facts.put("how", Cell.of(ExternalValidation.legend(job)));
    List<Section> parts = new ArrayList<>();
    JobWaits.absent(view).ifPresent(parts::add);
    kept.ifPresent(round -> parts.add(bySite(scoring, round)));
    parts.addAll(JobFigures.answers(kept));
    parts.addAll(ClassFigures.table(scoring, kept, List.of()));
    parts.addAll(JobFigures.calibration(kept));
    List<Section> sections = new ArrayList<>();
    sections.add(new Sheet.Facts(ExternalValidation.TITLE, facts));
    parts.forEach(part -> sections.add(retitled(part)));
    return Collections.unmodifiableList(sections);
  }

  private static Section bySite(JobSpec scoring, Round round) {
    Measure score = Measure.headline(scoring);
    List<List<Object>> rows = new ArrayList<>();
    round
        .bySite()
        .forEach((site, own) ->
            rows.add(
                Sheet.row(
                    site,
                    own.examples(),
                    own.loss(),
                    own.value(score),
                    own.value(Measure.AUC),
                    own.reason())));
    return JobFigures.table(
        "Sites",
        List.of("site", ScoreWords.unit(scoring), "loss", score.head(scoring), "AUC", "remark"),
        rows);
  }

  /** The job's own validation has sections of the same titles. */
  private static Section retitled(Section part) {
    String title = part.title();
    return (Section)
        Kinds.with(
            (Record) part,
            "title",
            ExternalValidation.TITLE
                + ": "
                + title.substring(0, 1).toLowerCase(Locale.ROOT)
                + title.substring(1));
  }
}
