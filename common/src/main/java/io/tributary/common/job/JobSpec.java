package io.tributary.common.job;

import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.Aggregator;
import io.tributary.common.algorithm.Algorithm;
import io.tributary.common.algorithm.Algorithm.Need;
import io.tributary.common.algorithm.AlgorithmRules;
import io.tributary.common.algorithm.FedAvg;
import io.tributary.common.algorithm.FixedPoint;
import io.tributary.common.algorithm.L2Clip;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.MaskFormat;
import io.tributary.common.algorithm.ServerRules;
import io.tributary.common.algorithm.ServerStep;
import io.tributary.common.algorithm.Update;
import io.tributary.common.algorithm.UpdatePipeline;
import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.config.Checks;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.ReadAs;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ExternalConfig;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.tensor.Layout;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * One federated training job: everything that coordinator and sites must agree on.
 *
 * <p>Read from YAML by whoever submits it and from canonical JSON by the sites it is offered to,
 * always through {@link ConfigReader}; both sides run the same checks. A {@code JobSpec} that
 * exists is valid.
 *
 * @param name the run's name; also the run id on the wire
 * @param seed of initial weights, selection, held-out splits and batches
 * @param rounds how many rounds to commit; 0 only evaluates the model that the job starts from
 * @param objective what is learned; default: the one objective that the model's stack and head can
 *     learn
 * @param model what is trained
 * @param data how a site's data is used
 * @param local how a site trains within a round
 * @param round who takes part and how long a round waits
 * @param update bounds on what a site may send, and its form
 * @param aggregation how the updates of a round become one
 * @param server what the coordinator does with the aggregate
 * @param keep which round's model is the finished one; default: the last
 * @param stopAfter rounds without a better held-out loss after which the job ends; default: all
 *     rounds are played
 * @param privacy what is promised of each record; default: nothing
 * @param evaluate when and where models are judged; default: after every round, at the sites
 * @param algorithm what sites and coordinator do beyond FedAvg; default: nothing
 * @param analysis an exact analysis in place of training; rounds and model then follow from it
 * @param dataset the data set that each site uses; default: the site's {@code data}
 * @param sites the only sites that are asked; default: all
 * @param purpose what the job is for, in words for the sites' stewards
 * @param reference what permits it, such as an ethics vote
 * @param study the study that it belongs to, which decides who may see it at the coordinator
 * @param validationSites sites that train on nothing, and score the finished model on all of their
 *     records; default: none
 * @param schedule how a language model's steps are spread over sites and rounds; default: as {@code
 *     local} says
 * @param compare models that the sites score side by side, in place of training
 * @param compareAfter true if a comparison of its first model with its last follows the job
 */
@ReadAs(JobReading.class)
public record JobSpec(
    String name,
    Long seed,
    Integer rounds,
    Objective objective,
    ModelSpec model,
    DataRules data,
    LocalTraining local,
    RoundRules round,
    UpdateRules update,
    AggregationRules aggregation,
    ServerRules server,
    Keep keep,
    Integer stopAfter,
    PrivacyRules privacy,
    EvaluationRules evaluate,
    AlgorithmRules algorithm,
    AnalysisRules analysis,
    String dataset,
    List<String> sites,
    String purpose,
    String reference,
    String study,
    List<String> validationSites,
    ScheduleRules schedule,
    List<ModelToCompare> compare,
    Boolean compareAfter) {
  /** More rounds than this is a typing error. */
  public static final int MAX_ROUNDS = 1_000_000;

  private static final Pattern NAME = Pattern.compile("[a-z0-9][a-z0-9._-]{0,62}");

  /** The metrics that a site sends with every update. */
  public static final List<String> TRAINING_METRICS = List.of("training-loss");

  /** Classification: share of the held-out examples that the round's model answered rightly. */
  public static final String HELD_OUT_ACCURACY = "held-out-accuracy";

  private static final List<String> CLASSIFICATION_METRICS =
      List.of(TRAINING_METRICS.get(0), HELD_OUT_ACCURACY);

  /** Which round's model is the finished one. */
  public enum Keep {
    LAST,
    /** That with the lowest held-out loss. */
    BEST;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Fills defaults and checks every value and the values together. */
  public JobSpec {
    Checks.required("name", name);
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "name is "
              + name
              + " but must have 1 to 63 of a-z 0-9 . _ - and start with a letter or digit");
    }
    seed = seed == null ? 0L : seed;
    StudyKeys.checkDataset(dataset);
    StudyKeys.checkStudy(study);
    purpose = StudyKeys.text("purpose", purpose);
    reference = StudyKeys.text("reference", reference);
    if (sites != null) {
      sites = StudyKeys.siteNames("sites", sites);
      round = round == null ? RoundRules.builder().cohort(sites.size()).build() : round;
      StudyKeys.checkSites(sites, round, analysis, privacy);
    }
    if (validationSites != null) {
      validationSites = StudyKeys.siteNames("validation-sites", validationSites);
      StudyKeys.checkValidationSites(validationSites, name, sites, privacy);
      StudyKeys.checkValidatedModel(analysis != null, objective, rounds, model);
    }
    if (analysis != null || objective == Objective.ANALYSIS) {
      AnalysisJob derived = new AnalysisJob(analysis, round, privacy, seed, model);
      // A stored job names its model, and keeps the validation set that it began with.
      boolean byPatient =
          analysis.trees() != null
              && ((model == null && analysis.trees().validationColumn() == null)
                  || (data != null && data.patientIds() != null));
      rounds = derived.rounds(rounds, model);
      model = derived.model(model);
      objective = AnalysisJob.fixed("objective", objective, Objective.ANALYSIS);
      data =
          AnalysisJob.fixed(
              "data",
              DataRules.DEFAULT.equals(data) ? null : data,
              Kinds.with(DataRules.DEFAULT, "patient-ids", byPatient));
      local = AnalysisJob.fixed("local", local, AnalysisJob.LOCAL);
      update = AnalysisJob.fixed("update", update, AnalysisJob.UPDATE);
      aggregation = AnalysisJob.fixed("aggregation", aggregation, AggregationRules.UNBOUNDED);
      server = AnalysisJob.fixed("server", server, ServerRules.DEFAULT);
      keep = AnalysisJob.fixed("keep", keep, null);
      stopAfter = AnalysisJob.fixed("stop-after", stopAfter, null);
      evaluate = AnalysisJob.fixed("evaluate", evaluate, null);
      algorithm = AnalysisJob.fixed("algorithm", algorithm, null);
    }
    if (compare != null || objective == Objective.COMPARISON) {
      Checks.required(ComparisonJob.KEY, compare, "objective: comparison");
      Checks.absent(
          "objective",
          objective == Objective.COMPARISON ? null : objective,
          "jobs without compare");
      ComparisonJob.check(name, compare, data);
      compare = List.copyOf(compare);
      objective = Objective.COMPARISON;
    }
    boolean counts = objective == Objective.STATISTICS || compare != null;
    if (objective == Objective.STATISTICS) {
      Checks.required(
          "data.columns", data == null ? null : data.columns(), "objective: statistics");
    } else {
      Checks.absent(
          "data.columns",
          data == null || data.columns() == null ? null : "set",
          "objective: statistics");
    }
    if (counts) { // one evaluation, of a model that nobody reads
      Checks.absent("rounds", rounds == null || rounds == 0 ? null : rounds, "jobs that train");
      Checks.absent(
          "model",
          model == null || model.equals(Statistics.NO_MODEL) ? null : "set",
          "jobs that train");
      Checks.absent(
          "privacy",
          privacy == null ? null : "set",
          "jobs that train: %s neither noise nor secure aggregation"
              .formatted(compare == null ? "statistics have" : "a comparison has"));
      rounds = 0;
      model = Statistics.NO_MODEL;
    }
    Checks.required("rounds", rounds);
    Checks.range("rounds", rounds, 0, MAX_ROUNDS);
    Checks.required("model", model);
    data = data == null ? DataRules.DEFAULT : data;
    model = model.answering(data.classes());
    ModelConfig config = model.config(data);
    objective = counts || analysis != null ? objective : Objective.of(objective, config);
    data = data.completed(objective, config);
    if (evaluate != null) {
      evaluate.requireFit(objective, privacy);
    }
    boolean scoresAll = data.heldOutShare() == 1;
    if (data.features() == null
        && compare == null
        && (config instanceof ExternalConfig ? scoresAll : !scoresAll || rounds > 0)) {
      Checks.range("data.held-out-share", data.heldOutShare(), 0.01, DataRules.MAX_HELD_OUT_SHARE);
    }
    if (data.heldOutShare() == 0
        && (evaluate == null
            || evaluate.on() != EvaluationRules.On.TEST
            || (privacy != null && privacy.protect() == PrivacyRules.Protect.RECORD))) {
      throw new IllegalArgumentException(
          "data.held-out-share is 0 but must be 0.01 to 0.5, unless the job says evaluate.on: test and has no DP-SGD");
    }
    if (rounds > 0) {
      if (data.heldOutShare() > 0) {
        Checks.range(
            "data.held-out-share", data.heldOutShare(), 0.01, DataRules.MAX_HELD_OUT_SHARE);
      }
    } else if (model.initialWeights() == null && model.base() == null && !counts) {
      throw new IllegalArgumentException(
          "rounds is 0 but must be 1 to "
              + MAX_ROUNDS
              + ", unless model.initial-weights names a model to evaluate");
    } else if (local == null) {
      local = LocalTraining.ofSteps(1, 1, 1); // never used
    }
    if (stopAfter != null) {
      Checks.range("stop-after", stopAfter, 1, MAX_ROUNDS);
    }
    Checks.required("local", local);
    compareAfter = Boolean.TRUE.equals(compareAfter) ? compareAfter : null;
    if (!ComparisonJob.mayFollow(objective, rounds, model, privacy)) {
      Checks.absent(
          ComparisonJob.AFTER,
          compareAfter,
          "jobs that fine-tune a language model without differential privacy or model.personal");
    }
    if (local.classWeights() != null) {
      requireClasses(local.classWeights(), objective, data, privacy);
    }
    if (privacy != null) {
      privacy.requireFit(config, local, keep, stopAfter);
    }
    Checks.required("round", round);
    update = update == null ? UpdateRules.DEFAULT : update;
    aggregation = aggregation == null ? AggregationRules.DEFAULT : aggregation;
    if (privacy != null && privacy.masked() != null) {
      update = PrivacyRules.masked(update, aggregation, round);
      aggregation = aggregation.unbounded();
    } else {
      Checks.absent("round.opening-millis", round.openingMillis(), "privacy.masked true");
    }
    aggregation.rule().requireEnough("round.quorum", round.quorum());
    aggregation.rule().requireNotTooMany("round.cohort", round.cohort());
    server = server == null ? ServerRules.DEFAULT : server;
    server.requireMaxAbs(update.maxAbs());
    algorithm = algorithm == null || algorithm.name() instanceof FedAvg ? null : algorithm;
    if (model.personal() != null) {
      model.requirePersonalIn(config.layout());
    }
    Combination combination =
        new Combination(
            algorithm == null ? new FedAvg() : algorithm.name(),
            model,
            local,
            round,
            update,
            aggregation,
            server,
            keep,
            privacy,
            evaluate);
    schedule = schedule == null || schedule.name() == ScheduleRules.Name.PLAIN ? null : schedule;
    if (schedule != null && model.initialWeights() == null) {
      Checks.absent(ScheduleRules.KEPT_CHANGE, schedule.keptChange(), "jobs that continue a model");
    }
    MethodChoice chosen = MethodChoice.of(combination, objective, data, config, rounds, schedule);
    local = chosen.local();
    if (chosen.method() == Method.JOINT_STEPS || combination.algorithm().needs(Need.PLAIN_MEAN)) {
      aggregation = aggregation.unbounded();
    }
    JobSizes.requireStepFits(config, chosen.method(), local.batchSize());
    // Overflow and lost precision are found before anything starts, not in round 90.
    FixedPoint.forBounds(round.selectedSites(), update.maxWeight(), update.maxAbs());
  }

  private static void requireClasses(
      Map<String, Double> weights, Objective objective, DataRules data, PrivacyRules privacy) {
    boolean tags = objective == Objective.TOKEN_CLASSIFICATION;
    boolean oneClassEach = tags || objective == Objective.CLASSIFICATION || data.features() != null;
    if (!oneClassEach || data.classNames() == null) {
      throw new IllegalArgumentException(
          "local.class-weights needs one class for each record or word, but the objective is %s: leave it out"
              .formatted(objective));
    } else if (tags && privacy != null && privacy.protect() == PrivacyRules.Protect.RECORD) {
      throw new IllegalArgumentException(
          "local.class-weights weighs whole records under privacy.protect record, but a tagger's text has many classes: leave it out");
    } else if (!data.classNames().containsAll(weights.keySet())) {
      throw new IllegalArgumentException(
          "local.class-weights names %s but the classes are %s"
              .formatted(weights.keySet(), data.classNames()));
    }
  }

  /** Reads a job file. */
  public static JobSpec read(Path file) {
    return ConfigReader.readYaml(file, JobSpec.class);
  }

  /** Reads a job from the text of a job file. */
  public static JobSpec fromYaml(String yaml) {
    return ConfigReader.readYamlText(
        yaml.getBytes(StandardCharsets.UTF_8), JobSpec.class, "the job");
  }

  /** Reads the job that a coordinator offers, or that any release has stored. */
  public static JobSpec fromJson(byte[] json) {
    try {
      return StoredJobs.read(json, "the offered job");
    } catch (UserErrorException e) {
      throw e.isAbout(UserErrorException.Topic.UNKNOWN_KEY)
          ? new UserErrorException(
              e.kind(),
              "this site must upgrade Tributary, for the job is of a newer version: "
                  + e.getMessage(),
              e)
          : e;
    }
  }

  /** Canonical JSON: equal jobs give equal bytes. */
  public byte[] toJson() {
    return ConfigReader.toCanonicalJson(this);
  }

  /** The same job with another seed, number of rounds and round rules. */
  public JobSpec with(long otherSeed, int otherRounds, RoundRules otherRules) {
    Map<String, Object> keys = Kinds.parameters(this);
    keys.put("seed", otherSeed);
    keys.put("rounds", otherRounds);
    keys.put("round", otherRules);
    return Kinds.create(JobSpec.class, keys);
  }

  /** Whether its last round goes a part of the way back to the initial weights. */
  public boolean keepsPartOfItsChange() {
    return schedule != null && schedule.keptChange() != null;
  }

  /** The same job with other local training. If that has no passes, the job loses its schedule. */
  public JobSpec withLocal(LocalTraining other) {
    boolean keepsSchedule = schedule == null || (other != null && Combination.hasPasses(other));
    return Kinds.with(keepsSchedule ? this : Kinds.with(this, "schedule", null), "local", other);
  }

  /** The same job with other bounds, or another form, of updates. */
  public JobSpec withUpdate(UpdateRules other) {
    return Kinds.with(this, "update", other);
  }

  /** The same job with another rule of aggregation. */
  public JobSpec withAggregation(AggregationRules other) {
    return Kinds.with(this, "aggregation", other);
  }

  /** The same job with another server optimizer. */
  public JobSpec withServer(ServerRules other) {
    return Kinds.with(this, "server", other);
  }

  /**
   * The only sites that are asked, by {@code sites} or {@code analysis.sites}; empty if all are.
   */
  public List<String> namedSites() {
    if (sites != null) {
      return sites;
    }
    return analysis == null || analysis.sites() == null ? List.of() : analysis.sites();
  }

  /** How the job comes to its result. */
  public Method method() {
    return Method.of(objective, data, local, privacy, schedule);
  }

  /** How much the job sends and keeps. */
  public JobSizes sizes() {
    return new JobSizes(this);
  }

  /** The model, all sizes, parts and columns resolved. */
  public ModelConfig modelConfig() {
    return model.config(data);
  }

  /** The rule of all rounds; the cohort says whether sites bound each other. */
  public Aggregator aggregator() {
    return aggregation.forCohort(round.cohort());
  }

  /** Whether the model of a round is judged; round 0 has the first weights. */
  public boolean evaluates(int ofRound) {
    return evaluate == null || ofRound % evaluate.every() == 0 || ofRound == rounds;
  }

  /** Whether models are judged on a simulation's test data, and at no site. */
  public boolean evaluatesOnTest() {
    return evaluate != null && evaluate.on() == EvaluationRules.On.TEST;
  }

  /** Whether the sites of a language model report how many tokens it has predicted rightly. */
  public boolean countsRightTokens() {
    return objective == Objective.LANGUAGE_MODEL
        && evaluate != null
        && evaluate.targetAccuracy() != null;
  }

  /** Whether it learns from entities, pairs of texts, or texts with several labels or a number. */
  public boolean readsAnnotations() {
    return model.head() != null && model.head().needsAnnotations();
  }

  /** Whether it fine-tunes a pretrained model on images. */
  public boolean finetunesOnImages() {
    return model.base() != null && model.base().vision() != null;
  }

  /** Whether sites clip, add noise and keep account. */
  public boolean protectsRecords() {
    return privacy != null && privacy.protect() == PrivacyRules.Protect.RECORD;
  }

  /** Whether the coordinator learns only the sum of the updates. */
  public boolean masksUpdates() {
    return privacy != null && privacy.masked() != null;
  }

  /** The numbers in which the updates of a masked job are added. */
  public MaskFormat maskFormat() {
    return PrivacyRules.format(update, aggregation, round);
  }

  /** The same job with masks. */
  public JobSpec withMasks() {
    return Kinds.with(
        this,
        "privacy",
        Kinds.with(privacy == null ? new PrivacyRules(null, null, null) : privacy, "masked", true));
  }

  /** The model's layout in which exactly the tensors of an update are trainable. */
  public Layout updateLayout() {
    Layout layout = modelConfig().layout();
    return model.personal() == null
        ? layout
        : layout.trainingOnly(tensor -> !model.isPersonal(tensor));
  }

  /** The model's layout in which exactly the tensors of a site's own vector are trainable. */
  public Layout ownLayout() {
    return modelConfig()
        .layout()
        .trainingOnly(tensor -> needs(Need.SITE_VECTOR) || model.isPersonal(tensor));
  }

  /** The job's algorithm, FedAvg if it states none. */
  public Algorithm algorithmUsed() {
    return algorithm == null ? new FedAvg() : algorithm.name();
  }

  /** Whether the job's algorithm needs that. */
  public boolean needs(Need need) {
    return algorithmUsed().needs(need);
  }

  /** Whether a trainer that is not Tributary's must correct its gradients for the algorithm. */
  public boolean correctsExternally() {
    return model.external() != null && needs(Need.SITE_VECTOR);
  }

  /** Whether each site ends with a model of its own. */
  public boolean hasOwnModels() {
    return model.personal() != null || needs(Need.OWN_MODEL);
  }

  /** Whether a site keeps something from round to round. */
  public boolean keepsStateAtSites() {
    return model.personal() != null
        || needs(Need.SITE_VECTOR)
        || update.encoding().feedsErrorBack();
  }

  /** How often a site does the job's local steps in one round. */
  public int passes() {
    return needs(Need.SECOND_PASS) ? 2 : 1;
  }

  /** A round, from 1, as an algorithm knows it. */
  public Algorithm.Round roundOf(int number) {
    return new Algorithm.Round(
        number, local.learningRate(Math.min(number, rounds), rounds), local.proximalMu());
  }

  /** What the coordinator does with the updates of a round: see {@link ServerRules#step}. */
  public ServerStep serverStep(int number, Optional<Path> stateBefore, Path stateAfter) {
    return server.step(algorithmUsed(), roundOf(number), rounds, stateBefore, stateAfter);
  }

  /** The format in which this job's updates are added. */
  public FixedPoint fixedPoint() {
    return FixedPoint.forBounds(round.selectedSites(), update.maxWeight(), update.maxAbs());
  }

  /** The metrics that a site may send with its update: declared, explained and sent from here. */
  public List<String> trainingMetrics() {
    if (protectsRecords() || method().isAnalysis()) {
      return List.of();
    }
    return objective == Objective.CLASSIFICATION && data.features() == null
        ? CLASSIFICATION_METRICS
        : TRAINING_METRICS;
  }

  /** Everything that happens to an update of this job before it leaves a site. */
  public UpdatePipeline pipeline() {
    UpdatePipeline.Builder<Update.Raw> raw = UpdatePipeline.start();
    return update.clippingNorm() == null
        ? raw.build()
        : raw.then(new L2Clip(update.clippingNorm())).build();
  }

  /** Whether it asks for statistics, and trains nothing. */
  public boolean asksStatistics() {
    return objective == Objective.STATISTICS;
  }

  /** Whether its result is what the sites report once: statistics, or a comparison's counts. */
  public boolean hasNoModel() {
    return asksStatistics() || compare != null;
  }

  /** Returns the files that a site needs before its first task: bases, and compared weights. */
  public List<BaseModel> files() {
    Map<String, BaseModel> byDigest = new LinkedHashMap<>();
    Stream.concat(
            Stream.ofNullable(model.base()),
            Stream.ofNullable(compare)
                .flatMap(List::stream)
                .flatMap(each ->
                    Stream.concat(Stream.ofNullable(each.model().base()), each.weights().stream())))
        .forEach(file -> byDigest.putIfAbsent(file.digest(), file));
    return List.copyOf(byDigest.values());
  }

  /** Returns a builder, whose callers need no change when this record gets another component. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Sets the components of {@link JobSpec} by name. A key that is not set gets the default that it
   * has in a file.
   */
  public static final class Builder {
    private String name;
    private Long seed;
    private Integer rounds;
    private Objective objective;
    private ModelSpec model;
    private DataRules data;
    private LocalTraining local;
    private RoundRules round;
    private UpdateRules update;
    private AggregationRules aggregation;
    private ServerRules server;
    private Keep keep;
    private Integer stopAfter;
    private PrivacyRules privacy;
    private EvaluationRules evaluate;
    private AlgorithmRules algorithm;
    private AnalysisRules analysis;
    private String dataset;
    private List<String> sites;
    private String purpose;
    private String reference;
    private String study;
    private List<String> validationSites;
    private ScheduleRules schedule;
    private List<ModelToCompare> compare;
    private Boolean compareAfter;

    private Builder() {}

    public Builder name(String name) {
      this.name = name;
      return this;
    }

    public Builder seed(Long seed) {
      this.seed = seed;
      return this;
    }

    public Builder rounds(Integer rounds) {
      this.rounds = rounds;
      return this;
    }

    public Builder objective(Objective objective) {
      this.objective = objective;
      return this;
    }

    public Builder model(ModelSpec model) {
      this.model = model;
      return this;
    }

    public Builder data(DataRules data) {
      this.data = data;
      return this;
    }

    public Builder local(LocalTraining local) {
      this.local = local;
      return this;
    }

    public Builder round(RoundRules round) {
      this.round = round;
      return this;
    }

    public Builder update(UpdateRules update) {
      this.update = update;
      return this;
    }

    public Builder aggregation(AggregationRules aggregation) {
      this.aggregation = aggregation;
      return this;
    }

    public Builder server(ServerRules server) {
      this.server = server;
      return this;
    }

    public Builder keep(Keep keep) {
      this.keep = keep;
      return this;
    }

    public Builder stopAfter(Integer stopAfter) {
      this.stopAfter = stopAfter;
      return this;
    }

    public Builder privacy(PrivacyRules privacy) {
      this.privacy = privacy;
      return this;
    }

    public Builder evaluate(EvaluationRules evaluate) {
      this.evaluate = evaluate;
      return this;
    }

    public Builder algorithm(AlgorithmRules algorithm) {
      this.algorithm = algorithm;
      return this;
    }

    public Builder analysis(AnalysisRules analysis) {
      this.analysis = analysis;
      return this;
    }

    public Builder dataset(String dataset) {
      this.dataset = dataset;
      return this;
    }

    public Builder sites(List<String> sites) {
      this.sites = sites;
      return this;
    }

    public Builder purpose(String purpose) {
      this.purpose = purpose;
      return this;
    }

    public Builder reference(String reference) {
      this.reference = reference;
      return this;
    }

    public Builder study(String study) {
      this.study = study;
      return this;
    }

    public Builder validationSites(List<String> validationSites) {
      this.validationSites = validationSites;
      return this;
    }

    public Builder schedule(ScheduleRules schedule) {
      this.schedule = schedule;
      return this;
    }

    public Builder compare(List<ModelToCompare> compare) {
      this.compare = compare;
      return this;
    }

    public Builder compareAfter(Boolean compareAfter) {
      this.compareAfter = compareAfter;
      return this;
    }

    /** Makes the record, with the checks of its constructor. */
    public JobSpec build() {
      return new JobSpec(
          name,
          seed,
          rounds,
          objective,
          model,
          data,
          local,
          round,
          update,
          aggregation,
          server,
          keep,
          stopAfter,
          privacy,
          evaluate,
          algorithm,
          analysis,
          dataset,
          sites,
          purpose,
          reference,
          study,
          validationSites,
          schedule,
          compare,
          compareAfter);
    }
  }
}
