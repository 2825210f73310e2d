package io.tributary.training.jobs;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.YamlTree;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.stated.TextWindows;
import io.tributary.common.stated.UnresolvedJob;
import io.tributary.training.GpuCard;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.engine.Precision;
import io.tributary.training.finetune.MemoryNeed;
import io.tributary.training.finetune.MemoryNeed.Engine;
import io.tributary.training.hub.Hub;
import io.tributary.training.peft.AdapterConfig;
import io.tributary.training.pretrained.BaseImport;
import io.tributary.training.pretrained.BaseOutline;
import io.tributary.training.pretrained.CheckpointImport;
import io.tributary.training.pretrained.formats.StoredTypes;
import io.tributary.training.torch.LocalTorch;
import io.tributary.training.torch.TorchImport;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The sizes of a job's model, found without reading or downloading a weight. A command that will
 * load the model looks at them before it calls {@link JobFiles}, which reads all.
 *
 * @param model it serves estimates only, and cannot be loaded
 */
public record JobOutline(TransformerConfig model, StoredTypes types) {
  /** Weights up to this size are read sooner than transformers is started for their outline. */
  private static final long SOON_READ_BYTES = 1L << 30;

  /** A job's source, and whether its weights will be merged into float32. */
  private record Source(BaseOutline outline, boolean merged) {}

  /** That of a resolved job's model, whether or not its base has arrived. */
  public static JobOutline of(TransformerConfig model) {
    return new JobOutline(model, StoredTypes.of(model));
  }

  /**
   * That of a job's file; empty if the job has no base model.
   *
   * @throws UserErrorException if the job or its {@code config.json} is refused
   */
  public static Optional<JobOutline> read(Path file) {
    Optional<JobOutline> outline =
        UnresolvedJob.of(ConfigReader.bytesOf(file), file.toString())
            .flatMap(job ->
                source(job, file.toAbsolutePath().getParent())
                    .map(source -> outlined(job, source)));
    if (outline.isPresent()) {
      return outline;
    }
    return JobFiles.read(file).modelConfig() instanceof TransformerConfig model
            && model.base() != null
        ? Optional.of(of(model))
        : Optional.empty();
  }

  /**
   * That of a job which {@link JobFiles} will read next. It is empty where the outline cannot be
   * made: that reading sees the tensors too, and has the last word on what is wrong.
   *
   * @param directory where a relative {@code model.from} is looked for first
   * @param name how messages call the text
   */
  public static Optional<JobOutline> beforeReading(byte[] yaml, Path directory, String name) {
    Optional<UnresolvedJob> job = UnresolvedJob.of(yaml, name);
    Optional<Source> source =
        job.flatMap(stated -> source(stated, directory))
            .filter(found -> found.outline().isNative() || !isSoonRead(found.outline()));
    try {
      return source.map(found -> outlined(job.orElseThrow(), found));
    } catch (UserErrorException e) {
      JsonNode tuning = YamlTree.read(yaml, name, JobSpec.class).at("/model/tuning/kind");
      if (tuning.asText().equals("full") && !isSoonRead(source.orElseThrow().outline())) {
        throw e; // above all, too many parameters to train them all
      }
      return Optional.empty();
    }
  }

  /** Refuses a trained model that this process has no memory to ask, before its base is read. */
  public static void requireRoomToAnswer(ModelConfig config) {
    if (config instanceof TransformerConfig model && model.base() != null) {
      of(model).toAnswer().require(1);
    }
  }

  private static boolean isSoonRead(BaseOutline outline) {
    return outline.inHeaders().filter(types -> types.bytes() <= SOON_READ_BYTES).isPresent();
  }

  private static JobOutline outlined(UnresolvedJob job, Source source) {
    BaseImport base = TorchImport.outlined(source.outline(), job.from(), job.classes(), job.head());
    TransformerConfig model =
        (TransformerConfig)
            job.resolved(base.model(), base.classes(), () -> JobFiles.DEFAULT_SITES).modelConfig();
    StoredTypes types = source.outline().types(model);
    return new JobOutline(model, source.merged() ? new StoredTypes(types.values(), 0, 0) : types);
  }

  private static Optional<Source> source(UnresolvedJob job, Path directory) {
    Optional<Path> local = JobFiles.local(job, directory);
    if (local.isEmpty()) {
      return Optional.of(job.from())
          .filter(Hub::isName)
          .map(name -> Hub.fromEnvironment().fetchConfig(name, job.revision()))
          .filter(snapshot -> !AdapterConfig.isIn(snapshot))
          .map(snapshot -> new Source(BaseOutline.in(snapshot), false));
    }
    ModelDirectory ours = ModelDirectory.at(local.get());
    if (Files.exists(ours.path().resolve(ModelDirectory.DESCRIPTION_FILE))) {
      Optional<ModelDirectory> imported = CheckpointImport.sourceOf(ours);
      return Optional.ofNullable(imported.orElse(ours).description().config().base())
          .flatMap(BaseOutline::of)
          .map(outline -> new Source(outline, imported.isEmpty()));
    }
    return local
        .filter(found -> Files.exists(found.resolve("config.json")) && !AdapterConfig.isIn(found))
        .map(found -> new Source(BaseOutline.in(found), false));
  }

  /** What training takes on an engine of this machine. */
  public MemoryNeed toTrain(Engine engine) {
    return MemoryNeed.of(model, types, engine, gpuBytes(engine));
  }

  /** What training takes on the engine of commands and simulations. */
  public MemoryNeed toTrain() {
    return locally(this::toTrain);
  }

  /**
   * Returns the most tokens of a conversation that this machine can train on: the context, halved
   * until it fits. That depends on no record, so it also serves DP-SGD.
   */
  public int longestConversation() {
    int planned = TextWindows.planned(model);
    int tokens = model.contextLength();
    while (tokens > planned
        && !new JobOutline(TextWindows.with(model, tokens), types).fits(keepsInt8Copy())) {
      tokens /= 2;
    }
    return Math.max(planned, tokens);
  }

  private boolean fits(boolean withInt8Copy) {
    return withInt8Copy ? keepsInt8Copy() : leastToTrain().objection().isEmpty();
  }

  private boolean keepsInt8Copy() {
    return !leastToTrain().withInt8Copy(model, Precision.AUTO, 1).equals(leastToTrain());
  }

  private MemoryNeed leastToTrain() {
    return locally(
        engine -> MemoryNeed.checkpointed(model, types, engine).onGpuOf(gpuBytes(engine)));
  }

  /** What predicting takes there. */
  public MemoryNeed toAnswer() {
    return locally(engine -> MemoryNeed.toAnswer(model, types, engine).onGpuOf(gpuBytes(engine)));
  }

  /**
   * PyTorch takes a GPU if it can use one, which only it knows: so what fits either the GPU or the
   * machine is let through.
   */
  private MemoryNeed locally(Function<Engine, MemoryNeed> need) {
    if (!LocalTorch.computes(model)) {
      return need.apply(Engine.of(BackendKind.ofProcess()));
    }
    MemoryNeed onCpu = need.apply(Engine.PYTORCH_CPU);
    if (Gpus.INSTALLED.isEmpty()) {
      return onCpu;
    }
    MemoryNeed onGpu = need.apply(Engine.PYTORCH_GPU);
    return onGpu.objection().isPresent() && onCpu.objection().isEmpty() ? onCpu : onGpu;
  }

  /** The memory of the largest GPU; no limit if the engine uses none, or the size is unknown. */
  private static long gpuBytes(Engine engine) {
    return !engine.onGpu()
        ? Long.MAX_VALUE
        : Gpus.INSTALLED.stream()
            .mapToLong(card -> card.memoryBytes() > 0 ? card.memoryBytes() : Long.MAX_VALUE)
            .max()
            .orElse(Long.MAX_VALUE);
  }

  /** Asked once, and only for an engine on a GPU: nvidia-smi takes its time. */
  private static final class Gpus {
    static final List<GpuCard> INSTALLED = GpuCard.installed();
  }
}
