package io.tributary.training.jobs;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.base.NewDefault;
import io.tributary.common.base.UnresolvedJob;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ChatFormat;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.training.pretrained.ChatFiles;
import io.tributary.training.pretrained.internal.bases.UnlearnedTokens;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves {@code model.tuning.tokens} into ids. By default they are the tokens of the chat format
 * that the base model never learned.
 */
final class TrainedTokens {

  private static final Logger LOG = LoggerFactory.getLogger(TrainedTokens.class);

  /** Finding them reads the whole embedding, and one command reads its job several times. */
  private static final Map<BaseModel, Map<Integer, String>> UNLEARNED = new ConcurrentHashMap<>();

  private static final Set<String> WARNED = ConcurrentHashMap.newKeySet();

  private TrainedTokens() {}

  static JobSpec addTo(JobSpec job, UnresolvedJob stated) {
    TransformerConfig model = (TransformerConfig) job.modelConfig();
    TuningRules tuning = model.tuning();
    Map<Integer, String> frozen = new TreeMap<>();
    if (model.base().chatFormat() != null
        && !trainsHead(model)
        && stated.takes(NewDefault.TRAINED_TOKENS)) {
      frozen.putAll(UNLEARNED.computeIfAbsent(model.base(), any -> unlearned(model)));
    }
    List<Integer> ids =
        stated
            .tokens()
            .map(tokens -> ids(tokens, model, stated))
            .orElse(
                tuning.kind() == TuningRules.Kind.LORA && !stated.startsFromWeights()
                    ? List.copyOf(frozen.keySet())
                    : List.of());
    ids.forEach(frozen::remove);
    if (!frozen.isEmpty() && WARNED.add(model.base().digest() + frozen)) {
      LOG.warn(
          "{} never learned the tokens {} of its chat format, and this job leaves them frozen, so answers may not end: choose model.tuning.kind lora, and name them in model.tuning.tokens",
          model.base(),
          OneLine.of(frozen.values().toString()));
    }
    try {
      return ids.isEmpty()
          ? job
          : Kinds.with(
              job, "model", Kinds.with(job.model(), "tuning", Kinds.with(tuning, "tokens", ids)));
    } catch (IllegalArgumentException e) {
      throw stated.refused(String.valueOf(e.getMessage()));
    }
  }

  private static boolean trainsHead(TransformerConfig model) {
    return switch (model.tuning().kind()) {
      case FULL -> !(model.tuning().freezeEmbeddings() && model.head().tied());
      case HEAD_ONLY -> true;
      case BIAS_ONLY -> false;
      case LORA -> model.tuning().targets().contains(ModelTensors.HEAD);
    };
  }

  private static Map<Integer, String> unlearned(TransformerConfig model) {
    ChatFormat format = model.base().chatFormat();
    String written =
        Stream.of(format.system(), format.user(), format.assistant())
            .filter(Objects::nonNull)
            .map(turn -> turn.before() + turn.after())
            .collect(
                Collectors.joining(
                    "",
                    format.begin(),
                    format.reasoning() || format.thinking() != null ? "<think></think>" : ""));
    Map<Integer, String> added = new TreeMap<>(ChatFiles.of(model.base()).tokenizer().added());
    added
        .entrySet()
        .removeIf(
            token ->
                token.getKey() >= model.vocabularySize()
                    || token.getValue().isBlank()
                    || !written.contains(token.getValue()));
    added.keySet().retainAll(UnlearnedTokens.among(List.copyOf(added.keySet()), model));
    return added;
  }

  private static List<Integer> ids(JsonNode tokens, TransformerConfig model, UnresolvedJob job) {
    if (!tokens.isArray()) {
      throw job.refused(
          "model.tuning.tokens is %s but must be a list, such as [\"<|im_end|>\"]"
              .formatted(OneLine.of(tokens.toString())));
    }
    Map<String, Integer> added = new HashMap<>();
    ChatFiles.of(model.base()).tokenizer().added().forEach((id, text) -> added.put(text, id));
    List<Integer> ids = new ArrayList<>();
    for (JsonNode token : tokens) {
      Integer id = token.isInt() ? Integer.valueOf(token.asInt()) : added.get(token.asText());
      if (id == null) {
        throw job.refused(
            "model.tuning.tokens has %s, which is not among the added tokens of %s: name one of those, or give a token's id"
                .formatted(OneLine.of(token.toString()), job.from()));
      }
      ids.add(id);
    }
    return ids;
  }
}
