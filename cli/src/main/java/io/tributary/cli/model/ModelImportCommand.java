package io.tributary.cli.model;

import io.tributary.cli.Output;
import io.tributary.cli.Verb;
import io.tributary.cli.options.NewOutput;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.usage.Require;
import io.tributary.training.hub.Hub;
import io.tributary.training.hub.Snapshot;
import io.tributary.training.pretrained.BaseImport;
import io.tributary.training.pretrained.CheckpointImport;
import io.tributary.training.pretrained.PretrainedImport;
import io.tributary.training.pretrained.PretrainedModel;
import io.tributary.training.pretrained.checkpoint.ImportOptions;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tributary model import}: makes a model directory of pretrained weights. */
@Command(
    name = "import",
    description = {
      "Make a model directory from pretrained weights. A job with model.from needs no import.",
      "It keeps a Hugging Face model (BERT, DistilBERT, RoBERTa, XLM-R, CamemBERT, ModernBERT, GPT-2, Llama, Qwen, Gemma 3, Mistral, SmolLM3, Granite) unchanged"
          + " as a base model, with its trained head. It also copies a model directory of"
          + " Tributary's. For --from, see docs/reference/flat-import.md."
    },
    footer = {
      "",
      "Examples:",
      "  tributary model import --model dslim/bert-base-NER --out tagger",
      "  tributary model import --model bert --head classification --classes 2 \\",
      "    --out spam-classifier"
    })
final class ModelImportCommand extends Verb {
  private static final int MAX_CONTEXT = 1 << 20;

  @Option(
      names = "--model",
      paramLabel = "MODEL",
      converter = ModelPath.class,
      description = "A directory, or OWNER/MODEL on the hub. Required.")
  private Path named;

  /** Stored jobs name the digest of what this makes, so its choice of form must not change. */
  @Option(names = "--from", converter = ModelPath.class, hidden = true)
  private Path flatSource;

  @Option(
      names = "--out",
      required = true,
      description = "The model directory to make; never overwritten.")
  private Path out;

  @Option(
      names = "--head",
      description =
          "masked-lm, causal-lm, classification, token-classification, multi-label or"
              + " regression. Default: the head that the source has.")
  private HeadRules.Kind head;

  @Option(names = "--classes", description = "The number of classes of a new head.")
  private Integer classes;

  @Option(names = "--pooling", hidden = true)
  private HeadRules.Pooling pooling;

  @Option(
      names = "--context-length",
      description =
          "Most tokens that the model reads at once. Default: as in the source, at most "
              + ImportOptions.DEFAULT_CONTEXT_LENGTH
              + ".")
  private Integer contextLength;

  @Option(names = "--freeze-embeddings", hidden = true)
  private boolean freezeEmbeddings;

  @Option(
      names = "--seed",
      description = "Seed of a new classifier's first weights. Default: ${DEFAULT-VALUE}.")
  private long seed = ImportOptions.DEFAULTS.seed();

  @Mixin private Output output;

  @Override
  public Integer call() {
    Require.that(
        named != null || flatSource != null,
        "--model is missing: name a directory, or OWNER/MODEL on the hub");
    Require.that(
        named == null || flatSource == null, "both --model and --from are given: leave out one");
    Path from = named != null ? named : flatSource;
    if (contextLength != null) {
      Require.range("--context-length", contextLength, 1, MAX_CONTEXT);
    }
    ImportOptions options =
        new ImportOptions(head, classes, pooling, contextLength, freezeEmbeddings, seed);
    if (Files.exists(from.resolve(ModelDirectory.DESCRIPTION_FILE))) {
      return takeOver(from, options);
    }
    if (flatSource != null) {
      CheckpointImport checkpoint = checkpoint(from);
      return checkpoint.isNeededFor(options)
          ? withBase(checkpoint, options)
          : flat(checkpoint, options);
    }
    Require.that(
        pooling == null && !freezeEmbeddings,
        "--pooling and --freeze-embeddings go with --from: see docs/reference/flat-import.md");
    Require.that(!Files.isRegularFile(from), from + " is a file: name the model's directory");
    CheckpointImport checkpoint = checkpoint(from);
    Require.that(
        Files.exists(checkpoint.from()),
        from + " does not exist: name a directory, or OWNER/MODEL on the hub");
    return withBase(checkpoint, options);
  }

  private int withBase(CheckpointImport checkpoint, ImportOptions options) {
    return print(NewOutput.write(out, () -> checkpoint.write(out, options)), List.of());
  }

  private int flat(CheckpointImport checkpoint, ImportOptions options) {
    PretrainedModel model = PretrainedImport.read(checkpoint.from(), options);
    NewOutput.write(out, () -> checkpoint.writeFlat(out, model));
    if (head == null && contextLength == null) {
      keepWhole(checkpoint, model);
    }
    return print(model.fresh(), model.leftOut());
  }

  /** The hub is asked only for OWNER/MODEL, and only if no directory is called OWNER. */
  private static CheckpointImport checkpoint(Path from) {
    String name = from.toString().replace(File.separatorChar, '/');
    if (from.getNameCount() != 2 || !Hub.isName(name) || Files.exists(from.getName(0))) {
      return new CheckpointImport(from, name, null);
    }
    Snapshot snapshot =
        Hub.fromEnvironment()
            .fetch(name, null, (file, done, total) -> {}, BaseImport::requireSupported);
    return new CheckpointImport(snapshot.directory(), name, snapshot.commit());
  }

  /** The import is usable without that, so a failure does not undo it. */
  private void keepWhole(CheckpointImport checkpoint, PretrainedModel model) {
    try {
      checkpoint.keepIn(new ModelDirectory(out), model);
    } catch (IOException | UserErrorException e) {
      err().println("warning: an export will lack what was left out: " + OneLine.of(e));
    }
  }

  /** What is printed for machines: also tensors that only one of source and model has. */
  private record Imported(ModelView.Summary model, List<String> madeAnew, List<String> leftOut) {}

  /** A model directory of Tributary's own, from another coordinator's home for example. */
  private Integer takeOver(Path from, ImportOptions options) {
    if (!options.equals(ImportOptions.DEFAULTS)) {
      throw new UserErrorException(
          UserErrorException.Kind.USAGE,
          from
              + " is a model of Tributary's own and is taken as it is: leave out all options but"
              + " --out and --output");
    }
    ModelDirectory source = new ModelDirectory(from);
    ModelDescription description = source.description();
    NewOutput.model(out, from, description, description.config(), source.weights(description));
    return print(List.of(), List.of());
  }

  private int print(List<String> fresh, List<String> leftOut) {
    ModelView view = ModelView.of(new ModelDirectory(out).description());
    return output.print(
        new Imported(view.summary(), fresh, leftOut),
        writer -> {
          view.printSummary(writer);
          list(writer, "made anew", fresh);
          list(writer, "left out", leftOut);
          if (!leftOut.isEmpty()
              && CheckpointImport.sourceOf(new ModelDirectory(out)).isPresent()) {
            list(writer, "kept whole", List.of("for predict, model.from and model export"));
          }
        });
  }

  private static void list(PrintWriter writer, String what, List<String> names) {
    names.forEach(name -> writer.printf("%-16s %s%n", what, name));
  }
}
