package io.tributary.client.task;

import io.tributary.client.consent.JobRemarks;
import io.tributary.client.home.LocalState;
import io.tributary.client.storage.ClientStorage;
import io.tributary.client.terms.TaskOrder;
import io.tributary.client.terms.TrainedUpdate;
import io.tributary.client.terms.UpdateTerms;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.algorithm.Algorithm;
import io.tributary.common.algorithm.Algorithm.Need;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.FloatFile;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tls.SiteName;
import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Map;
import java.util.OptionalDouble;

/**
 * One training task as the job's {@link Algorithm} does it, with personal tensors and error
 * feedback.
 *
 * <pre>
 * state ─► algorithm ─► trainer ─► less personal tensors ─► plus what was left over ─► stages ─► rounding ─► state
 * </pre>
 */
final class LocalRound implements Algorithm.Site {
  /** A pass at this rate moves nothing, so its mean loss is that of the round's model. */
  private static final double STANDING_RATE = 1e-30;

  private final UpdateTerms terms;
  private final JobSpec job;
  private final Layout layout;
  private final SiteName site;
  private final int round;
  private final int sequence; // of the receipt, which counts exchanges too
  private final int forgotten; // the sequence up to which there is no state

  private final BitSet leftOut;
  private final LocalTrainer trainer;
  private final TaskControl control;
  private final float[] serverVector;
  private float[] weights;
  private float[] own = new float[0];
  private Map<String, Double> metrics;
  private long examples;
  private int passes;
  private long steps;

  /** The offered values are the round's model, perhaps followed by the coordinator's vector. */
  LocalRound(
      TaskOrder order, SiteName site, float[] offered, LocalTrainer trainer, TaskControl control) {
    this.terms = order.terms();
    this.job = order.stage().retreat().slowed(terms.job());
    this.forgotten = order.id().round() - order.stage().round() + order.stage().retreat().round();
    this.layout = job.modelConfig().layout();
    this.site = site;
    this.round = order.stage().round();
    this.sequence = order.id().round();
    this.leftOut = order.stage().leftOut();
    this.trainer = trainer;
    this.control = control;
    this.steps = terms.plan().steps();
    int count = layout.parameterCount();
    this.weights = offered.length == count ? offered : Arrays.copyOf(offered, count);
    this.serverVector =
        Arrays.copyOfRange(
            offered, count, count + (int) (job.sizes().sentVectorBytes() / Float.BYTES));
  }

  boolean mixedASeed() {
    return metrics.containsKey(JobRemarks.MIXED_SEED);
  }

  /** Trains, and keeps the state that goes with the update. */
  TrainedUpdate make(ClientStorage storage, String run) throws IOException {
    if (!leftOut.isEmpty()) {
      var unusedOrRefused = trainer.personsByClass(job); // else it would learn them all the same
    }
    Algorithm algorithm = job.algorithmUsed();
    boolean personal = job.model().personal() != null;
    LocalState state = job.keepsStateAtSites() ? storage.state(site, run) : null;
    float[] leftOver = new float[0];
    if (state != null) {
      LocalState.Vectors before = state.before(sequence, forgotten, job);
      leftOver = before.leftOver();
      own =
          before.own() != null
              ? before.own()
              : job.hasOwnModels()
                  ? job.ownLayout().trainableValues(weights)
                  : new float[job.ownLayout().trainableCount()];
    }
    if (personal) {
      weights = job.ownLayout().withTrainableValues(weights, own);
    }
    OptionalDouble note =
        algorithm.needs(Need.NOTE)
            ? OptionalDouble.of(algorithm.note(this))
            : OptionalDouble.empty();
    if (note.isPresent()) {
      algorithm
          .objection(note.getAsDouble(), round)
          .ifPresent(why -> {
            throw new TaskRefusedException(why);
          });
    }
    float[] values = algorithm.train(this);
    if (note.isPresent() && job.correctsExternally()) {
      note = OptionalDouble.of(algorithm.note(this)); // only now are the trainer's steps known
    }
    control.checkNotCancelled();
    if (personal) {
      float[] moved = layout.withTrainableValues(new float[0], values);
      values = job.updateLayout().trainableValues(moved);
      moved = job.ownLayout().trainableValues(moved);
      for (int i = 0; i < own.length; i++) {
        own[i] += moved[i];
      }
    }
    values = terms.bounded(values, leftOver);
    float[] whole = Arrays.copyOf(values, leftOver.length);
    job.update().encoding().round(values, job.update(), TrainingTask.seed(job, site, round));
    if (state != null) {
      for (int i = 0; i < leftOver.length; i++) {
        leftOver[i] = whole[i] - values[i];
      }
      algorithm.moveOn(this, values);
      if (FloatFile.firstNotFinite(own, 0, own.length) >= 0) {
        throw new TaskRefusedException(
            "what this site keeps of the job holds NaN or infinity: training diverged, lower local.learning-rate");
      }
      control.checkNotCancelled();
      state.keep(sequence, new LocalState.Vectors(own, leftOver), whole);
    }
    return new TrainedUpdate(values, note, terms.declared(metrics), examples);
  }

  @Override
  public Algorithm.Round round() {
    return job.roundOf(round);
  }

  @Override
  public long steps() {
    return steps;
  }

  @Override
  public float[] model() {
    return layout.trainableValues(weights);
  }

  @Override
  public float[] serverVector() {
    return serverVector;
  }

  @Override
  public float[] own() {
    return own;
  }

  @Override
  public float[] train(float[] start, double mu, float[] correction) {
    LocalTraining local = job.local();
    LocalUpdate update =
        pass(
            mu == 0 ? job : job.withLocal(local.withProximalMu(local.proximalMu() + mu)),
            start == null ? weights : layout.withTrainableValues(weights, start),
            correction);
    metrics = update.metrics();
    examples = update.exampleCount();
    if (job.correctsExternally()) {
      steps = correctedSteps();
    }
    if (update.delta().length != layout.trainableCount()) {
      throw new IllegalStateException(
          "the trainer gave %s values but the layout has %s trainable ones"
              .formatted(update.delta().length, layout.trainableCount()));
    }
    return update.delta();
  }

  /** A trainer that knows nothing of corrections would do FedAvg under another name. */
  private long correctedSteps() {
    double said = metrics.getOrDefault(LocalUpdate.CORRECTED_STEPS, 0.0);
    if (said < 1 || said != (int) said) {
      throw new TaskRefusedException(
          "algorithm.name is %s but this site's trainer has not corrected its gradients: its metric %s is %s but must be a whole number, 1 or more"
              .formatted(job.algorithmUsed().name(), LocalUpdate.CORRECTED_STEPS, said));
    }
    return (long) said;
  }

  @Override
  public double loss() {
    LocalTraining standing =
        Kinds.with(
            Kinds.with(job.local(), "learning-rate", STANDING_RATE),
            "final-learning-rate",
            STANDING_RATE);
    Double loss =
        pass(Kinds.with(job, "algorithm", null).withLocal(standing), weights.clone(), null)
            .metrics()
            .get(JobSpec.TRAINING_METRICS.get(0));
    if (loss == null) {
      throw new TaskRefusedException(
          "the algorithm needs the training loss, and this site's trainer returns none");
    }
    return loss;
  }

  /** The steps of a second pass count on, for a count that starts again is no progress. */
  private LocalUpdate pass(JobSpec as, float[] from, float[] correction) {
    long before = passes++;
    return trainer.train(
        new TrainingTask(as, round, site, from, correction, leftOut),
        job.passes() == 1
            ? control
            : new TaskControl() {
              @Override
              public void progress(long done, long total) {
                control.progress(before * total + done, job.passes() * total);
              }

              @Override
              public void checkNotCancelled() {
                control.checkNotCancelled();
              }
            });
  }
}
