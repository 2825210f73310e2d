package io.tributary.training.jobs;

import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.stated.Pretrained;
import io.tributary.common.stated.PyTorchDescription;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import io.tributary.training.pretrained.BaseImport;
import io.tributary.training.pretrained.CheckpointImport;
import io.tributary.training.pretrained.formats.StoredTypes;
import io.tributary.training.torch.TorchImport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Makes a base model of one of our own models, with all that was trained merged in. */
public final class MergedBase {
  private MergedBase() {}

  /** As {@link BaseImport#of} does of a Hugging Face directory. The kind of head may be null. */
  public static BaseImport of(
      ModelDirectory ours, String name, List<String> classes, HeadRules.Kind kind) {
    ModelDescription description = ours.description();
    try (ScratchDirectory scratch = ScratchDirectory.create("base").unforced()) {
      Optional<ModelDirectory> source = CheckpointImport.sourceOf(ours);
      if (source.isPresent()) {
        return BaseImport.of(source.get().description().config().base(), classes, kind);
      }
      if (description.config() instanceof TransformerConfig model && model.base() != null) {
        BaseModel.objectionToSize(
                name + ", merged into float32,", StoredTypes.of(model).values() * Float.BYTES)
            .ifPresent(why -> {
              throw UserErrorException.usage(why);
            });
      }
      Path merged = scratch.path().resolve("merged");
      ModelExport.plan(
              description,
              ModelExport.Format.SAFETENSORS,
              WeightType.F32,
              ours.path().resolve(ModelDirectory.TOKENIZER_FILE))
          .write(ours.weights(description), merged);
      return TorchImport.of(merged, name, null, classes, kind);
    } catch (IOException e) {
      throw UserErrorException.failed(
          "%s cannot be merged into a base model (%s): make room in the temporary directory"
              .formatted(ours.path(), OneLine.of(e)),
          e);
    }
  }

  /** The model of a directory over a new base, in which all that it has learned is merged. */
  public static TransformerConfig under(TransformerConfig model, ModelDirectory ours, String name) {
    Map<String, Object> head = Kinds.parameters(model.head());
    head.keySet().removeAll(Set.of("mean", "deviation", "prior")); // the merged head has them in it
    Pretrained merged = HeadPooling.of(of(ours, name, null, model.head().kind()));
    return model
        .edit()
        .base(
            (model.base().architecture() == null ? merged : PyTorchDescription.describe(merged))
                .pooledBy(model.head().pooling())
                .base())
        .head(Kinds.create(HeadRules.class, head))
        .build();
  }
}
