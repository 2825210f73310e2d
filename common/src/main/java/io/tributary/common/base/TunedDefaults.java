package io.tributary.common.base;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.Momentum;
import io.tributary.common.algorithm.ServerRules;
import io.tributary.common.algorithm.SiteSteps;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.tags.Tag;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The defaults of a fine-tuning job that states neither steps nor epochs. They were measured
 * together (docs/reference/fine-tuning-quality.md), so a job that sizes its own rounds gets none.
 */
@NullMarked
public final class TunedDefaults {
  /** The mean of the sites' updates is shorter than each of them. Momentum makes up for that. */
  public static final ServerRules SERVER = ServerRules.of(new Momentum(0.6));

  /**
   * This range leaves the steps to each site's data. Sites of earlier releases can read it, and
   * take all steps.
   */
  private static final SiteSteps BY_DATA = new SiteSteps(1, LocalTraining.MAX_STEPS);

  private static final SiteSteps ONE_PASS = new SiteSteps(1, LocalTraining.MAX_STEPS, 1);

  /** Most words are no entity. The share is assumed, so it tells nothing about any site. */
  private static final double OUTSIDE_SHARE = 0.9;

  /** Each image is encoded once, so further steps cost next to nothing. */
  private static final int STEPS_OF_IMAGE_HEAD = 60;

  /** The hidden size of MiniLM, on which the learning rates were chosen. */
  private static final double MEASURED_WIDTH = 384;

  private TunedDefaults() {}

  /**
   * How a site with so many examples trains, if the job leaves that to it: no more than one pass a
   * round, but enough for the job's minimum of passes.
   */
  public static LocalTraining atSite(JobSpec job, long examples) {
    LocalTraining local = job.local();
    if (!followsData(job) || local.steps() == null) {
      return local;
    }
    SiteSteps range = local.siteSteps();
    long stepsOfPass = (examples - 1) / local.batchSize() + 1;
    long steps = Math.min(local.steps(), stepsOfPass);
    if (spreadsPasses(job)) {
      steps =
          Math.max(steps, (stepsOfPass * range.minPasses() - 1) / Math.max(1, job.rounds()) + 1);
    }
    return local.withSteps((int) Math.max(range.least(), Math.min(range.most(), steps)));
  }

  /** Whether the job leaves the number of steps to each site's data. */
  public static boolean followsData(JobSpec job) {
    return job.model().base() != null
        && !job.protectsRecords()
        && (BY_DATA.equals(job.local().siteSteps()) || spreadsPasses(job));
  }

  /** Whether each round continues in a site's examples where the last one stopped. */
  public static boolean spreadsPasses(JobSpec job) {
    return job.local().siteSteps() != null && job.local().siteSteps().minPasses() != null;
  }

  /** Fills a job that has its model and its round. Its aggregation is still as the file has it. */
  static void fillIn(
      ObjectNode job,
      TransformerConfig pretrained,
      @Nullable List<String> classes,
      Predicate<NewDefault> takes) {
    if (takes.test(NewDefault.TAGGER_PRIOR)) {
      fillPrior(job, pretrained, classes);
    }
    if (job.at("/privacy/protect").asText().equals("record")) {
      return; // DP-SGD needs large batches, and its accountant a fixed number of steps
    }
    if (takes.test(NewDefault.BEST_ROUND) && canKeepBest(job)) {
      UnresolvedJob.fill(job, "keep", JobSpec.Keep.BEST.toString());
    }
    ObjectNode local = job.withObjectProperty("local");
    if (local.hasNonNull("site-steps") || !takes.test(NewDefault.TUNED_STEPS)) {
      return;
    }
    boolean spreads = takes.test(NewDefault.PASS_OVER_ALL_ROUNDS);
    if (pretrained.base().vision() != null
        && !local.hasNonNull("batch-size")
        && !UnresolvedJob.augments(job)
        && job.at("/model/tuning/kind").asText().equals("head-only")) {
      fillImageHead(local, spreads);
      return;
    }
    // A language model's step is slow, so its one pass is spread over all rounds.
    boolean writes = pretrained.head().languageModel();
    local.set("site-steps", tree(writes && spreads ? ONE_PASS : BY_DATA));
    if (!local.hasNonNull("batch-size") && job.at("/model/tuning/kind").asText().equals("lora")) {
      fillLora(job, local, pretrained.head());
    }
    if (!writes && takes.test(NewDefault.PASS_EACH_ROUND)) {
      local.put("epochs", 1).remove("steps");
    }
  }

  /**
   * Sites keep only their newest personal values, and the validation loss ignores class weights.
   * Choosing a round by test data would flatter the test score.
   */
  public static boolean canKeepBest(ObjectNode job) {
    return !job.path("model").hasNonNull("personal")
        && !job.at("/evaluate/on").asText().equals("test")
        && !job.path("local").hasNonNull("class-weights")
        && !job.at("/algorithm/name").asText().equals("ditto");
  }

  /** Whether a job's file states nothing that only a trained head would follow. */
  static boolean leavesHeadOpen(ObjectNode stated, JobSpec job) {
    JsonNode local = stated.path("local");
    boolean onlyHead = job.model().tuning().kind() == TuningRules.Kind.HEAD_ONLY;
    boolean statesTraining =
        stated.hasNonNull("server")
            || local.properties().stream().anyMatch(key -> !key.getKey().equals("class-weights"));
    return job.model().initialWeights() == null
        && !local.hasNonNull("head")
        && !local.hasNonNull("site-steps")
        && !stated.at("/model/head").hasNonNull("prior")
        && !(onlyHead && statesTraining);
  }

  /** Fills the settings of adapters under a solved head. Their rate falls to a third. */
  static void fillUnderSolvedHead(ObjectNode job, TransformerConfig pretrained) {
    if (!job.at("/model/tuning/kind").asText().equals("lora")) {
      return;
    }
    ObjectNode local = job.withObjectProperty("local");
    UnresolvedJob.fill(local, "batch-size", 8);
    if (!local.hasNonNull("learning-rate")) {
      // At one rate, Adam changes a layer's output in proportion to its width.
      double rate =
          (pretrained.head().perToken() ? 0.003 : 0.001)
              * Math.min(1, MEASURED_WIDTH / pretrained.width());
      local.put("learning-rate", rounded(rate));
      UnresolvedJob.fill(local, "final-learning-rate", rounded(rate / 3));
    }
  }

  private static double rounded(double value) {
    return BigDecimal.valueOf(value).round(new MathContext(2)).doubleValue();
  }

  private static void fillPrior(
      ObjectNode job, TransformerConfig pretrained, @Nullable List<String> classes) {
    boolean tags = pretrained.head().kind() == HeadRules.Kind.TOKEN_CLASSIFICATION;
    if (tags
        && !job.path("model").hasNonNull("initial-weights")
        && !pretrained.base().classifier()
        && classes != null
        && classes.contains(Tag.OUTSIDE)) {
      double other = rounded((1 - OUTSIDE_SHARE) / (classes.size() - 1));
      UnresolvedJob.fill(
          job.withObject("/model/head"),
          "prior",
          classes.stream().map(tag -> tag.equals(Tag.OUTSIDE) ? OUTSIDE_SHARE : other).toList());
    }
  }

  private static void fillImageHead(ObjectNode local, boolean spreads) {
    local.put("steps", STEPS_OF_IMAGE_HEAD);
    if (spreads) {
      local.set("site-steps", tree(new SiteSteps(STEPS_OF_IMAGE_HEAD, LocalTraining.MAX_STEPS, 1)));
    }
    if (!local.hasNonNull("learning-rate")) {
      // At a constant rate, a regression's answers swing from round to round.
      UnresolvedJob.fill(local, "final-learning-rate", 0.0001);
    }
  }

  private static void fillLora(ObjectNode job, ObjectNode local, HeadRules head) {
    boolean writes = head.languageModel();
    int batch = head.perToken() ? 2 : 4;
    local.put("batch-size", batch).put("steps", (writes ? 40 : 160) / batch);
    // A language model starts close to its goal, and momentum overshoots it within a few rounds.
    if (!writes
        && !job.hasNonNull("server")
        && job.at("/algorithm/name").asText("fedavg").equals("fedavg")
        && job.at("/round/cohort").asInt() > 1) {
      job.set("server", tree(SERVER));
    }
  }

  private static ObjectNode tree(Record value) {
    return ConfigReader.readJson(
        ConfigReader.toCanonicalJson(value), ObjectNode.class, "the defaults");
  }
}
