package io.tributary.training.table;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.head.HeadRecord;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.Feature;
import io.tributary.common.model.TableConfig;
import io.tributary.common.privacy.NoisySum;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.tensor.Layout;
import io.tributary.training.Evaluation;
import io.tributary.training.ParameterUpdate;
import io.tributary.training.RecordModel;
import io.tributary.training.TrainingCheckpoint;
import io.tributary.training.TrainingDivergedException;
import io.tributary.training.TrainingEngine;
import io.tributary.training.TrainingProgress;
import io.tributary.training.TrainingResult;
import io.tributary.training.engine.ClassWeights;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.scoring.ScoredExample;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;

/**
 * Trains, evaluates and asks a model of tables or pictures. The loss is the cross-entropy of
 * classes, or the squared error of a scaled number. Without a convolution it loads no maths
 * library, needs no closing, and gives the same bits on every machine. Confined to one thread.
 */
public final class TableEngine implements AutoCloseable {
  /** A class with a lower usual risk is rare. */
  private static final double RARE = 0.15;

  /** Values of the pictures that are evaluated at once, in all layers. */
  private static final int EVALUATED_VALUES = 1 << 21;

  /** Rows between two reports of an evaluation's progress. */
  private static final int REPORTED_ROWS = 1_024;

  private final TableConfig config;
  private final float[] weights;
  private final List<String> classes;
  private final int labelAt;
  private final NumberOutput number;
  private final double[] answer;
  private final List<TableNetwork> networks = new ArrayList<>();
  private TrainingEngine worker; // keeps networks from task to task; or null
  private float[] correction; // null without one
  private TableNetwork answering; // made for the first prediction
  private TableNetwork answeringBatches; // likewise

  /** An engine for a model, whose weights stay as they are. */
  public TableEngine(TableConfig config, float[] weights) {
    this.config = config;
    this.weights = weights;
    this.classes = config.label().classes();
    this.labelAt = config.inputs();
    this.number = new NumberOutput(config.label());
    this.answer = new double[classes == null ? 1 : classes.size()];
  }

  /** The same with the threads and the networks of a site's engine, if there is one. */
  public static TableEngine of(TrainingEngine engineOrNull, TableConfig model, float[] weights) {
    if (model.convolves() && engineOrNull != null) {
      ComputeThreads.use(engineOrNull.threads());
    }
    TableEngine engine = new TableEngine(model, weights);
    engine.worker = engineOrNull;
    return engine;
  }

  private TableNetwork network(float[] parameters, int batch, RandomGenerator dropout) {
    TableNetwork network = new TableNetwork(config, parameters, batch, dropout);
    if (config.convolves()) {
      networks.add(network);
    }
    return network;
  }

  /** A network with the model's weights: one for all tasks and sites of a worker. */
  private TableNetwork shared(String purpose, int batch, RandomGenerator dropout) {
    if (worker == null) {
      return network(weights.clone(), batch, dropout);
    }
    TableNetwork network =
        worker.kept(
            purpose,
            List.of(config, batch),
            () -> new TableNetwork(config, new float[weights.length], batch, null),
            TableNetwork::free);
    network.begin(weights, dropout);
    return network;
  }

  @Override
  public void close() {
    networks.forEach(TableNetwork::free);
  }

  /** See {@link ParameterUpdate#correctedBy}. */
  public TableEngine correctedBy(float[] values) {
    correction = values;
    return this;
  }

  /**
   * Runs one local task from fresh optimizer state.
   *
   * @param seed the only source of the rows' order, and of dropout
   * @param progress may leave by exception
   * @throws TrainingDivergedException if the loss is no longer finite
   */
  public TrainingResult train(
      ScaledRows rows,
      LocalTraining local,
      double learningRate,
      long seed,
      TrainingProgress progress) {
    int size = local.batchSize();
    CounterRandom dropout = RowOrder.dropout(seed);
    TableNetwork network = shared("training", size, dropout);
    float[] parameters = network.parameters;

    ParameterUpdate update =
        new ParameterUpdate(config.layout(), local, learningRate, weights).correctedBy(correction);
    RowOrder order = new RowOrder(rows.count(), seed);

    float[][] batch = new float[size][labelAt + 1];
    int steps = TrainingEngine.stepCount(rows.count(), local);
    long rowsLeft = TrainingEngine.examplesRead(rows.count(), local);

    int[] chosen = new int[size];
    ClassWeights classWeights = ClassWeights.of(local.classWeights(), classes);
    TrainingCheckpoint checkpoint =
        new TrainingCheckpoint(
            local,
            learningRate,
            seed,
            steps,
            parameters,
            fields -> {
              update.store(fields);
              dropout.seek(fields.whole(dropout.position()));
            });
    int done = checkpoint.resume();
    if (done > 0) {
      network.reload();
    }
    for (int step = 1; step <= steps; step++, rowsLeft -= size) {
      int n = (int) Math.min(size, rowsLeft);
      chosen = n == size ? chosen : new int[n];
      order.draw(chosen);
      if (step <= done) {
        continue;
      }
      rows.source().read(chosen, batch);
      double loss = meanLoss(network, batch, n, classWeights);
      if (!Double.isFinite(loss)) {
        throw new TrainingDivergedException(step, loss);
      }
      update.apply(parameters, network.backward(n));
      network.reload();
      checkpoint.stepDone(step, loss);
      progress.stepDone(step, steps, loss);
    }
    return new TrainingResult(parameters.clone(), rows.count(), steps, checkpoint.meanLoss());
  }

  /**
   * The model on one row at a time; a row with a value that is not finite is of no use.
   *
   * @param classWeights null for none; they act on the clipped gradient, where they do not cancel
   */
  public RecordModel byRecord(ScaledRows rows, Map<String, Double> classWeights) {
    float[] parameters = weights.clone();
    TableNetwork network = network(parameters, 1, null);
    float[][] one = new float[1][labelAt + 1];
    ClassWeights byClass = ClassWeights.of(classWeights, classes);
    return new RecordModel() {
      private TableSums sums; // made for a noisy head

      @Override
      public Layout layout() {
        return config.layout();
      }

      @Override
      public float[] parameters() {
        return parameters;
      }

      @Override
      public void reload() {
        network.reload();
      }

      @Override
      public void addGradient(int row, RandomGenerator random, NoisySum sum) {
        double loss = forward(row, random);
        network.addClipped(
            Double.isNaN(loss) ? 0 : byClass.afterClipping((int) one[0][labelAt]),
            classes == null ? 1 : NoisySum.residualShare(loss),
            sum);
      }

      @Override
      public double lastAccuracy() {
        return AnswerSums.mostProbable(answer) == (int) one[0][labelAt] ? 1 : 0;
      }

      @Override
      public double lastProbability() {
        return answer[1];
      }

      @Override
      public boolean lastIsPositive() {
        return one[0][labelAt] == 1;
      }

      @Override
      public boolean ranks() {
        return classes != null
            && classes.size() == 2
            && config.image() == null
            && Math.abs(usualRisk() - 0.5) > 0.5 - RARE;
      }

      @Override
      public double loss(int row, RandomGenerator random) {
        return forward(row, null);
      }

      @Override
      public HeadRecord headInputs(int row) {
        rows.source().read(row, one[0]);
        return sums().record(one[0]);
      }

      @Override
      public double[] references(JobSpec job) {
        return sums().references();
      }

      private TableSums sums() {
        sums = sums == null ? new TableSums(config, classWeights) : sums;
        return sums;
      }

      // Only convolutions are computed on a device, and every image needs the same memory.
      @Override
      public void trial(boolean trains) {
        if (config.convolves()) {
          Arrays.fill(one[0], 0);
          network.dropBy(null);
          double unusedLoss = meanLoss(network, one, 1, ClassWeights.NONE);
          if (trains) {
            network.addClipped(0, 1, new NoisySum(config.layout().trainableCount(), 1, 1));
          }
        }
      }

      private double forward(int row, RandomGenerator dropout) {
        rows.source().read(row, one[0]);
        network.dropBy(dropout);
        boolean usable = true;
        // A bad row is computed all the same: to skip it would show in the time.
        for (int f = 0; f <= labelAt; f++) {
          if (!Float.isFinite(one[0][f])) {
            usable = false;
            one[0][f] = 0;
          }
        }
        double loss = meanLoss(network, one, 1, ClassWeights.NONE);
        return usable ? loss : Double.NaN;
      }
    };
  }

  /** Returns the median risk of invented rows with middling numbers and any values. */
  private double usualRisk() {
    CounterRandom random = new CounterRandom(0, 0);
    double[] risks = new double[15];
    float[] row = new float[labelAt];
    for (int i = 0; i < risks.length; i++) {
      for (int f = 0; f < labelAt; f++) {
        Feature feature = config.features().get(f);
        row[f] =
            (float)
                (feature.categorical()
                    ? random.nextInt(feature.values().size())
                    : (feature.middle() - feature.centre()) / feature.spread());
      }
      risks[i] = predict(row)[1];
    }
    Arrays.sort(risks);
    return risks[risks.length / 2];
  }

  /** Computes the loss of a batch, and gives the network its gradient by the outputs. */
  private double meanLoss(TableNetwork network, float[][] batch, int n, ClassWeights classWeights) {
    float[][] outputs = network.forward(batch, n);
    double mean = 0;
    for (int r = 0; r < n; r++) {
      float label = batch[r][labelAt];
      float[] slope = network.byOutputs()[r];
      double share = classWeights.ofLoss((int) label) / n;
      mean += share * Scores.loss(number.scored(outputs[r]), label, answer);
      for (int o = 0, c = answer.length - slope.length; o < slope.length; o++, c++) {
        slope[o] =
            (float)
                (share
                    * (classes == null
                        ? number.slope(outputs[r][0], label)
                        : answer[c] - (c == (int) label ? 1 : 0)));
      }
    }
    return mean;
  }

  /**
   * Turns logits into probabilities, and returns the logarithm of the sum of their exponentials.
   */
  public static double softmax(double[] logits) {
    double largest = logits[AnswerSums.mostProbable(logits)];
    double sum = 0;
    for (int c = 0; c < logits.length; c++) {
      logits[c] = StrictMath.exp(logits[c] - largest);
      sum += logits[c];
    }
    for (int c = 0; c < logits.length; c++) {
      logits[c] /= sum;
    }
    return largest + StrictMath.log(sum);
  }

  /**
   * Computes loss and answers of rows.
   *
   * @param progress is told how many are done; may leave by exception
   */
  public Evaluation evaluate(ScaledRows rows, LongConsumer progress) {
    Scores scores = new Scores(answer.length);
    forward(rows, progress, (outputs, label) -> scores.add(number.scored(outputs), label));
    return scores.evaluation();
  }

  /** The same for each row by itself. */
  public List<ScoredExample> score(ScaledRows rows, LongConsumer progress) {
    List<ScoredExample> scored = new ArrayList<>();
    Feature unit = config.label().column();
    forward(
        rows,
        progress,
        (outputs, label) -> {
          double loss = Scores.loss(number.scored(outputs), label, answer);
          scored.add(
              classes != null
                  ? ScoredExample.Choice.of(loss, label.intValue(), answer)
                  : new ScoredExample.Value(
                      loss, unit.centre() + unit.spread() * label, number.prediction(outputs[0])));
        });
    return scored;
  }

  /** Gives the outputs of each row, with its label. */
  private void forward(ScaledRows rows, LongConsumer progress, BiConsumer<float[], Float> each) {
    forward(shared("evaluation", batchSize(), null), rows, progress, each);
  }

  private int batchSize() {
    return (int) Math.max(1, Math.min(32, EVALUATED_VALUES / config.pictureValues()));
  }

  private void forward(
      TableNetwork network,
      ScaledRows rows,
      LongConsumer progress,
      BiConsumer<float[], Float> each) {
    int size = batchSize();
    float[][] batch = new float[size][labelAt + 1];
    float[][] outputs = null;

    for (int r = 1; r <= rows.count(); r++) {
      int at = (r - 1) % size;
      if (at == 0) {
        int n = Math.min(size, rows.count() - r + 1);
        for (int i = 0; i < n; i++) {
          rows.source().read(r - 1 + i, batch[i]);
        }
        outputs = network.forward(batch, n);
      }
      each.accept(outputs[at], batch[at][labelAt]);
      if (r % (config.image() == null ? REPORTED_ROWS : size) == 0 || r == rows.count()) {
        progress.accept(r);
      }
    }
  }

  /** The probability of each class for a row, or its one number in the label's unit. */
  public double[] predict(float[] row) {
    answering = answering == null ? network(weights, 1, null) : answering;
    return decoded(answering.forward(new float[][] {row}, 1)[0]);
  }

  /** The same for many rows, in batches. */
  public List<double[]> predictAll(ScaledRows rows) {
    if (rows.count() == 1) { // a convolution would compute a whole batch
      float[] row = new float[labelAt];
      rows.source().read(0, row);
      return List.of(predict(row));
    }
    answeringBatches =
        answeringBatches == null ? network(weights, batchSize(), null) : answeringBatches;
    List<double[]> all = new ArrayList<>();
    forward(answeringBatches, rows, done -> {}, (outputs, label) -> all.add(decoded(outputs)));
    return Collections.unmodifiableList(all);
  }

  private double[] decoded(float[] outputs) {
    double unused = Scores.loss(outputs, 0, answer);
    return classes != null ? answer.clone() : new double[] {number.prediction(outputs[0])};
  }

  /**
   * By how much each feature has moved one of a row's answers: the answer, less what it is with
   * that feature in the middle of its range. A category has no middle: there it is the mean answer
   * over its values.
   */
  public double[] explain(float[] row, int of) {
    double given = predict(row)[of];
    double[] moved = new double[labelAt];
    float[] other = row.clone();
    for (int f = 0; f < labelAt; f++) {
      Feature feature = config.features().get(f);
      int tries = feature.categorical() ? feature.values().size() : 1;
      for (int value = 0; value < tries; value++) {
        other[f] =
            (float)
                (feature.categorical()
                    ? value
                    : (feature.middle() - feature.centre()) / feature.spread());
        moved[f] += (given - predict(other)[of]) / tries;
      }
      other[f] = row[f];
    }
    return moved;
  }
}
