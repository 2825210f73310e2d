package io.tributary.common.base;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.Momentum;
import io.tributary.common.algorithm.ServerRules;
import io.tributary.common.algorithm.SiteSteps;
import io.tributary.common.exchange.JointSteps;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.job.RoundRules;
import io.tributary.common.job.ScheduleRules;
import io.tributary.common.job.internal.PrivateScore;
import io.tributary.common.job.internal.keys.JobKeys;
import io.tributary.common.model.Architecture;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.PositionRules;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.tags.Tag;
import io.tributary.common.time.Timeout;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Every default of a job with {@code model.from}, with its reason. The first rule that fills a key
 * wins. The values were measured together: see docs/reference/fine-tuning-quality.md.
 */
@NullMarked
public final class FineTuningDefaults {

  /** The mean of the sites' updates is shorter than each of them. Momentum makes up for that. */
  public static final ServerRules SERVER = ServerRules.of(new Momentum(0.6));

  /** The steps of a round where no other default applies. */
  public static final int STEPS = 10;

  static final String SAMPLE_RATE = "local.sample-rate";

  static final String OWN_FUNCTIONS =
      "the simulation's own functions choose the sites, or work on their updates";

  private static final String USUAL = "default of fine-tuning";
  private static final String JOINT = "default of a private language model's joint steps";
  private static final String BALANCED = "default of a language model's balanced rounds";

  /** The tokens of a language model's window of plain text. */
  private static final int TEXT_TOKENS = 256;

  /** The most tokens of a conversation. */
  public static final int CONVERSATION_TOKENS = 2_048;

  private static final double FINAL_BALANCED_RATE = 0.0002;

  /** Only their cards ask for a prefix, so we know these models by name. */
  private static final Pattern E5 =
      Pattern.compile("(?i)intfloat/(multilingual-)?e5-(small|base|large)(-v2)?");

  private final StatedJob stated;
  private final ObjectNode job;
  private final TransformerConfig model;
  private final Map<String, String> reasons;
  private final boolean writes;
  private final boolean readsImages;
  private final boolean noisy;

  /** Takes the keys to fill, and the map that gets the reason of each filled key. */
  FineTuningDefaults(
      StatedJob stated, ObjectNode job, TransformerConfig model, Map<String, String> reasons) {
    this.stated = stated;
    this.job = job;
    this.model = model;
    this.reasons = reasons;
    this.writes = model.head().languageModel();
    this.readsImages = model.base().vision() != null;
    this.noisy = is("privacy.protect", "record");
  }

  /** Says what makes a trained head the default where it could be solved, after "because". */
  static Optional<String> whyHeadIsTrained(StatedJob stated) {
    if (stated.states("local.head")) {
      return stated.asksForSolvedHead()
          ? Optional.empty()
          : Optional.of("the job states local.head: trained");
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
        .map(key -> "the job states " + key + ". To solve it, add local.head: solved")
        .or(() -> whySolvingForgets(stated));
  }

  private static Optional<String> whySolvingForgets(StatedJob stated) {
    return stated.startsFromWeights()
            && stated.impliedHead() == null
            && !stated.isPrivate()
            && !stated.continuesHead()
        ? Optional.of("the job states model.initial-weights. To solve it, add local.head: solved")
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

  /**
   * Adapters take budget from the head, and the suite shows no gain for it. So a job must ask for
   * them.
   */
  void fillUnderNoisyHead() {
    TransformerConfig start = stated.start();
    boolean tunesMore =
        (stated.startsFromWeights()
                && (start == null || start.tuning().kind() != TuningRules.Kind.HEAD_ONLY))
            || Stream.of("model.tuning", "server", "data.augment").anyMatch(stated::states)
            || stated
                .keys()
                .path("local")
                .propertyStream()
                .anyMatch(
                    key -> !Set.of("head", "head-version", "class-weights").contains(key.getKey()));
    String why = "default under a noisy head";
    if (!tunesMore && !writes) {
      fill("model.tuning.kind", "head-only", why);
    }
    fill("rounds", tunes("head-only") ? 1 : 5, why);
    fill("local.head-version", 2, why);
    if (tunes("head-only")) {
      fill("data.held-out-share", PrivateScore.HELD_OUT_SHARE, why);
    }
  }

  void fillModel(Pretrained.Tokens tokens) {
    if (readsWholeConversations()) {
      fill(
          "model.context-length",
          Math.min(
              model.contextLength(),
              Math.max(CONVERSATION_TOKENS, stated.keys().at("/model/head/window").asInt())),
          "default: a conversation is read whole, within the checkpoint's positions");
    }
    fill(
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
    fill("model.tuning.kind", "lora", USUAL);
    if (tunes("lora")) {
      fill("model.tuning.rank", 8, USUAL);
      fill("model.tuning.targets", TuningRules.BLOCK_LAYERS, USUAL);
    }
    // Initial weights were trained on the images as their own job prepared them.
    if (readsImages && !stated.startsFromWeights()) {
      fill("data.whole-image", true, "default for images");
    }
    if (readsImages) {
      fill("data.patient-ids", true, "default for images");
    }

    if (tokens.addsBegin() && model.stack() == Stack.DECODER) {
      fill("data.begin-token", true, "the checkpoint's tokenizer adds one");
    }
  }

  /** Initial weights without a window have trained only that many position embeddings. */
  private boolean readsWholeConversations() {
    return writes
        && model.head().kind() != HeadRules.Kind.MASKED_LM
        && !stated.states("model.context-length")
        && !(stated.startsFromWeights()
            && (stated.start() == null || stated.start().head().window() == null)
            && tunes("full")
            && model.position().kind() == PositionRules.Kind.LEARNED);
  }

  /** Fills the window of a job that states none. */
  void fillWindow(boolean embedsSentences) {
    if (readsWholeConversations() && job.at("/model/context-length").asInt() > TEXT_TOKENS) {
      fill(
          "model.head.window",
          TEXT_TOKENS,
          "default: plain text is read in windows, and only a longer conversation takes more memory");
    }
    if (!TextWindows.suit(model) || is("model.head.pairs", "true")) {
      return;
    }
    String key = "model.head.window";
    int context = job.at("/model/context-length").asInt();
    inheritedWindow()
        .ifPresent(window ->
            fill(key, Math.min(window, context), "as in the model that the job starts from"));
    fill(
        key,
        stated.states("model.context-length")
            ? context
            : TextWindows.usual(
                model.head(), embedsSentences && !stated.startsFromWeights(), context),
        "default: a longer text is read whole, in windows");
  }

  /** A model that was trained with a prefix keeps it. */
  void fillPrefix() {
    if (model.head().perToken() || is("model.head.pairs", "true")) {
      return;
    }
    String key = "model.head.prefix";
    String inherited = Objects.requireNonNullElse(stated.start(), model).head().prefix();
    if (inherited != null) {
      fill(key, inherited, "as in the model that the job starts from");
    } else if (!stated.startsFromWeights()
        && has("model.head.window")
        && E5.matcher(model.base().name()).matches()) {
      fill(key, "query: ", "default for e5, which was trained with it");
    }
  }

  private Optional<Integer> inheritedWindow() {
    return Optional.ofNullable(Objects.requireNonNullElse(stated.start(), model).head().window());
  }

  void fillRounds(IntSupplier sites) {
    if (takesJointSteps()) {
      fill("rounds", JointSteps.ROUNDS, JOINT);
    } else if (noisy) {
      fill("rounds", 10, "default under DP-SGD");
    } else if (hasSchedule()) {
      fill("rounds", BalancedRounds.ROUNDS, BALANCED + "; large sites get more");
    }
    fill(
        "rounds",
        writes ? 5 : model.head().perToken() ? 8 : 3,
        USUAL + "; large sites get more and shorter ones");
    if (!has("round.cohort")) {
      int min =
          Math.max(
              job.at("/round/quorum").asInt(),
              job.at("/privacy/masked").asBoolean() ? PrivacyRules.FEWEST_MEMBERS : 1);
      int named = job.path("sites").size();
      int cohort =
          named > 0 ? named : Math.max(min, Math.min(RoundRules.MAX_COHORT, sites.getAsInt()));
      fill("round.cohort", cohort, "default: all sites");
      fill(
          "round.quorum",
          Math.min(cohort, JobKeys.majority(cohort, min)),
          min > 1
              ? "default: a majority, and enough for secure aggregation"
              : "default: a majority of the sites");
    }
    for (Timeout timeout : Timeout.values()) {
      fill("round." + timeout.key(), timeout.fineTuningMillis(), USUAL);
    }
  }

  void fillTraining(boolean solvesHead, @Nullable List<String> classes) {
    boolean sized = has("local.steps") || has("local.epochs");
    if (is("local.optimizer", "sgd")) {
      fill(
          "local.learning-rate",
          rounded(sgdRate()),
          "default for SGD with this tuning, clipping and privacy");
    }
    if (takesJointSteps()) {
      fillJointSteps();
    } else if (noisy) {
      fillPrivate();
    } else if (hasSchedule()) {
      fillSchedule();
    }
    if (!sized) {
      if (solvesHead && !noisy && tunes("lora")) {
        fillUnderSolvedHead();
      }
      if (classes != null) {
        fillPrior(classes);
      }
      if (JobKeys.canKeepBest(job)) {
        fill("keep", "best", USUAL);
      }
      // DP-SGD needs large batches, and its accountant a fixed number of steps.
      if (!noisy && !has("local.site-steps")) {
        fillSteps();
      }
    }
    fill("local.learning-rate", adamRate(), "default for AdamW and this model.tuning.kind");
    fill("local.batch-size", writes ? 4 : 16, USUAL);
    if (!has("local.epochs")) {
      fill("local.steps", STEPS, USUAL);
    }
    if (has("local.class-weights")) {
      fill(
          "local.gradient-clipping-norm",
          "none",
          "default: clipping would undo local.class-weights");
    }
  }

  private boolean hasSchedule() {
    return stated.states("schedule")
        ? !ScheduleKeys.asksForNone(stated)
        : ScheduleKeys.suit(stated, model.head(), tunes("lora"))
            && ScheduleKeys.ownMethod(stated).isEmpty();
  }

  private boolean isFedAvg() {
    return job.at("/algorithm/name").asText("fedavg").equals("fedavg");
  }

  private void fillSchedule() {
    fill(
        "schedule",
        ScheduleRules.of("balanced"),
        BALANCED + "; min-steps rises beside a large site");
    if (stated.states("schedule")
        && tunes("lora")
        && !is("local.optimizer", "sgd")
        && has("local.learning-rate")) {
      double first = job.at("/local/learning-rate").asDouble();
      fill("local.final-learning-rate", Math.min(first, FINAL_BALANCED_RATE), BALANCED);
    }
    if (!has("local.epochs")) {
      int usual = BalancedRounds.SMALL_SITE_STEPS;
      int inAll = Math.min(usual, job.at("/schedule/min-steps").asInt(usual));
      fill(
          "local.steps",
          Math.max(1, inAll / BalancedRounds.ROUNDS),
          BALANCED + "; the schedule may give a site more");
    }
    fill("local.site-steps.least", 1, BALANCED);
    fill("local.site-steps.most", LocalTraining.MAX_STEPS, BALANCED);
    fill(
        "local.site-steps.min-passes",
        BalancedRounds.PASSES,
        BALANCED + "; set it by schedule.passes");
    fill("keep", "last", BALANCED + ": answers still improve while the validation loss rises");

    fill("local.batch-size", 2, BALANCED);
    if (!has("local.learning-rate") && tunes("lora")) {
      fill("local.learning-rate", 0.0015, BALANCED);
      fill("local.final-learning-rate", FINAL_BALANCED_RATE, BALANCED);
    }
    fill("aggregation", BalancedRounds.MEAN, BALANCED + ": a large site counts by its steps");
    int quorum = job.at("/round/quorum").asInt(job.at("/round/cohort").asInt());
    fill("server", BalancedRounds.server(Math.max(1, quorum)), BALANCED + ", by the quorum");
  }

  /** LoRA's customary 0.0002 is too low for the few steps of a federation. */
  private double adamRate() {
    if (tunes("head-only")) {
      return readsImages ? 0.002 : 0.01; // an image's vector is several times as long as a text's
    }
    return tunes("full") ? 0.00005 : writes ? 0.002 : 0.001;
  }

  /** Clipping bounds a step. Without it, a third of the rate already diverges. */
  private double sgdRate() {
    double rate = tunes("full") ? 0.03 : !tunes("head-only") ? 0.3 : readsImages ? 0.1 : 1;
    if (noisy) {
      return 3 * rate; // the mean of the records' clipped gradients is short
    }
    JsonNode bound = job.at("/local/gradient-clipping-norm");
    boolean unclipped =
        has("local.gradient-clipping-norm") ? !bound.isNumber() : has("local.class-weights");
    return rate / (unclipped ? 15 : Math.min(15, Math.max(1, bound.asDouble())));
  }

  /**
   * With the usual values, LoRA learns next to nothing under DP-SGD. AdamW divides by the size of
   * the noise, so the useful part of a step is about learning rate · batch size ÷ sigma, while
   * every value walks at random by the learning rate.
   */
  private void fillPrivate() {
    String why = "default under DP-SGD";
    if (model.head().kind() == HeadRules.Kind.CAUSAL_LM
        && tunes("lora")
        && Stream.of("local.steps", "local.epochs", "local.batch-size", "local.learning-rate")
            .noneMatch(this::has)
        && !is("model.tuning.freeze-a", "false")) {
      fillPrivateAnswers(why);
    }
    if (!has("local.epochs")) {
      fill("local.steps", STEPS, why);
    }
    if (tunes("lora") || (readsImages && tunes("head-only"))) {
      fill("local.batch-size", writes ? 16 : 64, why);
    }
    if (tunes("lora")) {
      fill("model.tuning.freeze-a", true, why);
      double steps = job.path("rounds").asDouble() * job.at("/local/steps").asInt(STEPS);
      // A trained A multiplies the noise of B, and a longer walk needs shorter steps.
      double rate =
          (writes ? 0.003 : 0.01)
              * (job.at("/model/tuning/freeze-a").asBoolean() ? 1 : 0.5)
              * Math.sqrt(100 / Math.max(100, steps));
      fill("local.learning-rate", rounded(rate), why);
    }
  }

  /**
   * Exact answers need few, long steps. The rate was fitted to SmolLM2, of width 576, in ten rounds
   * at epsilon 8. Wider models tend to have smaller weights, which bear less noise. At the lowest
   * rate, the noise adds up as under the other rule.
   */
  private void fillPrivateAnswers(String why) {
    double rate = privateRate(10);
    fill("local.steps", 4, why);
    fill("local.batch-size", 32, why);
    fill("local.learning-rate", rounded(rate), why);
    fill("local.final-learning-rate", rounded(rate / 5), why);
  }

  /** A key that works on a site's own steps or on its update keeps those. */
  private boolean takesJointSteps() {
    return stated.states(SAMPLE_RATE)
        || (noisy
            && model.head().kind() == HeadRules.Kind.CAUSAL_LM
            && tunes("lora")
            && stated.impliedHead() == null
            && stated.keys().path("rounds").asInt(1) > 0
            && Stream.of(
                    "local.steps",
                    "local.epochs",
                    "local.site-steps",
                    "local.proximal-mu",
                    "server",
                    "aggregation",
                    "update")
                .noneMatch(stated::states)
            && !is("local.optimizer", "sgd")
            && (Stream.of("local.batch-size", "local.learning-rate").noneMatch(stated::states)
                || stated.keys().at("/privacy/shared-noise").asBoolean()));
  }

  /** The rate follows the width, epsilon and the steps for the reasons of the local steps' rate. */
  private void fillJointSteps() {
    fill(
        "local.batch-size",
        stated.states(SAMPLE_RATE) ? 4_096 : JointSteps.BATCH,
        JOINT + ": the largest batch");
    fill(SAMPLE_RATE, 1.0, JOINT + "; it falls so that all sites' records fill one batch");
    fill("local.steps", 1, JOINT);
    fill("model.tuning.freeze-a", true, JOINT);
    if (!has("local.learning-rate")) {
      double rate =
          0.7 * privateRate(JointSteps.ROUNDS) * (is("model.tuning.freeze-a", "true") ? 1 : 0.5);
      fill("local.learning-rate", rounded(rate), JOINT);
      fill("local.final-learning-rate", rounded(0.3 * rate), JOINT);
    }
  }

  private double privateRate(int fittedRounds) {
    double fitted =
        0.02
            * StrictMath.pow(Math.min(1, 576.0 / model.width()), 2)
            * Math.sqrt(Math.min(8, Math.abs(job.at("/privacy/epsilon").asDouble())) / 8);
    return Math.max(0.007, fitted)
        * Math.sqrt(fittedRounds / Math.max(fittedRounds, job.path("rounds").asDouble()));
  }

  private void fillUnderSolvedHead() {
    String why = "default under a solved head";
    fill("local.batch-size", 8, why);
    if (!has("local.learning-rate")) {
      // At one rate, Adam changes a layer's output in proportion to its width. MiniLM's is 384.
      double rate = (model.head().perToken() ? 0.003 : 0.001) * Math.min(1, 384.0 / model.width());
      if (readsImages) {
        rate /= 5; // at the rate of texts, the adapters make DINOv2 worse than it was
      }
      fill("local.learning-rate", rounded(rate), why);
      fill("local.final-learning-rate", rounded(rate / 3), why);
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
      fill(
          "model.head.prior",
          classes.stream().map(tag -> tag.equals(Tag.OUTSIDE) ? outside : other).toList(),
          "default: most words are no entity");
    }
  }

  private void fillSteps() {

    if (readsImages
        && tunes("head-only")
        && !has("local.batch-size")
        && !UnresolvedJob.augments(job)) {
      fillImageHead();
      return;
    }
    String why = "default: a round follows the site's data";
    // A language model's step is slow, so its one pass is spread over all rounds.
    fill("local.site-steps", writes ? onePass(1) : TunedDefaults.BY_DATA, why);
    if (!writes) {
      fill("local.epochs", 1, why);
    }
    if (!has("local.batch-size") && tunes("lora")) {
      int batch = model.head().perToken() ? 2 : 4;
      fill("local.batch-size", batch, "default for LoRA without a solved head");
      if (!has("local.epochs")) {
        fill("local.steps", (writes ? 40 : 160) / batch, USUAL);
      }
      // A language model starts close to its goal, and momentum overshoots it within a few rounds.
      if (!writes && isFedAvg() && job.at("/round/cohort").asInt() > 1) {
        fill("server", SERVER, "default for LoRA without a solved head");
      }
    }
  }

  private void fillImageHead() {
    String why = "default for a head on images";
    int steps = 60; // each image is encoded once, so further steps cost next to nothing
    fill("local.steps", steps, why);
    fill("local.site-steps", onePass(steps), why);
    if (!has("local.learning-rate")) {
      // At a constant rate, a regression's answers swing from round to round.
      fill("local.final-learning-rate", 0.0001, why);
    }
  }

  private static SiteSteps onePass(int minSteps) {
    return new SiteSteps(minSteps, LocalTraining.MAX_STEPS, 1);
  }

  /** Fills the keys that depend on the whole job, which the other keys make. */
  void fillLast(JobSpec whole, Pretrained checkpoint) {
    List<Integer> frozen = checkpoint.frozenTokens((TransformerConfig) whole.modelConfig());
    if (!frozen.isEmpty()
        && tunes("lora")
        && !stated.states("model.tuning.tokens")
        && !stated.startsFromWeights()) {
      fill("model.tuning.tokens", frozen, "default: the base never learned these tokens");
    }
    if (has("aggregation")) {
      return;
    }
    String why = USUAL + ": a site counts with all its examples";
    fill("aggregation", AggregationRules.UNBOUNDED, why);
    if (whole.masksUpdates()) {
      // Weights and precision share the bits of a masked value. With ten bits after the point,
      // rounding moves a mean over 100 examples by about 0.00001.
      int spareBits = Math.max(0, scaleBits(whole) - 10);
      double weight = Math.scalb(whole.update().maxWeight().doubleValue(), spareBits);
      fill("update.max-weight", Math.min(JobKeys.MAX_MASKED_WEIGHT, (long) weight), why);
    }
  }

  private static int scaleBits(JobSpec job) {
    try {
      return job.maskFormat().scaleBits();
    } catch (IllegalArgumentException sendsOnlySums) { // any other job has been refused for it
      return 0;
    }
  }

  private void fill(String key, Object value, String why) {
    if (JobKeys.fill(job, key, value)) {
      reasons.put(key, why);
    }
  }

  private boolean has(String key) {
    return JobKeys.has(job, key);
  }

  private boolean is(String key, String value) {
    return JobKeys.at(job, key).asText().equals(value);
  }

  private boolean tunes(String kind) {
    return is("model.tuning.kind", kind);
  }

  private static double rounded(double value) {
    return BigDecimal.valueOf(value).round(new MathContext(2)).doubleValue();
  }
}
