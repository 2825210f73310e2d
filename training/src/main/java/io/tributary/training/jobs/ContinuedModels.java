package io.tributary.training.jobs;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.head.ClassMatch;
import io.tributary.common.head.HeadShape;
import io.tributary.common.head.LastLayer;
import io.tributary.common.history.Histories;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.history.Origin;
import io.tributary.common.job.JobKeys;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.NewModelDirectory;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.stated.CachedStarts;
import io.tributary.common.stated.Pretrained;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.UnresolvedJob;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.training.pretrained.BaseImport;
import io.tributary.training.pretrained.checkpoint.Checkpoint;
import io.tributary.training.pretrained.checkpoint.TaskHead;
import io.tributary.training.pretrained.formats.SourceFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads a {@code model.from} that is a trained model as a base and initial weights. Sites then keep
 * the base that they have, and a classifier's head can be matched to the job's classes by name.
 */
@NullMarked
final class ContinuedModels {
  private final StatedJob stated;
  private final UnresolvedJob job;

  ContinuedModels(StatedJob stated) {
    this.stated = stated;
    this.job = stated.unresolved().orElseThrow();
  }

  /** Continues a model directory of ours, unless the job has another task or other adapters. */
  Optional<StatedJob> ofOurs(Path directory) {
    ModelDirectory ours = ModelDirectory.at(directory);
    if (!mayContinue()
        || job.revision() != null
        || !Files.exists(ours.path().resolve(ModelDirectory.DESCRIPTION_FILE))) {
      return Optional.empty();
    }
    ModelDescription description = ours.description();
    TransformerConfig model = description.model();
    if (model == null
        || !(goesOnWriting(model)
            || (LastLayer.of(model).isPresent() && hasTaskOf(model, description.classes())))
        || !keepsTuningOf(model)
        || Histories.of(ours).showsNoTraining()) {
      return Optional.empty();
    }
    try {
      if (!BaseFiles.holds(model.base().in(BaseFiles.cache()), model.base())) {
        DurableFiles.createOwnerOnlyDirectories(BaseFiles.cache());
        BaseFiles.place(BaseFiles.locate(model.base()), BaseFiles.cache());
      }
      return Optional.of(startingFrom(ours, Histories.of(ours)));
    } catch (IOException e) {
      throw notKept(e);
    }
  }

  /** Continues a checkpoint's own head, if a job of ours has trained it or the classes differ. */
  Optional<StatedJob> ofCheckpoint(BaseImport imported) {
    BaseModel base = imported.model().base();

    if (!mayContinue() || base.architecture() != null || imported.classes() == null) {
      return Optional.empty();
    }
    ModelHistory history =
        Histories.ofBase(base)
            .map(HistoryFile::history)
            .orElseGet(() -> ModelHistory.of(Origin.of(base)));
    TaskHead wanted = new TaskHead(imported.model().head().kind(), imported.classes());
    if ((base.classifier() && history.jobs().isEmpty())
        || TaskHead.stated(SourceFiles.packedIn(BaseFiles.locate(base)).json(SourceFiles.CONFIG))
            .filter(wanted::continues)
            .isEmpty()) {
      return Optional.empty();
    }
    try (ScratchDirectory scratch = ScratchDirectory.create("head").unforced()) {
      Pretrained own = HeadPooling.of(BaseImport.of(base, null, null));
      TransformerConfig whole = own.pooledBy(null);
      if (!whole.base().classifier() || !hasTaskOf(whole, own.classes())) {
        return Optional.empty();
      }
      TransformerConfig apart =
          whole
              .edit()
              .base(Kinds.with(whole.base(), "classifier", false))
              .tuning(TuningRules.of(TuningRules.Kind.HEAD_ONLY))
              .build();
      LastLayer layer = LastLayer.of(apart).orElseThrow();
      Path directory = scratch.path().resolve("head");
      var unused =
          NewModelDirectory.write(
              directory,
              "head",
              0,
              apart,
              layer.with(InitialWeights.create(apart.layout(), 0), headOf(whole, layer.shape())),
              Map.of(),
              own.classes());
      return Optional.of(startingFrom(new ModelDirectory(directory), history));
    } catch (IOException e) {
      throw notKept(e);
    }
  }

  /** Under DP-SGD new adapters have a frozen A, which trained ones lack. */
  private boolean goesOnWriting(TransformerConfig model) {
    return model.base() != null
        && model.head().kind() == HeadRules.Kind.CAUSAL_LM
        && model.tuning().kind() == TuningRules.Kind.LORA
        && job.classes() == null
        && job.chatFormat() == null
        && (job.head() == null || job.head() == HeadRules.Kind.CAUSAL_LM)
        && !stated.keys().at("/privacy/protect").asText().equals("record");
  }

  private boolean mayContinue() {
    return !stated.startsFromWeights() && stated.keys().path("rounds").asInt(1) > 0;
  }

  private boolean hasTaskOf(TransformerConfig model, @Nullable List<String> classes) {
    return ClassMatch.overlap(job.classes() == null ? classes : job.classes(), classes)
        && (job.head() == null || job.head() == model.head().kind())
        && (job.pooling() == null || job.pooling() == model.head().pooling());
  }

  /** After full fine-tuning the default is still LoRA, which needs a merged base. */
  private boolean keepsTuningOf(TransformerConfig model) {
    JsonNode asked = stated.keys().at("/model/tuning");
    JsonNode own = JobKeys.of(model.tuning());
    return model.tuning().kind() == TuningRules.Kind.HEAD_ONLY
        || (asked.path("kind").asText("lora").equals(own.path("kind").asText())
            && asked
                .propertyStream()
                .allMatch(key -> isSame(key.getValue(), own.path(key.getKey()))));
  }

  private static boolean isSame(JsonNode one, JsonNode other) {
    return one.isNumber() ? one.asDouble() == other.asDouble() : one.equals(other);
  }

  private static float[] headOf(TransformerConfig model, HeadShape shape) {
    float[] head = new float[shape.size()];
    try (Checkpoint checkpoint = Checkpoint.of(model.base())) {
      for (Checkpoint.Part part : checkpoint.parts(checkpoint.whole(model))) {
        boolean isBias = part.ours().equals(ModelTensors.bias(ModelTensors.CLASSIFIER));
        if (isBias || part.ours().equals(ModelTensors.weight(ModelTensors.CLASSIFIER))) {
          float[] row = new float[isBias ? 1 : shape.width()];
          for (int output = 0; output < shape.outputs(); output++) {
            checkpoint.read(part.theirs(), (long) output * row.length, row, row.length);
            System.arraycopy(
                row, 0, head, isBias ? shape.bias(output) : shape.row(output), row.length);
          }
        }
      }
    }
    return head;
  }

  private StatedJob startingFrom(ModelDirectory start, ModelHistory history) throws IOException {
    ModelDescription description = start.description();
    TransformerConfig model = description.model();
    boolean writes = model.head().languageModel();
    Pretrained read =
        new Pretrained(
            model
                .edit()
                .contextLength(positions(model.base()))
                .head(Kinds.with(model.head(), "prior", null))
                .build(),
            description.classes(),
            null,
            false,
            writes ? TrainedTokens.of(model, job) : Pretrained.Tokens.NONE,
            CachedStarts.keep(start, history),
            writes ? WeightSizes.of(model.base()) : null);
    return stated
        .on(
            job.classes() == null
                ? read
                : read.withClasses(
                    classesAfter(new TaskHead(model.head().kind(), description.classes()))))
        .startingFrom(model);
  }

  /** The same classes in another spelling keep the head's order. */
  private List<String> classesAfter(TaskHead trained) {
    return job.classes().containsAll(trained.classes())
        ? job.classes()
        : TaskHead.chosen(
                trained.kind(),
                job.classes(),
                Optional.of(trained),
                /* encoder= */ true,
                /* matchesByName= */ true)
            .classes();
  }

  private static int positions(BaseModel base) {
    if (base.architecture() != null) {
      return base.architecture().positions();
    }
    try (Checkpoint checkpoint = Checkpoint.of(base)) {
      return checkpoint.positions();
    }
  }

  private UserErrorException notKept(IOException cause) {
    return UserErrorException.failed(
        "%s cannot be kept in the cache (%s): make room, or name another directory by TRIBUTARY_CACHE"
            .formatted(job.from(), OneLine.of(cause)),
        cause);
  }
}
