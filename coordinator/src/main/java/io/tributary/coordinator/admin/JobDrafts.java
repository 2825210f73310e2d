package io.tributary.coordinator.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.job.JobClasses;
import io.tributary.common.program.Trait;
import io.tributary.common.stated.EditedJobs;
import io.tributary.common.stated.MoreClasses;
import io.tributary.common.stated.StatedJob;
import io.tributary.coordinator.form.FilledForm;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.store.StoredPlans;
import io.tributary.coordinator.store.StoredRemarks;
import io.tributary.coordinator.views.JobHistories;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What the page's editor begins with when it copies a job, or continues its model. */
@NullMarked
final class JobDrafts {
  /**
   * The text to edit, the stored keys that spare reading its checkpoint again, and the same job as
   * a form if one can hold it.
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Text(String yaml, @Nullable String stated, @Nullable FilledForm form) {}

  /**
   * The answer, with the labels that sites have sent. A job without a model has no continued draft.
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Drafts(List<String> labels, Text copy, @Nullable Text continued) {}

  private final AdminServer.Books books;
  private final JobRow job;
  private final List<String> labels;

  JobDrafts(AdminServer.Books books, JobRow job) {
    this.books = books;
    this.job = job;
    this.labels = new StoredRemarks(books.home()).labels(job.runId());
  }

  Drafts of(JobView view) {
    JobHistories histories = new JobHistories(books.ledger(), books.home());
    List<String> comments =
        new ArrayList<>(List.of("This job continues the model of " + job.name() + "."));
    if (Trait.COUNTS_CLASSES.holdsFor(job.spec()) && job.spec().data().classes() != null) {
      comments.add("Add any new classes. Those without new records are kept.");
    }
    boolean continues = view.modelDirectory() != null && !job.spec().method().isAnalysis();
    if (continues) {
      histories
          .at(job, view.modelDigest())
          .withdrawalWarnings()
          .forEach(warning -> comments.add("WARNING: " + warning));
    }
    return new Drafts(
        labels,
        text(
            List.of(
                "A copy of "
                    + job.name()
                    + (job.spec().model().initialWeights() == null
                        ? ". It starts afresh."
                        : ". It starts from the same model.")),
            null),
        continues ? text(comments, view.modelDigest()) : null);
  }

  private Text text(List<String> opening, @Nullable String weights) {
    StoredPlans stored = new StoredPlans(books.home());
    Optional<StatedJob> known = stored.stated(job);
    StatedJob stated = known.orElseGet(() -> StatedJob.copyOf(job.spec()));
    Map<String, String> changes =
        new LinkedHashMap<>(MoreClasses.change(stated, job.spec(), labels));
    List<String> comments = new ArrayList<>(opening);
    if (!changes.isEmpty()) {
      comments.add(
          "Its classes include the labels that sites have sent: "
              + JobClasses.listed(labels)
              + ".");
    }
    if (known.isEmpty()) {
      comments.add(
          "The keys that it set were not stored, so the defaults below do not follow your changes.");
    }
    if (weights != null) {
      changes.put("model.initial-weights", "'" + weights + "'");
    }
    StatedJob draft = EditedJobs.of(stored.of(job), List.of(), changes, "the draft");
    String name = freeName();
    return new Text(
        comments.stream().map(line -> "# " + line + "\n").collect(Collectors.joining())
            + "name: "
            + name
            + "\n"
            + ConfigReader.toYaml(draft.keys(), MathContext.UNLIMITED)
                .replaceAll("(?m)^(name: .*|---)\n", ""),
        draft.pretrained() == null
            ? null
            : (weights == null ? draft : draft.continuing(stated, job.spec())).toJson(),
        FilledForm.of(draft.keys().deepCopy().put("name", name)).orElse(null));
  }

  private String freeName() {
    return IntStream.iterate(2, next -> next + 1)
        .mapToObj(number -> job.name() + "-" + number)
        .filter(name -> books.ledger().jobNamed(name).isEmpty())
        .findFirst()
        .orElseThrow();
  }
}
