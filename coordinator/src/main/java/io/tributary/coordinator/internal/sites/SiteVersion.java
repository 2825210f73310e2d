package io.tributary.coordinator.internal.sites;

import com.google.protobuf.ByteString;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.base.TunedDefaults;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelSpec;
import io.tributary.common.job.TaskJobs;
import io.tributary.common.job.internal.JobStudy;
import io.tributary.common.model.ChatFormat;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.VisionRules;
import io.tributary.common.program.AnalysisProgram;
import io.tributary.common.wire.Caller;
import io.tributary.coordinator.ledger.JobRow;
import java.util.List;
import java.util.Optional;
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

  /** Why the site is left out of a job. */
  public Optional<String> objection(JobSpec job) {
    Optional<String> lacking =
        isFirstRelease()
            ? TaskJobs.unknownToOldSite(job)
            : Stream.of(
                    statesStudy(job) ? Caller.STUDIES : null,
                    job.protectsRecords() ? Caller.PRIVATE_RECORDS : null,
                    job.masksUpdates() ? Caller.MASKED_SUMS : null,
                    job.analysis() != null ? Caller.ANALYSES : null,
                    job.analysis() != null && !AnalysisProgram.plan(job).hasFirstFormat()
                        ? Caller.ANALYSES_2
                        : null,
                    AnalysisProgram.forOlderSites(job).isPresent() ? Caller.ANALYSES_3 : null,
                    job.model().base() != null ? Caller.BASE_MODELS : null,
                    job.finetunesOnImages() ? Caller.VISION : null,
                    statesImageKeys(job) ? Caller.VISION_2 : null,
                    TunedDefaults.spreadsPasses(job) ? Caller.MIN_PASSES : null,
                    job.local().head() == LocalTraining.Head.SOLVED ? Caller.SOLVED_HEADS : null,
                    job.correctsExternally() ? Caller.CORRECTIONS : null,
                    job.readsAnnotations() ? Caller.TEXT_TASKS : null,
                    job.local() != null
                            && job.local().classWeights() != null
                            && job.data().features() == null
                        ? Caller.CLASS_WEIGHTS
                        : null,
                    job.data().beginToken() != null ? Caller.BEGIN_TOKENS : null,
                    needsPeft(job.model()) ? Caller.PEFT : null,
                    needsHeads(job.model()) ? Caller.HEADS : null,
                    job.model().tuning() != null && job.model().tuning().quantization() != null
                        ? Caller.QUANTIZED_BASES
                        : null,
                    job.model().tuning() != null && job.model().tuning().tokens() != null
                        ? Caller.TRAINED_TOKENS
                        : null,
                    job.model().external() != null && job.model().external().settings() != null
                        ? Caller.TRAINER_SETTINGS
                        : null,
                    job.model().base() != null && job.model().base().chatFormat() != null
                        ? chat(job.model().base().chatFormat())
                        : null)
                .filter(needed -> needed != null && !capabilities.contains(needed))
                .findFirst();
    return lacking
        .or(() -> unreadableClass(job))
        .map(
            what ->
                "its client lacks "
                    + what.replace(Caller.BASE_MODELS, "model.from")
                        .replace(Caller.VISION, "pretrained models of images")
                        .replace(
                            Caller.VISION_2, "data.whole-image, data.window and data.patient-ids")
                        .replace(Caller.HEADS, "model.head.pooling and model.head.prior")
                        .replace(
                            Caller.STUDIES, "the job keys dataset, sites, purpose and reference")
                    + ": this site must upgrade Tributary");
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
    return job.data().patientIds() != null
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
