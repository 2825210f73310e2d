package io.tributary.client.train.data;

import io.tributary.client.data.files.DataProblems;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.data.texts.StoredConversations;
import io.tributary.client.data.texts.TextLengths;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.runtime.Derived;
import io.tributary.common.stated.TextWindows;
import io.tributary.common.store.Json;
import io.tributary.common.wire.v1.ConversationFit;
import io.tributary.training.chat.ChatEncoder;
import io.tributary.training.chat.ChatExample;
import io.tributary.training.chat.ChatExamples;
import io.tributary.training.chat.Message;
import io.tributary.training.chat.Thought;
import io.tributary.training.examples.TokenMarks;
import io.tributary.training.jobs.JobOutline;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A site's conversations, encoded once for the model of the job at hand. */
public final class Conversations {
  private static final Logger LOG = LoggerFactory.getLogger(Conversations.class);

  private static final int SAMPLED = 200;
  private static final Derived<Encoded> KEPT = new Derived<>();

  private record Encoded(
      ChatExamples examples,
      ConversationReport report,
      Optional<String> unwritable,
      boolean thinks,
      boolean hasTools,
      AtomicBoolean warned) {}

  private final StoredConversations stored;

  private Conversations(StoredConversations stored) {
    this.stored = stored;
  }

  /** Those of a site; empty if its data is something else. */
  public static Optional<Conversations> of(SiteData data) {
    return data instanceof SiteTexts own
        ? own.texts().conversations().map(Conversations::new)
        : Optional.empty();
  }

  /**
   * The examples of a job. Until its base model has come, bytes stand in for tokens, while no
   * engine could start.
   *
   * @throws UserErrorException if the model learns no conversations, whatever these hold
   */
  private Encoded encoded(JobSpec job) {
    if (job.objective() != Objective.LANGUAGE_MODEL && job.objective() != Objective.INFILLING) {
      throw UserErrorException.usage(
          "the job's objective is %s but this site's data is conversations, which need a model that writes text: if they are none, set data.text or data.format in the site's file"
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
    return waitsForBase(job)
        ? asBytes(model.stack())
        : KEPT.get(
            stored.store(),
            model,
            () -> {
              if (!stored.store().isLarge()) {
                return ChatEncoder.atSite(model, encoder -> withinMemory(encoder, model));
              }
              try (ChatEncoder own = ChatEncoder.atSite(model)) {
                return withinMemory(own, model);
              }
            });
  }

  /** A site that lacks the memory for its longest conversations cuts them, and still takes part. */
  private Encoded withinMemory(ChatEncoder encoder, TextModelConfig model) {
    Encoded whole = encode(encoder, model.contextLength(), false);
    TextLengths lengths = whole.report().lengths();
    int planned = TextWindows.planned(model);
    if (planned == model.contextLength() || lengths == null || lengths.longest() <= planned) {
      return whole;
    }
    int tokens = JobOutline.of((TransformerConfig) model).longestConversation();
    if (tokens == model.contextLength() || lengths.longest() <= tokens) {
      return whole;
    }
    LOG.warn(
        "this machine has memory for conversations of {} tokens, so it takes that in place of model.context-length {}",
        tokens,
        model.contextLength());
    return encode(encoder, tokens, true);
  }

  private Encoded asBytes(Stack stack) {
    return KEPT.get(
        stored.store(), stack, () -> encode(ChatEncoder.ofBytes(stack), ChatExamples.UNCUT, false));
  }

  private static boolean waitsForBase(JobSpec job) {
    return job.model().base() != null && BaseFiles.find(job.model().base()).isEmpty();
  }

  private Encoded encode(ChatEncoder encoder, int contextLength, boolean lacksMemory) {
    ChatExamples examples =
        new ChatExamples(
            stored.encodeEach(
                "chat sequences " + contextLength,
                messages -> ChatExamples.encode(messages, encoder, contextLength)),
            stored::get,
            encoder,
            contextLength,
            lacksMemory);
    boolean standsIn = contextLength == ChatExamples.UNCUT;
    return new Encoded(
        examples,
        counted(examples, standsIn ? null : contextLength),
        standsIn ? Optional.empty() : unwritable(examples, encoder),
        encoder.reasons() && mostlyThink(),
        sample().anyMatch(Message::useTools),
        new AtomicBoolean(standsIn));
  }

  /** Whether any of them offers a tool, or calls one. */
  public boolean useTools() {
    return IntStream.range(0, stored.count()).mapToObj(stored::get).anyMatch(Message::useTools);
  }

  private boolean mostlyThink() {
    long thinking =
        sample().filter(messages -> messages.stream().anyMatch(Thought::isLearned)).count();
    return 2 * thinking > Math.min(stored.count(), SAMPLED);
  }

  private Stream<List<Message>> sample() {
    int sampled = Math.min(stored.count(), SAMPLED);
    return IntStream.range(0, sampled)
        .mapToObj(i -> stored.get((int) ((long) i * stored.count() / sampled)));
  }

  /**
   * Returns what a coordinator may know of how they fit a job without DP-SGD.
   *
   * @param withShares whether the site gives statistics
   */
  public ConversationFit fit(JobSpec job, boolean withShares) {
    Encoded encoded = encoded(job);
    ConversationReport report = encoded.report();
    ConversationFit.Builder fit =
        ConversationFit.newBuilder()
            .setThinks(encoded.thinks())
            .setTools(encoded.hasTools())
            .setWithheld(!withShares);
    int context = job.model().textConfig().contextLength();
    if (withShares && report.contextLength() == null) {
      long tooLong =
          encoded.examples().all().stream()
              .filter(row -> row.length() > context || row.isCut())
              .count();
      fit.setLongInBytesPercent(percent(tooLong, report.count()));
    } else if (withShares && (report.cut() > 0 || !report.leftOut().isEmpty())) {
      long leftOut = report.leftOut().values().stream().mapToLong(count -> count).sum();
      fit.setCutPercent(percent(report.cut(), report.count()))
          .setLeftOutPercent(percent(leftOut, report.count()))
          .setMaxTokens(report.contextLength());
    }
    return fit.build();
  }

  private static int percent(long part, int all) {
    return (int) Math.ceil(100.0 * part / all);
  }

  private Optional<String> unwritable(ChatExamples examples, ChatEncoder encoder) {
    int count = examples.all().size();
    int sampled = Math.min(count, SAMPLED);
    List<int[]> lost =
        IntStream.range(0, sampled)
            .map(i -> (int) ((long) i * count / sampled))
            .filter(examples::isUsable)
            .mapToObj(index ->
                stored.get(index).stream()
                    .filter(Message::learned)
                    .flatMapToInt(answer -> encoder.lostCharacters(answer.content()))
                    .toArray())
            .filter(characters -> characters.length > 0)
            .toList();
    List<String> shown =
        lost.stream()
            .flatMapToInt(IntStream::of)
            .distinct()
            .sorted()
            .mapToObj(each -> Json.of(Character.toString(each)))
            .toList();
    return lost.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "the model can never write the answers of %d of %d checked conversations, because its tokenizer lacks %s: take another model, or write the answers without these"
                .formatted(lost.size(), sampled, DataProblems.some(shown)));
  }

  /** Warns of answers that the job's tokenizer cannot write. */
  public Optional<String> unwritable(JobSpec job) {
    try {
      return encoded(job).unwritable();
    } catch (UserErrorException toldByThePlan) {
      return Optional.empty();
    }
  }

  /** Returns the examples of a job, and logs once what is cut off or left out. */
  public ChatExamples examples(JobSpec job) {
    Encoded encoded = encoded(job);
    if (!encoded.warned().getAndSet(true)) {
      encoded.report().warnings().forEach(warning -> LOG.warn("job={} {}", job.name(), warning));
    }
    encoded.examples().save();
    return encoded.examples();
  }

  /**
   * What a job's model makes of them; without a job, or one that takes none, a model of bytes. Its
   * warnings are then not logged.
   */
  public ConversationReport report(@Nullable JobSpec job) {
    if (job != null && !waitsForBase(job)) {
      try {
        Encoded encoded = encoded(job);
        encoded.warned().set(true);
        return encoded.report();
      } catch (UserErrorException toldByThePlan) {
        return report(null);
      }
    }
    return asBytes(Stack.DECODER).report();
  }

  private static ConversationReport counted(
      ChatExamples examples, @Nullable Integer contextLength) {
    List<ChatExample> all = examples.all();
    IntStream.Builder each = IntStream.builder();
    long targets = 0;
    int cut = 0;
    int lost = 0;
    int partlyCounted = 0;
    for (ChatExample example : all) {
      partlyCounted += example.isCountedWhole() ? 0 : 1;
      each.add(example.length());
      targets += example.targetCount();
      cut += example.isCut() ? 1 : 0;
      lost += example.isCut() && example.targetCount() == 0 ? 1 : 0;
    }
    int[] lengths = each.build().filter(length -> length > 0).toArray();
    return new ConversationReport(
        all.size(),
        contextLength,
        IntStream.of(lengths).asLongStream().sum(),
        lengths.length == 0 ? null : TextLengths.ofEach(lengths),
        targets,
        cut,
        lost,
        partlyCounted,
        examples.leftOut(),
        examples.sample());
  }
}
