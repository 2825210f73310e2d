package io.tributary.cli.doctor;

import io.tributary.client.SiteConfig;
import io.tributary.client.config.ComputeChoices;
import io.tributary.client.process.EngineRules;
import io.tributary.client.process.PretrainedEngines;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.runtime.MemoryLimits;
import io.tributary.common.stated.TextWindows;
import io.tributary.training.GpuCard;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.engine.Precision;
import io.tributary.training.finetune.MemoryNeed;
import io.tributary.training.jobs.JobOutline;
import io.tributary.training.pretrained.formats.StoredTypes;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What one site needs for a job, and whether this machine has it: the answer of {@code doctor
 * --job}.
 *
 * @param fileBytes of the base model's weights, on a disk and on the wire
 * @param needBytes all memory, of the machine and of a GPU
 * @param baseBytes the part of it that holds the base model
 * @param gpuBytes the part of it that lies on a GPU
 * @param advice why it does not fit, and what to do
 */
record JobMemory(
    String model,
    long parameters,
    long trainedParameters,
    String storedType,
    int contextLength,
    String engine,
    long fileBytes,
    long needBytes,
    long baseBytes,
    long gpuBytes,
    long machineBytes,
    boolean recomputes,
    boolean fits,
    List<String> advice) {

  private static final String NO_GPU =
      "this is a CUDA build but no GPU is found: see `tributary doctor`, or choose the back end cpu";

  /** On the engine of commands and simulations. */
  static JobMemory of(JobOutline job) {
    return of(job, job.toTrain().withInt8Copy(job.model(), Precision.AUTO, 1), Optional.empty());
  }

  /** On the engine of a site's file. */
  static JobMemory atSite(JobOutline job, SiteConfig site) {
    EngineRules rules = site.engine();
    try {
      PretrainedEngines.requireEngine(rules, job.model());
    } catch (TaskRefusedException e) {
      return of(job, job.toTrain(), Optional.ofNullable(e.getMessage()));
    }
    MemoryNeed.Engine engine = PretrainedEngines.expected(rules, job.model(), backend(site));
    return of(
        job,
        job.toTrain(engine)
            .withInt8Copy(job.model(), ComputeChoices.precision(site.training().precision()), 1),
        engine == MemoryNeed.Engine.PYTORCH_GPU && GpuCard.installed().isEmpty()
            ? Optional.of(
                "engine.device is "
                    + rules.device()
                    + " but no GPU is found: see `tributary doctor`")
            : Optional.empty());
  }

  /** That of a site's file, or else of this process. */
  static BackendKind backend(@Nullable SiteConfig site) {
    String stated = site == null ? null : site.training().backend();
    return stated == null ? BackendKind.ofProcess() : BackendKind.of("training.backend", stated);
  }

  private static JobMemory of(JobOutline job, MemoryNeed need, Optional<String> lackOfEngine) {
    TransformerConfig model = job.model();
    boolean lacksGpu = need.engine() == MemoryNeed.Engine.ND4J_GPU && GpuCard.installed().isEmpty();
    List<String> objections =
        lackOfEngine
            .or(() -> Optional.of(NO_GPU).filter(any -> lacksGpu))
            .or(() -> BaseModel.objectionToSize(model.base().name(), job.types().bytes()))
            .or(need::objection)
            .stream()
            .toList();
    return new JobMemory(
        model.base().name(),
        job.types().values(),
        model.wholeLayout().trainableCount(),
        commonest(job.types()),
        TextWindows.planned(model),
        need.engine().toString(),
        job.types().bytes(),
        need.totalBytes(),
        need.sharedBytes(),
        need.gpuBytes(),
        MemoryLimits.here().machineBytes(),
        need.recomputes(model, job.types()),
        objections.isEmpty(),
        objections);
  }

  private static String commonest(StoredTypes types) {
    if (types.float32() > Math.max(types.float16(), types.bfloat16())) {
      return "float32";
    }
    return types.float16() > types.bfloat16() ? "float16" : "bfloat16";
  }

  int exitCode() {
    return fits ? 0 : UserErrorException.Kind.FAILED.exitCode();
  }

  void print(PrintWriter out) {
    row(out, "model", "%s, %,d parameters in %s", model, parameters, storedType);
    row(
        out,
        "trained",
        "%,d parameters, on examples of up to %,d tokens (estimated from config.json)",
        trainedParameters,
        contextLength);
    row(out, "engine", "%s", engine);
    row(out, "weights on disk", "%,d MiB", mebibytes(fileBytes));
    row(
        out,
        "memory needed",
        "%,d MiB, of which the base model takes %,d MiB",
        mebibytes(needBytes),
        mebibytes(baseBytes));
    if (gpuBytes > 0) {
      row(out, "on the GPU", "%,d MiB of that", mebibytes(gpuBytes));
    }
    if (recomputes) {
      row(out, "activations", "%s", "recomputed in each step, because they would not all fit");
    }
    row(out, "machine memory", "%,d MiB", machineBytes >> 20);
    row(out, "fits", "%s", fits ? "yes" : "no");
    advice.forEach(out::println);
    if (fits && engine.startsWith("PyTorch")) {
      out.println(
          "That is its memory alone. `tributary doctor --self-test --python PATH` tries PyTorch.");
    }
  }

  /** Rounded as in a refusal. */
  private static long mebibytes(long bytes) {
    return (bytes >> 20) + 1;
  }

  @SuppressWarnings("AnnotateFormatMethod")
  private static void row(PrintWriter out, String name, String format, Object... values) {
    out.printf(Locale.ROOT, "%-17s %s%n", name, String.format(Locale.ROOT, format, values));
  }
}
