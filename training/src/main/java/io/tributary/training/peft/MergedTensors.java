package io.tributary.training.peft;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.UserErrorException;
import io.tributary.training.mapping.VisionTensors;
import io.tributary.training.pretrained.formats.Malformed;
import io.tributary.training.pretrained.formats.TensorFile;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A base's tensors with an adapter's changes. Each tensor of the adapter is used, or refused by
 * name.
 */
final class MergedTensors {
  private static final String LM_HEAD = "lm_head.weight";
  private static final String TIED = "tie_word_embeddings";
  private static final String TOKEN_ROWS = ".token_adapter.trainable_tokens_delta";
  private static final Predicate<String> EMBEDDING =
      Pattern.compile("(^|\\.)(embed_tokens|embed_in|wte|word_embeddings|shared)\\.").asPredicate();
  private static final Predicate<String> VOCABULARY =
      EMBEDDING.or(
          Pattern.compile("^(lm_head|embed_out|vocab_projector|cls\\.predictions\\.decoder)\\.")
              .asPredicate());
  private static final Predicate<String> CLASSIFIER =
      Pattern.compile("^(classifier|pre_classifier|score)\\.").asPredicate();

  private final AdapterConfig adapter;
  private final boolean images;
  private final ObjectNode config;
  private final SortedMap<String, LazyTensor> merged = new TreeMap<>();
  private final SortedMap<String, LazyTensor> unused = new TreeMap<>();

  /** The first two parts of the base's names, which show whether it was saved with a head. */
  private final Set<String> roots = new TreeSet<>();

  /** Also makes {@code config} true to the merged tensors. */
  MergedTensors(
      AdapterConfig adapter,
      TensorFile changes,
      TensorFile base,
      ObjectNode config,
      boolean images) {
    this.images = images;
    this.adapter = adapter;
    this.config = config;
    base.tensors()
        .forEach((name, tensor) -> {
          if (tensor.type().readable()
              || !name.matches(
                  ".*(_ids|\\.bias|masked_bias)")) { // no weights, but positions and masks
            merged.put(
                name.replace("LayerNorm.gamma", "LayerNorm.weight")
                    .replace("LayerNorm.beta", "LayerNorm.bias"),
                LazyTensor.stored(base, name));
            roots.add(root(name));
          }
        });
    Map<String, String> storedModules = renamedModules();
    for (String name : changes.tensors().keySet()) {
      LazyTensor change = LazyTensor.stored(changes, name);
      if (change.shape().contains(0L)) {
        throw refused(name, "is empty");
      }
      String plain =
          name.replaceFirst("^base_model\\.model\\.", "")
              .replaceFirst("(\\.token_adapter)?\\.base_layer\\.", ".");
      String module = plain.replaceFirst("\\.lora_.*", "");
      unused.put(
          storedModules.getOrDefault(module, module) + plain.substring(module.length()), change);
    }
    if (unused.isEmpty()) {
      throw Malformed.file(changes.path(), "it holds no tensor");
    }
    boolean headFollows = untie();
    unused(name -> !name.contains(".lora_") && name.matches(".*\\.(weight|bias)"))
        .forEach(this::replace);
    modules(TOKEN_ROWS).forEach(module -> replaceRows(module, headFollows));
    // GPT-2 stores these layers as (in, out). PEFT goes by the layer too, whatever fan_in_fan_out
    // says.
    boolean gpt = config.path("model_type").asText().matches("gpt2|openai-gpt");
    modules(".lora_A.weight")
        .forEach(module ->
            addLora(module, ".lora_%s.weight", gpt && module.matches(".*\\.(c_attn|c_proj|c_fc)")));
    modules(".lora_embedding_A").forEach(module -> addLora(module, ".lora_embedding_%s", true));
    if (!unused.isEmpty()) {
      throw refused(unused.firstKey(), "is of a kind that is not merged here");
    }
  }

  /**
   * The modules of ViT and DINOv2 in a checkpoint, by their newer names, which adapters may have.
   */
  private Map<String, String> renamedModules() {
    String prefix = config.path("model_type").asText() + ".";
    return !prefix.matches("(vit|dinov2)\\.")
        ? Map.of()
        : merged.keySet().stream()
            .filter(name -> name.contains(".layer."))
            .map(name ->
                (name.startsWith(prefix) ? name : prefix + name).replaceFirst("\\.\\w+$", ""))
            .distinct()
            .collect(Collectors.toMap(VisionTensors::renamed, module -> module));
  }

  SortedMap<String, LazyTensor> all() {
    return merged;
  }

  private List<String> unused(Predicate<String> which) {
    return unused.keySet().stream().filter(which).toList();
  }

  private List<String> modules(String ending) {
    return unused(name -> name.endsWith(ending)).stream()
        .map(name -> name.substring(0, name.length() - ending.length()))
        .toList();
  }

  /**
   * PEFT changes the embedding and a head that is tied to it apart, so the head gets its own copy.
   * Only trained tokens reach both. Returns whether there is such a copy.
   */
  private boolean untie() {
    List<String> touched = unused(VOCABULARY);
    if (touched.isEmpty() || adapter.classifies() || adapter.task().equals("FEATURE_EXTRACTION")) {
      return false;
    }
    if (!adapter.task().equals("CAUSAL_LM")
        && !config.path("architectures").path(0).asText().matches(".*(ForCausalLM|LMHeadModel)")) {
      throw refused(touched.get(0), "changes a matrix that several layers share");
    }
    boolean stored = merged.containsKey(LM_HEAD);
    if (!config.path(TIED).asBoolean(!stored)
        || (!stored
            && touched.stream().allMatch(EMBEDDING.and(name -> name.endsWith(TOKEN_ROWS))))) {
      return false;
    }
    merged.keySet().stream()
        .filter(EMBEDDING)
        .findFirst()
        .ifPresent(name -> merged.putIfAbsent(LM_HEAD, inBase(name)));
    config.put(TIED, false);
    return true;
  }

  private void replace(String name) {
    LazyTensor saved = take(name);
    LazyTensor old = merged.put(baseName(name), saved);
    if (CLASSIFIER.test(name)) {
      if (!adapter.classifies() && !images && old == null) {
        throw refused(name, "is a classifier's, but task_type is not SEQ_CLS or TOKEN_CLS");
      }
    } else if (old == null) {
      // Our own adapters describe the model that they make, which may have more layers.
      if (!name.contains("pooler.")
          && !VOCABULARY.test(name)
          && !Files.exists(adapter.path(AdapterMerge.OWN_CONFIG))) {
        throw notInBase(name);
      }
    } else if (VOCABULARY.test(name)
        && old.shape().size() == 2
        && old.columns() == saved.columns()) {
      config.put("vocab_size", saved.rows()); // tokens may have been added
    } else {
      requireShape(name, saved, old.shape());
    }
  }

  private void replaceRows(String module, boolean headFollows) {
    String name = module + TOKEN_ROWS;
    LazyTensor rows = take(name);
    LazyTensor matrix = inBase(module + ".weight");
    List<Integer> ids = adapter.tokens(module);
    requireShape(name, rows, List.of((long) ids.size(), (long) matrix.columns()));
    if (ids.stream().anyMatch(id -> id < 0 || id >= matrix.rows())) {
      throw refused(name, "has trainable_token_indices that the base does not have");
    }
    merged.put(baseName(module + ".weight"), matrix.withRows(ids, rows));
    if (headFollows && EMBEDDING.test(name)) {
      merged.put(LM_HEAD, inBase(LM_HEAD).withRows(ids, rows));
    }
  }

  private void addLora(String module, String ending, boolean inputsFirst) {
    LazyTensor weight = inBase(module + ".weight");
    String nameA = module + ending.formatted("A");
    String nameB = module + ending.formatted("B");
    LazyTensor loraA = take(nameA);
    LazyTensor loraB = take(nameB);
    if (weight.shape().size() != 2) {
      throw refused(nameA, "adapts a layer that is no matrix");
    }
    long inputs = weight.shape().get(inputsFirst ? 0 : 1);
    long outputs = weight.shape().get(inputsFirst ? 1 : 0);
    int rank = loraA.rows();
    requireShape(nameA, loraA, List.of((long) rank, inputs));
    requireShape(nameB, loraB, List.of(outputs, (long) rank));
    double scale = adapter.scale(module, rank);
    weight =
        inputsFirst
            ? weight.plus(scale, loraA.transposed(), loraB.transposed())
            : weight.plus(scale, loraB, loraA);
    if (adapter.usesDora()) {
      String name = module + ".lora_magnitude_vector";
      LazyTensor lengths = take(name);
      requireShape(name, lengths, List.of(outputs));
      weight = weight.withLengths(lengths, inputsFirst);
    }
    merged.put(baseName(module + ".weight"), weight);
  }

  /** A model that was saved without a head lacks the first part of each name, such as "bert.". */
  private String baseName(String name) {
    if (roots.contains(root(name)) || CLASSIFIER.test(name) || name.startsWith("lm_head.")) {
      return name;
    }
    String shorter = name.substring(name.indexOf('.') + 1);
    return roots.contains(root(shorter))
            || (shorter.startsWith("pooler.") && roots.contains("encoder.layer"))
        ? shorter
        : merged.keySet().stream()
            .filter(longer -> longer.substring(longer.indexOf('.') + 1).equals(name))
            .findFirst()
            .orElse(name);
  }

  private static String root(String name) {
    return name.replaceFirst("^([^.]*\\.[^.]*).*", "$1");
  }

  private LazyTensor inBase(String name) {
    return Optional.ofNullable(merged.get(baseName(name))).orElseThrow(() -> notInBase(name));
  }

  private LazyTensor take(String name) {
    return Optional.ofNullable(unused.remove(name)).orElseThrow(() -> refused(name, "is missing"));
  }

  private void requireShape(String name, LazyTensor tensor, List<Long> shape) {
    if (!tensor.shape().equals(shape)) {
      throw refused(name, "has shape " + tensor.shape() + " but the base needs " + shape);
    }
  }

  private UserErrorException notInBase(String name) {
    return refused(name, "is not in the base");
  }

  private UserErrorException refused(String tensor, String why) {
    return Malformed.unsupported(
        adapter.weights(),
        "tensor %s %s: check that the adapter belongs to %s, or %s"
            .formatted(
                Malformed.shown(tensor),
                why,
                Malformed.shown(adapter.base()),
                AdapterConfig.ADVICE));
  }
}
