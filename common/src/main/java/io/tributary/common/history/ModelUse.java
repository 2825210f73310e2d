package io.tributary.common.history;

import io.tributary.common.job.Objective;
import io.tributary.common.measures.Measure;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.common.system.OperatingSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** The first command to try with a trained model. */
public final class ModelUse {
  private static final String SHOW = "model show";

  private ModelUse() {}

  /**
   * Returns it without the program's name.
   *
   * @param reading the options that say how new data is read, each after a space
   */
  public static String command(ModelConfig config, Path models, String reading) {
    return computing(config, models, reading).orElse(SHOW + option(models));
  }

  private static String option(Path models) {
    return " --model " + OperatingSystem.current().quote(models.toString());
  }

  /** Empty if only other programs can compute it. */
  private static Optional<String> computing(ModelConfig config, Path models, String reading) {
    String model = option(models);
    if (Objective.of(config) == Objective.TOKEN_CLASSIFICATION) {
      return Optional.of("predict" + model + " --data new.txt");
    }
    if (config instanceof TableConfig
        || (config instanceof TextModelConfig text && !text.head().languageModel())) {
      return Optional.of(
          "predict"
              + model
              + reading
              + " --data "
              + (VisionRules.of(config).isPresent()
                      || (config instanceof TableConfig table && table.image() != null)
                  ? "IMAGES"
                  : "new.csv")
              + " --out answers.csv");
    }
    if (config instanceof TextModelConfig text
        && text.base() != null
        && (text.base().chats()
            || Objective.of(text) == Objective.INFILLING
            || hasLearnedAnswers(models))) {
      return Optional.of("generate" + model + " --chat");
    }
    return speaks(config, models)
        ? Optional.of("generate" + model + " --prompt \"To be, or not\"")
        : Optional.empty();
  }

  /** Returns the command that serves it, unless only other programs can compute it. */
  public static Optional<String> serve(ModelConfig config, Path models) {
    return computing(config, models, "").map(_ -> "serve" + option(models));
  }

  /** A base without a chat template learns conversations in a plain format. */
  private static boolean hasLearnedAnswers(Path models) {
    return HistoryFile.read(ModelDirectory.at(models).path().resolve(HistoryFile.NAME))
        .flatMap(file -> file.history().lastJob())
        .map(TrainingJob::evaluation)
        .filter(found -> found.scores().containsKey(Measure.ANSWER_ACCURACY.key()))
        .isPresent();
  }

  /** Whether {@code generate} can use the model as it lies there. */
  private static boolean speaks(ModelConfig config, Path models) {
    return config instanceof TextModelConfig text
        && Objective.of(text) == Objective.LANGUAGE_MODEL
        && (text.tokenizer().equals(TextModelConfig.BYTES)
            || text.base() != null
            || Files.exists(models.resolve(ModelDirectory.TOKENIZER_FILE)));
  }
}
