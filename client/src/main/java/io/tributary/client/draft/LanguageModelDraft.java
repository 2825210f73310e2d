package io.tributary.client.draft;

import io.tributary.client.data.texts.TextCorpus;
import io.tributary.client.data.texts.TextDataset;
import io.tributary.common.job.Objective;
import io.tributary.common.usage.Require;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes a first job that fine-tunes a language model on plain text. It asks no hub. */
@NullMarked
public final class LanguageModelDraft {
  private LanguageModelDraft() {}

  /** Folders and columns may hold labels, so they need the objective to be stated. */
  public static boolean isWanted(TextCorpus corpus, FineTuningDraft.Wanted wanted) {
    boolean unlabelled = wanted.label() == null && !wanted.pairs();
    if (wanted.objective() == Objective.LANGUAGE_MODEL) {
      Require.that(
          unlabelled,
          "--label and --pairs do not go with --objective language-model: leave them out");
      return true;
    }
    return wanted.objective() == null
        && unlabelled
        && !corpus.hasColumns()
        && corpus.parts().stream()
            .allMatch(part ->
                Files.isRegularFile(part) && part.toString().matches("(?i).*\\.(txt|md)(\\.gz)?"));
  }

  public static String of(
      TextCorpus corpus,
      Path from,
      @Nullable String model,
      @Nullable String name,
      @Nullable Integer sites,
      Function<Collection<TextDataset>, Optional<String>> otherLanguage) {
    Require.that(
        model == null || !model.isBlank(),
        "--model is empty: name a model, such as " + ChatDraft.DEFAULT_MODEL);
    Collection<TextDataset> parts = corpus.read(null).values();
    return """
    # A draft: read it before it goes anywhere. Every site and the coordinator will see it.
    name: %s
    model: {from: %s}
    objective: language-model
    %sthe model is to continue these texts. A classifier needs labels: see docs/how-to/fine-tuning.md
    """
            .formatted(
                FineTuningDraft.validName(name, from, sites),
                FineTuningDraft.modelName(
                    Objects.requireNonNullElse(model, ChatDraft.DEFAULT_MODEL)),
                JobDraft.ASSUMED)
        + (model == null
            ? otherLanguage.apply(parts).map(LanguageModelDraft::languageWarning).orElse("")
            : "")
        + (sites == null ? "" : "round: {cohort: " + sites + "}  # how many sites\n");
  }

  private static String languageWarning(String language) {
    return "# WARNING: many texts are in "
        + language
        + ", but this model has learned English: name another by --model\n";
  }
}
