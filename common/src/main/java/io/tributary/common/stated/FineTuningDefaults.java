package io.tributary.common.stated;

import static io.tributary.common.stated.FilledKeys.rounded;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.Momentum;
import io.tributary.common.algorithm.ServerRules;
import io.tributary.common.algorithm.SiteSteps;
import io.tributary.common.job.ComparisonJob;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.job.RoundRules;
import io.tributary.common.job.ScheduleRules;
import io.tributary.common.model.Architecture;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.PositionRules;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.tags.Tag;
import io.tributary.common.time.Timeout;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The defaults of a job with {@code model.from}, each with its reason. {@link PrivateDefaults} come
 * first under differential privacy. The first rule that fills a key wins. The values were measured
 * together: see docs/reference/fine-tuning-quality.md.
 */
@NullMarked
public final class FineTuningDefaults {

  /** The mean of the sites' updates is shorter than each of them. Momentum makes up for that. */
  public static final ServerRules SERVER = ServerRules.of(new Momentum(0.6));

  /** The steps of a round where no other default applies. */
  public static final int STEPS = 10;

  static final String OWN_FUNCTIONS =
      "the simulation's own functions choose the sites, or work on their updates";

  private static final String USUAL = "default of fine-tuning";
  private static final String BALANCED = "default of a language model's balanced rounds";

  /** The tokens of a language model's window of plain text. */
  private static final int TEXT_TOKENS = 256;

  /** The most tokens of a conversation. */
  public static final int CONVERSATION_TOKENS = 2_048;

  /** Only their cards ask for a prefix, so we know these models by name. */
  private static final Pattern E5 =
      Pattern.compile("(?i)intfloat/(multilingual-)?e5-(small|base|large)(-v2)?");

  private final StatedJob stated;
  private final FilledKeys job;
  private final TransformerConfig model;
  private final boolean writes;
  private final boolean readsImages;

  FineTuningDefaults(StatedJob stated, FilledKeys job, TransformerConfig model) {
    this.stated = stated;
    this.job = job;
    this.model = model;
    this.writes = model.head().languageModel();
    this.readsImages = model.base().vision() != null;
  }

  /** Says what makes a trained head the default where it could be solved, after "because". */
  static Optional<String> whyHeadIsTrained(StatedJob stated) {
    if (stated.states("local.head")) {
      return stated.asksForSolvedHead()
          ? Optional.empty()
          : Optional.of("the job sets local.head: trained");
    } else if (stated.impliedHead() == LocalTraining.Head.TRAINED) {
      return Optional.of(OWN_FUNCTIONS);
    }
    List<String> keys =
        new ArrayList<>(
            List.of("local.steps", "local.epochs", "local.site-steps", "model.head.prior"));

    if (stated.keys().at("/model/tuning/kind").asText().equals("head-only")) {
      keys.add("server");
      stated.keys().path("local").fieldNames().forEachRemaining(key -> keys.add("local." + key));
      keys.removeAll(List.of("local.class-weights", "local.head-version"));
    }
    return keys.stream()
        .filter(stated::states)
        .findFirst()
        .map(key -> "the job sets " + key + ". To fit it from sums, add local.head: solved")
        .or(() -> whySolvingForgets(stated));
  }

  private static Optional<String> whySolvingForgets(StatedJob stated) {
    return stated.startsFromWeights()
            && stated.impliedHead() == null
            && !stated.isPrivate()
            && !stated.continuesHead()
        ? Optional.of(
            "the job sets model.initial-weights. To fit it from sums, add local.head: solved")
        : Optional.empty();
  }

  /**
   * Returns the checkpoint as described for the engine that the job and its initial weights need.
   */
  static Pretrained checkpoint(StatedJob stated) {
    Pretrained read = Objects.requireNonNull(stated.pretrained());
    boolean lacksBiases =
        !read.model().biases()
            && stated.keys().at("/model/tuning/kind").asText().equals("bias-only");

    boolean needsPyTorch =
        stated.start() != null ? Architecture.of(stated.start()).isPresent() : lacksBiases;
    return needsPyTorch ? PyTorchDescription.describe(read) : read;
  }

  /** Returns the pooling of a job that states none; null for the checkpoint's own. */
  static HeadRules.@Nullable Pooling pooling(StatedJob stated, Pretrained checkpoint) {
    return stated.startsFromWeights() && !checkpoint.model().base().classifier()
        ? HeadRules.Pooling.FAMILY
        : null;
  }

  /** A bias is added to activations, whose size does not follow that of the weights. */
  private DefaultRates rates() {
    return DefaultRates.of(
        job.tunes("bias-only") ? null : Objects.requireNonNull(stated.pretrained()).weightSize());
  }

  private PrivateDefaults privately() {
    return new PrivateDefaults(stated, job, model, rates().underNoise());
  }

  void fillModel(Pretrained.Tokens tokens, boolean solvesHead) {
    if (solvesHead && stated.isPrivate()) {
      privately().fillUnderNoisyHead();
    }
    if (readsWholeConversations()) {
      job.fill(
          "model.context-length",
          Math.min(
              model.contextLength(),
              Math.max(CONVERSATION_TOKENS, stated.keys().at("/model/head/window").asInt())),
          "default: a conversation is read whole, within the checkpoint's positions");
    }
    job.fill(
        "model.context-length",
        readsImages
            ? model.contextLength()
            : Math.min(
                model.contextLength(),
                Math.max(
                    writes ? TEXT_TOKENS : 512,
                    stated
                        .keys()
                        .at("/model/head/window")
                        .asInt(writes ? 0 : inheritedWindow().orElse(0)))),
        USUAL + ", within the checkpoint's positions");
    job.fill("model.tuning.kind", "lora", USUAL);
    if (job.tunes("lora")) {
      job.fill("model.tuning.rank", 8, USUAL);
      job.fill("model.tuning.targets", TuningRules.BLOCK_LAYERS, USUAL);
    }
    // Initial weights were trained on the images as their own job prepared them.
    if (readsImages && !stated.startsFromWeights()) {
      job.fill("data.whole-image", true, "default for images");
    }
    if (readsImages) {
      job.fill("data.patient-ids", true, "default for images");
    }

    if (tokens.addsBegin() && model.stack() == Stack.DECODER) {
      job.fill("data.begin-token", true, "the checkpoint's tokenizer adds one");
    }
  }

  /** Initial weights without a window have trained only that many position embeddings. */
  private boolean readsWholeConversations() {
    return writes
        && model.head().kind() != HeadRules.Kind.MASKED_LM
        && !stated.states("model.context-length")
        && !(stated.startsFromWeights()
            && (stated.start() == null || stated.start().head().window() == null)
            && job.tunes("full")
            && model.position().kind() == PositionRules.Kind.LEARNED);
  }

  /** Fills the window of a job that states none. */
  void fillWindow(boolean embedsSentences) {
    if (readsWholeConversations() && job.at("model.context-length").asInt() > TEXT_TOKENS) {
      job.fill(
          "model.head.window",
          TEXT_TOKENS,
          "default: plain text is read in windows, and only a longer conversation takes more memory");
    }
    if (!TextWindows.suit(model) || job.is("model.head.pairs", "true")) {
      return;
    }
    String key = "model.head.window";
    int context = job.at("model.context-length").asInt();
    inheritedWindow()
        .ifPresent(window ->
            job.fill(key, Math.min(window, context), "as in the model that the job starts from"));
    job.fill(
        key,
        stated.states("model.context-length")
            ? context
            : TextWindows.usual(
                model.head(), embedsSentences && !stated.startsFromWeights(), context),
        "default: a longer text is read whole, in windows");
  }

  /** A model that was trained with a prefix keeps it. */
  void fillPrefix() {
    if (model.head().perToken() || job.is("model.head.pairs", "true")) {
      return;
    }
    String key = "model.head.prefix";
    String inherited = Objects.requireNonNullElse(stated.start(), model).head().prefix();
    if (inherited != null) {
      job.fill(key, inherited, "as in the model that the job starts from");
    } else if (!stated.startsFromWeights()
        && job.has("model.head.window")
        && E5.matcher(model.base().name()).matches()) {
      job.fill(key, "query: ", "default for e5, which was trained with it");
    }
  }

  private Optional<Integer> inheritedWindow() {
    return Optional.ofNullable(Objects.requireNonNullElse(stated.start(), model).head().window());
  }

  void fillRounds(IntSupplier sites) {
    if (privately().applies()) {
      privately().fillRounds();
    } else if (hasSchedule()) {
      job.fill("rounds", BalancedRounds.ROUNDS, BALANCED + "; large sites get more");
    }
    job.fill(
        "rounds",
        writes ? 5 : model.head().perToken() ? 8 : 3,
        USUAL + "; large sites get more and shorter ones");
    if (!job.has("round.cohort")) {
      int min =
          Math.max(
              job.at("round.quorum").asInt(),
              job.at("privacy.masked").asBoolean() ? PrivacyRules.FEWEST_MEMBERS : 1);
      int named = job.at("sites").size();
      int cohort =
          named > 0 ? named : Math.max(min, Math.min(RoundRules.MAX_COHORT, sites.getAsInt()));
      job.fill("round.cohort", cohort, "default: all sites");
      job.fill(
          "round.quorum",
          Math.min(cohort, JobKeys.majority(cohort, min)),
          min > 1
              ? "default: a majority, and enough for secure aggregation"
              : "default: a majority of the sites");
    }
    for (Timeout timeout : Timeout.values()) {
      job.fill("round." + timeout.key(), timeout.fineTuningMillis(), USUAL);
    }
  }

  void fillTraining(boolean solvesHead, @Nullable List<String> classes) {
    boolean sized = job.has("local.steps") || job.has("local.epochs");
    if (job.is("local.optimizer", "sgd")) {
      rates().fillFirst(job, sgdRate(), "default for SGD with this tuning, clipping and privacy");
    }
    if (privately().applies()) {
      privately().fillTraining();
    } else if (hasSchedule()) {
      fillSchedule();
    }
    if (!sized) {
      if (solvesHead && !stated.isPrivate() && job.tunes("lora")) {
        fillUnderSolvedHead();
      }
      if (classes != null) {
        fillPrior(classes);
      }
      if (JobKeys.canKeepBest(job.tree())) {
        job.fill("keep", "best", USUAL);
      }
      // DP-SGD needs large batches, and its accountant a fixed number of steps.
      if (!stated.isPrivate() && !job.has("local.site-steps")) {
        fillSteps();
      }
    }
    rates().fillFirst(job, adamRate(), "default for AdamW and this model.tuning.kind");
    job.fill("local.batch-size", writes ? 4 : 16, USUAL);
    if (!job.has("local.epochs")) {
      job.fill("local.steps", STEPS, USUAL);
    }
    if (job.has("local.class-weights")) {
      job.fill(
          "local.gradient-clipping-norm",
          "none",
          "default: clipping would undo local.class-weights");
    }
  }

  private boolean hasSchedule() {
    return stated.states("schedule")
        ? !ScheduleKeys.asksForNone(stated)
        : ScheduleKeys.suit(stated, model.head(), job.tunes("lora"))
            && ScheduleKeys.ownMethod(stated).isEmpty();
  }

  private boolean isFedAvg() {
    return job.at("algorithm.name").asText("fedavg").equals("fedavg");
  }

  private void fillSchedule() {
    job.fill(
        "schedule",
        ScheduleRules.of("balanced"),
        BALANCED + "; min-steps rises beside a large site");
    if (stated.states("schedule")
        && job.tunes("lora")
        && !job.is("local.optimizer", "sgd")
        && job.has("local.learning-rate")) {
      double first = job.at("local.learning-rate").asDouble();
      job.fill(
          "local.final-learning-rate",
          Math.min(first, rates().scaled(DefaultRates.LAST_BALANCED)),
          BALANCED);
    }
    if (!job.has("local.epochs")) {
      int usual = BalancedRounds.SMALL_SITE_STEPS;
      int inAll = Math.min(usual, job.at("schedule.min-steps").asInt(usual));
      job.fill(
          "local.steps",
          Math.max(1, inAll / BalancedRounds.ROUNDS),
          BALANCED + "; the schedule may give a site more");
    }
    job.fill("local.site-steps.least", 1, BALANCED);
    job.fill("local.site-steps.most", LocalTraining.MAX_STEPS, BALANCED);
    job.fill(
        "local.site-steps.min-passes",
        BalancedRounds.PASSES,
        BALANCED + "; set it by schedule.passes");
    job.fill("keep", "last", BALANCED + ": answers still improve while the validation loss rises");

    job.fill("local.batch-size", 2, BALANCED);
    if (!job.has("local.learning-rate") && job.tunes("lora")) {
      rates().fillFirst(job, DefaultRates.FIRST_BALANCED, BALANCED);
      rates().fillFinal(job, DefaultRates.LAST_BALANCED, BALANCED);
    }
    job.fill("aggregation", BalancedRounds.MEAN, BALANCED + ": a large site counts by its steps");
    int quorum = job.at("round.quorum").asInt(job.at("round.cohort").asInt());
    job.fill("server", BalancedRounds.server(Math.max(1, quorum)), BALANCED + ", by the quorum");
  }

  /** LoRA's customary 0.0002 is too low for the few steps of a federation. */
  private double adamRate() {
    if (trainsPretrainedMatrices()) {
      return 0.00005;
    } else if (job.tunes("head-only")) {
      return readsImages ? 0.002 : 0.01; // an image's vector is several times as long as a text's
    }
    return writes ? 0.002 : 0.001;
  }

  /** A language model's head is not new, and the rate of a new one destroys it. */
  private boolean trainsPretrainedMatrices() {
    return job.tunes("full") || (writes && job.tunes("head-only"));
  }

  /** Clipping bounds a step. Without it, a third of the rate already diverges. */
  private double sgdRate() {
    double rate =
        trainsPretrainedMatrices() ? 0.03 : !job.tunes("head-only") ? 0.3 : readsImages ? 0.1 : 1;
    if (stated.isPrivate()) {
      return 3 * rate; // the mean of the records' clipped gradients is short
    }
    JsonNode bound = job.at("local.gradient-clipping-norm");
    boolean unclipped =
        job.has("local.gradient-clipping-norm")
            ? !bound.isNumber()
            : job.has("local.class-weights");
    return rate / (unclipped ? 15 : Math.min(15, Math.max(1, bound.asDouble())));
  }

  private void fillUnderSolvedHead() {
    String why = "default under a head fitted from sums";
    job.fill("local.batch-size", 8, why);
    if (!job.has("local.learning-rate")) {
      // At one rate, Adam changes a layer's output in proportion to its width. MiniLM's is 384.
      double rate = (model.head().perToken() ? 0.003 : 0.001) * Math.min(1, 384.0 / model.width());
      if (readsImages) {
        rate /= 5; // at the rate of texts, the adapters make DINOv2 worse than it was
      }
      job.fill("local.learning-rate", rounded(rate), why);
      job.fill("local.final-learning-rate", rounded(rate / 3), why);
    }
  }

  /** The share of words outside entities is assumed, so it tells nothing about any site. */
  private void fillPrior(List<String> classes) {
    if (model.head().kind() == HeadRules.Kind.TOKEN_CLASSIFICATION
        && !stated.startsFromWeights()
        && !model.base().classifier()
        && classes.contains(Tag.OUTSIDE)) {
      double outside = 0.9;
      double other = rounded((1 - outside) / (classes.size() - 1));
      job.fill(
          "model.head.prior",
          classes.stream().map(tag -> tag.equals(Tag.OUTSIDE) ? outside : other).toList(),
          "default: most words are no entity");
    }
  }

  private void fillSteps() {

    if (readsImages
        && job.tunes("head-only")
        && !job.has("local.batch-size")
        && !UnresolvedJob.augments(job.tree())) {
      fillImageHead();
      return;
    }
    String why = "default: a round follows the site's data";
    // A language model's step is slow, so its one pass is spread over all rounds.
    job.fill("local.site-steps", writes ? onePass(1) : TunedDefaults.BY_DATA, why);
    if (!writes) {
      job.fill("local.epochs", 1, why);
    }
    if (!job.has("local.batch-size") && job.tunes("lora")) {
      int batch = model.head().perToken() ? 2 : 4;
      job.fill("local.batch-size", batch, "default for LoRA without a head fitted from sums");
      if (!job.has("local.epochs")) {
        job.fill("local.steps", (writes ? 40 : 160) / batch, USUAL);
      }
      // A language model starts close to its goal, and momentum overshoots it within a few rounds.
      if (!writes && isFedAvg() && job.at("round.cohort").asInt() > 1) {
        job.fill("server", SERVER, "default for LoRA without a head fitted from sums");
      }
    }
  }

  private void fillImageHead() {
    String why = "default for a head on images";
    int steps = 60; // each image is encoded once, so further steps cost next to nothing
    job.fill("local.steps", steps, why);
    job.fill("local.site-steps", onePass(steps), why);
    if (!job.has("local.learning-rate")) {
      // At a constant rate, a regression's answers swing from round to round.
      job.fill("local.final-learning-rate", 0.0001, why);
    }
  }

  private static SiteSteps onePass(int minSteps) {
    return new SiteSteps(minSteps, LocalTraining.MAX_STEPS, 1);
  }

  /** Fills the keys that depend on the whole job, which the other keys make. */
  void fillLast(JobSpec whole, Pretrained checkpoint) {
    List<Integer> frozen = checkpoint.frozenTokens((TransformerConfig) whole.modelConfig());
    if (!frozen.isEmpty()
        && job.tunes("lora")
        && !stated.states("model.tuning.tokens")
        && !stated.startsFromWeights()) {
      job.fill("model.tuning.tokens", frozen, "default: the base never learned these tokens");
    }
    if (stated.startsFromWeights()
        && ComparisonJob.mayFollow(
            whole.objective(), whole.rounds(), whole.model(), whole.privacy())) {
      job.fill(ComparisonJob.AFTER, true, "default for a language model that is continued");
    }
    if (stated.startsFromWeights()
        && whole.method() == Method.BALANCED_ROUNDS
        && whole.rounds() > 0) {
      job.fill(
          ScheduleRules.KEPT_CHANGE,
          BalancedRounds.KEPT_CHANGE,
          "default, so that a continued model keeps what it knew");
    }
    if (job.has("aggregation")) {
      return;
    }
    String why = USUAL + ": a site counts with all its examples";
    job.fill("aggregation", AggregationRules.UNBOUNDED, why);
    if (whole.masksUpdates()) {
      job.fill("update.max-weight", maskedWeight(whole), why);
    }
  }

  /**
   * Weights and precision share the bits of a masked value. With ten bits after the point, rounding
   * moves a mean over 100 examples by about 0.00001.
   */
  static long maskedWeight(JobSpec masked) {
    int spareBits = Math.max(0, scaleBits(masked) - 10);
    double weight = Math.scalb(masked.update().maxWeight().doubleValue(), spareBits);
    return Math.min(JobKeys.MAX_MASKED_WEIGHT, (long) weight);
  }

  private static int scaleBits(JobSpec job) {
    try {
      return job.maskFormat().scaleBits();
    } catch (IllegalArgumentException sendsOnlySums) { // any other job has been refused for it
      return 0;
    }
  }
}
