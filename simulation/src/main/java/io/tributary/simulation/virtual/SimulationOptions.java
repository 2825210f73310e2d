package io.tributary.simulation.virtual;

import static io.tributary.common.config.UserErrorException.usage;

import io.tributary.common.job.JobSpec;
import io.tributary.common.tls.SiteName;
import io.tributary.common.usage.Require;
import io.tributary.simulation.custom.ServerFunctions;
import io.tributary.training.engine.Precision;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.SortedMap;

/**
 * Everything that a simulation is made of.
 *
 * @param job fitted by {@link SimulationRules}
 * @param data what is dealt
 * @param dataName where the texts come from, for people
 * @param sites how many
 * @param partition how the texts are dealt
 * @param dropout probability that a site which took a training task goes away
 * @param workers threads that train; results do not depend on it
 * @param threadsPerWorker of the maths library; results do depend on it, as with {@code
 *     training.threads} of a deployed site
 * @param out the directory that holds everything; goes on from what is there
 * @param liars who lies, and how
 * @param masks whether a masked job's masks are put in; the model is the same without them
 * @param initialWeights the directory of the model that the job starts from; or null
 * @param test records that no site has, for a job with {@code evaluate.on: test}; or null
 * @param keepSpools whether the coordinator keeps the updates of published rounds
 * @param precision as {@code training.precision} of a deployed site
 * @param functions of the user, which take part in every round; or null
 */
public record SimulationOptions(
    JobSpec job,
    SimulatedData data,
    String dataName,
    int sites,
    Partition partition,
    double dropout,
    int workers,
    int threadsPerWorker,
    Path out,
    Liars liars,
    boolean masks,
    Path initialWeights,
    TestSet test,
    boolean keepSpools,
    String precision,
    ServerFunctions functions,
    SiteTerms terms) {

  /**
   * Sites that have their data, on one worker; the name tells one simulation's data from another's.
   */
  public static SimulationOptions of(
      JobSpec job, SortedMap<SiteName, SimulatedData.Site> sites, String dataName, Path out) {
    return new SimulationOptions(
        job,
        new SimulatedData.Given(sites),
        dataName,
        sites.size(),
        new Partition.ByFile(),
        0,
        1,
        1,
        out,
        Liars.NONE,
        false,
        null,
        null,
        false,
        Precision.AUTO.toString(),
        null,
        SiteTerms.NONE);
  }

  /** Most workers. */
  public static final int MAX_WORKERS = 256;

  /** Checks the bounds. */
  public SimulationOptions {
    job = NamedSites.withoutDataset(job);
    Precision unusedButChecked = Require.checked(() -> Precision.of("--precision", precision));
    Require.range("--workers", workers, 1, MAX_WORKERS);
    Require.that(
        threadsPerWorker >= 1, "--threads is " + threadsPerWorker + " but must be at least 1");
    if (liars.sites() > 0 && job.protectsRecords()) {
      throw usage(
          "--attackers cannot be simulated in a job with privacy.protect: record: leave one of them"
              + " out");
    }
    if (masks && !job.masksUpdates()) {
      throw usage("--masks needs a job with privacy.masked: true");
    }
    if (masks && job.evaluatesOnTest()) {
      throw usage(
          "--masks does not go with evaluate.on: test: sites give their keys in their first evaluation. Leave out --masks; the model is the same");
    }
    Require.that(
        liars.sites() <= sites,
        "--attackers is %s but must be 0 to the number of sites, which is %s"
            .formatted(liars.sites(), sites));
  }

  /** Deals the data, and returns the sites that have not declined. */
  public SortedMap<SiteName, SimulatedData.Site> deal() {
    return SiteTerms.apply(
        data.deal(job, partition, sites, threadsPerWorker),
        terms.declining(),
        terms.policy().leastCell());
  }

  /** What the run computes in. In one that began before int8, {@code auto} goes without it. */
  public Precision usedPrecision() {
    try {
      return OutDirectory.precision(this);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Equal for equal test sets; null without one. */
  String testDigest() throws IOException {
    return test != null ? test.digest() : functions == null ? null : functions.test();
  }
}
