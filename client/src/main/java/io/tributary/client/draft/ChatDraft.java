package io.tributary.client.draft;

import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.data.texts.TextCorpus;
import io.tributary.client.data.texts.TextDatasets;
import io.tributary.client.train.data.ConversationReport;
import io.tributary.client.train.data.Conversations;
import io.tributary.common.job.JobSpec;
import io.tributary.common.stated.FineTuningDefaults;
import io.tributary.common.usage.Require;
import java.nio.file.Path;

/** Writes a first job that fine-tunes a chat model on conversations. It asks no hub. */
public final class ChatDraft {
  /** An English assistant that is small enough for a laptop. */
  public static final String DEFAULT_MODEL = "HuggingFaceTB/SmolLM2-135M-Instruct";

  /** One that has learned to call tools, and still trains on a laptop. */
  public static final String TOOL_MODEL = "ibm-granite/granite-4.0-350m";

  /** See docs/how-to/hyperparameters.md for the measurement. */
  private static final String COST_OF_TOOL_MODEL =
      JobDraft.ASSUMED
          + "the conversations have tools, so the model is one that can call them. It trains two to three times as long as "
          + DEFAULT_MODEL
          + ", and a site needs at least 1.6 GB of memory in place of 1.0. --model names another\n";

  private static final int BYTES_A_TOKEN = 3;
  private static final int TOKENS_OF_FORMAT = 48;
  private static final int LONGEST_OF_DEFAULT_MODEL = 4096;

  private ChatDraft() {}

  /** The text of the job; model, name and sites may be null. */
  public static String of(TextCorpus corpus, Path from, String model, String name, Integer sites) {
    Require.that(
        model == null || !model.isBlank(),
        "--model is empty: name a model, such as " + DEFAULT_MODEL);
    String jobName = FineTuningDraft.jobName(name, from);
    String round = sites == null ? "" : "round: {cohort: " + sites + "}  # how many sites\n";
    JobSpec unusedValid =
        JobSpec.fromYaml(
            "{name: %s, rounds: 1, model: {preset: gpt-tiny}, local: {learning-rate: 0.01, batch-size: 1, steps: 1}, round: {cohort: %d}}"
                .formatted(jobName, sites == null ? 2 : sites));
    Conversations conversations =
        Conversations.of(SiteTexts.of(TextDatasets.concat(corpus.read(null).values())))
            .orElseThrow();
    int needed = contextLength(conversations.report(null), from);
    boolean forTools = model == null && conversations.useTools();
    String base = forTools ? TOOL_MODEL : model == null ? DEFAULT_MODEL : model;
    boolean lengthens =
        needed > FineTuningDefaults.CONVERSATION_TOKENS
            && (base.equals(DEFAULT_MODEL) || base.equals(TOOL_MODEL));
    int context = lengthens ? LONGEST_OF_DEFAULT_MODEL : FineTuningDefaults.CONVERSATION_TOKENS;
    return
"""
# A draft: read it before it goes anywhere. Every site and the coordinator will see it.
# It reads conversations of up to %d tokens whole (model.context-length). See docs/how-to/chat.md
name: %s
model: {from: %s%s}
"""
            .formatted(
                context,
                jobName,
                FineTuningDraft.modelName(base),
                lengthens ? ", context-length: " + context : "")
        + (forTools ? COST_OF_TOOL_MODEL : "")
        + (needed > context
            ? "# WARNING: some conversations need a context-length of about "
                + needed
                + ": raise it if the model has so many positions\n"
            : "")
        + round;
  }

  /** A power of two into which nearly all conversations fit. */
  private static int contextLength(ConversationReport all, Path from) {
    Require.that(
        all.targets() > 0,
        from + " has no conversation to learn from: " + String.join("; ", all.leftOut().keySet()));
    int tokens = all.lengths().ninetyNineOfHundred() / BYTES_A_TOKEN + TOKENS_OF_FORMAT;
    return 2 * Integer.highestOneBit(tokens);
  }
}
