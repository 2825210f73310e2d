package io.tributary.coordinator.internal.sites;

import com.google.protobuf.ByteString;
import io.tributary.common.analysis.AnalysisFormat;
import io.tributary.common.base.FineTuningDefaults.NewDefault.Release;
import io.tributary.common.base.PyTorchDescription;
import io.tributary.common.base.TunedDefaults;
import io.tributary.common.exchange.Exchanges;
import io.tributary.common.exchange.JointSteps;
import io.tributary.common.head.NoisyVersion;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelSpec;
import io.tributary.common.job.TaskJobs;
import io.tributary.common.job.internal.JobStudy;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ChatFormat;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.VisionRules;
import io.tributary.common.older.OlderTables;
import io.tributary.common.program.AnalysisProgram;
import io.tributary.common.program.Trait;
import io.tributary.common.wire.Caller;
import io.tributary.coordinator.ledger.JobRow;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Which jobs a site's client can do, and in which spelling it reads them.
 *
 * @param capabilities as in {@link Caller}
 */
public record SiteVersion(List<String> capabilities) {
  /** The names in {@code data.classes} that every release reads. */
  private static final Pattern PLAIN_CLASS =
      Pattern.compile("[\\p{L}\\p{N}_][\\p{L}\\p{N}_. -]{0,62}");

  /** Whether it is the release b11c14c. */
  public boolean isFirstRelease() {
    return capabilities.contains(Caller.ONLY_TASK_JOBS);
  }

  /**
   * Returns the release of a site that tells no limits, by the capabilities that came after each.
   */
  public Release release() {
    return !capabilities.contains(Caller.STUDIES)
        ? Release.E71CF6D4
        : !capabilities.contains(Caller.SOLVED_HEADS)
            ? Release.D3DFAFFE
            : !capabilities.contains(Caller.TABLES_2)
                ? Release.F0BE87FC
                : !capabilities.contains(Caller.TABLES_3) ? Release.E80562DA : Release.FAA16011;
  }

  /** A capability, the jobs that need it, and its name for people. */
  private record Need(String capability, String name, Predicate<JobSpec> neededBy) {
    Need(String capability, Predicate<JobSpec> neededBy) {
      this(capability, capability, neededBy);
    }
  }

  private static final List<Need> NEEDS =
      List.of(
          new Need(
              Caller.STUDIES,
              "the job keys dataset, sites, purpose and reference",
              SiteVersion::statesStudy),
          new Need(Caller.PRIVATE_RECORDS, JobSpec::protectsRecords),
          new Need(Caller.JOINT_STEPS, "the job key local.sample-rate", JointSteps::areIn),
          new Need(Caller.MASKED_SUMS, JobSpec::masksUpdates),
          new Need(Caller.ANALYSES, job -> job.analysis() != null),
          new Need(
              Caller.ANALYSES_2,
              job -> job.analysis() != null && !AnalysisProgram.plan(job).hasFirstFormat()),
          new Need(Caller.ANALYSES_3, job -> hasFormat(job, AnalysisFormat.V3)),
          new Need(Caller.ANALYSES_4, job -> hasFormat(job, AnalysisFormat.V4)),
          new Need(Caller.BASE_MODELS, "model.from", job -> job.model().base() != null),
          new Need(Caller.VISION, "pretrained models of images", JobSpec::finetunesOnImages),
          new Need(
              Caller.VISION_2,
              "data.whole-image, data.window and data.patient-ids",
              SiteVersion::statesImageKeys),
          new Need(
              Caller.ENCODERS,
              "ModernBERT and CamemBERT without PyTorch",
              job -> PyTorchDescription.isNativeEncoder(job.model().base())),
          new Need(
              Caller.DECODERS,
              "Gemma 3, Mistral, SmolLM3 and Granite without PyTorch",
              job -> PyTorchDescription.isNativeDecoder(job.model().base())),
          new Need(
              Caller.ENCODERS_2,
              "this ModernBERT without PyTorch",
              job -> PyTorchDescription.needsSecondVersion(job.model().base())),
          new Need(Caller.SCHEDULES, "the job key schedule", job -> job.schedule() != null),
          new Need(
              Caller.SCHEDULES,
              "a language model's model.head.window",
              job ->
                  job.model().head() != null
                      && job.model().head().languageModel()
                      && job.model().head().window() != null),
          new Need(Caller.MIN_PASSES, TunedDefaults::spreadsPasses),
          new Need(
              Caller.TABLES_2,
              "knots, unseen values and solved models of tables",
              OlderTables::lack),
          new Need(Caller.TABLES_3, OlderTables.LINK, OlderTables::hasLink),
          new Need(Caller.TABLES_3, "analysis.trees.non-negative", AnalysisProgram::cutsAtZero),
          new Need(Caller.TABLES_3, "privacy.least-cell", Trait.POOLED_CELLS::holdsFor),
          new Need(
              Caller.TABLES_4,
              "a feature's tails, and a table's data.patient-ids",
              OlderTables::needVersion4),
          new Need(Caller.NOISY_HEADS, "local.head: noisy", Exchanges::areNoisy),
          new Need(
              Caller.NOISY_HEADS_2, "a safe form of privacy.shared-noise", Exchanges::shareNoise),
          new Need(
              Caller.NOISY_HEADS_2,
              "local.head-version: 2",
              job -> Exchanges.noisyVersion(job) == NoisyVersion.SECOND),
          new Need(Caller.SOLVED_HEADS, "local.head: solved", Exchanges::areIn),
          new Need(
              Caller.SOLVED_HEADS_2,
              "a continued head, a solved head of this size, or with this encoding or server optimizer",
              Exchanges::needSecondVersion),
          new Need(
              Caller.WHOLE_VALIDATION,
              "validation on all of its texts or images",
              job -> job.data().features() == null && job.data().heldOutShare() == 1),
          new Need(Caller.CORRECTIONS, JobSpec::correctsExternally),
          new Need(Caller.TEXT_TASKS, JobSpec::readsAnnotations),
          new Need(
              Caller.CLASS_WEIGHTS,
              job -> job.local().classWeights() != null && job.data().features() == null),
          new Need(Caller.BEGIN_TOKENS, job -> job.data().beginToken() != null),
          new Need(Caller.PEFT, job -> needsPeft(job.model())),
          new Need(
              Caller.HEADS,
              "model.head.pooling and model.head.prior",
              job -> needsHeads(job.model())),
          new Need(
              Caller.QUANTIZED_BASES,
              job -> job.model().tuning() != null && job.model().tuning().quantization() != null),
          new Need(
              Caller.TRAINED_TOKENS,
              job -> job.model().tuning() != null && job.model().tuning().tokens() != null),
          new Need(
              Caller.TRAINER_SETTINGS,
              job -> job.model().external() != null && job.model().external().settings() != null),
          new Need(
              Caller.DECODERS_2,
              "Granite 4 without PyTorch",
              job -> PyTorchDescription.isGranite4(job.model().base())),
          new Need(Caller.TOOLS, "a chat format with tools", SiteVersion::writesTools),
          new Need(Caller.CHAT, job -> needsChat(job, Caller.CHAT)),
          new Need(Caller.CHAT_2, job -> needsChat(job, Caller.CHAT_2)),
          new Need(
              Caller.WINDOWS,
              "model.head.window",
              job -> job.model().head() != null && job.model().head().window() != null),
          new Need(
              Caller.PREFIXES,
              "model.head.prefix",
              job -> job.model().head() != null && job.model().head().prefix() != null));

  /** Why the site is left out of a job. */
  public Optional<String> objection(JobSpec job) {
    Optional<String> lacking =
        isFirstRelease()
            ? TaskJobs.unknownToOldSite(job)
            : NEEDS.stream()
                .filter(
                    need -> !capabilities.contains(need.capability()) && need.neededBy().test(job))
                .map(Need::name)
                .findFirst();
    return lacking
        .or(() -> unreadableClass(job))
        .map(what -> "its client lacks " + what + ": this site must upgrade Tributary");
  }

  private static boolean hasFormat(JobSpec job, AnalysisFormat format) {
    return job.analysis() != null && AnalysisProgram.plan(job).has(format);
  }

  private static boolean writesTools(JobSpec job) {
    BaseModel base = job.model().base();
    return base != null && base.chatFormat() != null && base.chatFormat().tools() != null;
  }

  private static boolean needsChat(JobSpec job, String version) {
    BaseModel base = job.model().base();
    return base != null && base.chatFormat() != null && chat(base.chatFormat()).equals(version);
  }

  private Optional<String> unreadableClass(JobSpec job) {
    if (capabilities.contains(Caller.CLASS_NAMES)) {
      return Optional.empty();
    }
    if (job.data().classes() == null) {
      // Tables could always have punctuation, but not the joiners that Persian is spelled with.
      String names = job.data() + " " + job.analysis();
      return names.contains("\u200c") || names.contains("\u200d")
          ? Optional.of("names with zero-width joiners")
          : Optional.empty();
    }
    return job.data().classes().stream()
        .filter(name -> !PLAIN_CLASS.matcher(name).matches())
        .findFirst()
        .map(name -> "class names such as \"" + name + "\"");
  }

  private static boolean statesStudy(JobSpec job) {
    return job.dataset() != null
        || job.sites() != null
        || job.purpose() != null
        || job.reference() != null;
  }

  private static boolean statesImageKeys(JobSpec job) {
    VisionRules vision = job.finetunesOnImages() ? job.model().base().vision() : null;
    return (job.data().patientIds() != null && !OlderTables.needVersion4(job))
        || (vision != null && (vision.wholeImage() != null || vision.window() != null));
  }

  private static String chat(ChatFormat format) {
    return format.thinking() != null
            || Stream.of(format.system(), format.user(), format.assistant())
                .anyMatch(turn -> turn != null && turn.strip() != null)
        ? Caller.CHAT_2
        : Caller.CHAT;
  }

  private static boolean needsHeads(ModelSpec model) {
    return model.base() != null
        && (model.textConfig().head().poolsDirectly() || model.textConfig().head().prior() != null);
  }

  private static boolean needsPeft(ModelSpec model) {
    return (model.tuning() != null && model.tuning().freezesA())
        || (model.base() != null
            && (model.base().architecture() != null
                || model.base().variant() != null
                || model.textConfig().head().kind() == HeadRules.Kind.MASKED_LM));
  }

  /** The stored bytes, whose digest the log names, wherever the site can read them. */
  public ByteString spelling(JobRow job) {
    if (capabilities.contains(Caller.TASK_JOBS)) {
      return job.jobJson();
    }
    boolean saysTask = TaskJobs.isOne(job.jobJson().toByteArray());
    if (isFirstRelease() && !saysTask) {
      return ByteString.copyFrom(TaskJobs.forOldSite(job.spec()));
    }
    return saysTask && !isFirstRelease() && !capabilities.isEmpty()
        ? ByteString.copyFrom(JobStudy.without(job.spec()).toJson())
        : job.jobJson();
  }
}
