package io.tributary.client.task;

import io.tributary.client.config.SiteDatasets;
import io.tributary.client.home.RowSample;
import io.tributary.client.home.SumTerms;
import io.tributary.client.storage.ClientStorage;
import io.tributary.client.terms.TaskOrder;
import io.tributary.client.train.Outlook;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.program.Trait;
import io.tributary.common.store.FloatFile;
import io.tributary.common.tensor.Layout;
import io.tributary.common.wire.Digest;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a repeat of a masked sum: two sums of the same updates, one without some site, give that
 * site's update.
 */
@NullMarked
final class MaskedRepeats {
  private static final int MAX_SAMPLES = 16;

  /** The first weights of a larger model are not drawn only to answer early. */
  private static final int MAX_DRAWN = 1 << 24;

  private static final String REMEDIES =
      "add noise, or let the site set policy.repeat-masked. See Repeats in docs/reference/privacy.md";

  private final ClientStorage storage;
  private final SiteDatasets datasets;
  private final Map<String, RowSample> samples = new ConcurrentHashMap<>(); // by run

  MaskedRepeats(ClientStorage storage, SiteDatasets datasets) {
    this.storage = storage;
    this.datasets = datasets;
  }

  /** Null unless the site has data sets to tell apart. */
  @Nullable RowSample rows(TaskOrder order) {
    return rows(order.id().runId(), order.terms().job());
  }

  private @Nullable RowSample rows(String run, JobSpec job) {
    if (samples.size() > MAX_SAMPLES) {
      samples.clear();
    }
    return datasets
        .sourceFor(job)
        .filter(any -> datasets.hasNamed())
        .map(source -> samples.computeIfAbsent(run, any -> RowSample.read(source, job)))
        .orElse(null);
  }

  void requireNone(TaskOrder order, Supplier<Digest> weights) throws IOException {
    JobSpec job = order.terms().job();
    Map<Digest, String> used =
        mayRepeat(job)
            ? Map.of()
            : storage.maskedBases(
                order.id().runId()::equals,
                earlier ->
                    (order.stage().isExchange() && continuesWithOtherSeed(job, earlier))
                        || SumTerms.of(order).on(rows(order)).mayFollow(earlier));
    Optional<String> refusal =
        refusal(job, used, order.stage().isExchange(), () -> Optional.of(weights.get()));
    if (refusal.isPresent()) {
      throw new TaskRefusedException(refusal.get(), Outlook.LASTING.cause(null));
    }
  }

  /** The gate of exact releases compares the sites of solves with pooled cells. */
  private boolean mayRepeat(JobSpec job) {
    return datasets.policyFor(job).repeatMasked() || Trait.POOLED_CELLS.holdsFor(job);
  }

  /** Says why the job's first task will be refused, whichever sites take part. */
  Optional<String> foreseen(JobSpec job) {
    if (job.rounds() == 0 || job.method().isAnalysis() || job.protectsRecords() || mayRepeat(job)) {
      return Optional.empty();
    }
    try {
      Map<Digest, String> used =
          storage.maskedBases(
              run -> jobOf(run).equals(job.name()),
              earlier ->
                  continuesWithOtherSeed(job, earlier)
                      || SumTerms.withSitesOf(earlier, job)
                          .on(rows(job.name(), job))
                          .mayFollow(earlier));
      return refusal(job, used, Trait.ENCODES_RECORDS.holdsFor(job), () -> firstWeights(job));
    } catch (IOException | UserErrorException e) {
      return Optional.empty(); // its first task meets the same trouble, and sends nothing
    }
  }

  /** Such a solve is held to the rule of any other solve. Its rounds are checked when they come. */
  private static boolean continuesWithOtherSeed(JobSpec job, SumTerms earlier) {
    return Trait.KEEPS_CLASSES.holdsFor(job)
        && earlier.seed() != null
        && earlier.seed().longValue() != job.seed();
  }

  private static Optional<Digest> firstWeights(JobSpec job) {
    Layout layout = job.modelConfig().layout();
    if (job.model().initialWeights() != null) {
      return Optional.of(Digest.fromHex(job.model().initialWeights()));
    }
    return layout.parameterCount() > MAX_DRAWN
        ? Optional.empty()
        : Optional.of(Digest.of(FloatFile.sha256(InitialWeights.create(layout, job.seed()))));
  }

  private static Optional<String> refusal(
      JobSpec job, Map<Digest, String> used, boolean encodes, Supplier<Optional<Digest>> weights) {
    if (used.isEmpty()) {
      return Optional.empty();
    }
    String encoded = encodes ? used.get(SumTerms.vectorsOf(job)) : null;
    if (encoded == null && encodes && Trait.KEEPS_CLASSES.holdsFor(job)) {
      encoded = weights.get().map(used::get).orElse(null);
    }
    if (encoded != null) {
      return Optional.of(
          "this site's vectors from this very model and seed are in a masked sum of run %s, and a repeat could betray them: state another seed, %s"
              .formatted(encoded, REMEDIES));
    }
    return weights
        .get()
        .map(used::get)
        .map(run ->
            "this site's update from this very model is in a masked sum of run %s, and a repeat could betray it: start from other weights%s, %s"
                .formatted(
                    run,
                    job.model().initialWeights() == null
                        ? " (another seed for a network, or `job clone "
                            + jobOf(run)
                            + " --from-head`)"
                        : "",
                    REMEDIES));
  }

  private static String jobOf(String run) {
    return run.substring(0, Math.max(0, run.lastIndexOf('.')));
  }
}
