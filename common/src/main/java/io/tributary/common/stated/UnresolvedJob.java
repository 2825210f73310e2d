package io.tributary.common.stated;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.ClosestName;
import io.tributary.common.config.ForeignKeys;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.YamlTree;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TransformerConfig;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.IntSupplier;

/** What a job with {@code model.from} asks of its checkpoint, which is read only then. */
public final class UnresolvedJob {
  private static final List<String> MODEL_KEYS =
      List.of(
          "from",
          "revision",
          "tuning",
          "head",
          "context-length",
          "initial-weights",
          "personal",
          "chat-format");

  final ObjectNode keys;
  private final String source;
  private final List<String> classes;
  final TaskKeys.StatedHead statedHead;

  UnresolvedJob(ObjectNode keys, String source) {
    this.keys = keys;
    this.source = source;
    try {
      TaskKeys.expandEntities(keys);
    } catch (IllegalArgumentException e) {
      throw UserErrorException.inFile(source, String.valueOf(e.getMessage()), e);
    }
    JsonNode data = keys.path("data");
    JsonNode names =
        (data.path("label").hasNonNull("classes") ? data.get("label") : data).path("classes");
    if (!names.isMissingNode()
        && !names.isNull()
        && !(names.isArray() && names.valueStream().allMatch(JsonNode::isTextual))) {
      throw refused("the classes under data are %s but must be a list of names".formatted(names));
    }
    this.classes = names.isArray() ? names.valueStream().map(JsonNode::asText).toList() : null;
    this.statedHead = TaskKeys.statedHead(keys, source);
    for (Map.Entry<String, JsonNode> stated : keys.get("model").properties()) {
      if (!MODEL_KEYS.contains(stated.getKey())) {
        Optional<String> advice =
            ForeignKeys.advice(stated.getKey())
                .or(() ->
                    ClosestName.of(stated.getKey(), MODEL_KEYS)
                        .map(meant -> "did you mean model." + meant + "?"));
        if (advice.isPresent()) {
          throw refused("unknown key model.%s: %s".formatted(stated.getKey(), advice.get()));
        }
        throw refused(
            "model.%s does not go with model.from, which brings sizes, tokenizer and head (a classifier's follows from data.classes): keys here are %s"
                .formatted(stated.getKey(), String.join(", ", MODEL_KEYS)));
      }
    }
  }

  /** Reads the text of a job's file; empty if it does not say {@code model.from}. */
  public static Optional<UnresolvedJob> of(byte[] yaml, String source) {
    return new String(yaml, StandardCharsets.UTF_8).contains("from")
            && YamlTree.read(yaml, source, JobSpec.class) instanceof ObjectNode keys
            && keys.path("model").has("from")
        ? Optional.of(new UnresolvedJob(keys, source))
        : Optional.empty();
  }

  /** A name on the hub, or a directory. */
  public String from() {
    return text("from");
  }

  /** A branch, tag or commit; null for the main branch. */
  public String revision() {
    return keys.get("model").has("revision") ? text("revision") : null;
  }

  /** What {@code model.chat-format} says, or null. */
  public JsonNode chatFormat() {
    return keys.get("model").hasNonNull("chat-format")
        ? keys.get("model").get("chat-format")
        : null;
  }

  private String text(String key) {
    JsonNode value = keys.get("model").get(key);
    if (!value.isTextual() || value.asText().isBlank()) {
      throw refused(
          "model.%s is %s but must be a text: put a name there, in quotes if it looks like a number"
              .formatted(key, value));
    }
    return value.asText();
  }

  /** The classes that the job states, or null. */
  public List<String> classes() {
    return classes;
  }

  /** The head that the job asks for; null if it leaves that to its classes and the model. */
  public HeadRules.Kind head() {
    return TaskKeys.head(keys, classes, source);
  }

  /** What {@code model.head.pooling} says, or null. */
  public HeadRules.Pooling pooling() {
    return statedHead.pooling();
  }

  /** Whether it has a key that only a model of images takes. */
  public boolean statesImageKeys() {
    return augments(keys) || ImageKeys.areStated(keys);
  }

  static boolean augments(JsonNode job) {
    JsonNode stated = job.at("/data/augment");
    return stated.isObject() || stated.asBoolean();
  }

  /** An error in this job. */
  public UserErrorException refused(String why) {
    return UserErrorException.inFile(source, why, null);
  }

  /** The tokens that {@code model.tuning.tokens} names by their text. */
  public List<String> namedTokens() {
    return keys.at("/model/tuning/tokens")
        .valueStream()
        .filter(token -> !token.isInt())
        .map(JsonNode::asText)
        .toList();
  }

  /** Whether it names the same checkpoint as another job. */
  public boolean hasCheckpointOf(UnresolvedJob other) {
    return from().equals(other.from()) && Objects.equals(revision(), other.revision());
  }

  /** Whether what was read for another job answers this one too, but for its classes. */
  boolean asksNoMoreThan(UnresolvedJob other) {
    return hasCheckpointOf(other)
        && head() == other.head()
        && Objects.equals(chatFormat(), other.chatFormat())
        && other.namedTokens().containsAll(namedTokens());
  }

  /** Resolves the job on a model whose files were not read, such as a stand-in. */
  public JobSpec resolved(TransformerConfig model, List<String> answers, IntSupplier sites) {
    ObjectNode readable = keys.deepCopy();
    JobKeys.unset(readable, "model.tuning.tokens"); // they need the tokenizer
    return StatedJob.of(readable, source)
        .on(new Pretrained(model, answers, null, false, Pretrained.Tokens.NONE))
        .resolve(sites)
        .job();
  }
}
