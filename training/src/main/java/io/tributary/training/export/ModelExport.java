package io.tributary.training.export;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.EmbeddedHistory;
import io.tributary.common.history.Histories;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.history.Origin;
import io.tributary.common.model.ExternalConfig;
import io.tributary.common.model.LoraMerge;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Json;
import io.tributary.common.store.NewTarget;
import io.tributary.training.chat.ChatHabits;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Takes a model out of this program: into files that Hugging Face's libraries, llama.cpp or DL4J
 * read.
 *
 * <pre>
 *   ModelConfig → {@link Twin} → a family's table → views of the flat vector → file
 * </pre>
 *
 * <p>All that can be refused is refused before a weight is read, and what is written appears whole
 * or not at all.
 */
public final class ModelExport {
  /** What other programs read. */
  public enum Format {
    /**
     * A directory as Hugging Face's libraries make it, or one file of an external network's
     * tensors.
     */
    SAFETENSORS,
    /** One file for llama.cpp and what is built on it. */
    GGUF,
    /** DL4J's own zip of a network. */
    DL4J,
    /** A model of tables or pictures. */
    ONNX,
    /** A LoRA adapter for PEFT, of a model that has a base. */
    PEFT,
    /** Boosted trees in XGBoost's JSON. */
    XGBOOST
  }

  private final ModelConfig config;
  private final Plan plan;
  private final Provenance provenance;

  private record Provenance(String name, ModelHistory history) {}

  private ModelExport(String name, ModelConfig config, Plan plan) {
    this(
        config,
        plan,
        new Provenance(
            name,
            ModelHistory.of(
                config.base() == null
                    ? Origin.UNKNOWN
                    : new Origin(
                        Origin.Kind.UNKNOWN, config.base().name(), config.base().revision()))));
  }

  private ModelExport(ModelConfig config, Plan plan, Provenance provenance) {
    this.provenance = provenance;
    this.config = config;
    this.plan = plan;
  }

  /**
   * Plans an export. Without {@link #withHistoryOf}, it says that its history is unknown.
   *
   * @param name what the model is called inside the file
   * @param config what it is; adapters are added in
   * @param tokenizer the model's {@code tokenizer.json}; not looked at if its tokens are bytes
   * @throws UserErrorException naming what of the model the format cannot say
   */
  public static ModelExport plan(
      String name, ModelConfig config, Format format, WeightType type, Path tokenizer) {
    return plan(name, config, format, type, tokenizer, null, false);
  }

  private static ModelExport plan(
      String name,
      ModelConfig config,
      Format format,
      WeightType type,
      Path tokenizer,
      List<String> classes,
      boolean trained) {
    if (AnalysisState.isOne(config) && format != Format.XGBOOST) {
      throw UserErrorException.usage(
          "this is the result of an analysis: boosted trees are exported by --format xgboost, and `tributary model show --report` writes any result as CSV");
    }
    if (config instanceof ExternalConfig && !AnalysisState.isOne(config)) {
      if (format != Format.SAFETENSORS) {
        throw UserErrorException.usage(
            "the model is an external network, whose layers only its own file describes: take --format safetensors for its tensors, or for DL4J's zip --format dl4j --network FILE (in Java, ModelExport.planDl4j)");
      }
      return new ModelExport(name, config, new NamedTensors(config.layout(), type));
    }
    if (config.base() != null && format != Format.GGUF) {
      return tuned(name, (TransformerConfig) config, classes, format, type);
    }
    ModelConfig plain = adapted(config) ? LoraMerge.merged((TransformerConfig) config) : config;
    Plan plan =
        switch (format) {
          case SAFETENSORS -> HuggingFaceDirectory.plan(plain, type, tokenizer, classes, trained);
          case GGUF -> GgufModel.plan(name, plain, type, tokenizer);
          case PEFT ->
              throw UserErrorException.usage(
                  "a PEFT adapter names its base model, which only a job with model.from has: export this one as safetensors");
          case XGBOOST -> new XgboostFile(plain, type);
          case ONNX -> new OnnxModel(plain, type);
          case DL4J -> Dl4jArchive.plan(plain, type);
        };
    return new ModelExport(name, config, plan);
  }

  /** The same of a described model, whose classes keep their names. */
  public static ModelExport plan(
      ModelDescription model, Format format, WeightType type, Path tokenizer) {
    return plan(
        model.run(), model.config(), format, type, tokenizer, model.classes(), model.round() > 0);
  }

  /**
   * Plans the zip of your own MultiLayerNetwork or ComputationGraph, for {@code ModelSerializer}.
   *
   * @param network the JSON that the sites trained with; reading it instantiates the classes that
   *     it names
   * @throws UserErrorException if the model is not that network
   */
  public static ModelExport planDl4j(ModelDescription model, Path network) {
    if (model.external() == null || AnalysisState.isOne(model.config())) {
      throw UserErrorException.usage(
          "the model of job "
              + model.run()
              + " is no network of your own: leave out --network (in Java, call ModelExport.plan)");
    }
    return new ModelExport(
        model.run(), model.config(), Dl4jArchive.plan(model.external(), network));
  }

  private static ModelExport tuned(
      String name, TransformerConfig config, List<String> classes, Format format, WeightType type) {
    if (format != Format.SAFETENSORS && format != Format.PEFT) {
      throw UserErrorException.usage(
          "a model of model.from is not exported as "
              + format.name().toLowerCase(Locale.ROOT)
              + ": take safetensors or peft, or gguf for Llama and its relatives");
    }
    return new ModelExport(
        name,
        config,
        new TunedDirectory(config, classes, type, format == Format.PEFT, ChatHabits.NONE));
  }

  /**
   * Returns the same export with a model's history in it, and for Hugging Face in its model card.
   *
   * @param nameSites whether sites are named, and not only counted
   */
  public ModelExport withHistoryOf(ModelDirectory model, boolean nameSites) {
    ModelHistory history = Histories.of(model);
    return new ModelExport(
        config,
        plan.with(ChatHabits.of(history)),
        new Provenance(
            model.description().run(), nameSites ? history : history.withoutSiteNames()));
  }

  private static boolean adapted(ModelConfig config) {
    return config instanceof TransformerConfig transformer
        && config.base() == null
        && transformer.tuning().kind() == TuningRules.Kind.LORA;
  }

  /**
   * Checks that nothing stands where the export would.
   *
   * @throws FileAlreadyExistsException when there is something
   */
  public void requireFree(Path out) throws IOException {
    if (plan.directory()) {
      NewTarget.requireFreeDirectory(out);
    } else {
      NewTarget.requireFreeFile(out);
    }
  }

  /**
   * Writes the model.
   *
   * @param weights flat vector in layout order
   * @param out must not exist
   * @throws FileAlreadyExistsException when there is something
   * @throws UserErrorException when a value does not fit into the type
   */
  public void write(float[] weights, Path out) throws IOException {
    float[] merged =
        adapted(config) ? LoraMerge.merge((TransformerConfig) config, weights) : weights;
    if (plan.directory()) {
      NewTarget.directory(
          out,
          unfinished -> {
            plan.write(merged, Map.of(), unfinished);
            addCard(provenance, unfinished, out);
          });
    } else {
      plan.write(
          merged,
          Map.of(
              "tributary.history", Json.of(new HistoryFile(null, provenance.history()).fields())),
          out);
    }
  }

  private void addCard(Provenance of, Path directory, Path out) throws IOException {
    boolean adapter = Files.exists(directory.resolve("adapter_config.json"));
    Path configFile = directory.resolve(adapter ? "base_config.json" : "config.json");
    JsonNode settings = Json.MAPPER.readTree(configFile.toFile());
    ModelCard card =
        new ModelCard(
            of.name(),
            (TransformerConfig) config,
            adapter,
            of.history(),
            String.valueOf(out.getFileName()));
    DurableFiles.write(
        directory.resolve(ModelCard.FILE),
        card.text(settings.at("/architectures/0").asText()).getBytes(StandardCharsets.UTF_8));
    HistoryFile history = new HistoryFile(Histories.digestOfExport(directory), of.history());
    history.writeInto(directory);
    EmbeddedHistory.write(history, configFile);
  }

  /** An export that is known to be possible. */
  interface Plan {
    /** Whether it makes a directory, and not a file. */
    boolean directory();

    /** Returns it for a model with these habits, which its chat template then allows. */
    default Plan with(ChatHabits habits) {
      return this;
    }

    /**
     * Writes it, whole or not at all.
     *
     * @param weights flat vector in layout order, without adapters
     * @param metadata texts by key, which a single file holds inside
     */
    void write(float[] weights, Map<String, String> metadata, Path out) throws IOException;
  }
}
