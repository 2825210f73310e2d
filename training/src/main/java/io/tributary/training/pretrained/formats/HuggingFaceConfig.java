package io.tributary.training.pretrained.formats;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.UserErrorException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * The {@code config.json} of a Hugging Face model, asked key by key. A value that decides what the
 * model computes is either one that we have or refused by its name; keys that only concern training
 * or generation are not looked at.
 */
public final class HuggingFaceConfig {
  private static final int MAX_BYTES = 1 << 20;

  private static final ObjectMapper JSON =
      JsonMapper.builder(
              JsonFactory.builder()
                  .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                  .streamReadConstraints(
                      StreamReadConstraints.builder()
                          .maxNestingDepth(16)
                          .maxNumberLength(64)
                          .build())
                  .build())
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .build();

  private final Path path;
  private final JsonNode root;
  private final Set<String> read = new HashSet<>();
  private boolean completed;

  private HuggingFaceConfig(Path path, JsonNode root) {
    this.path = path;
    this.root = root;
  }

  /**
   * Reads a file.
   *
   * @throws io.tributary.common.config.UserErrorException when there is none or it is no JSON
   *     object
   */
  public static HuggingFaceConfig read(Path path) {
    if (!Files.exists(path) && Files.isDirectory(path.resolveSibling("snapshots"))) {
      throw Malformed.unsupported(
          path,
          "is missing, because this is a folder of the hub's cache: name the model as OWNER/MODEL, or a directory in its snapshots/");
    }
    try {
      return of(path, BoundedFile.read(path, MAX_BYTES));
    } catch (IOException e) {
      throw Malformed.file(path, "cannot be read (" + e.getMessage() + ")", e);
    }
  }

  /** A file that may be missing, and then has no keys. */
  public static HuggingFaceConfig readIfThere(Path path) {
    return Files.exists(path) ? read(path) : of(path, new byte[] {'{', '}'});
  }

  /** The same of a file's content. */
  static HuggingFaceConfig of(Path path, byte[] content) {
    try {
      JsonNode root = JSON.readTree(content);
      if (root == null || !root.isObject()) {
        throw Malformed.file(path, "is not a JSON object");
      }
      HuggingFaceConfig config = new HuggingFaceConfig(path, root);
      config.completed = isFirstBert(root);
      if (config.completed) {
        config.keys().put("model_type", "bert");
      }
      return config;
    } catch (JsonProcessingException e) {
      throw Malformed.file(path, "is not valid JSON (" + e.getOriginalMessage() + ")", e);
    } catch (IOException e) {
      throw Malformed.file(path, "cannot be read (" + e.getMessage() + ")", e);
    }
  }

  /**
   * Whether these are the keys of Google's BERT, from before there was a {@code model_type}.
   * RoBERTa has one token type and pads with 1; ALBERT and ELECTRA have an {@code embedding_size}.
   */
  private static boolean isFirstBert(JsonNode keys) {
    return !keys.has("model_type")
        && keys.path("architectures").path(0).asText("BertModel").matches("Bert(Model|For\\w+)")
        && keys.path("type_vocab_size").asInt() >= 2
        && keys.path("pad_token_id").asInt() == 0
        && keys.has("intermediate_size")
        && !keys.has("embedding_size")
        && !keys.has("auto_map");
  }

  /** Whether it has a {@code model_type} that its file lacks. */
  boolean isCompleted() {
    return completed;
  }

  public Path path() {
    return path;
  }

  /** All keys. */
  public ObjectNode keys() {
    return (ObjectNode) root;
  }

  /** Whether anybody has asked for a key. */
  public boolean wasRead(String key) {
    return read.contains(key);
  }

  public boolean has(String key) {
    read.add(key);
    return root.hasNonNull(key);
  }

  /** A size that must be there. */
  public int size(String key) {
    read.add(key);
    JsonNode value = root.path(key);
    if (!value.isIntegralNumber() || !value.canConvertToInt() || value.asInt() < 1) {
      throw refused(key, "a whole number of at least 1 is needed");
    }
    return value.asInt();
  }

  /** A size, or another where it is absent. */
  public int size(String key, int otherwise) {
    return has(key) ? size(key) : otherwise;
  }

  /** A number, or another where it is absent. */
  public double number(String key, double otherwise) {
    read.add(key);
    return number(root, "", key, otherwise);
  }

  private double number(JsonNode parent, String prefix, String key, double otherwise) {
    if (!parent.hasNonNull(key)) {
      return otherwise;
    }
    if (!parent.get(key).isNumber() || !Double.isFinite(parent.get(key).asDouble())) {
      throw Malformed.unsupported(path, prefix + key + " is not a number");
    }
    return parent.get(key).asDouble();
  }

  public boolean flag(String key, boolean otherwise) {
    if (!has(key)) {
      return otherwise;
    }
    if (!root.get(key).isBoolean()) {
      throw refused(key, "true or false is needed");
    }
    return root.get(key).asBoolean();
  }

  /** A text, empty where it is absent. */
  public String text(String key) {
    return root.path(key).asText("");
  }

  /** One of the names that we have a part for. */
  public <T> T choice(String key, String otherwise, Map<String, T> known) {
    String name = has(key) ? root.get(key).asText("") : otherwise;
    T part = known.get(name);
    if (part == null) {
      throw refused(
          key, "supported are " + String.join(", ", known.keySet().stream().sorted().toList()));
    }
    return part;
  }

  /** A switch for a part that we do not have. */
  public void requireOff(String key, String part) {
    if (flag(key, false)) {
      throw refused(key, part + " is not supported");
    }
  }

  /** A key whose presence means a part that we do not have. */
  public void requireAbsent(String key, String part) {
    if (has(key)) {
      throw refused(key, part + " is not supported");
    }
  }

  /** A group of keys, empty if it is absent. */
  public Group group(String key) {
    if (has(key) && !root.get(key).isObject()) {
      throw refused(key, "a group of keys is needed");
    }
    return new Group(this, key, root.path(key));
  }

  /**
   * Keys within a key.
   *
   * @param config what it is part of
   * @param name its key
   * @param node what it holds
   */
  public record Group(HuggingFaceConfig config, String name, JsonNode node) {
    public String text(String key, String otherwise) {
      return node.hasNonNull(key) ? node.get(key).asText("") : otherwise;
    }

    public double number(String key, double otherwise) {
      return config.number(node, name + ".", key, otherwise);
    }

    public RuntimeException refused(String key, String why) {
      return config.refused(name + "." + key, node.path(key), why);
    }
  }

  public RuntimeException refused(String key, String why) {
    return refused(key, root.path(key), why);
  }

  private RuntimeException refused(String key, JsonNode value, String why) {
    return UserErrorException.failed(
        path
            + ": "
            + Malformed.shown(key)
            + (value.isMissingNode() || value.isNull()
                ? " is missing"
                : " is " + Malformed.shown(value.isValueNode() ? value.asText() : value.toString()))
            + ": "
            + why,
        new RefusedKey(Malformed.shown(key)));
  }
}
