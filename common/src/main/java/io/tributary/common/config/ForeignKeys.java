package io.tributary.common.config;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Leads from a hyperparameter of TRL, PEFT or Flower to the key of a job. These names are no
 * aliases, because many mean something slightly different here.
 */
public final class ForeignKeys {
  /**
   * A key of a job, and what others call it.
   *
   * @param remark how its meaning differs from theirs, or empty
   */
  private record Key(String path, String remark, List<String> theirs) {
    Key(String path, String remark, String... theirs) {
      this(path, remark, List.of(theirs));
    }

    boolean isCalled(String name) {
      return Stream.concat(theirs.stream(), Stream.of(lastPart(path)))
          .anyMatch(each -> sameName(each, name));
    }
  }

  private static final List<Key> KEYS =
      List.of(
          new Key("model.from", "", "model_name_or_path", "model_name"),
          new Key("model.context-length", "", "max_length", "max_seq_length"),
          new Key("model.tuning", "", "peft_config", "lora"),
          new Key("model.tuning.rank", "", "r", "lora_r"),
          new Key("model.tuning.alpha", "", "lora_alpha"),
          new Key(
              "model.tuning.targets",
              "By default it has all linear layers. Query, key and value are attention.input, and the others attention.output, feedforward.input and feedforward.output",
              "target_modules"),
          new Key("model.tuning.quantization", "Its value is nf4", "load_in_4bit"),
          new Key("local", "", "training", "training_args"),
          new Key("local.learning-rate", "", "lr"),
          new Key("local.learning-rate-schedule", "", "lr_scheduler_type"),
          new Key(
              "local.batch-size",
              "It is the whole batch of a step, which a site splits to fit its memory",
              "per_device_train_batch_size",
              "gradient_accumulation_steps"),
          new Key(
              "local.epochs",
              "It counts the passes in each round. For a language model, rather set those of the whole job by schedule: {passes: ...}",
              "num_train_epochs",
              "local_epochs"),
          new Key("local.steps", "It counts the steps in each round", "max_steps"),
          new Key("local.optimizer", "", "optim"),
          new Key("local.weight-decay", ""),
          new Key("local.gradient-clipping-norm", "", "max_grad_norm"),
          new Key("local.proximal-mu", ""),
          new Key("evaluate.every", "It counts rounds", "eval_steps"),
          new Key("keep", "Its value is best or last", "load_best_model_at_end"),
          new Key("stop-after", "It counts rounds", "early_stopping_patience"),
          new Key("rounds", "", "num_rounds", "num_server_rounds"),
          new Key(
              "round.cohort",
              "It is a number of sites",
              "fraction_train",
              "fraction_fit",
              "min_train_nodes",
              "min_fit_clients"),
          new Key("round.quorum", "", "min_available_nodes", "min_available_clients"),
          new Key("round.deadline-millis", "It counts milliseconds", "timeout", "round_timeout"),
          new Key(
              "aggregation.rule",
              "FedAvg is the default, and named weighted-mean. Other strategies are set by server.optimizer or algorithm.name",
              "strategy"),
          new Key("server.learning-rate", "", "server_learning_rate", "eta"));

  /** The names that a job does without, each with the reason. */
  private static final Map<List<String>, String> WITHOUT_A_KEY =
      Map.of(
          List.of("lora_dropout", "warmup_steps", "warmup_ratio"),
          "fine-tuning here has no dropout and no warm-up",
          List.of("bf16", "fp16"),
          "each site chooses its precision",
          List.of("task_type"),
          "the task follows from the model and the classes",
          List.of("fraction_evaluate"),
          "every site evaluates");

  private ForeignKeys() {}

  /** Says what to write in a job in place of this name, if the name is known. */
  public static Optional<String> advice(String name) {
    for (Map.Entry<List<String>, String> each : WITHOUT_A_KEY.entrySet()) {
      if (each.getKey().stream().anyMatch(theirs -> sameName(theirs, name))) {
        return Optional.of("leave it out, because " + each.getValue());
      }
    }
    return key(name)
        .map(key ->
            "the key is %s, %s".formatted(key.path(), place(key.path()))
                + (key.remark().isEmpty() ? "" : ". " + key.remark()));
  }

  /** Returns our word for this name, without the groups that it stands in. */
  public static Optional<String> ourName(String name) {
    return key(name).map(key -> lastPart(key.path()));
  }

  /** Shows where a key stands in a file. */
  public static String place(String path) {
    return path.contains(".")
        ? "written as "
            + path.replace(".", ": {")
            + ": ..."
            + "}".repeat(path.split("\\.", -1).length - 1)
        : "at the top level";
  }

  /** Whether two names differ at most in their letter case and their separators. */
  public static boolean sameName(String one, String other) {
    return letters(one).equals(letters(other));
  }

  private static Optional<Key> key(String name) {
    return KEYS.stream().filter(key -> key.isCalled(name)).findFirst();
  }

  private static String letters(String name) {
    return name.replaceAll("[-_ ]", "").toLowerCase(Locale.ROOT);
  }

  private static String lastPart(String path) {
    return path.substring(path.lastIndexOf('.') + 1);
  }
}
