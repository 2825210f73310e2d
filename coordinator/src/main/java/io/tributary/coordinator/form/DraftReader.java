package io.tributary.coordinator.form;

import io.tributary.common.config.Checks;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.ImageSize;
import io.tributary.common.model.PositionRules;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.common.stated.UnresolvedJob;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Has the job reader check a draft, without disk or network. A base model is not fetched for a
 * keystroke: a stand-in with the job's head takes its place.
 */
final class DraftReader {
  private static final VisionRules ANY_IMAGES =
      new VisionRules(
          new ImageSize(1, 1, 1),
          null,
          1,
          VisionRules.Resample.NEAREST,
          List.of(0.0),
          List.of(1.0),
          null,
          null,
          null,
          null);

  private static final Pattern HUB_NAME = Pattern.compile("(\\w[\\w.-]*/)?\\w[\\w.-]*");
  private static final Pattern MAY_DEPEND_ON_MODEL =
      Pattern.compile("model\\.|data\\.(classes|pairs|label|masked-share)|objective");

  /** Who wrote the YAML. */
  enum Origin {
    /** It has only keys that the stand-in judges as the real model does. */
    FORM,
    /** It may name tensors, or rely on a trained head. Only the real model can judge those. */
    ANY_YAML
  }

  private DraftReader() {}

  /** Returns what {@code model.from} names, if anything. Throws what is wrong. */
  static @Nullable String read(String yaml, Set<String> taken, Origin origin) {
    byte[] bytes = yaml.getBytes(StandardCharsets.UTF_8);
    UnresolvedJob job = UnresolvedJob.of(bytes, Draft.SOURCE).orElse(null);
    if (job == null) {
      requireNew(ConfigReader.readYamlText(bytes, JobSpec.class, Draft.SOURCE), taken);
      return null;
    }
    if (!HUB_NAME.matcher(job.from()).matches()) {
      throw job.refused(
          "model.from is %s but must be a name on the Hugging Face hub: write OWNER/MODEL. The page takes no path or address"
              .formatted(OneLine.of(job.from())));
    }
    TransformerConfig model = standIn(job);
    try {
      requireNew(job.resolved(model, job.classes(), () -> 1), taken);
    } catch (UserErrorException e) {
      String why = String.valueOf(e.getMessage());
      if (origin == Origin.FORM
          || e.isAbout(UserErrorException.Topic.UNKNOWN_KEY)
          || !MAY_DEPEND_ON_MODEL.matcher(why).find()) {
        throw e;
      }
    }
    return job.from();
  }

  static void requireNew(JobSpec job, Set<String> taken) {
    if (taken.contains(job.name())) {
      throw UserErrorException.refused(
          "name is " + job.name() + ", which an earlier job has: choose another");
    }
  }

  private static TransformerConfig standIn(UnresolvedJob job) {
    List<String> classes = job.classes();
    HeadRules.Kind kind =
        Objects.requireNonNullElse(
            job.head(), classes == null ? HeadRules.Kind.CAUSAL_LM : HeadRules.Kind.CLASSIFICATION);
    try {
      int outputs = classes == null ? 2 : classes.size();
      Checks.range("the number of data.classes", outputs, 2, HeadRules.MAX_CLASSES);
      boolean images = job.statesImageKeys();
      return TransformerConfig.preset("gpt-tiny")
          .edit()
          .contextLength(TransformerConfig.MAX_SIZE)
          .position(PositionRules.Kind.ROTARY)
          .stack(kind == HeadRules.Kind.CAUSAL_LM ? Stack.DECODER : Stack.ENCODER)
          .head(
              kind.languageModel()
                  ? HeadRules.languageModel(kind, true)
                  : HeadRules.ofFamily(kind, kind == HeadRules.Kind.REGRESSION ? 1 : outputs))
          .base(
              new BaseModel(
                  job.from(),
                  null,
                  "0".repeat(64),
                  1,
                  false,
                  false,
                  null,
                  null,
                  null,
                  null,
                  images ? ANY_IMAGES : null))
          .build();
    } catch (IllegalArgumentException e) {
      throw UserErrorException.inFile(Draft.SOURCE, String.valueOf(e.getMessage()), e);
    }
  }
}
