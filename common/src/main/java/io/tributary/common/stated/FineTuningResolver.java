package io.tributary.common.stated;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.HeadObstacles;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.model.VisionRules;
import io.tributary.common.store.Json;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.IntSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Makes a whole job of stated keys, a checkpoint and the defaults. Use it for one call. */
@NullMarked
final class FineTuningResolver {
  private static final String SHARED_NOISE = "privacy.shared-noise";

  private final StatedJob stated;
  private final UnresolvedJob asked;
  private final Pretrained checkpoint;
  private final ObjectNode job;
  private final Map<String, String> reasons = new HashMap<>();
  private final FilledKeys filled;

  private FineTuningResolver(StatedJob stated) {
    this.stated = stated;
    this.asked = stated.unresolved().orElseThrow();
    this.checkpoint = FineTuningDefaults.checkpoint(stated);
    this.job = asked.keys.deepCopy();
    this.filled = new FilledKeys(job, reasons);
  }

  static StatedJob.Resolved resolve(StatedJob stated, IntSupplier sites) {
    StatedJob.Resolved found = withBestHead(stated, sites);
    if (!stated.states(SHARED_NOISE)) {
      return found;
    }
    // This key comes last, because it is refused until the head is noisy.
    ObjectNode keys = JobKeys.of(found.job());
    keys.withObjectProperty("privacy").set("shared-noise", JobKeys.at(stated.keys(), SHARED_NOISE));
    return new StatedJob.Resolved(stated, JobKeys.job(keys, stated.source()), found.reasons());
  }

  private static StatedJob.Resolved withBestHead(StatedJob stated, IntSupplier sites) {
    StatedJob.Resolved trained = new FineTuningResolver(stated).resolve(sites, false);
    if (FineTuningDefaults.whyHeadIsTrained(stated).isPresent()) {
      return trained;
    }
    StatedJob.Resolved solved =
        new FineTuningResolver(stated).resolve(trained.job().round()::cohort, true);
    if (stated.asksForSolvedHead() && !solved.job().method().solvesHead()) {
      throw new IllegalArgumentException(HeadObstacles.refusal(solved.job()));
    }

    return solved.job().method().solvesHead() ? solved : trained;
  }

  private StatedJob.Resolved resolve(IntSupplier sites, boolean solvesHead) {
    JobKeys.keepStatedWeight(job);
    job.withObjectProperty("model").remove(List.of("from", "revision", "chat-format", "head"));
    JobKeys.unset(job, SHARED_NOISE);
    if (job.path("schedule").asText().equals("balanced")) { // a default may join the short form
      job.putObject("schedule").put("name", "balanced");
    }
    if (ScheduleKeys.movePasses(job)) {
      reasons.put(ScheduleKeys.PASSES, "from schedule.passes");
    }
    replaceTokensByIds();
    fillFromContinued();
    TransformerConfig start = stated.startsFromWeights() ? stated.start() : null;
    HeadRules.Pooling pooling = asked.pooling();
    if (start != null) {
      fillFrom(start);
      if (pooling == null
          && start.head().poolsDirectly()
          && !checkpoint.model().head().perToken()) {
        pooling = start.head().pooling();
        reasons.put("model.head.pooling", "as in model.initial-weights");
      }
    }
    TransformerConfig model =
        checkpoint.pooledBy(
            pooling == null ? FineTuningDefaults.pooling(stated, checkpoint) : pooling);
    FineTuningDefaults defaults = new FineTuningDefaults(stated, filled, model);
    if (model.base().vision() != null) {
      requireNoStatedSize();
    }
    defaults.fillModel(checkpoint.tokens(), solvesHead);
    addModel(TextWindows.with(TextWindows.withPrefix(model, null), null), pooling);
    Integer window = asked.statedHead.window();
    if (window == null) {
      defaults.fillWindow(checkpoint.embedsSentences());
    } else if (window > 0) {
      addWindow(window);
    }
    filled.fill("model.head.prefix", asked.statedHead.prefix(), "set in the file");
    defaults.fillPrefix();
    defaults.fillRounds(sites);
    defaults.fillTraining(solvesHead, checkpoint.classes());
    defaults.fillLast(JobKeys.job(job, stated.source()), checkpoint);
    filled.fill("local.head", solvesHead ? "solved" : null, "default for a new head");
    if (solvesHead && stated.isPrivate()) {
      job.withObjectProperty("local").put("head", "noisy");
    } else if (solvesHead && stated.continuesHead()) {
      job.withObjectProperty("local").put("head", "continued");
      reasons.put("local.head", "default for a head that is trained already");
    }
    JobSpec whole = JobKeys.job(job, stated.source());
    checkpoint.warnOfFrozenTokens((TransformerConfig) whole.modelConfig());
    return new StatedJob.Resolved(
        stated, start == null ? whole : stated.withNewHeadIfItHadOne(whole, start.base()), reasons);
  }

  private void fillFromContinued() {
    TransformerConfig start = stated.start();
    if (stated.continuedWeights() != null && start != null) {
      String why = "as in the model of model.from";
      filled.fill("model.initial-weights", stated.continuedWeights(), why);
      if (start.tuning().kind() != TuningRules.Kind.HEAD_ONLY) {
        JobKeys.of(start.tuning())
            .properties()
            .forEach(key -> filled.fill("model.tuning." + key.getKey(), key.getValue(), why));
      }
    }
  }

  /** The job must have the tensors of its initial weights, and prepare images as their job did. */
  private void fillFrom(TransformerConfig start) {
    String why = "as in model.initial-weights";

    if (job.at("/model/tuning/kind").asText("lora").equals(start.tuning().kind().toString())) {
      filled.fill(
          "model.tuning.tokens",
          stated.states("model.tuning.tokens") ? null : start.tuning().tokens(),
          why);
      filled.fill(
          "model.tuning.freeze-a",
          start.tuning().kind() == TuningRules.Kind.LORA ? start.tuning().freezesA() : null,
          why);
    }
    if (start.head().languageModel()
        && start.head().window() != null
        && start.layout().find(ModelTensors.POSITION_EMBEDDING).isPresent()) {
      filled.fill("model.context-length", start.contextLength(), why);
    }
    VisionRules.of(start)
        .ifPresent(vision -> {
          filled.fill("data.whole-image", vision.wholeImage(), why);
          filled.fill("data.window", vision.window(), why);
        });
  }

  private void addModel(TransformerConfig model, HeadRules.@Nullable Pooling pooling) {
    ObjectNode keys = job.withObjectProperty("model");
    if (keys.get("context-length").asLong() > model.contextLength()) {
      throw asked.refused(
          "model.context-length is %s but %s has %s positions: lower it"
              .formatted(keys.get("context-length"), asked.from(), model.contextLength()));
    }
    JobKeys.of(model)
        .properties()
        .forEach(part -> keys.putIfAbsent(part.getKey(), part.getValue()));
    if (pooling != null) {
      if (model.head().perToken()) {
        throw asked.refused(
            "model.head.pooling is %s but a head for %s answers at every token: leave it out"
                .formatted(pooling, model.head().kind()));
      }
      keys.withObjectProperty("head").put("pooling", pooling.toString());
    }
    filled.fill("model.head.prior", asked.statedHead.prior(), "set in the file");
    TaskKeys.moveIntoHead(job, model, stated.source());
    ImageKeys.moveIntoBase(job, stated.source());
    List<String> answers = checkpoint.classes();
    if (asked.classes() == null) {
      filled.fill("data.classes", answers, "from the checkpoint");
    } else if (answers != null && !answers.equals(asked.classes())) {
      orderClasses(job.withObjectProperty("data"), answers);
    }
  }

  private void addWindow(int window) {
    int context = job.at("/model/context-length").asInt();
    if (window > context) {
      throw asked.refused(
          "model.head.window is %d but the model reads at most %d tokens at once: lower it"
              .formatted(window, context));
    }
    filled.fill("model.head.window", window, "set in the file");
  }

  private void replaceTokensByIds() {
    if (!stated.states("model.tuning.tokens")) {
      return;
    }
    JsonNode tokens = job.withObject("/model/tuning").remove("tokens");
    if (!tokens.isArray()) {
      throw asked.refused(
          "model.tuning.tokens is %s but must be a list, such as [\"<|im_end|>\"]"
              .formatted(OneLine.of(tokens.toString())));
    }
    for (JsonNode token : tokens) {
      Integer id =
          token.isInt()
              ? Integer.valueOf(token.asInt())
              : checkpoint.tokens().named().get(token.asText());
      if (id == null) {
        throw asked.refused(
            "model.tuning.tokens has %s, which is not among the added tokens of %s: name one of those, or give a token's id"
                .formatted(OneLine.of(token.toString()), asked.from()));
      }
      job.withArray("/model/tuning/tokens").add(id);
    }
  }

  private void requireNoStatedSize() {
    for (String key : List.of("model.context-length", "data.image", "data.features")) {
      if (stated.states(key)) {
        throw asked.refused(
            "%s is set, but %s brings its own size of images: leave it out"
                .formatted(key, asked.from()));
      }
    }
  }

  /**
   * A trained head has the job's classes in another letter case: they keep their spelling, and take
   * the order of its logits.
   */
  private void orderClasses(ObjectNode data, List<String> answers) {
    List<String> order = answers.stream().map(name -> name.toLowerCase(Locale.ROOT)).toList();
    List<String> ordered =
        asked.classes().stream()
            .sorted(Comparator.comparingInt(name -> order.indexOf(name.toLowerCase(Locale.ROOT))))
            .toList();
    (data.path("label").hasNonNull("classes") ? data.withObjectProperty("label") : data)
        .set("classes", Json.MAPPER.valueToTree(ordered));
  }
}
