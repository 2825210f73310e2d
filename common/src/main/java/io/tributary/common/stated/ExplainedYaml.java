package io.tributary.common.stated;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Writes a whole job as YAML, with a comment on where each value came from. */
@NullMarked
public final class ExplainedYaml {
  /** Keys of a whole job that a file states under another name. */
  private static final Map<String, String> MOVED =
      Map.of(
          "model.base.name", "model.from",
          "model.base.chat-format", "model.chat-format",
          "model.base.vision.whole-image", "data.whole-image",
          "model.base.vision.window", "data.window",
          "model.head.pairs", "data.pairs",
          "model.head.mean", "data.label",
          "model.head.deviation", "data.label");

  /** Keys whose default follows from others. */
  private static final Map<String, String> DERIVED =
      Map.of(
          "objective", "the model and the data",
          "data.classes", "data.entities or data.label",
          "model.head.kind", "the objective and the model",
          "model.head.classes", "the classes",
          "model.tuning.alpha", "model.tuning.rank",
          "local.final-learning-rate", "local.learning-rate",
          "server.final-learning-rate", "server.learning-rate",
          "round.cohort", "sites",
          "round.quorum", "round.cohort");

  private final StatedJob stated;
  private final StatedJob.Resolved today;
  private final StringBuilder out = new StringBuilder();

  private ExplainedYaml(StatedJob stated, JobSpec job) {
    this.stated = stated;
    this.today = stated.resolve(job.round()::cohort);
  }

  /** The job is that of the stated keys, or the stored one that they go on with. */
  public static String of(StatedJob stated, JobSpec job) {
    ExplainedYaml yaml = new ExplainedYaml(stated, job);
    JobMethod.name(job).ifPresent(name -> yaml.out.append("# method: " + name + "\n"));

    JobMethod.warnings(stated, job).forEach(line -> yaml.out.append("# warning: " + line + "\n"));
    if (job.keep() == null && job.rounds() > 0 && !job.method().isAnalysis()) {
      yaml.out.append(
          job.protectsRecords()
              ? "# The job keeps its last round, because noise would decide which is best.\n"
              : "# The job keeps its last round. A draft keeps its best one, unless other keys change that: see docs/reference/jobs.md\n");
    }
    if (job.data().features() != null
        && !stated.isCopy()
        && job.rounds() > 0
        && yaml.today.reasons().isEmpty()) {
      yaml.out.append(
          "# The job sets its rounds, rate and steps, so it takes none of the defaults for a table.\n");
    }
    yaml.write(JobKeys.of(job), JobKeys.of(yaml.today.job()), "", 0);
    return yaml.out.toString();
  }

  private void write(JsonNode group, JsonNode resolved, String prefix, int indent) {
    for (Map.Entry<String, JsonNode> each : group.properties()) {
      String key = prefix + each.getKey();
      JsonNode value = each.getValue();
      boolean hasUsersNames = Set.of("class-weights", "settings").contains(each.getKey());
      if (value.isObject() && !value.isEmpty() && !hasUsersNames) {
        out.append((each.getKey() + ":").indent(indent));
        write(value, resolved.path(each.getKey()), key + ".", indent + 2);
        continue;
      }
      String why =
          "# " + (value.equals(resolved.path(each.getKey())) ? origin(key) : "as the job began");
      String text = ConfigReader.toYaml(Map.of(each.getKey(), value));
      int end = text.indexOf('\n');
      // A comment cannot stand within a text of several lines.
      out.append(
          (value.isTextual() && end < text.length() - 1
                  ? why + "\n" + text
                  : text.substring(0, end) + "  " + why + text.substring(end))
              .indent(indent));
    }
  }

  private String origin(String key) {
    if (stated.states(key)) {
      boolean replaced =
          JobKeys.at(stated.keys(), key).isNumber()
              && JobKeys.at(JobKeys.of(today.job()), key).asText().equals("none");
      return replaced ? "set in the file, but turned off: see the warning" : "set in the file";
    }
    for (String group = key; !group.isEmpty(); group = group.replaceFirst("\\.?[^.]*$", "")) {
      String written = MOVED.getOrDefault(group, group);
      String reason = today.reasons().get(written);
      if (reason != null) {
        return reason;
      } else if (!written.equals(group) && stated.states(written)) {
        return "from " + written;
      }
    }
    if (DERIVED.containsKey(key)) {
      return "follows from " + DERIVED.get(key);
    } else if (stated.states("analysis") && !key.matches("(analysis|round|privacy)\\..*|seed")) {
      return "fixed for an analysis";
    }
    return stated.states("model.from") && key.matches("model\\.(?!tuning).*")
        ? "from the checkpoint"
        : "default";
  }
}
