package io.tributary.common.model;

import io.tributary.common.config.Checks;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.Sha256;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * What {@code model.json} says of the weights beside it: all that is needed to use them.
 *
 * @param formatVersion {@link #FORMAT_VERSION}
 * @param run the job that trained it
 * @param round rounds of training in it; 0 for the initial weights
 * @param digest SHA-256 of the weights file, 64 hexadecimal digits; names it
 * @param model a transformer's sizes and parts, from which names, shapes and order of the
 *     parameters follow
 * @param recurrent the same of a recurrent model
 * @param external the tensors of a network that is not of the family
 * @param table columns, scaling and layers of a model of tables; three of the four are absent
 * @param classes the names of a text classifier's answers, if they are known
 * @param checksum SHA-256 of {@code table} or {@code classes}: damage there would change every
 *     answer, and no size would show it
 */
public record ModelDescription(
    int formatVersion,
    String run,
    int round,
    String digest,
    TransformerConfig model,
    RecurrentConfig recurrent,
    ExternalConfig external,
    TableConfig table,
    List<String> classes,
    String checksum) {
  /** Little-endian floats in layout order, nothing else. */
  public static final int FORMAT_VERSION = 1;

  /** The same of the trained tensors alone, with the file of their base model beside them. */
  public static final int FORMAT_WITH_BASE = 2;

  /** Checks every part. */
  public ModelDescription {
    if (formatVersion != formatOf(model)) {
      throw new IllegalArgumentException(
          ("format-version is %s but this version reads %s: use the version of tributary that"
                  + " wrote it")
              .formatted(formatVersion, formatOf(model)));
    }
    if (run == null || run.isBlank()) {
      throw new IllegalArgumentException("run is missing: it names the job");
    }
    Checks.atLeast("round", round, 0);
    Checks.digest("digest", digest, "the SHA-256 of the weights");
    if (Stream.of(model, recurrent, external, table).filter(Objects::nonNull).count() != 1) {
      throw new IllegalArgumentException(
          "model is missing: it gives the sizes; recurrent, table or external takes its place, one"
              + " of the four must be there");
    }
    if (table != null || classes != null) {
      String actual = Sha256.hex(ConfigReader.toCanonicalJson(table != null ? table : classes));
      if (checksum != null && !checksum.equals(actual)) {
        throw new IllegalArgumentException(
            "checksum does not fit: columns or classes were changed or damaged; "
                + ModelDirectory.FETCH_AGAIN);
      }
      checksum = actual;
    }
    if (classes != null) {
      classes = List.copyOf(classes);
      if (model == null || !Objects.equals(model.head().classes(), classes.size())) {
        throw new IllegalArgumentException(
            "classes has " + classes.size() + " names, which the model's head has not");
      }
    }
  }

  private static int formatOf(ModelConfig config) {
    return config == null || config.base() == null ? FORMAT_VERSION : FORMAT_WITH_BASE;
  }

  /** The description of weights of this version. */
  public static ModelDescription of(String run, int round, String digest, ModelConfig config) {
    return new ModelDescription(
        formatOf(config),
        run,
        round,
        digest,
        config instanceof TransformerConfig transformer ? transformer : null,
        config instanceof RecurrentConfig recurrentConfig ? recurrentConfig : null,
        config instanceof ExternalConfig externalConfig ? externalConfig : null,
        config instanceof TableConfig tableConfig ? tableConfig : null,
        null,
        null);
  }

  /** The same with the names of a text classifier's answers; of any other model, the same. */
  public ModelDescription naming(List<String> names) {
    return model == null
        ? this
        : new ModelDescription(
            formatVersion, run, round, digest, model, null, null, null, names, null);
  }

  /** What the model is. */
  public ModelConfig config() {
    return model != null ? model : recurrent != null ? recurrent : table != null ? table : external;
  }

  /**
   * What the model of the family is.
   *
   * @throws UserErrorException if it is an external network
   */
  public TextModelConfig textConfig() {
    if (config() instanceof TextModelConfig text) {
      return text;
    }
    throw new UserErrorException(
        UserErrorException.Kind.USAGE,
        "the model of run "
            + run
            + (table != null
                ? " reads tables, not texts: `tributary predict` uses it"
                : " is an external network, which only its own program can compute: `tributary model export` writes it for that"));
  }
}
