package io.tributary.coordinator.store;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.PlanNote;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.model.BaseModel;
import io.tributary.common.stated.BalancedRounds;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Json;
import io.tributary.coordinator.ledger.JobRow;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/**
 * What a home keeps of how its jobs were submitted and planned, in {@code fallbacks/}. The job that
 * counts is always the ledger's.
 *
 * <pre>
 *   RUN.stated     its {@link StatedJob}
 *   RUN.open       the keys that it leaves to the coordinator, one on each line
 *   RUN.times      the times that it states although they equal a default
 *   RUN.plan       the notes of its plan
 *   RUN.json       up to 0.5.0: the submitted job with its open keys, and older variants as patches
 *   RUN.txt        up to 0.3.0: the note of its plan
 * </pre>
 */
@NullMarked
public final class StoredPlans {
  private static final int PLAN_FORMAT = 1;

  record StoredPlan(int format, List<PlanNote> notes) {}

  private final Path directory;

  public StoredPlans(Path home) {
    this.directory = home.resolve("fallbacks");
  }

  public void keep(JobRow row, Submission submission) {
    keepLines(row.runId() + ".open", submission.openKeys().stream().sorted().toList());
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
          .map(json ->
              StatedJob.fromJson(
                  new String(json, StandardCharsets.UTF_8), directory.resolve(name).toString()));
    } catch (UserErrorException e) {
      LoggerFactory.getLogger(StoredPlans.class).warn("{}", e.getMessage());
      return Optional.empty();
    }
  }

  /** Returns the ledger's job with its open and its stated keys. */
  public Submission of(JobRow row) {
    return new Submission(row.spec(), openKeys(row), stated(row));
  }

  public Set<String> openKeys(JobRow row) {
    return Stream.concat(
            lines(row.runId() + ".open").stream(),
            withVariants(row).path("open-keys").valueStream().map(JsonNode::asText))
        .collect(Collectors.toSet());
  }

  /** Returns the job whose initial weights were uploaded, even if a variant ran in its place. */
  public JobSpec asSubmitted(JobRow row) {
    return withVariants(row) instanceof ObjectNode keys
        ? JobSpec.fromJson(
            keys.remove(List.of("fallbacks", "open-keys"))
                .toString()
                .getBytes(StandardCharsets.UTF_8))
        : row.spec();
  }

  /** Returns the digests of all base models that were uploaded for a job. */
  public List<String> baseDigests(JobRow row) {
    JsonNode keys = withVariants(row);
    return Stream.concat(
            row.spec().files().stream().map(BaseModel::digest),
            Stream.concat(Stream.of(keys), keys.path("fallbacks").valueStream())
                .flatMap(job -> Stream.ofNullable(job.at("/model/base/digest").textValue())))
        .distinct()
        .toList();
  }

  private JsonNode withVariants(JobRow row) {
    String name = row.runId() + ".json";
    return read(name)
        .map(
            json -> ConfigReader.readJson(json, JsonNode.class, directory.resolve(name).toString()))
        .orElseGet(MissingNode::getInstance);
  }

  /**
   * Whether a job has the rounds of release 0.4.0, which no key names. Its sites lowered their rate
   * for free text, and today's would not. Only stated keys in the first format can have led to it.
   */
  public boolean hasRuleForProse(JobRow row) {
    JobSpec job = row.spec();
    return job.method() != Method.BALANCED_ROUNDS
        && BalancedRounds.wereIn(job)
        && read(row.runId() + ".stated")
            .map(json -> ConfigReader.readJson(json, JsonNode.class, "the keys that the job set"))
            .filter(stated -> stated.path("format").asInt() == 1)
            .isPresent();
  }

  public void keepStatedTimes(JobRow row, List<String> keys) {
    keepLines(row.runId() + ".times", keys);
  }

  /** Returns the keys under {@code round} whose default value the job has stated. */
  public List<String> statedTimes(JobRow row) {
    return lines(row.runId() + ".times");
  }

  private void keepLines(String name, List<String> lines) {
    if (!lines.isEmpty()) {
      write(name, String.join("\n", lines).getBytes(StandardCharsets.UTF_8));
    }
  }

  private List<String> lines(String name) {
    return read(name)
        .map(text -> new String(text, StandardCharsets.UTF_8).lines().toList())
        .orElse(List.of());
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
    return notes(row.runId());
  }

  public List<PlanNote> notes(String runId) {
    return read(runId + ".plan")
        .map(StoredPlans::parseNotes)
        .or(() ->
            read(runId + ".txt").map(text -> untyped(new String(text, StandardCharsets.UTF_8))))
        .orElse(List.of());
  }

  private static List<PlanNote> parseNotes(byte[] json) {
    try {
      StoredPlan plan = Json.MAPPER.readValue(json, StoredPlan.class);
      if (plan != null && plan.format() == PLAN_FORMAT && plan.notes() != null) {
        return plan.notes();
      }
    } catch (IOException e) {
      LoggerFactory.getLogger(StoredPlans.class).debug("a plan cannot be read", e);
    }
    return untyped("The job's plan in fallbacks/ is damaged, or of a newer release.");
  }

  private static List<PlanNote> untyped(String text) {
    return List.of(PlanNote.of(PlanNote.Kind.OTHER, List.of(), List.of(), text, null));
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
