package io.tributary.common.wire;

import com.google.protobuf.ByteString;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.v1.Evidence;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * A site that has said a good hello and waits to be admitted.
 *
 * @param site whose certificate it showed
 * @param homeId random bytes of the directory in which it keeps its state; empty when it says none
 * @param address where it calls from
 * @param capabilities those of {@link #KNOWN} that it has said
 * @param evidence what it says that the coordinator has signed; not verified yet
 */
public record Caller(
    SiteName site,
    ByteString homeId,
    String address,
    List<String> capabilities,
    Evidence evidence) {
  /** The capability without which a site is not asked for a private job. */
  public static final String PRIVATE_RECORDS = "private-records/1";

  /** The same for a masked job. */
  public static final String MASKED_SUMS = "masked-sums/1";

  /** The same for a job with a base model. */
  public static final String BASE_MODELS = "base-models/1";

  /**
   * The same for a job with {@code freeze-a}, or with a base model that has a variant, a masked-LM
   * head or an architecture that only transformers computes.
   */
  public static final String PEFT = "peft/1";

  /** The same for a job with {@code model.tuning.quantization}. */
  public static final String QUANTIZED_BASES = "quantized-bases/1";

  /** The same for a job with {@code model.tuning.tokens}. */
  public static final String TRAINED_TOKENS = "trained-tokens/1";

  /** The same for class weights on texts, or on a pretrained model of images. */
  public static final String CLASS_WEIGHTS = "class-weights/1";

  /** The same for a class name with punctuation, combining marks, or more than 63 characters. */
  public static final String CLASS_NAMES = "class-names/1";

  /** The same for a job with {@code data.begin-token}. */
  public static final String BEGIN_TOKENS = "begin-tokens/1";

  /** The same for a base model whose head pools directly, or starts at a prior. */
  public static final String HEADS = "heads/1";

  /** The same for a job with {@code local.site-steps.min-passes}. */
  public static final String MIN_PASSES = "min-passes/1";

  /** The same for a job with {@code local.head: solved}. */
  public static final String SOLVED_HEADS = "solved-heads/1";

  /** The same for a large solved head, or one beside error feedback or a server optimizer. */
  public static final String SOLVED_HEADS_2 = "solved-heads/2";

  /** The same for {@code local.head: noisy}. */
  public static final String NOISY_HEADS = "noisy-heads/1";

  /** The same for {@code local.head-version: 2}, and for any shared noise. */
  public static final String NOISY_HEADS_2 = "noisy-heads/2";

  /** The same for a base model that reads images. */
  public static final String VISION = "vision/1";

  /** The same for {@code data.whole-image}, {@code data.window} and {@code data.patient-ids}. */
  public static final String VISION_2 = "vision/2";

  /** The same for SCAFFOLD, FedDyn or Ditto with {@code model.external}. */
  public static final String CORRECTIONS = "external-corrections/1";

  /** The same for a base model with a chat format. */
  public static final String CHAT = "chat/1";

  /** The same for a chat format with {@code thinking} or {@code strip}. */
  public static final String CHAT_2 = "chat/2";

  /** The same for entities, pairs of texts, several labels and numbers. */
  public static final String TEXT_TASKS = "text-tasks/1";

  /** The same for a job with {@code model.external.settings}. */
  public static final String TRAINER_SETTINGS = "trainer-settings/1";

  /** The site reads jobs that say {@code task} as well as those that say {@code objective}. */
  public static final String TASK_JOBS = "task-jobs/1";

  /**
   * No site says this: it is noted for a client of the release b11c14c, which reads only jobs that
   * say {@code task}.
   */
  public static final String ONLY_TASK_JOBS = "only-task-jobs";

  /** The capability without which a site is not asked for an analysis. */
  public static final String ANALYSES = "analyses/1";

  /** The same for an analysis in format 2. */
  public static final String ANALYSES_2 = "analyses/2";

  /** The same for survival curves in format 3. */
  public static final String ANALYSES_3 = "analyses/3";

  /** The same for trees in format 4. */
  public static final String ANALYSES_4 = "analyses/4";

  /**
   * The same for a job that states {@code dataset}, {@code sites}, {@code purpose} or {@code
   * reference}.
   */
  public static final String STUDIES = "studies/1";

  /** The same for ModernBERT and CamemBERT on the built-in engine. */
  public static final String ENCODERS = "encoders/1";

  /** The same for a ModernBERT that states {@code silu-head}. */
  public static final String ENCODERS_2 = "encoders/2";

  /** The same for Gemma 3, Mistral, SmolLM3 and Granite on the built-in engine. */
  public static final String DECODERS = "decoders/1";

  /** The same for dense Granite 4. */
  public static final String DECODERS_2 = "decoders/2";

  /** The same for a chat format with {@code tools}. */
  public static final String TOOLS = "tools/1";

  /** The same for {@code local.sample-rate}. */
  public static final String JOINT_STEPS = "joint-steps/1";

  /** The same for {@code model.head.window}. */
  public static final String WINDOWS = "windows/1";

  /** The same for {@code model.head.prefix}. */
  public static final String PREFIXES = "prefixes/1";

  /** The same for a table with knots or unseen values, or whose linear model is solved. */
  public static final String TABLES_2 = "tables/2";

  /**
   * The same for {@code data.label.link}, {@code analysis.trees.non-negative} and {@code
   * privacy.least-cell}.
   */
  public static final String TABLES_3 = "tables/3";

  /** The same for a {@code data.held-out-share} of 1 with texts, or with a pretrained model. */
  public static final String WHOLE_VALIDATION = "whole-validation/1";

  /**
   * It knows a feature's {@code tails} and a table's {@code data.patient-ids}, and adds whole
   * counts under {@code privacy.least-cell}.
   */
  public static final String TABLES_4 = "tables/4";

  /** It knows {@code schedule}, and a language model's {@code model.head.window}. */
  public static final String SCHEDULES = "schedules/1";

  /** All that this version knows. */
  public static final List<String> CAPABILITIES =
      List.of(
          PRIVATE_RECORDS,
          MASKED_SUMS,
          ANALYSES,
          ANALYSES_2,
          ANALYSES_3,
          ANALYSES_4,
          BASE_MODELS,
          CHAT,
          CHAT_2,
          CORRECTIONS,
          TEXT_TASKS,
          PEFT,
          QUANTIZED_BASES,
          HEADS,
          SOLVED_HEADS,
          SOLVED_HEADS_2,
          NOISY_HEADS,
          NOISY_HEADS_2,
          ENCODERS,
          ENCODERS_2,
          DECODERS,
          WINDOWS,
          PREFIXES,
          TABLES_2,
          TABLES_3,
          TABLES_4,
          WHOLE_VALIDATION,
          VISION,
          VISION_2,
          TRAINED_TOKENS,
          CLASS_WEIGHTS,
          CLASS_NAMES,
          BEGIN_TOKENS,
          MIN_PASSES,
          SCHEDULES,
          DECODERS_2,
          TOOLS,
          JOINT_STEPS,
          TRAINER_SETTINGS,
          TASK_JOBS,
          STUDIES);

  /** The site takes a {@code JobNews}. */
  public static final String JOB_NEWS = "job-news/1";

  /** The site gets no task of a job before its {@code Consent}. */
  public static final String CONSENT = "consent/1";

  /**
   * The site answers every job with a {@code Consent} that covers its data too, and takes a {@code
   * CatalogueRequest}.
   */
  public static final String ANSWERS = "answers/1";

  /** The site takes a {@code PrivateReleases}. */
  public static final String PRIVATE_RELEASES = "private-releases/1";

  /** All that a coordinator knows. */
  public static final List<String> KNOWN =
      Stream.concat(CAPABILITIES.stream(), Stream.of(JOB_NEWS, CONSENT, PRIVATE_RELEASES, ANSWERS))
          .toList();

  /** Bytes of a home's id. */
  public static final int HOME_ID_BYTES = 16;

  /**
   * Checks the id.
   *
   * @throws ProtocolException when it has another length
   */
  public Caller {
    Objects.requireNonNull(site, "site");
    Objects.requireNonNull(address, "address");
    if (!homeId.isEmpty() && homeId.size() != HOME_ID_BYTES) {
      throw new ProtocolException(
          "hello has a home_id of %d bytes: say %d, or none"
              .formatted(homeId.size(), HOME_ID_BYTES));
    }
  }

  /** A site that shows no evidence. */
  public Caller(SiteName site, ByteString homeId, String address, List<String> capabilities) {
    this(site, homeId, address, capabilities, Evidence.getDefaultInstance());
  }
}
