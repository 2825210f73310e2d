package io.tributary.client.process;

import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.Outlook;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.Architecture;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.training.GpuCard;
import io.tributary.training.ModelEngines;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.decode.DecodingEngines;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.Precision;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.finetune.MemoryNeed;
import io.tributary.training.jobs.JobOutline;
import io.tributary.training.natives.GpuSupport;
import io.tributary.training.natives.PlatformSupport;
import io.tributary.training.torch.TorchDecoder;
import io.tributary.training.torch.TorchEngine;
import io.tributary.training.torch.TorchRuntime;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Chooses what computes each model of {@code model.from} at a site. */
public final class PretrainedEngines implements LanguageModelEngine.Factory, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PretrainedEngines.class);

  private final EngineRules rules;
  private final Precision precision;
  private final BackendKind backend;
  private final boolean prefersPyTorch;
  private final boolean onGpu;
  private final TorchRuntime runtime; // null with engine: dl4j
  private volatile boolean installed;
  private volatile boolean quantizes;
  private volatile boolean gpuWorks;

  /**
   * Starts nothing yet.
   *
   * @param chosen by {@link TorchTrainer#choose}; where {@code auto} has chosen DL4J, PyTorch gets
   *     only what that lacks, on the CPU
   */
  public PretrainedEngines(
      EngineRules rules,
      LocalTrainer chosen,
      int threads,
      Precision precision,
      BackendKind backend) {
    this.backend = backend;
    this.precision = precision;
    this.rules = rules;
    this.prefersPyTorch = chosen instanceof TorchTrainer;
    this.onGpu = chosen instanceof TorchTrainer torch && !torch.device().equals("cpu");
    this.runtime =
        rules.kind() == EngineRules.Kind.DL4J
            ? null
            : runtime(
                rules, chosen instanceof TorchTrainer torch ? torch.device() : "cpu", threads);
  }

  private static TorchRuntime runtime(EngineRules rules, String device, int threads) {
    ProcessLimits limits = rules.limits().ofProcess();
    return new TorchRuntime(
        arguments ->
            ProcessCommand.of(
                    Stream.concat(Stream.of(rules.python()), arguments.stream()).toList(),
                    Path.of("").toAbsolutePath(),
                    rules.variables(threads),
                    System.getenv())
                .builder(limits.memoryBytes()),
        new TorchRuntime.Options(
            device, rules.precision() == EngineRules.Precision.BF16, limits.silenceMillis()),
        reason ->
            new TaskRefusedException(
                "this site runs the model on its PyTorch engine, but " + reason));
  }

  /** Refuses a model that DL4J lacks at a site that has nothing else. */
  public static void requireEngine(EngineRules rules, ModelConfig model) {
    if (rules.kind() == EngineRules.Kind.DL4J && Architecture.of(model).isPresent()) {
      throw new TaskRefusedException(
          "this model of model_type %s needs the PyTorch engine: this site must run `%s` and set engine: {kind: pytorch, python: PATH} in its file"
              .formatted(model.base().architecture().type(), TorchRuntime.INSTALL));
    }
    if (rules.kind() == EngineRules.Kind.DL4J && TuningRules.quantizesBase(model)) {
      throw new TaskRefusedException(
          "model.tuning.quantization needs the PyTorch engine: this site must run `%s bitsandbytes` and set engine: {kind: pytorch, python: PATH} in its file"
              .formatted(TorchRuntime.INSTALL));
    }
  }

  /**
   * Refuses a model that only PyTorch may compute here, unless the libraries are there. A lack is
   * not remembered, so that installing needs no restart.
   */
  public void requireAble(ModelConfig model) {
    requireEngine(rules, model);
    if (model.base() != null) {
      try {
        PlatformSupport.require(model.base().vision() == null);
        if (backend.onGpu() && !gpuWorks && !goesToPyTorch(model)) {
          List<GpuCard> gpus = GpuCard.installed();
          GpuSupport.require(!gpus.isEmpty() && gpus.stream().allMatch(GpuCard::excludesDl4j));
          gpuWorks = true;
        }
      } catch (UserErrorException e) {
        throw new TaskRefusedException(e.getMessage(), Outlook.UNSUITED.cause(e));
      }
    }
    if (!installed && needsPyTorch(model)) {
      runtime.require();
      installed = true;
    }
    if (!quantizes && TuningRules.quantizesBase(model)) {
      runtime.requireQuantization();
      quantizes = true;
    }
  }

  /** What training takes on the engine that gets a model, after {@link #requireAble}. */
  public MemoryNeed need(TransformerConfig model) {
    requireAble(model);
    return JobOutline.of(model).toTrain(engine(rules, model, onGpu, backend));
  }

  /**
   * The engine that a site with these rules will give a model to, if its GPU passes the trial.
   * Starts no Python.
   */
  public static MemoryNeed.Engine expected(
      EngineRules rules, ModelConfig model, BackendKind backend) {
    boolean onGpu =
        rules.kind() != EngineRules.Kind.DL4J
            && (rules.device() == null
                ? !GpuCard.installed().isEmpty()
                : !rules.device().equals("cpu"));
    return engine(rules, model, onGpu, backend);
  }

  private static MemoryNeed.Engine engine(
      EngineRules rules, ModelConfig model, boolean onGpu, BackendKind backend) {
    if (onGpu) {
      return MemoryNeed.Engine.PYTORCH_GPU;
    }
    return rules.kind() == EngineRules.Kind.PYTORCH
            || Architecture.of(model).isPresent()
            || TuningRules.quantizesBase(model)
        ? MemoryNeed.Engine.PYTORCH_CPU
        : MemoryNeed.Engine.of(backend);
  }

  /** With {@code auto}, a PyTorch without transformers leaves the model to DL4J. */
  private boolean goesToPyTorch(ModelConfig model) {
    if (needsPyTorch(model)) {
      return true;
    }
    if (prefersPyTorch && !installed) {
      try {
        runtime.require();
        installed = true;
      } catch (TaskRefusedException e) {
        return false;
      }
    }
    return prefersPyTorch;
  }

  private boolean needsPyTorch(ModelConfig model) {
    return Architecture.of(model).isPresent()
        || TuningRules.quantizesBase(model)
        || (model.base() != null && rules.kind() == EngineRules.Kind.PYTORCH);
  }

  @Override
  public LanguageModelEngine open(TextModelConfig model, int batchSize, boolean forTraining) {
    return open(model, batchSize, forTraining, precision);
  }

  /** The same in the precision of a job that began before the site's file changed. */
  public LanguageModelEngine open(
      TextModelConfig model, int batchSize, boolean forTraining, Precision precision) {
    if (needsPyTorch(model) || (model.base() != null && prefersPyTorch)) {
      try {
        return new TorchEngine(runtime, (TransformerConfig) model, forTraining);
      } catch (TaskRefusedException e) {
        if (needsPyTorch(model)) {
          throw e;
        }
        LOG.warn("engine=dl4j by engine: auto, because {}", e.getMessage());
      }
    }
    LanguageModelEngine engine =
        ModelEngines.dl4j(model, batchSize, forTraining, precision, backend);
    if (engine instanceof FineTuningEngine tuned) {
      LOG.info(
          "fine-tuning with backend={} ({})",
          backend,
          tuned
              .describeNd4j()
              .orElseGet(() -> ModelEngines.describeCpu((TransformerConfig) model, precision)));
    }
    if (engine instanceof FineTuningEngine tuned && tuned.recomputes()) {
      LOG.info(
          "the activations do not fit into memory, so each step computes them again (gradient checkpointing)");
    }
    return engine;
  }

  /** Returns what generates a model's text here. Only an unwrapped factory shares prompts. */
  public DecodingEngine.Factory decoders(ModelConfig model) {
    return needsPyTorch(model)
        ? (config, parameters, sequences) ->
            new TorchDecoder(runtime, (TransformerConfig) config, parameters, sequences, true)
        : DecodingEngines.cached();
  }

  @Override
  public void close() {
    if (runtime != null) {
      runtime.close();
    }
  }
}
