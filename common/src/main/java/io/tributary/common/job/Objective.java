package io.tributary.common.job;

import io.tributary.common.model.KebabCase;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TextModelConfig;

/** What is learned. It follows from the model: no stack and head serve two objectives. */
public enum Objective {
  /** Predict the next token of a text (causal language model). */
  LANGUAGE_MODEL,
  /** Predict tokens that were hidden (Devlin et al., BERT, 2019, section 3.1). */
  MASKED_LANGUAGE_MODEL,
  /** Tell which class a text or a row belongs to. */
  CLASSIFICATION,
  /** Tell a number from a row or a text. */
  REGRESSION,
  /** Write the spans that were cut from a text (span corruption: Raffel et al., T5, 2020). */
  INFILLING,
  /** Whatever an external network learns: its sites' trainers know. */
  CUSTOM,
  /** Nothing is learned: sites count and add columns of their tables. */
  STATISTICS,
  /** Tag each word of a text, which finds its entities. */
  TOKEN_CLASSIFICATION,
  /** Tell all the classes that a text belongs to. */
  MULTI_LABEL,
  /** Sites add up what an exact analysis of their tables needs. */
  ANALYSIS,

  /** Nothing is learned: sites score several models on the same records. */
  COMPARISON;

  /** The one objective that a model's stack and head can learn. */
  public static Objective of(ModelConfig any) {
    if (any instanceof TableConfig table) {
      return table.label().classes() == null ? REGRESSION : CLASSIFICATION;
    }
    if (!(any instanceof TextModelConfig model)) {
      return CUSTOM;
    }
    return switch (model.head().kind()) {
      case CLASSIFICATION -> CLASSIFICATION;
      case TOKEN_CLASSIFICATION -> TOKEN_CLASSIFICATION;
      case MULTI_LABEL -> MULTI_LABEL;
      case REGRESSION -> REGRESSION;
      case CAUSAL_LM, MASKED_LM ->
          switch (model.stack()) {
            case DECODER -> LANGUAGE_MODEL;
            case ENCODER -> MASKED_LANGUAGE_MODEL;
            case ENCODER_DECODER -> INFILLING;
          };
    };
  }

  /** Whether a text has any number of answers, so that precision and recall judge a model. */
  public boolean scoredByF1() {
    return this == TOKEN_CLASSIFICATION || this == MULTI_LABEL;
  }

  /** Whether parts of a text are hidden at random. */
  public boolean hidesTokens() {
    return this == MASKED_LANGUAGE_MODEL || this == INFILLING;
  }

  /**
   * The objective of a job.
   *
   * @param stated what the job says, or null
   * @throws IllegalArgumentException if the model cannot learn it
   */
  static Objective of(Objective stated, ModelConfig model) {
    Objective objective = of(model);
    if (stated != null
        && stated != objective
        && model.base() == null
        && (stated.scoredByF1() || (stated == REGRESSION && model instanceof TextModelConfig))) {
      throw new IllegalArgumentException(
          "objective is "
              + stated
              + ", which on texts needs a pretrained model: name one by model.from");
    }
    if (stated != null && stated != objective) {
      throw new IllegalArgumentException(
          ("objective is %s but %s learns %s: leave objective out, or change model.stack and"
                  + " model.head")
              .formatted(stated, described(model), objective));
    }
    return objective;
  }

  private static String described(ModelConfig model) {
    return model instanceof TextModelConfig text
        ? "a model with stack " + text.stack() + " and head " + text.head().kind()
        : model instanceof TableConfig ? "a model with this data.label" : "an external network";
  }

  @Override
  public String toString() {
    return KebabCase.of(this);
  }
}
