package io.tributary.coordinator.store;

import io.tributary.common.base.StatedJob;
import io.tributary.common.base.Submission;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.PlanNote;
import io.tributary.common.job.JobSpec;
import io.tributary.common.older.StatedTimes;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Json;
import io.tributary.coordinator.ledger.JobRow;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/**
 * The fallbacks that jobs were submitted with: {@code fallbacks/RUN.json} in a home. {@code
 * RUN.plan} has the notes of a job's plan, and {@code RUN.txt} that of a release up to 0.3.0.
 * {@code RUN.times} lists the times that a job states although they equal a default. {@code
 * RUN.stated} holds its {@link StatedJob}. {@code RUN.unmasked} has its {@link Unmasked} plan. The
 * job that counts is always the ledger's.
 */
@NullMarked
public final class StoredFallbacks {
  private static final int PLAN_FORMAT = 1;
  private static final int UNMASKED_FORMAT = 1;

  record StoredPlan(int format, List<PlanNote> notes) {}

  /**
   * How a job would have run if its plan had not added secure aggregation.
   *
   * @param job as JSON
   * @param sites those that would have taken part
   */
  public record Unmasked(int format, String job, List<String> sites, List<PlanNote> notes) {
    public JobSpec spec() {
      return JobSpec.fromJson(job.getBytes(StandardCharsets.UTF_8));
    }
  }

  private final Path directory;

  public StoredFallbacks(Path home) {
    this.directory = home.resolve("fallbacks");
  }

  public void keep(JobRow row, Submission submission) {
    if (!submission.withoutStatedKeys().isPlain()) {
      write(row.runId() + ".json", submission.withoutStatedKeys().toJson());
    }
    submission.stated().ifPresent(stated -> keepStated(row.runId(), stated));
  }

  public void keepStated(String runId, StatedJob stated) {
    byte[] json = stated.toJson().getBytes(StandardCharsets.UTF_8);
    if (json.length <= ConfigReader.MAX_CONFIG_BYTES) { // or it could not be read again
      write(runId + ".stated", json);
    }
  }

  /** Returns a job's stated keys. No round rests on them, so a damaged file only warns. */
  public Optional<StatedJob> stated(JobRow row) {
    String name = row.runId() + ".stated";
    try {
      return read(name)
          .map(
              json ->
                  StatedJob.fromJson(
                      new String(json, StandardCharsets.UTF_8),
                      directory.resolve(name).toString()));
    } catch (UserErrorException e) {
      LoggerFactory.getLogger(StoredFallbacks.class).warn("{}", e.getMessage());
      return Optional.empty();
    }
  }

  /** The ledger's job, with the fallbacks that are older still. */
  public Submission of(JobRow row) {
    Submission all = asSubmitted(row.runId(), row.spec()).settledAs(row.spec().round());
    return new Submission(
        row.spec(),
        all.choices().stream().dropWhile(job -> !job.equals(row.spec())).toList(),
        all.openKeys());
  }

  /** The job before the coordinator chose anything for it. */
  public Submission asSubmitted(String runId, JobSpec job) {
    return read(job, runId + ".json")
        .map(json -> Submission.read(json, "the fallbacks in " + directory))
        .orElseGet(() -> new Submission(job, List.of()));
  }

  public void keepStatedTimes(JobRow row, List<String> keys) {
    if (!keys.isEmpty()) {
      write(row.runId() + ".times", String.join("\n", keys).getBytes(StandardCharsets.UTF_8));
    }
  }

  /** Returns the keys under {@code round} whose default value the job has stated. */
  public List<String> statedTimes(JobRow row) {
    return read(row.runId() + ".times")
        .map(text -> new String(text, StandardCharsets.UTF_8).lines().toList())
        .orElse(List.of());
  }

  /**
   * Returns the ledger's job in the form that keeps its stated times when it is submitted again.
   */
  public JobSpec marked(JobRow row) {
    return StatedTimes.marked(row.spec(), statedTimes(row));
  }

  public void keepNotes(String runId, List<PlanNote> notes) {
    if (!notes.isEmpty()) {
      write(
          runId + ".plan",
          Json.of(new StoredPlan(PLAN_FORMAT, notes)).getBytes(StandardCharsets.UTF_8));
    }
  }

  /** Returns the notes of a job's plan. No round rests on them, so a damaged file only says so. */
  public List<PlanNote> notes(JobRow row) {
    return read(row.runId() + ".plan")
        .map(StoredFallbacks::parseNotes)
        .or(
            () ->
                read(row.spec(), row.runId() + ".txt")
                    .map(text -> untyped(new String(text, StandardCharsets.UTF_8))))
        .orElse(List.of());
  }

  public void keepUnmasked(String runId, JobSpec job, List<String> sites, List<PlanNote> notes) {
    Unmasked plan =
        new Unmasked(
            UNMASKED_FORMAT, new String(job.toJson(), StandardCharsets.UTF_8), sites, notes);
    write(runId + ".unmasked", Json.of(plan).getBytes(StandardCharsets.UTF_8));
  }

  /** A job can do without this plan, so a damaged file only warns. */
  public Optional<Unmasked> unmasked(JobRow row) {
    String name = row.runId() + ".unmasked";
    try {
      Optional<byte[]> json = read(name);
      Unmasked plan = json.isEmpty() ? null : Json.MAPPER.readValue(json.get(), Unmasked.class);
      return Optional.ofNullable(plan)
          .filter(
              any ->
                  any.format() == UNMASKED_FORMAT
                      && any.job() != null
                      && any.sites() != null
                      && any.notes() != null)
          .filter(any -> any.spec().name().equals(row.name()));
    } catch (IOException | UserErrorException e) {
      LoggerFactory.getLogger(StoredFallbacks.class)
          .warn("{} cannot be read: {}", directory.resolve(name), OneLine.of(e));
      return Optional.empty();
    }
  }

  private static List<PlanNote> parseNotes(byte[] json) {
    try {
      StoredPlan plan = Json.MAPPER.readValue(json, StoredPlan.class);
      if (plan != null && plan.format() == PLAN_FORMAT && plan.notes() != null) {
        return plan.notes();
      }
    } catch (IOException e) {
      LoggerFactory.getLogger(StoredFallbacks.class).debug("a plan cannot be read", e);
    }
    return untyped("The job's plan in fallbacks/ is damaged, or of a newer release.");
  }

  private static List<PlanNote> untyped(String text) {
    return List.of(PlanNote.of(PlanNote.Kind.OTHER, List.of(), List.of(), text, null));
  }

  private Optional<byte[]> read(JobSpec job, String name) {
    return !Submission.hasDefaults(job) && job.analysis() == null ? Optional.empty() : read(name);
  }

  private Optional<byte[]> read(String name) {
    Path file = directory.resolve(name);
    try {
      return Files.exists(file) ? Optional.of(Files.readAllBytes(file)) : Optional.empty();
    } catch (IOException e) {
      throw failed(e);
    }
  }

  private void write(String name, byte[] content) {
    try {
      DurableFiles.createOwnerOnlyDirectories(directory);
      DurableFiles.writeOwnerOnly(directory.resolve(name), content);
    } catch (IOException e) {
      throw failed(e);
    }
  }

  private UserErrorException failed(IOException cause) {
    return UserErrorException.failed(
        "%s cannot be used (%s): check its permissions and its disk"
            .formatted(directory, OneLine.of(cause)),
        cause);
  }
}
