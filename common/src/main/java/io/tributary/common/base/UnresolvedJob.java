package io.tributary.common.base;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.internal.StatedWeight;
import io.tributary.common.config.ClosestName;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.YamlTree;
import io.tributary.common.exchange.Exchanges;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.job.RoundRules;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.model.VisionRules;
import io.tributary.common.store.Json;
import io.tributary.common.time.Timeout;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntSupplier;

/**
 * The keys of a job that says {@code model.from}, and the defaults that make them a whole job once
 * the model is known.
 */
public final class UnresolvedJob {
  private static final List<String> MODEL_KEYS =
      List.of(
          "from",
          "revision",
          "tuning",
          "head",
          "context-length",
          "initial-weights",
          "personal",
          "chat-format");

  /** The steps of a round where no other default applies. */
  public static final int STEPS = 10;

  private final ObjectNode keys;
  private final String source;
  private final List<String> classes;
  private final TaskKeys.StatedHead statedHead;
  private final Set<NewDefault> leftOut;

  private UnresolvedJob(ObjectNode keys, String source, Set<NewDefault> leftOut) {
    this.leftOut = leftOut;
    this.keys = keys;
    this.source = source;
    checked(() -> TaskKeys.expandEntities(keys));
    JsonNode data = keys.path("data");
    JsonNode names =
        (data.path("label").hasNonNull("classes") ? data.get("label") : data).path("classes");
    if (!names.isMissingNode()
        && !names.isNull()
        && !(names.isArray() && names.valueStream().allMatch(JsonNode::isTextual))) {
      throw refused("the classes under data are %s but must be a list of names".formatted(names));
    }
    this.classes = names.isArray() ? names.valueStream().map(JsonNode::asText).toList() : null;
    this.statedHead = TaskKeys.statedHead(keys, source);
    for (Map.Entry<String, JsonNode> stated : keys.get("model").properties()) {
      if (!MODEL_KEYS.contains(stated.getKey())) {
        Optional<String> meant = ClosestName.of(stated.getKey(), MODEL_KEYS);
        if (meant.isPresent()) {
          throw refused(
              "unknown key model.%s: did you mean model.%s?"
                  .formatted(stated.getKey(), meant.get()));
        }
        throw refused(
            "model.%s does not go with model.from, which brings sizes, tokenizer and head (a classifier's follows from data.classes): keys here are %s"
                .formatted(stated.getKey(), String.join(", ", MODEL_KEYS)));
      }
    }
  }

  /** Reads the text of a job's file; empty if it does not say {@code model.from}. */
  public static Optional<UnresolvedJob> of(byte[] yaml, String source) {
    return new String(yaml, StandardCharsets.UTF_8).contains("from")
            && YamlTree.read(yaml, source, JobSpec.class) instanceof ObjectNode keys
            && keys.path("model").has("from")
        ? Optional.of(new UnresolvedJob(keys, source, Set.of()))
        : Optional.empty();
  }

  /** A name on the hub, or a directory. */
  public String from() {
    return text("from");
  }

  /** A branch, tag or commit; null for the main branch. */
  public String revision() {
    return keys.get("model").has("revision") ? text("revision") : null;
  }

  /** What {@code model.chat-format} says, or null. */
  public JsonNode chatFormat() {
    return keys.get("model").hasNonNull("chat-format")
        ? keys.get("model").get("chat-format")
        : null;
  }

  /**
   * What {@code model.tuning.tokens} says. {@link #resolved} leaves it out: it takes the tokenizer
   * to read it.
   */
  public Optional<JsonNode> tokens() {
    return Optional.ofNullable(keys.at("/model/tuning").get("tokens")).filter(any -> !any.isNull());
  }

  /** Whether {@code data.begin-token} follows from the tokenizer. */
  public boolean leavesBeginTokenOpen() {
    return !keys.path("data").hasNonNull("begin-token") && takes(NewDefault.BEGIN_TOKEN);
  }

  /** Whether the job says {@code model.context-length}. */
  public boolean statesContextLength() {
    return keys.get("model").hasNonNull("context-length");
  }

  private String text(String key) {
    JsonNode value = keys.get("model").get(key);
    if (!value.isTextual() || value.asText().isBlank()) {
      throw refused(
          "model.%s is %s but must be a text: put a name there, in quotes if it looks like a number"
              .formatted(key, value));
    }
    return value.asText();
  }

  /** The classes that the job states, or null. */
  public List<String> classes() {
    return classes;
  }

  /** The head that the job asks for; null if it leaves that to its classes and the model. */
  public HeadRules.Kind head() {
    return TaskKeys.head(keys, classes, source);
  }

  /** What {@code model.head.pooling} says, or null. */
  public HeadRules.Pooling pooling() {
    return statedHead.pooling();
  }

  /**
   * Whether it says {@code model.initial-weights}. Those may be of an earlier release, so no newer
   * default may change its tensors.
   */
  public boolean startsFromWeights() {
    return keys.get("model").hasNonNull("initial-weights");
  }

  /** Whether it has a key that only a model of images takes. */
  public boolean statesImageKeys() {
    return augments(keys) || ImageKeys.areStated(keys);
  }

  static boolean augments(JsonNode job) {
    JsonNode stated = job.at("/data/augment");
    return stated.isObject() || stated.asBoolean();
  }

  private boolean leavesStepsOpen() {
    return !keys.path("local").hasNonNull("steps") && !keys.path("local").hasNonNull("epochs");
  }

  /** The same keys, to be resolved without these defaults. */
  public UnresolvedJob without(Set<NewDefault> defaults) {
    return new UnresolvedJob(keys.deepCopy(), source, defaults);
  }

  /** Whether a key that the job leaves open gets this default. */
  public boolean takes(NewDefault wanted) {
    return !leftOut.contains(wanted);
  }

  /**
   * This job with the pooling, the trained tokens, the frozen A and the preprocessing of the model
   * that it starts from.
   *
   * @param own this job's model without them
   */
  public UnresolvedJob withDefaultsOf(TransformerConfig source, TransformerConfig own) {
    ObjectNode job = keys.deepCopy();
    ObjectNode model = group(job, "model");
    if (source.head().poolsDirectly() && !own.head().perToken()) {
      fill(group(model, "head"), "pooling", source.head().pooling().toString());
    }
    if (source.tuning().tokens() != null && source.tuning().kind() == own.tuning().kind()) {
      fill(group(model, "tuning"), "tokens", source.tuning().tokens());
    }
    if (source.tuning().freezesA() && source.tuning().kind() == own.tuning().kind()) {
      fill(group(model, "tuning"), "freeze-a", true);
    }
    VisionRules.of(source).ifPresent(vision -> ImageKeys.fillFrom(vision, group(job, "data")));
    return new UnresolvedJob(job, this.source, leftOut);
  }

  private void checked(Runnable reading) {
    try {
      reading.run();
    } catch (IllegalArgumentException e) {
      throw UserErrorException.usage(source + ": " + e.getMessage(), e);
    }
  }

  /** An error in this job. */
  public UserErrorException refused(String why) {
    return UserErrorException.usage(source + ": " + why);
  }

  /**
   * The whole job.
   *
   * @param pretrained with its base, its head and all its positions
   * @param answers the classes of that head, or null
   * @param sites how many there are; asked only if the job states neither cohort nor sites
   */
  public JobSpec resolved(TransformerConfig pretrained, List<String> answers, IntSupplier sites) {
    JobSpec trained = resolved(pretrained, answers, sites, false);
    boolean stated = keys.at("/local/head").asText().equals(LocalTraining.Head.SOLVED.toString());
    if (!stated
        && !(takes(NewDefault.SOLVED_HEAD)
            && leavesStepsOpen()
            && TunedDefaults.leavesHeadOpen(keys, trained))) {
      return trained;
    }
    JobSpec solved = resolved(pretrained, answers, trained.round()::cohort, true);
    solved = solved.withLocal(Kinds.with(solved.local(), "head", LocalTraining.Head.SOLVED));
    if (stated && !Exchanges.areIn(solved)) {
      throw refused(Exchanges.CANNOT_SOLVE);
    }
    return Exchanges.areIn(solved) ? solved : trained;
  }

  private JobSpec resolved(
      TransformerConfig pretrained, List<String> answers, IntSupplier sites, boolean solvesHead) {
    ObjectNode job = keys.deepCopy();
    ObjectNode model = group(job, "model");
    model.remove(List.of("from", "revision", "chat-format", "head"));
    if (VisionRules.of(pretrained).isPresent()) {
      requireNoStatedSize();
      model.put("context-length", pretrained.contextLength());
    }
    fill(
        model,
        "context-length",
        Math.min(pretrained.contextLength(), pretrained.head().languageModel() ? 256 : 512));
    if (model.get("context-length").asLong() > pretrained.contextLength()) {
      throw refused(
          "model.context-length is %s but %s has %s positions: lower it"
              .formatted(model.get("context-length"), from(), pretrained.contextLength()));
    }
    ObjectNode tuning = group(model, "tuning");
    tuning.remove("tokens");
    fill(tuning, "kind", "lora");
    if (tuning.get("kind").asText().equals("lora")) {
      fill(tuning, "rank", 8);
      fill(tuning, "targets", TuningRules.BLOCK_LAYERS);
      if (job.path("privacy").path("protect").asText().equals("record")) {
        fillPrivate(job, tuning, pretrained.head().languageModel());
      }
    }
    ConfigReader.readJson(ConfigReader.toCanonicalJson(pretrained), ObjectNode.class, source)
        .properties()
        .forEach(part -> model.putIfAbsent(part.getKey(), part.getValue()));
    if (pooling() != null) {
      if (pretrained.head().perToken()) {
        throw refused(
            "model.head.pooling is %s but a head for %s answers at every token: leave it out"
                .formatted(pooling(), pretrained.head().kind()));
      }
      group(model, "head").put("pooling", pooling().toString());
    }
    if (statedHead.prior() != null) {
      fill(group(model, "head"), "prior", statedHead.prior());
    }
    checked(() -> TaskKeys.moveIntoHead(job, pretrained, source));
    if (VisionRules.of(pretrained).isPresent()) {
      // Initial weights were trained on the images as their own job prepared them.
      if (takes(NewDefault.WHOLE_IMAGE) && !startsFromWeights()) {
        fill(group(job, "data"), ImageKeys.WHOLE_IMAGE, true);
      }
      if (takes(NewDefault.PATIENT_IDS)) {
        fill(group(job, "data"), ImageKeys.PATIENT_IDS, true);
      }
    }
    checked(() -> ImageKeys.moveIntoBase(job, source));
    if (classes == null && answers != null) {
      fill(group(job, "data"), "classes", answers);
    } else if (answers != null && !answers.equals(classes)) {
      orderClasses(group(job, "data"), answers);
    }
    StatedWeight.mark(job);
    fillRound(group(job, "round"), job.path("privacy").path("masked").asBoolean(), sites);
    ObjectNode local = group(job, "local");
    if (leavesStepsOpen() && solvesHead) {
      TunedDefaults.fillUnderSolvedHead(job, pretrained);
    }
    if (leavesStepsOpen()) {
      TunedDefaults.fillIn(job, pretrained, answers, this::takes);
    }
    if (VisionRules.of(pretrained).isPresent() && tuning.get("kind").asText().equals("head-only")) {
      if (job.at("/privacy/protect").asText().equals("record")) {
        fill(local, "batch-size", DpSgdDefaults.batchSize(false));
      }
      fill(local, "learning-rate", 0.002); // an image's vector is several times as long as a text's
    }
    fillLocal(local, tuning.get("kind").asText(), !pretrained.head().languageModel());
    JobSpec whole =
        ConfigReader.readJson(
            job.toString().getBytes(StandardCharsets.UTF_8), JobSpec.class, source);
    return takes(NewDefault.FULL_WEIGHTS) ? FullWeights.of(whole, keys) : whole;
  }

  private void requireNoStatedSize() {
    for (String key : List.of("model/context-length", "data/image", "data/features")) {
      JsonNode stated = keys.at("/" + key);
      if (!stated.isMissingNode() && !stated.isNull()) {
        throw refused(
            "%s is stated, but %s brings its own size of images: leave it out"
                .formatted(key.replace('/', '.'), from()));
      }
    }
  }

  /** LoRA's customary 0.0002 is too low for the few steps of a federation. */
  private static void fillLocal(ObjectNode local, String tuning, boolean classifies) {
    fill(
        local,
        "learning-rate",
        switch (tuning) {
          case "full" -> 0.00005;
          case "head-only" -> 0.01;
          default -> classifies ? 0.001 : 0.002;
        });
    fill(local, "batch-size", classifies ? 16 : 4);
    if (!local.hasNonNull("epochs")) {
      fill(local, "steps", STEPS);
    }
    if (local.hasNonNull("class-weights")) {
      // Clipping would shrink just those batches that hold a record of great weight.
      fill(local, "gradient-clipping-norm", "none");
    }
  }

  private void fillPrivate(ObjectNode job, ObjectNode tuning, boolean languageModel) {
    ObjectNode local = group(job, "local");
    double steps = job.path("rounds").asDouble() * local.path("steps").asInt(STEPS);
    fill(tuning, "freeze-a", true);
    fill(local, "batch-size", DpSgdDefaults.batchSize(languageModel));
    fill(
        local,
        "learning-rate",
        DpSgdDefaults.learningRate(languageModel, tuning.get("freeze-a").asBoolean(), steps));
  }

  /** Returns the {@link Submission#openKeys}. A list of sites states the cohort too. */
  public Set<String> openKeys() {
    Set<String> open = new HashSet<>();
    if (!keys.path("round").hasNonNull("cohort")) {
      if (!keys.hasNonNull("sites")) {
        open.add(Submission.COHORT);
      }
      if (!keys.path("round").hasNonNull("quorum")) {
        open.add(Submission.QUORUM);
      }
    }
    return open;
  }

  /** All sites are asked, and a majority is enough. */
  private void fillRound(ObjectNode round, boolean masked, IntSupplier sites) {
    if (!round.hasNonNull("cohort")) {
      int least = Math.max(round.path("quorum").asInt(), masked ? PrivacyRules.FEWEST_MEMBERS : 1);
      int named = keys.path("sites").size();
      int cohort =
          named > 0 ? named : Math.max(least, Math.min(RoundRules.MAX_COHORT, sites.getAsInt()));
      round.put("cohort", cohort);
      fill(round, "quorum", Math.min(cohort, Math.max(least, cohort / 2 + 1)));
    }
    Timeout.mark(round, key -> true);
    for (Timeout timeout : Timeout.values()) {
      fill(round, timeout.key(), timeout.fineTuningMillis());
    }
  }

  /**
   * A trained head has the job's classes in another letter case: they keep their spelling, and take
   * the order of its logits.
   */
  private void orderClasses(ObjectNode data, List<String> answers) {
    List<String> order = answers.stream().map(name -> name.toLowerCase(Locale.ROOT)).toList();
    List<String> ordered =
        classes.stream()
            .sorted(Comparator.comparingInt(name -> order.indexOf(name.toLowerCase(Locale.ROOT))))
            .toList();
    (data.path("label").hasNonNull("classes") ? group(data, "label") : data)
        .set("classes", Json.MAPPER.valueToTree(ordered));
  }

  private ObjectNode group(ObjectNode parent, String key) {
    if (!parent.hasNonNull(key)) {
      return parent.putObject(key);
    } else if (parent.get(key) instanceof ObjectNode group) {
      return group;
    }
    throw refused(
        "%s is %s but must be a group of keys, such as tuning: {kind: lora}"
            .formatted(key, parent.get(key)));
  }

  static void fill(ObjectNode group, String key, Object value) {
    if (!group.hasNonNull(key)) {
      group.set(key, Json.MAPPER.valueToTree(value));
    }
  }
}
