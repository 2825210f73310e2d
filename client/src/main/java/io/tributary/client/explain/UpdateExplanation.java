package io.tributary.client.explain;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.tributary.client.AgentOptions;
import io.tributary.client.SiteConfig;
import io.tributary.client.agent.BorrowedTrainer;
import io.tributary.client.agent.BudgetOverlap;
import io.tributary.client.agent.SiteTrainers;
import io.tributary.client.analysis.ExactRelease;
import io.tributary.client.analysis.ReleaseGate;
import io.tributary.client.analysis.SiteAnalysis;
import io.tributary.client.config.MetricNames;
import io.tributary.client.config.SiteDatasets;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.config.SiteTraining;
import io.tributary.client.config.TrainingChoices;
import io.tributary.client.config.TrustedSites;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.client.task.DataChecks;
import io.tributary.client.terms.PrivateTerms;
import io.tributary.client.terms.UpdateTerms;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.algorithm.MaskFormat;
import io.tributary.common.algorithm.UpdateEncoding;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.job.Objective;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.job.Statistics;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.masks.Members;
import io.tributary.common.program.Disclosure;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.Trait;
import io.tributary.common.stated.FileDigests;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.v1.BaseRequest;
import io.tributary.common.wire.v1.CertificateRequest;
import io.tributary.common.wire.v1.CheckAnswer;
import io.tributary.common.wire.v1.ChunkHeader;
import io.tributary.common.wire.v1.Consent;
import io.tributary.common.wire.v1.EvaluationReport;
import io.tributary.common.wire.v1.Heartbeat;
import io.tributary.common.wire.v1.Hello;
import io.tributary.common.wire.v1.LogRequest;
import io.tributary.common.wire.v1.ModelRequest;
import io.tributary.common.wire.v1.OpenAnswer;
import io.tributary.common.wire.v1.Refusal;
import io.tributary.common.wire.v1.TaskAnswer;
import io.tributary.common.wire.v1.TaskProgress;
import io.tributary.common.wire.v1.UploadCommit;
import io.tributary.common.wire.v1.UploadOffer;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Exactly what would leave this site for a job, said before anything leaves: the content of {@code
 * tributary client explain --config FILE --job FILE}.
 *
 * <p>Read from what the session itself uses: tensors, stages, bounds, weight and metrics from
 * {@link UpdateTerms}, message fields from the protocol's schema. All parts are plain values, fit
 * for JSON; {@link #text()} is for people.
 *
 * @param site this site's name, which its certificate shows to the coordinator
 * @param job the job's name
 * @param refusal why this site's policy would refuse the job, or null if it would not
 * @param tensors what an update holds, in order; frozen tensors are not in it
 * @param updateBytes length of one update
 * @param encoding what each of its values is
 * @param chunkBytes length of one of its chunks
 * @param chunks number of its chunks
 * @param transformations what happens to an update on the way, in order, with bounds
 * @param exampleCount training examples in this site's data
 * @param weight what an update says of them: at most {@code update.max-weight}
 * @param stepsPerRound optimizer steps of one task; shows in progress reports
 * @param stepsOrigin who says how many
 * @param metrics names of the numbers that go with an update
 * @param evaluationExamples predictions of an evaluation (bytes, tokens or texts), told in its
 *     report
 * @param messages every kind of message that a site sends, with its fields
 * @param staysHome what never leaves
 * @param privacy what a private job promises and costs; null for another job
 * @param masks what masks hide of the update, and from whom; lastly a warning, if statistics or a
 *     solved model would show a few persons together with an earlier job
 * @param withheld what the site's {@code policy.metrics} keeps back of an evaluation
 * @param jobDigest for {@code policy.jobs}
 * @param modelDigest for {@code policy.models}
 * @param statistics the very answer to a job that asks for them; else null
 * @param analysis the sums of a job with an analysis; else null
 * @param headSums what leaves to solve the head, or null. If nothing else is trained, there are no
 *     tensors
 * @param warning why this job would expose a few rows together with an earlier one, or null. JSON
 *     has it only among the {@code masks} or the analysis's caveats
 * @param cost what a private job would take of the budget, in one sentence; else null
 */
public record UpdateExplanation(
    String site,
    String job,
    String refusal,
    List<Tensor> tensors,
    long updateBytes,
    String encoding,
    int chunkBytes,
    long chunks,
    List<String> transformations,
    long exampleCount,
    long weight,
    long stepsPerRound,
    String stepsOrigin,
    List<String> metrics,
    long evaluationExamples,
    List<Message> messages,
    List<String> staysHome,
    List<String> privacy,
    List<String> masks,
    List<String> withheld,
    String jobDigest,
    String modelDigest,
    Statistics statistics,
    AnalysisExplanation analysis,
    List<String> headSums,
    @JsonIgnore String warning,
    @JsonIgnore String cost,
    @JsonIgnore Objective objective) {
  private static final String WARNING = "WARNING about this job: ";

  /**
   * One tensor of an update.
   *
   * @param name in the model's layout
   * @param shape dimensions
   * @param bytes in the job's encoding
   */
  public record Tensor(String name, List<Integer> shape, long bytes) {}

  /**
   * One kind of message.
   *
   * @param name in the protocol's schema
   * @param fields of the message; those of a message within it as {@code outer.inner}
   */
  public record Message(String name, List<String> fields) {}

  /** The messages that {@code ClientTasks} and the wire below it send for a site. */
  static final List<Descriptor> SITE_MESSAGES =
      List.of(
          Hello.getDescriptor(),
          Heartbeat.getDescriptor(),
          TaskAnswer.getDescriptor(),
          TaskProgress.getDescriptor(),
          UploadOffer.getDescriptor(),
          ChunkHeader.getDescriptor(),
          UploadCommit.getDescriptor(),
          EvaluationReport.getDescriptor(),
          LogRequest.getDescriptor(),
          OpenAnswer.getDescriptor(),
          CheckAnswer.getDescriptor(),
          Consent.getDescriptor(),
          ModelRequest.getDescriptor(),
          BaseRequest.getDescriptor(),
          CertificateRequest.getDescriptor(),
          Refusal.getDescriptor());

  /** Fields of this name hold a sentence that this program makes up. */
  private static final List<String> FREE_TEXT = List.of("reason", "refusal");

  private static List<String> staysHome(JobSpec job) {
    return List.of(
        "the rows of a table, and this site's own names of columns and values, but for the labels and common values that its steward or its policy sends",
        "the texts, and any part, name or path of them",
        "images, the names of their files, and DICOM tags",
        Trait.ENCODES_RECORDS.holdsFor(job) || job.method() == Method.JOINT_STEPS
            ? "optimizer state; and gradients, activations and losses, except in the sums above"
            : "gradients, optimizer state, activations and single losses",
        "metrics that the job does not declare",
        "the private key and this site's configuration");
  }

  /** What {@code client explain} would say, from the trainer of a site that runs. */
  public static UpdateExplanation ofRunning(
      SiteConfig config, LocalTrainer trainer, JobSpec job, AgentOptions options) {
    // The site's own program does one thing at a time, so a second one is asked.
    return job.model().external() != null
        ? of(config, job)
        : of(config, new BorrowedTrainer(trainer), job, options.limits(), options.clock());
  }

  /**
   * Explains a job at the site of a configuration: reads its certificate and its data.
   *
   * @throws UserErrorException if a file is not usable, or this site cannot serve the job at all
   */
  public static UpdateExplanation of(SiteConfig config, JobSpec job) {
    return of(config, job, AgentOptions.standard());
  }

  /** The same for a site that runs with these options, such as a trainer of its own. */
  public static UpdateExplanation of(SiteConfig config, JobSpec job, AgentOptions options) {
    try (LocalTrainer trainer =
        options.trainers().open(config.withOnly(SiteDatasets.nameIn(job)))) {
      List<String> overlaps = BudgetOverlap.inFiles(config, job);
      if (!overlaps.isEmpty()) {
        throw new TaskRefusedException(String.join("; ", overlaps));
      }
      return of(config, trainer, job, options.limits(), options.clock());
    } catch (TaskRefusedException e) {
      throw new UserErrorException(
          UserErrorException.Kind.REFUSED, "this site would refuse the job: " + e.getMessage(), e);
    }
  }

  /** The same with a trainer that is open, and stays so. */
  public static UpdateExplanation of(
      SiteConfig site, LocalTrainer trainer, JobSpec job, WireLimits limits, Clock clock) {
    SiteConfig config = site.forDataset(job.dataset());
    TlsMaterial identity = config.tls().load(clock);
    SiteName name = identity.site();
    site.offeredDatasets()
        .objection(job, name)
        .ifPresent(why -> {
          throw new TaskRefusedException(why);
        });
    if (job.method().isAnalysis()) {
      return ofAnalysis(identity, config, trainer, job, limits);
    }
    SitePolicy policy = config.policy();
    if (!job.asksStatistics() && (job.protectsRecords() || site.budgets().demandsNoise(job))) {
      return Kinds.with(
          ofPrivate(name, config, site.readAccount(), trainer, job, limits),
          "masks",
          masks(identity, policy, job));
    }
    Map<String, Object> parts =
        Kinds.parameters(of(name, policy, config.training(), trainer, job, limits));
    List<String> notes = new ArrayList<>();
    ReleaseGate gate = new ReleaseGate(config.homePath());
    Consumer<ExactRelease> compare =
        release ->
            gate.warning(release)
                .ifPresent(why -> {
                  parts.putIfAbsent("warning", why);
                  notes.add(WARNING + why);
                });
    if (job.asksStatistics()) {
      parts.put(
          "statistics",
          SiteTrainers.statistics(config)
              .answer(
                  job,
                  false,
                  () -> {},
                  (table, columns) ->
                      compare.accept(ExactRelease.ofStatistics(job, policy, table, columns))));
    } else {
      notes.addAll(
          job.compare() == null
              ? masks(identity, policy, job)
              : List.of(Disclosure.COMPARISON.text()));
      ExactRelease.ofModel(job, policy, any -> SiteTrainers.data(trainer, job)).ifPresent(compare);
    }
    parts.put("masks", List.copyOf(notes));
    return Kinds.create(UpdateExplanation.class, parts);
  }

  private static UpdateExplanation ofAnalysis(
      TlsMaterial identity,
      SiteConfig config,
      LocalTrainer trainer,
      JobSpec job,
      WireLimits limits) {
    SitePolicy policy = config.policy();
    ReleaseGate gate = new ReleaseGate(config.homePath());
    PolicyChecks.objectionToModel(policy, job)
        .ifPresent(why -> {
          throw new TaskRefusedException(why);
        });
    SiteAnalysis<?> here = SiteAnalysis.open(job, policy, SiteAnalysis.read(job, trainer));
    Map<String, Object> parts =
        Kinds.parameters(
            explained(
                identity.site(),
                job,
                policy,
                SiteTraining.AS_THE_JOB_SAYS,
                new UpdateTerms(job, SiteAnalysis.PLAN, limits),
                here.refusal().orElse(null),
                null));
    Optional<String> warning = gate.warning(here.release());
    parts.putAll(
        Map.of(
            "tensors",
            List.of(),
            "transformations",
            List.of(),
            "encoding",
            "whole numbers of 40 bits",
            "masks",
            masks(identity, policy, job),
            "analysis",
            AnalysisExplanation.of(job, here, warning.map(why -> WARNING + why))));
    warning.ifPresent(why -> parts.put("warning", why));
    return Kinds.create(UpdateExplanation.class, parts);
  }

  private static List<String> masks(TlsMaterial identity, SitePolicy policy, JobSpec job) {
    if (!job.masksUpdates()) {
      return List.of("no secure aggregation: the coordinator stores this update in the clear");
    }
    List<String> members = job.privacy().members();
    Set<String> trusted =
        new HashSet<>(
            policy.trustedSites() == null ? Set.of() : TrustedSites.trusted(policy).keySet());
    trusted.add(identity.site().value());
    int size =
        members == null
            ? Math.min(job.round().cohort(), PrivacyRules.MOST_MEMBERS)
            : members.size();
    int needed = RoundProgram.of(job).minTrusted(size);
    long known = trusted.stream().filter(name -> members == null || members.contains(name)).count();
    return List.of(
        "secure aggregation: the coordinator learns only the sum of at least %d updates (not reviewed yet)"
            .formatted(job.round().quorum()),
        policy.trustedSites() == null
            ? "masked against a coordinator that follows the rules; not against one that issues"
                + " certificates: see policy.trusted-sites"
            : "policy.trusted-sites: of %d members %d must be known here, and with this site %d are%s"
                .formatted(
                    size,
                    needed,
                    known,
                    known < needed
                        ? ": THIS SITE WILL REFUSE TO TRAIN until the list has more"
                        : ""),
        members == null
            ? "members: all sites of round 0; more than two thirds of them open a sum"
            : "members: %s; %d of them open a sum"
                .formatted(String.join(", ", members), Members.threshold(members.size(), job)),
        "members learn the names of the contributors",
        !job.method().isAnalysis() && !Trait.POOLED_CELLS.holdsFor(job)
            ? "weight, metrics and evaluations are not masked"
            : "a refusal is not masked",
        "aggregation.max-share and aggregation.max-norm-ratio are off: nobody sees a site that"
            + " lies",
        String.format(
            Locale.ROOT,
            "at most %,d bytes follow the values: a nonce, and shares of the mask's key under pads",
            Members.mostTrailerBytes(job)),
        "this site's line in the policy.trusted-sites of others: "
            + identity.site()
            + " "
            + Certificates.fingerprint(identity.chain().get(0).getPublicKey()));
  }

  private static UpdateExplanation ofPrivate(
      SiteName site,
      SiteConfig config,
      SpendAccount account,
      LocalTrainer trainer,
      JobSpec job,
      WireLimits limits) {
    String refusal =
        DataChecks.checkPrivate(job, config.policy(), config.training(), trainer, account)
            .refusal();
    if (!job.protectsRecords()) {
      throw new TaskRefusedException(refusal);
    }
    try {
      PrivateTerms terms =
          DataChecks.privateTerms(
              job, config.policy(), config.training(), () -> trainer.records(job), account);
      return Kinds.with(
          explained(
              site,
              job,
              config.policy(),
              config.training(),
              new UpdateTerms(terms, limits),
              refusal,
              account.explain(terms)),
          "cost",
          account.cost(terms));
    } catch (UserErrorException e) {
      throw new TaskRefusedException(e.getMessage(), e);
    }
  }

  /**
   * Explains a job at a site whose name and data are known already.
   *
   * @param trainer knows the site's data; its numerical engine is not loaded
   * @throws UserErrorException if the update cannot be sent at all
   * @throws TaskRefusedException if the site's data cannot serve the job, or the job does not leave
   *     to the site what it has chosen
   */
  static UpdateExplanation of(
      SiteName site,
      SitePolicy policy,
      SiteTraining training,
      LocalTrainer trainer,
      JobSpec job,
      WireLimits limits) {
    Optional<String> objection = PolicyChecks.objectionToModel(policy, job);
    if (objection.isPresent()) {
      // Such a job may be made to be costly: it is not looked at any further, as in the session.
      throw new TaskRefusedException(objection.get());
    }
    LocalPlan plan = trainer.plan(TrainingChoices.chosen(training, job));
    return explained(
        site,
        job,
        policy,
        training,
        new UpdateTerms(job, plan, limits),
        PolicyChecks.objectionToSteps(policy, plan.steps() * job.passes()).orElse(null),
        null);
  }

  private static UpdateExplanation explained(
      SiteName site,
      JobSpec offered,
      SitePolicy policy,
      SiteTraining training,
      UpdateTerms terms,
      String refusal,
      List<String> privacy) {
    JobSpec job = terms.job();
    LocalPlan plan = terms.plan();
    UpdateEncoding encoding = job.update().encoding();
    int values = job.updateLayout().trainableCount();
    double bytesPerValue = (double) encoding.byteCount(values) / values;
    boolean joint = job.method() == Method.JOINT_STEPS;
    boolean updates =
        !Trait.SINGLE_PASS.holdsFor(job) && !ValidationJob.isOne(job) && job.compare() == null;
    return new UpdateExplanation(
        site.value(),
        job.name(),
        refusal,
        job.updateLayout().trainableTensors().stream()
            .filter(any -> updates)
            .map(t ->
                new Tensor(
                    t.name(),
                    t.shape(),
                    job.masksUpdates() || joint
                        ? (long) t.size() * MaskFormat.VALUE_BYTES
                        : Math.round(t.size() * bytesPerValue)))
            .toList(),
        updates ? job.sizes().updateBytes() : 0,
        joint
            ? ExplanationText.GRADIENT_SUM
            : job.masksUpdates() ? "as a masked whole number of 40 bits" : encoding.describe(),
        terms.chunkBytes(),
        updates ? (job.sizes().updateBytes() - 1) / terms.chunkBytes() + 1 : 0,
        updates ? terms.transformations() : List.of(),
        plan.exampleCount(),
        terms.weight(),
        plan.steps() * job.passes(),
        TrainingChoices.stepsOrigin(training, job),
        job.trainingMetrics().stream().filter(metric -> PolicyChecks.lets(policy, metric)).toList(),
        terms.validationCount(),
        SITE_MESSAGES.stream().map(UpdateExplanation::explain).toList(),
        staysHome(job),
        privacy,
        List.of(),
        Stream.of(MetricNames.LOSS, MetricNames.SCORES)
            .filter(name -> !PolicyChecks.lets(policy, name))
            .toList(),
        FileDigests.of(offered),
        FileDigests.ofModel(offered),
        null,
        null,
        RoundProgram.of(job)
            .headSums()
            .map(sums -> HeadSumsReview.sentences(job, sums))
            .orElse(null),
        null,
        null,
        job.objective());
  }

  private static Message explain(Descriptor message) {
    List<String> fields = new ArrayList<>();
    addFields("", message, fields);
    if (message.equals(ChunkHeader.getDescriptor())) {
      fields.add("the chunk's raw bytes of the update");
    }
    return new Message(message.getName(), List.copyOf(fields));
  }

  private static void addFields(String prefix, Descriptor message, List<String> fields) {
    for (FieldDescriptor field : message.getFields()) {
      String name = prefix + field.getName();
      if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE && !field.isMapField()) {
        addFields(name + ".", field.getMessageType(), fields);
      } else {
        fields.add(FREE_TEXT.contains(field.getName()) ? name + " (free text)" : name);
      }
    }
  }

  /** The explanation for people; several lines, the last one ended. */
  public String text() {
    return new ExplanationText(this).text();
  }
}
