package io.tributary.cli.model;

import io.tributary.cli.Noun;
import io.tributary.cli.Output;
import io.tributary.cli.Verb;
import io.tributary.cli.options.NewOutput;
import io.tributary.client.storage.OwnScores;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.Histories;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.LoraMerge;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.store.Json;
import io.tributary.common.usage.Require;
import io.tributary.training.jobs.MergedBase;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tributary model}: models as they lie on disk. No verb of it needs a connection. */
@Command(name = "model", description = "Export, import, inspect and compare models.")
final class ModelCommand extends Noun {
  ModelCommand() {
    super(
        ModelImportCommand.class,
        ModelDescribeCommand.class,
        ModelExportCommand.class,
        Show.class,
        Diff.class,
        Merge.class);
  }

  /** {@code model show}: a model's tensors, and what of them is trained and travels. */
  @Command(
      name = "show",
      description =
          "Print a model's tensors, its parameters, and the size of an update; or the result of an analysis.",
      footer = {
        "",
        "Examples:",
        "  tributary model show --model minilm",
        "  tributary model show --model home/runs/NAME/models --output json"
      })
  static final class Show extends Verb {
    @Mixin private Output output;

    @Option(
        names = "--model",
        required = true,
        converter = ModelPath.class,
        paramLabel = "DIR",
        description = ModelPath.HELP)
    private Path directory;

    @Option(
        names = "--report",
        paramLabel = "FILE.html",
        description =
            "For an analysis: also write its report, with Markdown and CSV files beside it.")
    private Path report;

    @Option(names = "--force", description = "Replace the report's files.")
    private boolean force;

    @Override
    public Integer call() throws IOException {
      ModelDirectory model = new ModelDirectory(directory);
      if (AnalysisState.isOne(model.description().config())) {
        StoredAnalysis analysis = new StoredAnalysis(model);
        return analysis.print(output, report == null ? List.of() : analysis.write(report, force));
      }
      Require.that(
          report == null,
          "--report is for an analysis: `tributary job report` writes that of a trained model");
      ModelView view = ModelView.of(model.description());
      ModelHistory history = Histories.of(model);
      Map<String, Object> json = Json.fields(view);
      json.put("modelHistory", history.fields());
      Optional<ColumnEffects> effects =
          Optional.ofNullable(view.table())
              .filter(ColumnEffects::areKnown)
              .map(table -> new ColumnEffects(table, model.weights(model.description())));
      effects.ifPresent(known -> json.put("effects", known.all()));
      Optional<OwnScores.Entry> own = OwnScores.beside(directory);
      own.ifPresent(scores -> json.put("ownScores", scores));
      return output.print(
          json,
          out -> {
            view.printTensors(out);
            view.printSummary(out);
            out.println();
            effects.ifPresent(known -> {
              known.print(out);
              out.println();
            });
            own.ifPresent(scores ->
                out.println("on this site's validation data: " + OneLine.of(scores.brief())));
            history.lines().forEach(out::println);
            history
                .jobs()
                .forEach(job ->
                    job.notes()
                        .forEach(note ->
                            out.println("plan of " + OneLine.of(job.name()) + ": " + note.text())));
            history.warnings().forEach(warning -> out.println("warning: " + warning));
          });
    }
  }

  /** {@code model diff}: how far two models of one layout are from each other. */
  @Command(
      name = "diff",
      description = {
        "Compare two models with the same tensors.",
        "Give --model twice: the first model, then the second.",
        "For each tensor it prints the L2 norm of the difference, that norm relative to the"
            + " first model's tensor, the largest change, and how many values changed."
      },
      footer = {
        "",
        "Example:",
        "  tributary model diff --model start --model home/runs/NAME/models"
      })
  static final class Diff extends Verb {
    @Mixin private Output output;

    @Option(
        names = "--model",
        required = true,
        converter = ModelPath.class,
        paramLabel = "DIR",
        description = ModelPath.HELP)
    private List<Path> models;

    @Override
    public Integer call() {
      if (models.size() != 2) {
        throw new UserErrorException(
            UserErrorException.Kind.USAGE,
            "--model is given "
                + models.size()
                + " times, but two models are compared: give it twice");
      }
      Path first = models.get(0);
      Path second = models.get(1);
      ModelDirectory a = new ModelDirectory(first);
      ModelDirectory b = new ModelDirectory(second);
      ModelDescription ofA = a.description();
      ModelDescription ofB = b.description();
      Require.that(
          ofA.config().base() == null
              || ofB.config().base() == null
              || ofA.config().base().digest().equals(ofB.config().base().digest()),
          "only trained tensors are compared, and the two have different base models: name two of the same model.from");
      ModelDifference.requireSameLayout(
          first.toString(), ofA.config().layout(), second.toString(), ofB.config().layout());
      ModelDifference difference =
          ModelDifference.between(ofA.config().layout(), a.weights(ofA), b.weights(ofB));
      return output.print(difference, difference::print);
    }
  }

  /** {@code model merge}: a model without its adapters, which answers the same. */
  @Command(
      name = "merge",
      description = {
        "Add a model's LoRA adapters into its matrices.",
        "The result is a new model without adapters that gives the same answers.",
        "If the job had model.from, the result is a new base model with zeroed adapters."
      },
      footer = {
        "",
        "Example:",
        "  tributary model merge --model home/runs/NAME/models --out merged"
      })
  static final class Merge extends Verb {
    @Mixin private Output output;

    @Option(
        names = "--model",
        required = true,
        converter = ModelPath.class,
        paramLabel = "DIR",
        description = ModelPath.HELP)
    private Path directory;

    @Option(
        names = "--out",
        required = true,
        description = "The model directory to make; never overwritten.")
    private Path out;

    @Override
    public Integer call() {
      ModelDirectory model = new ModelDirectory(directory);
      ModelDescription description = model.description();
      if (!(description.config() instanceof TransformerConfig config)) {
        throw new UserErrorException(
            UserErrorException.Kind.USAGE,
            directory
                + (description.recurrent() == null ? " holds a model" : " holds a recurrent model,")
                + " without adapters");
      }
      if (TuningRules.quantizesBase(config)) {
        throw UserErrorException.usage(
            "model.tuning.quantization is nf4, and rounding a merged base to 4 bits would lose much of the adapters: use the model as it is, or `tributary model export`");
      }
      TransformerConfig merged =
          config.base() == null
              ? Require.checked(() -> LoraMerge.merged(config))
              : MergedBase.under(config, model, out.toString());
      float[] weights =
          config.base() == null
              ? LoraMerge.merge(config, model.weights(description))
              : InitialWeights.create(merged.layout(), 0);
      NewOutput.model(out, directory, description, merged, weights);
      ModelView view = ModelView.of(new ModelDirectory(out).description());
      return output.print(view.summary(), view::printSummary);
    }
  }
}
