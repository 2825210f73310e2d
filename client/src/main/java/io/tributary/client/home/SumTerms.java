package io.tributary.client.home;

import io.tributary.client.terms.TaskOrder;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.masks.Members;
import io.tributary.common.model.TableConfig;
import io.tributary.common.program.Payload;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.Trait;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Sha256;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Digest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;

/**
 * What the masked sums of a run are of. Two sums of like updates, one without some site, give that
 * site's update; this decides whether a second run from the same model could be such a repeat. It
 * matters most for regressions, which all start from zeros.
 *
 * @param label the column that a model of a table learns; else null
 * @param training digest of what decides an update, beside the data and the model
 * @param sites all that are in every sum of the run; null if a sum may have other ones
 * @param rows null at a site without named data sets, or if they are not known
 * @param vectors see {@link #vectorsOf}; null unless the run solves a head
 * @param seed null in the files of releases up to f0be87fc
 */
public record SumTerms(
    String label, String training, List<String> sites, RowSample rows, String vectors, Long seed) {
  private static final int MAX_BYTES = 128 << 10;

  /** Stands for the training of a run with pooled cells, whose repeats the gate notices. */
  private static final String SAMPLED = "sampled";

  public static SumTerms of(TaskOrder order) {
    return of(
        order.terms().job(), order.masking() == null ? null : order.masking().members().names());
  }

  /** Returns the terms that a new job would have with the same sites as an earlier run. */
  public static SumTerms withSitesOf(SumTerms earlier, JobSpec job) {
    return of(
        job,
        earlier.sites == null || !job.masksUpdates()
            ? null
            : earlier.sites.stream().map(SiteName::new).toList());
  }

  /** Returns the terms of a job with these members, which are null if it masks no updates. */
  static SumTerms of(JobSpec job, List<SiteName> members) {
    // A site that is no member refuses such a job, and members open no sum below the quorum.
    boolean fixed =
        members != null
            && (job.privacy().members() == null || Members.hasOneSet(job))
            && job.round().quorum() == members.size();
    return new SumTerms(
        job.modelConfig() instanceof TableConfig table && table.label().name() != null
            ? table.label().name().toLowerCase(Locale.ROOT).replaceAll("[^\\p{L}\\p{N}]", "")
            : null,
        Trait.POOLED_CELLS.holdsFor(job)
            ? SAMPLED
            : Sha256.hex(
                ConfigReader.toCanonicalJson(
                    List.of(job.seed(), job.rounds(), job.model(), job.data(), job.local()))),
        fixed ? members.stream().map(SiteName::value).toList() : null,
        null,
        RoundProgram.of(job).sends(Payload.HEAD_SUMS) ? vectorsOf(job).hex() : null,
        job.seed());
  }

  /**
   * What decides the vectors of a job's first solve. Adapters start at zero, so they do not, and
   * neither does a head.
   */
  public static Digest vectorsOf(JobSpec job) {
    return Digest.sha256(
        ConfigReader.toCanonicalJson(
            List.of(
                job.seed(),
                job.model().base() == null
                    ? job.data().label().name()
                    : job.model().base().digest(),
                Trait.SINGLE_PASS.holdsFor(job)
                    ? ""
                    : Objects.toString(job.model().initialWeights(), ""))));
  }

  public SumTerms on(RowSample sample) {
    return new SumTerms(label, training, sites, sample, vectors, seed);
  }

  /**
   * Whether the difference of the two runs' sums singles out no site. The very same training is no
   * use but on changed data, and would show that change.
   */
  public boolean mayFollow(SumTerms earlier) {
    return SAMPLED.equals(earlier.training)
        || (label != null && earlier.label != null && !label.equals(earlier.label))
        || (rows != null && earlier.rows != null && rows.isApartFrom(earlier.rows))
        || (sites != null && sites.equals(earlier.sites) && !training.equals(earlier.training));
  }

  /** Writes them once, before the run's first update leaves. */
  public void keep(Path file) throws IOException {
    if (Files.notExists(file)) {
      DurableFiles.createOwnerOnlyDirectories(file.getParent());
      SiteHome.requireRoom(file.getParent(), "terms", "*");
      DurableFiles.writeOwnerOnly(file, Outbox.sealed(ConfigReader.toCanonicalJson(this)));
    }
  }

  /** Empty if they are missing or damaged: then every run from that model counts as a repeat. */
  public static Optional<SumTerms> read(Path file) {
    try {
      return Optional.of(
          ConfigReader.readJson(
              Outbox.unsealed(BoundedFile.read(file, MAX_BYTES)), SumTerms.class, file.toString()));
    } catch (IOException | Outbox.DamagedException | UserErrorException e) {
      return Optional.empty();
    }
  }
}
