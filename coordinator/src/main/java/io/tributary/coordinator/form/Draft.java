package io.tributary.coordinator.form;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A job that is being written, and what the job reader says of it.
 *
 * @param fetches the base model that must come from the hub before the job can be submitted
 * @param resolved what to submit for a copy whose base model the coordinator has
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record Draft(
    String yaml, @Nullable String fetches, List<Problem> problems, @Nullable String resolved) {
  /** How messages call a draft. */
  public static final String SOURCE = "the job";

  private static final Field COHORT = Field.number(Submission.COHORT, "Sites");

  /** What is wrong, and the key of the form's field if it is about one. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Problem(@Nullable String field, String message) {}

  private Draft(String yaml, @Nullable String fetches, List<Problem> problems) {
    this(yaml, fetches, problems, null);
  }

  /** Checks the edited keys of an earlier job, on that job's checkpoint if they still fit it. */
  public static Draft ofCopy(String yaml, StatedJob original, int sites, Set<String> taken) {
    try {
      StatedJob stated =
          StatedJob.parse(yaml.getBytes(StandardCharsets.UTF_8), SOURCE).knowing(original);
      if (stated.pretrained() == null) {
        return ofYaml(yaml, taken);
      }
      JobSpec job = stated.resolve(() -> sites).job();
      DraftReader.requireNew(job, taken);
      return new Draft(
          yaml,
          null,
          List.of(),
          new String(Submission.of(stated, job).toJson(), StandardCharsets.UTF_8));
    } catch (UserErrorException e) {
      return new Draft(yaml, null, List.of(new Problem(null, String.valueOf(e.getMessage()))));
    }
  }

  /** Checks a job as it was typed or pasted; {@code taken} has the names of earlier jobs. */
  public static Draft ofYaml(String yaml, Set<String> taken) {
    try {
      return new Draft(yaml, DraftReader.read(yaml, taken, DraftReader.Origin.ANY_YAML), List.of());
    } catch (UserErrorException e) {
      return new Draft(yaml, null, List.of(new Problem(null, String.valueOf(e.getMessage()))));
    }
  }

  /** Throws what is wrong with a job, without a download. */
  public static void check(String yaml) {
    DraftReader.read(yaml, Set.of(), DraftReader.Origin.ANY_YAML);
  }

  /** Writes and checks the job of a template's values, for a federation of so many sites. */
  public static Draft ofForm(String template, JsonNode values, int sites, Set<String> taken) {
    List<Field> fields =
        Template.named(template).fields().stream()
            .filter(field -> field.isUsedWith(values))
            .toList();
    List<Problem> problems = new ArrayList<>();
    Map<Field, String> stated = new LinkedHashMap<>();
    Map<Field, String> completed = new LinkedHashMap<>();
    for (Field field : fields) {
      try {
        String value = FormYaml.value(field, values.path(field.key()));
        stated.put(field, value);
        completed.put(field, value);
      } catch (UserErrorException e) {
        problems.add(new Problem(field.key(), String.valueOf(e.getMessage())));
        completed.put(field, FormYaml.placeholder(field));
      }
    }
    // Other jobs take whoever accepts them, but an analysis must say for how many sites it waits.
    if (Template.named(template).isAnalysis() && values.path("sites").asText("").isBlank()) {
      stated.put(COHORT, String.valueOf(sites));
      completed.put(COHORT, String.valueOf(sites));
    }
    stated.values().removeIf(String::isEmpty);
    completed.values().removeIf(String::isEmpty);
    FormYaml whole = new FormYaml(completed);
    String fetches = null;
    try {
      fetches = DraftReader.read(whole.text(), taken, DraftReader.Origin.FORM);
    } catch (UserErrorException e) {
      String error = String.valueOf(e.getMessage());
      // What the reader says of a placeholder is not about the user's job.
      if (problems.stream()
          .map(Problem::field)
          .noneMatch(key -> key != null && key.contains(".") && error.contains(key))) {
        problems.add(FieldBlame.of(e, fields, whole));
      }
    }
    return new Draft(new FormYaml(stated).text(), fetches, problems);
  }
}
