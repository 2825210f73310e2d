package io.tributary.client.predict;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.analysis.FittedModel;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.Histories;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.job.DataRules;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.RoundRules;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.RecurrentConfig;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.common.store.Json;
import io.tributary.common.usage.Require;
import io.tributary.training.hub.Hub;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.jobs.JobOutline;
import io.tributary.training.peft.AdapterConfig;
import io.tributary.training.pretrained.BaseTokenizers;
import io.tributary.training.pretrained.CheckpointImport;
import io.tributary.training.tokens.TextTokenizer;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The model that a user names: one of ours, or a Hugging Face model with its trained head.
 *
 * @param think whether a reasoning model writes a think block; null for as it was trained
 * @param int8 whether a language model generates with its base's matrices rounded
 */
public record AskedModel(
    Path path,
    ModelDescription description,
    Supplier<float[]> weights,
    @Nullable Boolean think,
    boolean int8) {
  public AskedModel(Path path, ModelDescription description, Supplier<float[]> weights) {
    this(path, description, weights, null, false);
  }

  public AskedModel thinking(@Nullable Boolean chosen) {
    return new AskedModel(path, description, weights, chosen, int8);
  }

  public AskedModel inInt8() {
    return new AskedModel(path, description, weights, think, true);
  }

  /** The same with other trained weights. */
  public AskedModel with(float[] others) {
    return new AskedModel(path, description, () -> others, think, int8);
  }

  public static AskedModel at(Path path) {
    return at(path, true);
  }

  /** Opens a model that another machine will compute, so it need not fit into this process. */
  public static AskedModel toSend(Path path) {
    return at(path, false);
  }

  private static AskedModel at(Path path, boolean runsHere) {
    if (!isHuggingFace(path)) {
      ModelDirectory named = new ModelDirectory(path);
      ModelDirectory directory = CheckpointImport.sourceOf(named).orElse(named);
      ModelDescription description = directory.description();
      if (runsHere) {
        JobOutline.requireRoomToAnswer(description.config());
      }
      return new AskedModel(path, description, () -> directory.weights(description));
    }
    return ofHuggingFace(path, runsHere);
  }

  /** Opens a Hugging Face directory, or a name on the hub. */
  public static AskedModel ofHuggingFace(Path path) {
    return ofHuggingFace(path, true);
  }

  private static AskedModel ofHuggingFace(Path path, boolean runsHere) {
    JobSpec job = unchanged(path, runsHere);
    ModelConfig config = job.modelConfig();
    // The trained tensors of a base model are changes to it, and these begin at 0.
    return new AskedModel(
        path,
        ModelDescription.of(job.name(), 0, config.base().digest(), config)
            .naming(job.data().classes()),
        () -> InitialWeights.create(config.layout(), job.seed()));
  }

  /** A job whose first weights leave a Hugging Face model as it is. */
  private static JobSpec unchanged(Path path, boolean runsHere) {
    try {
      return job(path, "head-only", runsHere);
    } catch (UserErrorException e) {
      if (Stream.<Throwable>iterate(e, Objects::nonNull, Throwable::getCause)
          .noneMatch(TransformerConfig.TiedHeadException.class::isInstance)) {
        throw e;
      }
      return job(path, "lora", runsHere);
    }
  }

  private static JobSpec job(Path path, String tuning, boolean runsHere) {
    String yaml =
        "{name: predict, rounds: 0, model: {from: %s, tuning: {kind: %s}}, data: {whole-image: false}}"
            .formatted(Json.of(withSlashes(path)), tuning);
    JobOutline.beforeReading(yaml.getBytes(StandardCharsets.UTF_8), Path.of(""), "--model")
        .filter(_ -> runsHere)
        .ifPresent(outline -> outline.toAnswer().require(1));
    return JobFiles.fromYaml(yaml, Path.of(""), "--model");
  }

  /** A mistyped path within a directory that exists is not sent to the hub. */
  public static boolean isHuggingFace(Path path) {
    return Files.exists(path)
        ? (Files.exists(path.resolve("config.json")) || AdapterConfig.isIn(path))
            && !Files.exists(path.resolve(ModelDirectory.DESCRIPTION_FILE))
        : Hub.isName(withSlashes(path)) && !Files.exists(path.getName(0));
  }

  private static String withSlashes(Path path) {
    return path.toString().replace(File.separatorChar, '/');
  }

  /** Refuses a model for which there is no predictor. */
  public void requirePredicts() {
    Require.that(
        description.external() == null || fitted().isPresent(),
        "%1$s holds an external network, which only its own program can compute: write its tensors by `tributary model export --model %1$s --format safetensors --out model.safetensors`, or DL4J's zip by `--format dl4j --network FILE`"
            .formatted(path));
    Require.that(
        Objective.of(description.config()) != Objective.MASKED_LANGUAGE_MODEL,
        path + " has no head that writes or labels texts: fine-tune it for a task first");
  }

  /** The names of its answers; none for a number or a language model. */
  public List<String> classes() {
    if (AnalysisState.isOne(description.config())) {
      return fitted().orElseThrow().classes();
    }
    if ((description.config() instanceof TextModelConfig text && text.head().languageModel())
        || Objective.of(description.config()) == Objective.REGRESSION) {
      return List.of();
    }
    if (description.table() != null) {
      return description.table().label().classes();
    }
    return description.classes() != null
        ? description.classes()
        : IntStream.range(0, description.textConfig().head().classes())
            .mapToObj(Integer::toString)
            .toList();
  }

  /** The fitted threshold of a model of several labels. */
  public Optional<Double> threshold() {
    if (Objective.of(description.config()) != Objective.MULTI_LABEL) {
      return Optional.empty();
    }
    return history().flatMap(ModelHistory::threshold);
  }

  /** Whether it writes a think block before its answer. */
  public boolean thinks() {
    return think != null ? think : history().filter(ModelHistory::thinks).isPresent();
  }

  public Optional<ModelHistory> history() {
    return Files.exists(path) && !isHuggingFace(path)
        ? Optional.of(Histories.of(path, description))
        : Optional.ofNullable(description.config().base())
            .flatMap(Histories::ofBase)
            .map(HistoryFile::history);
  }

  /** The trees or the regression, if it is an analysis. Refuses one that cannot predict. */
  public Optional<FittedModel> fitted() {
    if (!AnalysisState.isOne(description.config())) {
      return Optional.empty();
    }
    Optional<FittedModel> model =
        AnalysisState.in(new ModelDirectory(path)).flatMap(AnalysisState::model);
    Require.that(
        model.isPresent(),
        path
            + " holds an analysis that cannot predict: only completed trees and linear, logistic or Poisson regressions can. `tributary model show` prints its result. If the job was interrupted, resume it first");
    return model;
  }

  /** Returns a job that reads data as the model does, for when its own job is not known. */
  public JobSpec readingJob() {
    ModelConfig config = description.config();
    Map<String, Object> keys = Kinds.parameters(config);
    DataRules.Builder data = DataRules.builder();
    if (config instanceof TableConfig table) {
      data.features(table.features()).label(table.label()).image(table.image());
      keys =
          table.network().isEmpty()
              ? Map.of("preset", classes().isEmpty() ? "linear-regression" : "logistic-regression")
              : Map.of("network", table.network());
    } else {
      // A model of round 0 is an import.
      data.classes(classes().isEmpty() ? null : classes())
          .beginToken(
              Objective.of(config) == Objective.LANGUAGE_MODEL
                  && (config.base() != null || description.round() == 0))
          .patientIds(VisionRules.of(config).isPresent());
    }
    if (config instanceof RecurrentConfig recurrent) {
      keys.put("recurrent", new ModelSpec.Recurrent(recurrent.cell(), recurrent.embeddingWidth()));
    }
    Map<String, Object> model = keys;
    return Require.checked(() ->
        JobSpec.builder()
            .name("evaluate")
            .rounds(1)
            .model(Kinds.create(ModelSpec.class, model))
            .data(data.build())
            .local(LocalTraining.ofSteps(1, 1, 1))
            .round(RoundRules.builder().cohort(1).build())
            .build());
  }

  public TextTokenizer openTokenizer() {
    return BaseTokenizers.open(
        description.textConfig(), path.resolve(ModelDirectory.TOKENIZER_FILE));
  }

  /**
   * Whether it can read two texts as a pair. A checkpoint does not say whether it was trained so.
   */
  public boolean mayReadPairs() {
    TextModelConfig config = description.textConfig();
    return config.head().pairs() != null
        || (config.base() != null && config.base().classifier() && description.round() == 0);
  }
}
