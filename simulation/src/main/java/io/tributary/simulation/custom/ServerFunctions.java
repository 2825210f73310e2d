package io.tributary.simulation.custom;

import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.Algorithm;
import io.tributary.common.algorithm.Custom;
import io.tributary.common.algorithm.ServerRules;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.program.Exchanges;
import io.tributary.common.stated.StatedJob;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The functions that were passed to {@code tributary.simulate}, by their names; null for none.
 *
 * @param directory through which they are called: see {@link FunctionCalls}
 * @param test the digest of a test set on which the trainer evaluates
 */
public record ServerFunctions(
    String directory,
    @Nullable String aggregate,
    @Nullable String serverStep,
    @Nullable String onUpdates,
    @Nullable String select,
    @Nullable String onRound,
    @Nullable String test) {
  /** Reads the file that the Python package writes. */
  public static ServerFunctions read(Path file) {
    return ConfigReader.readJson(
        ConfigReader.bytesOf(file), ServerFunctions.class, file.toString());
  }

  /** A solved head would pass by functions that choose the sites or work on their updates. */
  public boolean needTrainedHead() {
    return select != null || serverStep != null || seeUpdates();
  }

  boolean seeUpdates() {
    return aggregate != null || onUpdates != null;
  }

  /**
   * The job that names these functions as its rule and its server optimizer.
   *
   * @throws UserErrorException if the job states something that they would undo
   */
  public JobSpec into(JobSpec job, StatedJob stated) {
    refuse(Custom.isIn(job.aggregation(), job.server()), Custom.ONLY_SIMULATED);
    refuse(
        job.method().isAnalysis(),
        "an analysis has no updates: leave out your functions, such as aggregate= and on_round=");
    refuse(
        seeUpdates() && job.masksUpdates(),
        "aggregate= and on_updates= need single updates, and secure aggregation (privacy.masked) hides them: leave one of them out. server_step= works, because it sees only the mean");
    refuse(
        select != null && job.masksUpdates(),
        "select= does not go with privacy.masked, whose rounds need their members and a fixed quorum: leave one of them out");
    refuse(
        select != null && job.round().overSelection() > 1,
        "select= names the round's sites, and round.over-selection would ask others: leave one of them out");
    refuse(
        test != null && job.model().personal() != null,
        "test= does not go with model.personal: only the sites have whole models; leave it out");
    JobSpec named = needTrainedHead() ? Exchanges.without(job) : job;
    if (aggregate != null) {
      refuse(
          job.needs(Algorithm.Need.NOTE) || job.needs(Algorithm.Need.PLAIN_MEAN),
          "aggregate= does not go with algorithm.name "
              + job.algorithmUsed().name()
              + ", which weighs the updates itself: leave one of them out");
      refuse(
          !List.of(AggregationRules.DEFAULT, AggregationRules.UNBOUNDED).contains(job.aggregation())
              && !((stated.isCopy() || !stated.states("aggregation"))
                  && job.method() == Method.BALANCED_ROUNDS),
          "the job sets aggregation, and aggregate= would replace it: leave one of them out");
      named = named.withAggregation(new AggregationRules(new Custom(aggregate)));
    }
    if (serverStep != null) {
      refuse(
          !job.server().equals(ServerRules.DEFAULT) && stated.choseServerOf(job),
          "the job sets server, and server_step= would replace it: leave one of them out");
      named = named.withServer(ServerRules.of(new Custom(serverStep)));
    }
    return named;
  }

  private static void refuse(boolean stated, String why) {
    if (stated) {
      throw UserErrorException.usage(why);
    }
  }
}
