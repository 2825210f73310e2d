package io.tributary.cli.model;

import io.tributary.cli.Output;
import io.tributary.cli.Verb;
import io.tributary.cli.options.NewOutput;
import io.tributary.client.predict.AskedModel;
import io.tributary.common.history.Histories;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TuningRules;
import io.tributary.common.stated.TextWindows;
import io.tributary.common.store.Json;
import io.tributary.common.store.NewTarget;
import io.tributary.common.time.Durations;
import io.tributary.common.usage.Require;
import io.tributary.training.chat.ChatHabits;
import io.tributary.training.chat.Modelfile;
import io.tributary.training.export.Bfloat16Export;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.peft.AdapterMerge;
import io.tributary.training.pretrained.CheckpointImport;
import io.tributary.training.pretrained.PretrainedModel;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tributary model export}: a model as other programs read it. */
@Command(
    name = "export",
    description = {
      "Write a model to deploy, or for Hugging Face, llama.cpp, DL4J, ONNX, XGBoost.",
      "LoRA adapters are merged, except with --format peft or tributary. A model that the format cannot hold exactly is refused."
          + " See docs/reference/export.md."
    },
    footer = {
      "",
      "Examples:",
      "  tributary model export --model run --format tributary --out deployed",
      "  tributary model export --model run --format dl4j --network net.json \\",
      "    --out net.zip",
      "  tributary model export --model run --format peft --out adapter",
      "  tributary model export --model minilm --format safetensors --out minilm-hf",
      "  tributary model export --model home/runs/NAME/models --format gguf \\",
      "    --type f16 --out model.gguf"
    })
final class ModelExportCommand extends Verb {
  /** The library's formats, and our own directory. */
  enum Format {
    SAFETENSORS,
    GGUF,
    DL4J,
    ONNX,
    PEFT,
    XGBOOST,
    TRIBUTARY
  }

  @Mixin private Output output;

  @Option(
      names = "--model",
      converter = ModelPath.class,
      paramLabel = "DIR",
      required = true,
      description = ModelPath.HELP)
  private Path directory;

  private static final double NANOS = 1e9;

  @Option(
      names = "--format",
      required = true,
      description =
          "tributary (a folder to deploy, also of a Hugging Face directory or name), peft (the LoRA adapter of a job with model.from), safetensors (a whole Hugging Face model, or your own network's tensors), gguf (Llama and its relatives), dl4j (LSTM, or with --network), onnx"
              + " (tables, and images from scratch) or xgboost (boosted trees).")
  private Format format;

  @Option(
      names = "--out",
      required = true,
      description = "The directory or file to make; never overwritten.")
  private Path out;

  private enum Numbers {
    F32,
    F16,
    BF16
  }

  @Option(
      names = "--type",
      description = "f32, f16, or for safetensors and peft also bf16. Default: f32.")
  private Numbers type = Numbers.F32;

  @Option(
      names = "--tokenizer",
      description = "The model's tokenizer.json. Default: the one beside the model.")
  private Path tokenizer;

  @Option(
      names = "--network",
      paramLabel = "FILE",
      description =
          "For --format dl4j: the JSON of your own network, as the sites have it. Use only a file that you trust.")
  private Path network;

  @Option(
      names = "--name-sites",
      description = "Name the sites in the model card and the history. Default: count them only.")
  private boolean nameSites;

  /** What is printed: digest of the weights, bytes of all files, seconds without the start. */
  private record Exported(
      String out,
      String format,
      String type,
      String digest,
      long bytes,
      double seconds,
      @Nullable String modelfile) {}

  @Override
  public Integer call() {
    long start = System.nanoTime();
    Require.that(
        network == null || format == Format.DL4J, "--network is for --format dl4j: leave it out");
    Require.that(
        type == Numbers.F32 || (network == null && format != Format.TRIBUTARY),
        "--type is "
            + shown(type)
            + " but --format "
            + shown(format)
            + " keeps the weights as they are: leave it out");
    Require.that(
        type != Numbers.BF16 || format == Format.SAFETENSORS || format == Format.PEFT,
        "--type is bf16 but --format " + shown(format) + " does not have it: take f16 or f32");
    return format == Format.TRIBUTARY ? deploy(start) : convert(start);
  }

  private int deploy(long start) {
    ModelDirectory folder =
        NewOutput.write(
            out,
            () -> {
              NewTarget.requireFreeDirectory(out);
              return new DeployedFolder(directory, tokenizer).write(out, nameSites);
            });
    return report(folder, null, start);
  }

  private int convert(long start) {
    ModelDirectory named = new ModelDirectory(directory);
    ModelDirectory model =
        format == Format.SAFETENSORS && tokenizer == null
            ? CheckpointImport.sourceOf(named).orElse(named)
            : named;
    ModelDescription description = model.description();
    Require.that(
        type != Numbers.BF16 || description.model() != null,
        "--type bf16 is for models of texts: take f16 or f32");
    Path beside = directory.resolve(PretrainedModel.TOKENIZER_FILE);
    ModelExport export =
        network != null
            ? ModelExport.planDl4j(description, network)
            : ModelExport.plan(
                description,
                ModelExport.Format.valueOf(format.name()),
                type == Numbers.F16 ? WeightType.F16 : WeightType.F32,
                tokenizer == null ? beside : tokenizer);
    write(export.withHistoryOf(named, nameSites), model, description);
    Path modelfile =
        format == Format.GGUF
            ? NewOutput.write(
                out,
                () ->
                    Modelfile.write(
                        description.textConfig(),
                        ChatHabits.of(Histories.of(named)),
                        tokenizer == null ? beside : tokenizer,
                        out))
            : null;

    if (format == Format.XGBOOST && !out.toString().endsWith(".json")) {
      err()
          .println(
              "warning: XGBoost tells the format by the name of the file: let it end in .json");
    }
    if (TuningRules.quantizesBase(description.config())) {
      err()
          .println(
              format == Format.PEFT
                  ? "note: the adapter was trained on a 4-bit base: for the same answers, load the base with BitsAndBytesConfig(load_in_4bit=True, bnb_4bit_quant_type=\"nf4\", bnb_4bit_use_double_quant=True)"
                  : "warning: the adapter was trained on a 4-bit base but is merged into the base as it is stored, so the answers differ somewhat: --format peft keeps them");
    }
    if (description.model() != null && TextWindows.areInAnswers(description.model())) {
      String prefix = description.model().head().prefix();
      err()
          .printf(
              "warning: this model reads a text in windows of %d tokens%s. A plain pipeline of transformers does not, so it may answer %s differently: use the code in %s%n",
              TextWindows.length(description.model()),
              prefix == null ? "" : ", each with " + Json.of(prefix) + " in front",
              prefix == null ? "longer texts" : "any text",
              out.resolve("README.md"));
    }
    if (format == Format.PEFT) {
      noteMissingBase(description.config().base());
    }
    if (DeployedFolder.lacksPersonalTensors(
        new AskedModel(directory, description, () -> model.weights(description)))) {
      err()
          .println(
              "warning: the job has model.personal, and the coordinator's model has these tensors untrained: export the one under finished/ in a site's state directory");
    }
    return report(named, modelfile, start);
  }

  private int report(ModelDirectory named, @Nullable Path modelfile, long start) {
    Histories.of(named).warnings().forEach(warning -> err().println("warning: " + warning));
    if (nameSites
        && Histories.of(named).jobs().stream()
            .anyMatch(job -> job.sites() == null || job.sites().rounds() == null)) {
      err()
          .println(
              "note: this copy of the model does not know the names of all its sites. The one from `tributary job fetch` knows those of its coordinator");
    }
    Exported exported =
        new Exported(
            out.toString(),
            shown(format),
            shown(type),
            named.description().digest(),
            NewOutput.write(out, this::writtenBytes),
            (System.nanoTime() - start) / NANOS,
            modelfile == null ? null : modelfile.toString());
    return output.print(
        exported,
        writer ->
            writer.printf(
                Locale.ROOT,
                "%s: %s, %s, %,d bytes, weights %s, %s%n%s",
                exported.out(),
                exported.format(),
                exported.type(),
                exported.bytes(),
                exported.digest(),
                Durations.ofSeconds(exported.seconds()),
                modelfile == null
                    ? ""
                    : "For Ollama: ollama create NAME -f %s%n".formatted(modelfile)));
  }

  /**
   * An adapter is of use only on its own base, which may have been the result of an earlier job.
   */
  private void noteMissingBase(BaseModel base) {
    if (AdapterMerge.made(base)) {
      err()
          .printf(
              "warning: the job started from the adapter %s, which this one does not include: load that and call merge_and_unload() first, or export as safetensors%n",
              base);
    } else if (base.revision() == null && !new File(base.name(), "config.json").isFile()) {
      err()
          .printf(
              "note: the adapter holds only this job's change to its base %1$s, which transformers cannot load from here. If that is an earlier job's result, write it by `tributary model export --model %1$s --format safetensors --out base`, and load the adapter onto that. Or export this model as safetensors, which needs no base%n",
              base);
    }
  }

  private static String shown(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }

  private void write(ModelExport export, ModelDirectory model, ModelDescription description) {
    Path unused =
        NewOutput.write(
            out,
            () -> {
              export.requireFree(out);
              export.write(model.weights(model.description()), out);
              if (type == Numbers.BF16) {
                Bfloat16Export.round(out);
              }
              if (format == Format.SAFETENSORS && description.config().base() != null) {
                SourceExtras.copy(
                    description.config().base(), out, text -> err().println("warning: " + text));
              }
              return out;
            });
  }

  private long writtenBytes() throws IOException {
    try (Stream<Path> files = Files.walk(out)) {
      return files.filter(Files::isRegularFile).mapToLong(file -> file.toFile().length()).sum();
    }
  }
}
