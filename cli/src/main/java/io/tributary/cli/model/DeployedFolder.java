package io.tributary.cli.model;

import io.tributary.client.predict.AskedModel;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.history.Origin;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.NewTarget;
import io.tributary.common.usage.Require;
import io.tributary.training.pretrained.CheckpointImport;
import io.tributary.training.tokens.TokenizerFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A model directory with all that a predictor reads, and nothing else. */
@NullMarked
final class DeployedFolder {
  private final AskedModel model;
  private final Path tokenizer;

  /** Refuses a model whose folder could not answer, or would answer wrongly. */
  DeployedFolder(Path named, @Nullable Path tokenizer) {
    this.model = AskedModel.at(wholeCheckpoint(named));
    this.tokenizer =
        tokenizer == null ? model.path().resolve(ModelDirectory.TOKENIZER_FILE) : tokenizer;
    model.requirePredicts();
    TableConfig table = model.description().table();
    Require.that(
        !lacksPersonalTensors(model)
            && (table == null || table.features().stream().allMatch(each -> each.scale() == null)),
        "the job has model.personal or scale: site, so only its sites have whole models: export the one under finished/ in a site's state directory");
  }

  /** A flat import answers by the checkpoint inside it, which has its own history. */
  private static Path wholeCheckpoint(Path named) {
    return Files.exists(named.resolve(ModelDirectory.DESCRIPTION_FILE))
        ? CheckpointImport.sourceOf(new ModelDirectory(named))
            .map(ModelDirectory::path)
            .orElse(named)
        : named;
  }

  static boolean lacksPersonalTensors(AskedModel model) {
    return ModelHome.job(model).map(job -> job.model().personal()).isPresent();
  }

  /** Writes it whole or not at all. */
  ModelDirectory write(Path out, boolean nameSites) throws IOException {
    NewTarget.directory(out, unfinished -> fill(new ModelDirectory(unfinished), nameSites));
    return new ModelDirectory(out);
  }

  private void fill(ModelDirectory folder, boolean nameSites) throws IOException {
    ModelDescription from = model.description();
    float[] weights = model.weights().get();
    if (!nameSites && AnalysisState.isOne(from.config())) {
      AnalysisState state = AnalysisState.of(weights);
      Require.that(
          !state.header().plan().rules().showsSites(),
          "with site-effects, the model predicts by the names of its sites: add --name-sites");
      // The description fixes the length, and a state ends with zeros.
      weights = Arrays.copyOf(state.withoutSiteNames().weights(), weights.length);
    }
    ModelDirectory.write(folder.unsealedFile("new"), weights);
    String digest = folder.seal(folder.unsealedFile("new"), weights.length);

    BaseModel base = from.config().base();
    if (base != null) {
      // A hard link would share its permissions with the original.
      DurableFiles.write(base.in(folder.path()), copy -> Files.copy(BaseFiles.locate(base), copy));
    } else if (from.config() instanceof TextModelConfig text
        && !text.tokenizer().equals(TextModelConfig.BYTES)) {
      Require.that(
          Files.exists(tokenizer),
          tokenizer + " is missing: name the model's tokenizer.json by --tokenizer");
      var unusedChecked = TokenizerFile.named(tokenizer, text.tokenizer());
      folder.takeTokenizer(tokenizer);
    }

    ModelHistory history =
        model.history().orElseGet(() -> ModelHistory.of(Origin.of(from.config().base())));
    new HistoryFile(digest, nameSites ? history : history.withoutSiteNames())
        .writeInto(folder.path());
    folder.describe(
        ModelDescription.of(from.run(), from.round(), digest, from.config())
            .naming(from.classes()));
  }
}
