package io.tributary.training.jobs;

import io.tributary.common.model.BaseModel;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.stated.Pretrained;
import io.tributary.common.stated.UnresolvedJob;
import io.tributary.training.chat.ChatFormats;
import io.tributary.training.pretrained.ChatFiles;
import io.tributary.training.pretrained.UnlearnedTokens;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Reads which tokens a job may train: those that it names, and those of the chat format that the
 * base model never learned.
 */
final class TrainedTokens {

  /** Finding them reads the whole embedding, and one command reads its job several times. */
  private static final Map<BaseModel, Map<Integer, String>> UNLEARNED = new ConcurrentHashMap<>();

  private TrainedTokens() {}

  static Pretrained.Tokens of(TransformerConfig model, UnresolvedJob job) {
    Map<String, Integer> named = new TreeMap<>();
    if (!job.namedTokens().isEmpty()) {
      ChatFiles.of(model.base()).tokenizer().added().forEach((id, text) -> named.put(text, id));
      named.keySet().retainAll(job.namedTokens());
    }
    return new Pretrained.Tokens(
        model.head().kind() == HeadRules.Kind.CAUSAL_LM
            && ChatFiles.of(model.base()).tokenizer().addsBeginToken(),
        !model.base().chats()
            ? Map.of()
            : UNLEARNED.computeIfAbsent(model.base(), any -> unlearned(model)),
        named);
  }

  private static Map<Integer, String> unlearned(TransformerConfig model) {
    ChatFiles files = ChatFiles.of(model.base());
    String written = ChatFormats.markup(model.base(), files);
    Map<Integer, String> added = new TreeMap<>(files.tokenizer().added());
    added
        .entrySet()
        .removeIf(token ->
            token.getKey() >= model.vocabularySize()
                || token.getValue().isBlank()
                || !written.contains(token.getValue()));
    added.keySet().retainAll(UnlearnedTokens.among(List.copyOf(added.keySet()), model));
    return added;
  }
}
