package io.tributary.client.task;

import io.tributary.client.home.Outbox;
import io.tributary.client.home.SpendFile;
import io.tributary.client.privacy.NoisePlan;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.client.storage.ClientStorage;
import io.tributary.client.terms.PrivateTerms;
import io.tributary.client.terms.TaskOrder;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.Outlook;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.head.HeadShape;
import io.tributary.common.head.NoisyHeadSums;
import io.tributary.common.head.NoisyUpload;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.PrivateScore;
import io.tributary.common.privacy.NoisySum;
import io.tributary.common.program.Exchanges;
import io.tributary.common.program.NoisyHeadProgram;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.v1.PrivateReport;
import io.tributary.training.PrivateSteps;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.DoubleStream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A site's answers in a private job. Each takes its sample and its noise from the account, and is
 * charged there before it leaves.
 */
@NullMarked
final class NoisyAnswers {
  private static final Logger LOG = LoggerFactory.getLogger(NoisyAnswers.class);

  private final SiteName site;
  private final ClientStorage storage;
  private final CrashPoint crash;

  /** Values that may leave only after their charge. */
  record Unpaid<T>(T values, Outbox.Charge charge) {}

  NoisyAnswers(SiteName site, ClientStorage storage, CrashPoint crash) {
    this.site = site;
    this.storage = storage;
    this.crash = crash;
  }

  Unpaid<float[]> update(TaskOrder order, float[] weights, TaskControl control) {
    PrivateTerms terms = order.terms().privacy();
    double sigma = storage.account(site).noise(order.id(), terms);
    byte[] sample = draw(order, sigma, terms.rate(), terms.job().local().steps());
    double[] noisy =
        new PrivateWork(order.id().round(), order.stage(), sigma, 0)
            .train(terms, weights, sample, control);
    float[] delta = new float[noisy.length];
    for (int i = 0; i < delta.length; i++) {
      delta[i] = (float) noisy[i];
    }
    return new Unpaid<>(
        order.terms().prepare(new LocalUpdate(delta, terms.split().training().length, Map.of())),
        update ->
            charge(
                SpendFile.Line.train(
                    order.id(),
                    sigma,
                    terms.rate(),
                    terms.job().local().steps(),
                    update.manifest().digest())));
  }

  Unpaid<long[]> gradients(TaskOrder order, float[] weights, TaskControl control) {
    PrivateTerms terms = order.terms().privacy();
    SpendFile.Plan plan = storage.account(site).jointStep(order.id(), terms.job());
    double own = Objects.requireNonNullElse(plan.ownSigma(), plan.sigma());
    byte[] sample = draw(order, plan.sigma(), plan.rate(), 1);
    double[] noisy =
        new PrivateWork(order.id().round(), order.stage(), own, 0)
            .train(terms, weights, sample, control);
    return new Unpaid<>(
        DoubleStream.of(noisy).mapToLong(whole -> (long) whole).toArray(),
        update ->
            charge(
                SpendFile.Line.train(
                    order.id(), plan.sigma(), plan.rate(), 1, update.manifest().digest())));
  }

  Unpaid<long[]> headSums(TaskOrder order, float[] weights, TaskControl control)
      throws IOException {
    PrivateTerms terms = order.terms().privacy();
    JobSpec job = terms.job();
    HeadShape shape = Exchanges.layer(job).shape();
    NoisyUpload upload = new NoisyHeadProgram(job).upload();

    int records = Math.min(upload.maxRecords(), terms.split().training().length);
    SpendFile.Sums plan = storage.account(site).sumNoise(order.id(), job);
    int units = plan.schedule().unitsOf(order.id().round());
    // Sums in digits open more than their total, so they get the whole noise.
    double sigma =
        (upload.form() == NoisyUpload.Form.WHOLE ? plan.ownSigma() : plan.sigma())
            / Math.sqrt(units);
    double[] noisy =
        new PrivateWork(order.id().round(), order.stage(), sigma, 0).run(terms, weights, control);
    // Others rely on shared noise, so no weight may shrink it.

    boolean shared = Exchanges.shareNoise(job);
    boolean byClass = !shared && job.objective() == Objective.CLASSIFICATION;
    boolean census = order.stage().isCensus();
    double[] counts =
        !byClass
            ? new double[0]
            : census
                ? NoisyHeadSums.classCounts(shape, noisy, records, sigma)
                : keptCounts(order, shape.outputs(), records);
    double[] byRow =
        shared
            ? repeated(1, shape.outputs() + 1)
            : NoisyHeadSums.weights(shape, counts, records, plan.sigma());
    return new Unpaid<>(
        upload.values(NoisyHeadSums.of(shape, order.stage().query(), noisy, records, sigma, byRow)),
        update -> {
          charge(
              SpendFile.Line.train(order.id(), plan.sigma(), 1, units, update.manifest().digest()));
          if (byClass && census) { // only once they are paid for, since later weights show them
            storage.state(site, order.id().runId()).keepClassCounts(counts);
          }
        });
  }

  /** A site that has missed the census takes its classes as even. */
  private double[] keptCounts(TaskOrder order, int classes, int records) throws IOException {
    return storage
        .state(site, order.id().runId())
        .classCounts(classes)
        .orElseGet(() -> repeated((double) records / classes, classes));
  }

  private static double[] repeated(double value, int count) {
    return DoubleStream.generate(() -> value).limit(count).toArray();
  }

  /** Evaluates a model, unless the spend file has its answer. */
  SiteReport evaluation(TaskOrder order, float[] weights, boolean mayScore, TaskControl control)
      throws IOException {
    SpendAccount account = storage.account(site);
    PrivateTerms terms = order.terms().privacy();
    boolean last = order.id().round() == RoundProgram.of(terms.job()).maxSequence();
    SpendFile.Line line = account.judged(order.id(), order.model().digest()).orElse(null);
    if (line == null && isGuess(order, weights)) {
      // This encodes the records, and shows the site's pace. Nothing of its result leaves.
      double[] unused = new PrivateWork(0, null, 1, 0).run(terms, weights, control);
      line =
          SpendFile.Line.guess(order.id(), account.judgeNoise(order.id()), order.model().digest());
      charge(line);
    } else if (line == null) {
      // A loss uses half of what it is charged. The last model's score gets all the other halves.
      double charged = account.judgeNoise(order.id());
      double sigma = NoisePlan.lossSigma(charged);
      double scoreSigma =
          last && mayScore ? sigma / Math.sqrt(account.savedHalves(order.id()) + 1.0) : 0;
      double[] sums =
          new PrivateWork(order.id().round(), null, sigma, scoreSigma).run(terms, weights, control);
      line =
          SpendFile.Line.judge(
                  order.id(),
                  charged,
                  order.model().digest(),
                  terms.split().heldOut().length,
                  (long) sums[0])
              .with(
                  new SpendFile.Score(
                      scoreSigma,
                      (long) sums[1],
                      sums.length > 2 ? List.of((long) sums[2], (long) sums[3]) : null));
      charge(line);
    }
    PrivateReport.Builder report =
        PrivateReport.newBuilder().setPersons(terms.data().records().arePersons());
    if (line.score() != null && mayScore) {
      report
          .setScoreTotal(line.score().sum() / PrivateSteps.LOSS_UNITS)
          .setScoreNoise(line.score().sigma());
      if (line.score().pairs() != null) {
        report.setScoreNoise(line.score().sigma() * PrivateSteps.NOISE_BESIDE_PAIRS);
        line.score().pairs().forEach(sum -> report.addRankedPairs(sum / PrivateSteps.LOSS_UNITS));
      }
    }
    if (last) {
      report.addAllRenyiCosts(account.costs(order.id().runId()));
    }
    int records = line.guesses() ? terms.split().heldOut().length : line.records();
    double loss =
        line.guesses()
            ? records * PrivateScore.lossOfGuess(terms.job())
            : Math.max(0, line.sum()) / PrivateSteps.LOSS_UNITS;
    return new SiteReport(new LocalEvaluation(loss, records), report.build());
  }

  private static boolean isGuess(TaskOrder order, float[] weights) {
    JobSpec job = order.terms().job();
    if (order.id().round() > 0 || !Exchanges.beginWithAGuess(job)) {
      return false;
    }
    float[] head = Exchanges.layer(job).read(weights);
    return NoisySum.squares(head, 0, head.length) == 0;
  }

  private byte[] draw(TaskOrder order, double sigma, double rate, int steps) {
    try {
      return storage.account(site).draw(order.id(), sigma, rate, steps);
    } catch (IOException e) {
      LOG.error("task={} cannot write the spend file: {}", order.id(), e.toString());
      throw new TaskRefusedException(
          "this site cannot write its spend file", Outlook.PASSING.cause(e));
    }
  }

  private void charge(SpendFile.Line line) throws IOException {
    storage.account(site).charge(line);
    crash.reached(CrashMoment.SPEND_RECORDED);
  }
}
