package io.tributary.client;

import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.algorithm.UpdateEncoding;
import io.tributary.common.model.TableConfig;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.store.FloatFile;
import io.tributary.common.tls.SiteName;
import java.io.IOException;
import java.util.Optional;

/**
 * What a task asks of a site, on {@link TaskExecutor}'s thread: model file in, update file or
 * evaluation out.
 *
 * <pre>
 *   model ──► LocalTrainer ──► UpdateTerms.prepare ──► ClientStorage
 * </pre>
 *
 * <p>If any step throws, no file is left and nothing leaves. An update that is in the outbox is
 * never trained again.
 */
final class ClientTraining {
  private final SiteName site;
  private final LocalTrainer trainer;
  private final ClientStorage storage;
  private final CrashPoint crash;

  ClientTraining(SiteName site, LocalTrainer trainer, ClientStorage storage, CrashPoint crash) {
    this.site = site;
    this.trainer = trainer;
    this.storage = storage;
    this.crash = crash;
  }

  /** Trains, and puts what may leave into the outbox. */
  ReadyUpdate train(TaskOrder order, ModelDownload model, TaskControl control) throws IOException {
    UpdateTerms terms = order.terms();
    // The coordinator hears at once that work has begun, not with the first step that is done.
    control.progress(0, terms.plan().steps());
    TrainingTask task = new TrainingTask(terms.job(), order.id().round(), site, weights(model));
    keepScaling(order);
    LocalUpdate update = trainer.train(task, control);
    control.checkNotCancelled();
    float[] values = terms.prepare(update);
    control.checkNotCancelled();
    crash.reached(CrashMoment.UPDATE_TRAINED);
    UpdateEncoding encoding = terms.job().update().encoding();
    ReadyUpdate ready =
        storage.put(order, out -> encoding.write(values, out), terms.declared(update.metrics()));
    crash.reached(CrashMoment.OUTBOX_WRITTEN);
    return ready;
  }

  /** Evaluates the model on held-out data. */
  LocalEvaluation evaluate(TaskOrder order, ModelDownload model, TaskControl control)
      throws IOException {
    UpdateTerms terms = order.terms();
    control.progress(0, terms.plan().evaluationExamples());
    EvaluationTask task = new EvaluationTask(terms.job(), order.id().round(), weights(model));
    keepScaling(order);
    LocalEvaluation evaluation = trainer.evaluate(task, control);
    if (!Double.isFinite(evaluation.lossTotal()) || evaluation.lossTotal() < 0) {
      throw new TaskRefusedException(
          "the held-out loss is " + evaluation.lossTotal() + ": the model gives no probabilities");
    }
    if (evaluation.exampleCount() < 1) {
      throw new TaskRefusedException("this site has no held-out text to evaluate a model on");
    }
    return evaluation;
  }

  private static float[] weights(ModelDownload model) throws IOException {
    float[] weights = model.weights();
    if (FloatFile.firstNotFinite(weights, 0, weights.length) >= 0) {
      throw new TaskRefusedException("the offered model holds NaN or infinity");
    }
    return weights;
  }

  private void keepScaling(TaskOrder order) throws IOException {
    Optional<TableConfig> scaled = trainer.scaledHere(order.terms().job());
    if (scaled.isPresent()) {
      storage.keepScaling(order.id(), scaled.get());
    }
  }
}
