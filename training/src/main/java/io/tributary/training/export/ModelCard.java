package io.tributary.training.export;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.history.ModelPrivacy;
import io.tributary.common.history.Origin;
import io.tributary.common.history.TrainingJob;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.KebabCase;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.model.VisionRules;
import io.tributary.common.program.Disclosure;
import io.tributary.common.store.Json;
import io.tributary.training.pretrained.formats.SourceFiles;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The {@code README.md} of an export for Hugging Face.
 *
 * @param history with the names of sites only if they are to be shown
 * @param directory the name of the export, by which the code loads it
 */
@NullMarked
record ModelCard(
    String name, TransformerConfig model, boolean adapter, ModelHistory history, String directory) {
  static final String FILE = "README.md";

  /** Writes it for an export whose configuration names this class of transformers. */
  String text(String architecture) {
    return "---\n"
        + metadata(architecture).entrySet().stream()
            // JSON is YAML, and quotes whatever a name holds.
            .map(key -> key.getKey() + ": " + Json.of(key.getValue()) + "\n")
            .collect(Collectors.joining())
        + """
        ---

        # %s

        This %s was exported by Tributary, a framework for federated learning.
        %s
        ## Usage

        ```python
        %s```
        %s
        ## Training history

        Base: %s.

        %s
        ## Privacy

        The model%s
        %s
        ## Scores

        %s
        """
            .formatted(
                escaped(name),
                adapter ? "LoRA adapter" : "model",
                limitations(),
                code(architecture) + CardAnswers.code(model, history.threshold()),
                missingWeightsNote()
                    + baseNote()
                    + (adapter && model.tuning().kind() == TuningRules.Kind.HEAD_ONLY
                        ? "\nOnly the head was trained, so the LoRA matrices change nothing.\n"
                        : ""),
                escaped(history.origin().text()),
                history.jobs().stream().map(ModelCard::item).collect(Collectors.joining()),
                (history.privacy().status() == ModelPrivacy.Status.UNKNOWN
                        ? "'s privacy is "
                        : " is ")
                    + escaped(history.privacy().statement())
                    + (history.privacy().status() == ModelPrivacy.Status.PRIVATE
                        ? "\n\nThat is differential privacy: the smaller epsilon is, the less the model can reveal of any one record. Epsilon compares the data with the same data in which one record is blank. Between two different records, such as diagnosis A or B, it is about twice as large, or more. It does not hide how many records a site has."
                        : ""),
                disclosures(),
                evaluation()
                    .map(this::scores)
                    .orElse("No scores were recorded with this copy of the model."));
  }

  /** The history of an earlier release records none, and today's list would not be true of it. */
  private String disclosures() {
    List<String> recorded =
        history.jobs().stream()
            .flatMap(job -> Stream.ofNullable(job.disclosures()))
            .flatMap(List::stream)
            .toList();
    String items =
        Stream.of(Disclosure.values())
            .filter(each -> recorded.contains(KebabCase.of(each)))
            .map(each -> "- " + each.text() + "\n")
            .collect(Collectors.joining());
    return items.isEmpty()
        ? ""
        : "\n## What left the sites\n\nEach site's policy decided which of these left. The list does not cover jobs or sites of releases before 0.4.0.\n\n"
            + items;
  }

  private String limitations() {
    List<String> limits =
        Stream.concat(history.warnings().stream(), history.caveats().stream()).toList();
    return limits.isEmpty()
        ? ""
        : limits.stream()
            .map(warning -> "- " + escaped(warning) + "\n")
            .collect(Collectors.joining("", "\n## Limitations\n\n", ""));
  }

  private Map<String, Object> metadata(String architecture) {
    Map<String, Object> keys = new LinkedHashMap<>();
    keys.put(
        "library_name", adapter ? "peft" : isChain() ? "sentence-transformers" : "transformers");
    keys.put("pipeline_tag", task(architecture));
    // The hub refuses a base model that is not one of its own.
    Origin base =
        model.base() != null && (adapter || model.base().revision() != null)
            ? Origin.of(model.base())
            : history.origin();
    if (base.revision() != null && base.name() != null) {
      keys.put("base_model", base.name());
      keys.put("base_model_relation", adapter ? "adapter" : "finetune");
    }
    List<String> tags = new ArrayList<>(List.of("tributary"));
    if (!history.jobs().isEmpty()) {
      tags.add("federated-learning");
    }
    if (adapter) {
      tags.add("lora");
    }
    if (history.privacy().status() == ModelPrivacy.Status.PRIVATE) {
      tags.add("differential-privacy");
    }
    keys.put("tags", tags);
    evaluation()
        .ifPresent(scored -> keys.put("model-index", modelIndex(scored, task(architecture))));
    return keys;
  }

  private JsonNode modelIndex(TrainingJob.Evaluation scored, String task) {
    ArrayNode index = Json.MAPPER.createArrayNode();
    ObjectNode result = index.addObject().put("name", name).putArray("results").addObject();
    result.putObject("task").put("type", task);
    result
        .putObject("dataset")
        .put("name", data(scored))
        .put("type", "unpublished")
        .put("split", scored.sites() == 0 ? "test" : "validation");
    ArrayNode metrics = result.putArray("metrics");
    scored
        .scores()
        .forEach(
            (type, value) -> metrics.addObject().put("type", type).put("value", rounded(value)));
    return index;
  }

  /** An import may have another head than the last job scored, and has another name too. */
  private Optional<TrainingJob.Evaluation> evaluation() {
    return history.lastJob().filter(job -> job.name().equals(name)).map(TrainingJob::evaluation);
  }

  private static String data(TrainingJob.Evaluation scored) {
    return scored.sites() == 0
        ? "the simulation's test set"
        : "the validation data of " + scored.sites() + (scored.sites() == 1 ? " site" : " sites");
  }

  private String scores(TrainingJob.Evaluation scored) {
    boolean noisy = history.lastJob().map(TrainingJob::dpSgd).isPresent();
    return (scored.verdict() == null
            ? ""
            : "The job's verdict: " + scored.verdict().text() + ".\n\n")
        + "Tributary measured them before the export, on %s (%s %s).%s\n\n| metric | value |\n| --- | --- |\n"
            .formatted(
                data(scored),
                scored.examples(),
                scored.examples() == 1
                    ? "example"
                    : noisy && scored.sites() > 0 ? "records" : "predictions",
                !noisy
                    ? (scored.choseCheckpoint()
                        ? " The same data chose this checkpoint as the best, so the scores may be optimistic."
                        : "")
                    : scored.sites() == 0
                        ? " Epsilon does not cover that test set."
                        : " They have noise, and each record's loss is capped.")
        + scored.scores().entrySet().stream()
            .map(score ->
                "| "
                    + escaped(scoreName(score.getKey()))
                    + " | "
                    + rounded(score.getValue())
                    + " |")
            .collect(Collectors.joining("\n"));
  }

  /** Programs read the key, so only the table for people says that it counts tokens. */
  private String scoreName(String key) {
    return key.equals("accuracy") && model.head().languageModel() ? "token accuracy" : key;
  }

  /** Without an exponent, which YAML 1.1 would read as a text. */
  private static BigDecimal rounded(double value) {
    return BigDecimal.valueOf(value).setScale(6, RoundingMode.HALF_EVEN);
  }

  private static String item(TrainingJob job) {
    Map<String, Integer> rounds = job.sites() == null ? null : job.sites().rounds();
    StringBuilder item = new StringBuilder("1. " + escaped(job.text()) + "\n");
    if (rounds != null) {
      rounds.forEach((site, count) ->
          item.append("   - %s: %s of %s rounds\n".formatted(escaped(site), count, job.rounds())));
    }
    return item.toString();
  }

  /** A classifier without a base model is a chain of modules of sentence-transformers. */
  private boolean isChain() {
    return model.base() == null && !model.head().languageModel();
  }

  private boolean readsImages() {
    return VisionRules.of(model).isPresent();
  }

  private String task(String architecture) {
    return switch (model.head().kind()) {
      case CAUSAL_LM -> "text-generation";
      case MASKED_LM -> architecture.endsWith("ForMaskedLM") ? "fill-mask" : "feature-extraction";
      case TOKEN_CLASSIFICATION -> "token-classification";
      case CLASSIFICATION, MULTI_LABEL, REGRESSION ->
          readsImages() ? "image-classification" : "text-classification";
    };
  }

  private String code(String architecture) {
    String path = "path = " + Json.of(directory) + "  # this directory, or its name on the hub\n";
    if (isChain()) {
      return "from sentence_transformers import SentenceTransformer\n\n"
          + path
          + "model = SentenceTransformer(path)  # model.encode(texts) gives the logits\n"
          + (model.tokenizer().equals(TextModelConfig.BYTES)
              ? "model.tokenizer.pad_token = \"\\xff\"\n"
              : "");
    }
    String loader =
        switch (task(architecture)) {
          case "text-generation" ->
              architecture.matches("\\w+ForConditionalGeneration")
                  ? architecture
                  : "AutoModelForCausalLM";
          case "fill-mask" -> "AutoModelForMaskedLM";
          case "token-classification" -> "AutoModelForTokenClassification";
          case "image-classification" -> "AutoModelForImageClassification";
          case "text-classification" -> "AutoModelForSequenceClassification";
          default -> "AutoModel";
        };
    String reader = readsImages() ? "AutoImageProcessor" : "AutoTokenizer";
    String inputs =
        path
            + (readsImages() ? "processor = " : "tokenizer = ")
            + reader
            + ".from_pretrained(path)\n";
    return adapter
        ? adapterCode(loader, reader, inputs)
        : "from transformers import %1$s, %2$s\n\n%3$smodel = %1$s.from_pretrained(path%4$s)\n"
            .formatted(
                loader,
                reader,
                inputs,
                model.base() == null && !model.causal() ? ", add_pooling_layer=False" : "");
  }

  private String adapterCode(String loader, String reader, String inputs) {
    BaseModel base = model.base();
    boolean quantized = TuningRules.quantizesBase(model);
    List<String> arguments =
        new ArrayList<>(List.of(Json.of(needsWholeBase() ? "base" : base.name())));
    if (base.revision() != null && !needsWholeBase()) {
      arguments.add("revision=" + Json.of(base.revision()));
    }
    arguments.add("config=AutoConfig.from_pretrained(cached_file(path, \"base_config.json\"))");
    arguments.add("dtype=\"float32\"");
    if (!model.head().languageModel()) {
      arguments.add("ignore_mismatched_sizes=True");
    }
    if (quantized) {
      arguments.add(
          "quantization_config=BitsAndBytesConfig(load_in_4bit=True, bnb_4bit_quant_type=\"nf4\", bnb_4bit_use_double_quant=True)");
    }
    return """
    from peft import PeftModel
    from transformers import AutoConfig, %1$s, %2$s
    from transformers.utils import cached_file

    %3$sbase = %1$s.from_pretrained(
        %4$s,
    )
    model = PeftModel.from_pretrained(base, path)
    """
        .formatted(
            loader,
            reader + (quantized ? ", BitsAndBytesConfig" : ""),
            inputs,
            String.join(",\n    ", arguments));
  }

  /** Loaded by its name, an adapter below this one would be replaced and not added to. */
  private boolean needsWholeBase() {
    return SourceFiles.packedIn(BaseFiles.locate(model.base())).has(SourceFiles.MERGED_ADAPTER);
  }

  private String missingWeightsNote() {
    return adapter && !model.head().languageModel()
        ? "\nWhile it loads the base, transformers may report weights of the head, or of a block that pools the tokens, as `MISSING`. That is expected: the adapter brings them.\n"
        : "";
  }

  private String baseNote() {
    if (adapter && needsWholeBase()) {
      return "\nThis adapter builds on the adapter %s. Merge that into its own base first, and save the result as `base`.\n"
          .formatted(escaped(model.base().toString()));
    }
    return adapter && model.base().revision() == null
        ? "\nThe base is a local directory. If it holds a model of Tributary's, export that as safetensors, and name the export.\n"
        : "";
  }

  /** Names may come from a stranger's history, and must not become links or HTML. */
  private static String escaped(String text) {
    return OneLine.of(text, Integer.MAX_VALUE).replaceAll("[\\\\<\\[|*]", "\\\\$0");
  }
}
