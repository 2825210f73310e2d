package io.tributary.common.model;

import io.tributary.common.config.Checks;
import io.tributary.common.config.OneLine;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;

/**
 * The frozen pretrained model under a fine-tuning job: one immutable file with the weights,
 * configuration and tokenizer of its source.
 *
 * @param name what {@code model.from} said; for people and for PEFT, since only the digest proves
 *     anything
 * @param revision the hub's commit; null for a directory
 * @param digest SHA-256 of the file
 * @param bytes its length
 * @param pooler whether it has BERT's pooler; a classifier trains a new one if not
 * @param classifier whether it has a trained head for the job's classes, or for masked tokens
 * @param variant what is special in its family; null if nothing is
 * @param chatFormat how the job writes conversations; null if it states no format
 * @param chatTemplate true if the chat template in the file writes them instead; else null
 * @param architecture null for the families that DL4J computes
 * @param vision how it reads images; null for a model of texts
 */
public record BaseModel(
    String name,
    String revision,
    String digest,
    long bytes,
    boolean pooler,
    boolean classifier,
    BaseVariant variant,
    ChatFormat chatFormat,
    Boolean chatTemplate,
    Architecture architecture,
    VisionRules vision) {
  /** The largest file: what the wire carries. */
  public static final long MAX_BYTES = 32L << 30;

  /** What follows the digest in the file's name. */
  public static final String SUFFIX = ".base";

  private static final int MAX_NAME = 1024;

  /** Checks every value. */
  public BaseModel {
    Checks.required("model.base.name", name);
    Checks.range("the length of model.base.name", name.length(), 1, MAX_NAME);
    if (revision != null && !revision.matches("[0-9a-f]{40}")) {
      throw new IllegalArgumentException(
          "model.base.revision is "
              + revision
              + " but must be the 40 hexadecimal digits of a commit");
    }
    Checks.digest("model.base.digest", digest, "the SHA-256 of the base model's file");
    Checks.range("model.base.bytes", bytes, 1, MAX_BYTES);
    chatTemplate = (chatFormat == null && Boolean.TRUE.equals(chatTemplate)) ? chatTemplate : null;
  }

  /** A base model with plain blocks. */
  public BaseModel(
      String name, String revision, String digest, long bytes, boolean pooler, boolean classifier) {
    this(name, revision, digest, bytes, pooler, classifier, null, null, null, null, null);
  }

  /** Whether it was made or trained for conversations. */
  public boolean chats() {
    return chatFormat != null || chatTemplate != null;
  }

  public BaseModel withoutChat() {
    return new BaseModel(
        name,
        revision,
        digest,
        bytes,
        pooler,
        classifier,
        variant,
        null,
        null,
        architecture,
        vision);
  }

  /** Why a model of so many bytes cannot be a base model, if it cannot. */
  public static Optional<String> objectionToSize(String name, long bytes) {
    return bytes <= MAX_BYTES
        ? Optional.empty()
        : Optional.of(
            String.format(
                Locale.ROOT,
                "%s has %,d bytes but a base model may have at most %,d (%d GiB): take a smaller model, or one that is stored in 16 bits",
                OneLine.of(name),
                bytes,
                MAX_BYTES,
                MAX_BYTES >> 30));
  }

  /** Where the file is, or would be, in a directory. */
  public Path in(Path directory) {
    return directory.resolve(digest + SUFFIX);
  }

  @Override
  public String toString() {
    return OneLine.of(name) + (revision == null ? "" : " at " + revision.substring(0, 12));
  }
}
