package io.tributary.client.chat;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.tributary.client.data.ConversationReport;
import io.tributary.client.data.SiteData;
import io.tributary.client.data.TextLengths;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.store.Json;
import io.tributary.training.chat.ChatEncoder;
import io.tributary.training.chat.ChatExample;
import io.tributary.training.chat.ChatExamples;
import io.tributary.training.chat.Message;
import io.tributary.training.examples.TokenMarks;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A site's conversations, encoded once for the model of the job at hand. */
public final class Conversations {
  private static final Logger LOG = LoggerFactory.getLogger(Conversations.class);

  /** A context that cuts nothing. */
  private static final int UNCUT = Integer.MAX_VALUE - 1;

  private static final Map<SiteData, Conversations> KEPT =
      Collections.synchronizedMap(new WeakHashMap<>());

  private final List<String> texts;
  private List<Object> encodedFor = List.of(); // guarded by this, as the next two
  private @Nullable ChatExamples encoded;
  private boolean warned;

  private Conversations(List<String> texts) {
    this.texts = texts;
  }

  /** Those of a site; empty if its data is something else. */
  public static Optional<Conversations> of(SiteData data) {
    return data.conversations()
        .map(texts -> KEPT.computeIfAbsent(data, any -> new Conversations(texts)));
  }

  /**
   * The examples of a job. Until its base model has come, bytes stand in for tokens, while no
   * engine could start.
   *
   * @throws UserErrorException if the model learns no conversations, whatever these hold
   */
  private synchronized ChatExamples encoded(JobSpec job) {
    if (job.objective() != Objective.LANGUAGE_MODEL && job.objective() != Objective.INFILLING) {
      throw UserErrorException.usage(
          "the job's objective is %s but this site's data is conversations, which need a model that writes text: if they are none, state data.text or data.format in the site's file"
              .formatted(job.objective()));
    }
    TextModelConfig model = job.model().textConfig();
    if (model.base() == null && !model.tokenizer().equals(TextModelConfig.BYTES)) {
      throw UserErrorException.usage(
          "this site's data is conversations, but the job's model brings no chat format: name it by model.from");
    }
    if (model.base() == null && model.vocabularySize() < TokenMarks.BYTES.vocabularySize()) {
      throw UserErrorException.usage(
          "model.vocabulary-size is " + model.vocabularySize() + " but bytes need 256: raise it");
    }
    boolean waits = waitsForBase(job);
    List<Object> key = List.of(model, waits);
    if (encoded == null || !key.equals(encodedFor)) {
      encoded =
          waits
              ? encode(ChatEncoder.ofBytes(model.stack()), UNCUT)
              : ChatEncoder.atSite(model, encoder -> encode(encoder, model.contextLength()));
      encodedFor = key;
      warned = waits;
    }
    return encoded;
  }

  private static boolean waitsForBase(JobSpec job) {
    return job.model().base() != null && BaseFiles.find(job.model().base()).isEmpty();
  }

  private ChatExamples encode(ChatEncoder encoder, int contextLength) {
    return new ChatExamples(texts.size(), this::messages, encoder, contextLength);
  }

  /** Returns the examples of a job, and logs once what is cut off or left out. */
  public synchronized ChatExamples examples(JobSpec job) {
    ChatExamples examples = encoded(job);
    if (!warned) {
      report(job).warnings().forEach(warning -> LOG.warn("job={} {}", job.name(), warning));
    }
    return examples;
  }

  /**
   * What a job's model makes of them; without a job, or one that takes none, a model of bytes. Its
   * warnings are then not logged.
   */
  public synchronized ConversationReport report(@Nullable JobSpec job) {
    if (job != null && !waitsForBase(job)) {
      try {
        ChatExamples examples = encoded(job);
        warned = true;
        return counted(examples, job.model().textConfig().contextLength());
      } catch (UserErrorException toldByThePlan) {
        return report(null);
      }
    }
    return counted(encode(ChatEncoder.ofBytes(Stack.DECODER), UNCUT), null);
  }

  private List<Message> messages(int index) {
    try {
      return List.of(Json.MAPPER.readValue(texts.get(index), Message[].class));
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static ConversationReport counted(
      ChatExamples examples, @Nullable Integer contextLength) {
    List<ChatExample> all = examples.all();
    List<ChatExample> cut = all.stream().filter(ChatExample::isCut).toList();
    int[] lengths =
        all.stream().mapToInt(ChatExample::length).filter(length -> length > 0).toArray();
    return new ConversationReport(
        all.size(),
        contextLength,
        IntStream.of(lengths).asLongStream().sum(),
        lengths.length == 0 ? null : TextLengths.ofEach(lengths),
        all.stream().mapToLong(ChatExample::targetCount).sum(),
        cut.size(),
        (int) cut.stream().filter(each -> each.targetCount() == 0).count(),
        examples.leftOut(),
        examples.sample());
  }
}
