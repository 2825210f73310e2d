package io.tributary.coordinator.views;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.JobStudy;
import io.tributary.common.job.ShownState;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Json;
import io.tributary.common.store.NewTarget;
import io.tributary.common.store.Sha256;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.results.JobResult;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.results.RunResult;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Makes a directory with a job's model or result. It appears whole and checked, or not at all. */
public final class JobFetch {
  /** The figures of an analysis or of statistics. */
  public static final String RESULT_JSON = "result.json";

  /** The same as tables for people. */
  public static final String RESULT_TEXT = "result.txt";

  private final Supplier<JobDetails> current;
  private final Function<JobView, ModelSource> sources;
  private final BiConsumer<Long, Long> progress;
  private long done;

  /** Asks {@code current} again after a failure, since a running job replaces its model. */
  public JobFetch(
      Supplier<JobDetails> current,
      Function<JobView, ModelSource> sources,
      BiConsumer<Long, Long> progress) {
    this.current = current;
    this.sources = sources;
    this.progress = progress;
  }

  /** Returns the job as it stood. */
  public JobView into(
      Path out, JobSpec spec, Supplier<JobResult> analysis, Supplier<Map<String, Object>> history)
      throws IOException {
    NewTarget.requireFreeDirectory(out);
    JobDetails details = current.get();
    JobView job = details.job();

    if ((spec.hasNoModel() || spec.method().isAnalysis())
        && JobViews.state(job) != ShownState.COMPLETED) {
      throw UserErrorException.refused(
          "job %s is %s, and only a completed one has a result: see `tributary job show %1$s`"
              .formatted(job.job(), JobViews.stateName(job)));
    }
    NewTarget.directory(
        out,
        unfinished -> {
          if (spec.asksStatistics()) {
            RunResult.Answered found = statistics(spec, details);
            writeResult(unfinished, found.figures(), found.text());
          } else if (spec.compare() != null) {
            writeResult(unfinished, details.modelComparison(), details.modelComparison().text());
          } else if (spec.method().isAnalysis()) {
            JobResult result = analysis.get();
            writeResult(unfinished, result.analysis(), result.text());
            boolean unusedAllowed = copyModel(job, unfinished);
          } else if (!copyModel(job, unfinished)) {
            throw UserErrorException.refused(
                "only an operator may fetch a model: ask one (status 403)");
          }
          if (!spec.hasNoModel() && !spec.method().isAnalysis()) {
            // By its job, `evaluate` and a comparison know what the model was trained on.
            DurableFiles.write(
                unfinished.resolve(ModelDirectory.JOB_FILE), JobStudy.without(spec).toJson());
          }
          if (ModelHistory.isKeptFor(spec)
              && Files.exists(unfinished.resolve(ModelDirectory.DESCRIPTION_FILE))) {
            // The history is not among the model's parts.
            HistoryFile.of(history.get())
                .orElseGet(() -> new HistoryFile(null, ModelHistory.statedBy(spec, job.round())))
                .writeInto(unfinished);
          }
        });
    return job;
  }

  private static RunResult.Answered statistics(JobSpec spec, JobDetails job) {
    return RunResult.of(spec, job)
        .statistics()
        .orElseThrow(() ->
            UserErrorException.failed(
                "no site has given statistics: see `tributary job show " + job.job().job() + "`"));
  }

  private static void writeResult(Path directory, Object figures, String text) throws IOException {
    DurableFiles.write(
        directory.resolve(RESULT_JSON), (Json.of(figures) + "\n").getBytes(StandardCharsets.UTF_8));
    DurableFiles.write(
        directory.resolve(RESULT_TEXT),
        (OneLine.ofEach(text) + "\n").getBytes(StandardCharsets.UTF_8));
  }

  /** False if the caller's role gets no models. */
  private boolean copyModel(JobView job, Path directory) throws IOException {
    try {
      ModelSource source = sources.apply(job);
      List<ModelSource.Part> parts = source.parts();
      long total = parts.stream().mapToLong(ModelSource.Part::bytes).sum();
      long free = Files.getFileStore(directory).getUsableSpace();
      if (free < total) {
        throw new IOException("%s bytes are needed and %s are free".formatted(total, free));
      }
      for (ModelSource.Part part : parts) {
        copy(source, part, directory, total);
      }
      if (!parts.isEmpty()
          && !new ModelDirectory(directory).description().digest().equals(job.modelDigest())) {
        throw UserErrorException.failed(
            "the coordinator's model.json does not name the model %s of its ledger: start the coordinator again, or restore that file"
                .formatted(job.modelDigest()));
      }
      return !parts.isEmpty();
    } catch (UserErrorException e) {
      if (job.modelDigest() != null
          && !job.modelDigest().equals(current.get().job().modelDigest())) {
        throw UserErrorException.refused(
            "job %s has replaced its checkpoint meanwhile: wait for its end, or run `tributary job pause %1$s` first"
                .formatted(job.job()),
            e);
      }
      throw e;
    }
  }

  private void copy(ModelSource source, ModelSource.Part part, Path directory, long total)
      throws IOException {
    if (!ModelSource.isPart(part.name())) {
      throw UserErrorException.failed(
          "the coordinator offers a file %s that this version does not know: upgrade Tributary here"
              .formatted(OneLine.of(part.name())));
    }
    MessageDigest sha256 = Sha256.begin();
    DurableFiles.write(
        directory.resolve(part.name()),
        out -> {
          for (long at = 0; at < part.bytes(); ) {
            byte[] piece = source.piece(part.name(), at);
            if (piece.length == 0) {
              break;
            }
            out.write(piece);
            sha256.update(piece);
            at += piece.length;
            done += piece.length;
            progress.accept(done, total);
          }
        });
    if (!Sha256.hex(sha256).equals(part.sha256())) {
      throw UserErrorException.failed(
          "%s does not have its SHA-256, so nothing was kept: put the coordinator's file back from a backup"
              .formatted(part.name()));
    }
  }
}
