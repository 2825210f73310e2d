package io.tributary.client.train.data;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.common.job.FixedSplit;
import io.tributary.common.job.JobSpec;
import io.tributary.training.chat.ChatExamples;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.RecordExamples;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.IntToLongFunction;
import java.util.function.ObjLongConsumer;
import java.util.random.RandomGenerator;

/** Conversations, of which a model learns the answers. */
final class ConversationData extends TextData {
  private final Conversations conversations;

  ConversationData(JobSpec job, SiteTexts site) {
    super(job, site);
    this.conversations = Conversations.of(site).orElseThrow();
  }

  @Override
  public String unit() {
    return "conversations";
  }

  @Override
  RecordExamples byRecord() {
    return conversations.examples(job);
  }

  @Override
  ExampleSource drawSplit() {
    return conversations
        .examples(job)
        .split(recordPersons(), job.data().heldOutShare(), FixedSplit.seed(job));
  }

  @Override
  void forEachTrainingText(ObjLongConsumer<TokenBatch> action) {
    ChatExamples examples = conversations.examples(job);
    IntToLongFunction persons = personOfText();
    TokenBatch one = TokenBatch.of(model, 1);
    RandomGenerator unused = new SplittableRandom(0);
    examples
        .training(recordPersons(), job.data().heldOutShare(), FixedSplit.seed(job))
        .forEach(row ->
            examples.fill(
                row, true, unused, one, () -> action.accept(one, persons.applyAsLong(row))));
  }

  /** The released JSON of a comparison calls these records texts. */
  @Override
  public ScoringSet validationSet() {
    return ScoringSet.OfSequences.of(
        model, split().examples().heldOut(), recordPersons(), super.unit(), false);
  }

  @Override
  int truncated() {
    return conversations.report(job).cut();
  }

  @Override
  List<String> cuts() {
    return conversations.report(job).warnings();
  }

  @Override
  public Fit fit() {
    return new Fit(truncated(), List.of(), Map.of());
  }

  @Override
  public List<DataProblem> warnings() {
    return withWarnings(super.warnings(), cuts());
  }

  @Override
  public List<DataProblem> findings() {
    return withWarnings(List.of(), vocabularyWarning().stream().toList());
  }

  @Override
  public Optional<String> vocabularyWarning() {
    return conversations.unwritable(job);
  }
}
