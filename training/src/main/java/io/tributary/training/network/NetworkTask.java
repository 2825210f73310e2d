package io.tributary.training.network;

import io.tributary.common.privacy.NoisySum;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.RecordModel;
import io.tributary.training.TrainingDivergedException;
import io.tributary.training.TrainingProgress;
import io.tributary.training.TrainingResult;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.nd4j.linalg.api.ndarray.INDArray;
import org.nd4j.linalg.dataset.api.MultiDataSet;
import org.nd4j.linalg.factory.Nd4j;

/**
 * One training or one evaluation by a network that is not of this project's family.
 *
 * <p>Each task builds the network anew from its description, so that nothing of an earlier task is
 * left: its updater starts at zero, its schedules at their beginning. Of the job it takes the
 * learning rate and the batches; updater, regularization and constraints are the network's own.
 * What the network draws itself (dropout) comes from ND4J's global generator, seeded with the task.
 */
public final class NetworkTask {
  private static final int EVALUATION_BATCH = 256;

  private final NetworkProgram program;
  private final Layout layout;
  private final NetworkExamples examples;

  /** A task of a network whose tensors a job names. */
  public NetworkTask(NetworkProgram program, Layout layout, NetworkExamples examples) {
    this.program = program;
    this.layout = layout;
    this.examples = examples;
  }

  /** Steps of a task. */
  public static long stepsOf(ExampleSplit split, int batchSize, int epochs) {
    return (long) epochs * ((split.training().length + batchSize - 1) / batchSize);
  }

  /**
   * Trains.
   *
   * @param start flat vector, unchanged
   * @param learningRate of every step
   * @param seed of batches and of what the network draws
   * @param checkNotCancelled called before each step; leaves by exception
   * @throws TrainingDivergedException if the loss is no number
   * @throws IllegalArgumentException if the network has other tensors, or the data does not fit it
   */
  public TrainingResult train(
      float[] start,
      ExampleSplit split,
      int batchSize,
      int steps,
      double learningRate,
      long seed,
      TrainingProgress progress,
      Runnable checkNotCancelled) {
    Nd4j.getRandom().setSeed(seed);
    try (Network network = program.open()) {
      Map<String, INDArray> parameters = fitting(network, layout);
      load(parameters, layout.tensors(), start);
      network.learningRate(learningRate);
      List<TensorSpec> frozen =
          layout.tensors().stream().filter(tensor -> !tensor.trainable()).toList();
      Batches batches = new Batches(split.training(), batchSize, seed);
      double lossSum = 0;
      for (int step = 1; step <= steps; step++) {
        checkNotCancelled.run();
        double loss = network.step(examples.batch(batches.next()));
        if (!Double.isFinite(loss)) {
          throw new TrainingDivergedException(step, loss);
        }
        // The network may move them, but must not compute its next step with them moved.
        load(parameters, frozen, start);
        lossSum += loss;
        progress.stepDone(step, steps, loss);
      }
      return new TrainingResult(read(parameters), split.training().length, steps, lossSum / steps);
    }
  }

  /**
   * The sum of the network's loss over the held-out examples.
   *
   * @param start flat vector, unchanged
   * @param progress is told how many are done
   */
  public double evaluate(
      float[] start, ExampleSplit split, LongConsumer progress, Runnable checkNotCancelled) {
    int[] heldOut = split.heldOut();
    try (Network network = program.open()) {
      load(fitting(network, layout), layout.tensors(), start);
      double sum = 0;
      for (int first = 0; first < heldOut.length; first += EVALUATION_BATCH) {
        checkNotCancelled.run();
        int end = Math.min(heldOut.length, first + EVALUATION_BATCH);
        int[] chosen = IntStream.range(first, end).map(i -> heldOut[i]).toArray();
        MultiDataSet batch = examples.batch(chosen);
        sum += network.loss(batch) * chosen.length;
        progress.accept(end);
      }
      return sum;
    }
  }

  /**
   * Gives work the network on one example at a time; its own updater and regularization do not act.
   */
  public void byRecord(float[] start, Consumer<RecordModel> work) {
    try (Network network = program.open()) {
      Map<String, INDArray> live = fitting(network, layout);
      float[] parameters = start.clone();
      float[] gradient = new float[start.length];
      load(live, layout.tensors(), parameters);
      work.accept(
          new RecordModel() {
            @Override
            public Layout layout() {
              return layout;
            }

            @Override
            public float[] parameters() {
              return parameters;
            }

            @Override
            public void reload() {
              load(live, layout.tensors(), parameters);
            }

            @Override
            public void addGradient(int row, RandomGenerator random, NoisySum sum) {
              Nd4j.getRandom().setSeed(random.nextLong());
              Map<String, INDArray> found = network.gradient(examples.batch(new int[] {row}));
              for (TensorSpec tensor :
                  layout.trainableTensors()) { // a layer that the network freezes has none
                INDArray own = found.get(tensor.name());
                System.arraycopy(
                    own == null ? new float[tensor.size()] : NetworkTensor.values(own),
                    0,
                    gradient,
                    (int) tensor.offset(),
                    tensor.size());
              }
              sum.addRecord(layout, gradient);
            }

            @Override
            public double loss(int row, RandomGenerator random) {
              Nd4j.getRandom().setSeed(random.nextLong());
              return network.loss(examples.batch(new int[] {row}));
            }

            // A program's own examples get no trial: their shape is unknown until one is read.
            @Override
            public void trial(boolean trains) {
              if (examples instanceof NumericExamples rows) {
                if (trains) {
                  var unusedGradient = network.gradient(rows.invented());
                } else {
                  double unusedLoss = network.loss(rows.invented());
                }
              }
            }
          });
    }
  }

  /**
   * Writes the zip of a DL4J network, with these weights loaded as every task loads them.
   *
   * @throws IllegalArgumentException if the program is no such network, or has other tensors
   */
  public static void writeZip(
      NetworkProgram program, Layout layout, float[] weights, OutputStream out) throws IOException {
    try (Network network = program.open()) {
      if (!(network instanceof LayeredNetwork layers)) {
        throw new IllegalArgumentException("DL4J has no zip for a SameDiff graph");
      }
      load(fitting(layers, layout), layout.tensors(), weights);
      layers.write(out);
    }
  }

  private static Map<String, INDArray> fitting(Network network, Layout layout) {
    Map<String, INDArray> parameters = network.parameters();
    for (TensorSpec tensor : layout.tensors()) {
      INDArray found = parameters.get(tensor.name());
      if (found == null) {
        throw new IllegalArgumentException(
            "the job has a tensor %s but the network has none: its tensors are %s"
                .formatted(tensor.name(), parameters.keySet()));
      }
      List<Integer> shape = NetworkTensor.shapeOf(found);
      if (!shape.equals(tensor.shape())) {
        throw new IllegalArgumentException(
            "tensor %s has shape %s in the job but %s in the network"
                .formatted(tensor.name(), tensor.shape(), shape));
      }
    }
    List<String> left = new ArrayList<>(parameters.keySet());
    left.removeIf(name -> layout.find(name).isPresent());
    if (!left.isEmpty()) {
      throw new IllegalArgumentException(
          "the network has tensors that the job does not name: " + left);
    }
    return parameters;
  }

  private static void load(
      Map<String, INDArray> parameters, List<TensorSpec> tensors, float[] flat) {
    for (TensorSpec tensor : tensors) {
      NetworkTensor.assign(parameters.get(tensor.name()), flat, (int) tensor.offset());
    }
  }

  private float[] read(Map<String, INDArray> parameters) {
    float[] flat = new float[layout.parameterCount()];
    for (TensorSpec tensor : layout.tensors()) {
      float[] values = NetworkTensor.values(parameters.get(tensor.name()));
      System.arraycopy(values, 0, flat, (int) tensor.offset(), values.length);
    }
    return flat;
  }

  /**
   * The batches of one task: epoch after epoch, each a new order of the training examples, from the
   * task's seed alone. A batch never holds examples of two epochs.
   */
  static final class Batches {
    private static final long STREAM = CounterRandom.streamOf("example order");

    private final int[] training;
    private final int batchSize;
    private final long seed;
    private int[] order;
    private int epoch;
    private int next;

    Batches(int[] training, int batchSize, long seed) {
      this.training = training;
      this.batchSize = batchSize;
      this.seed = seed;
    }

    /** The next batch: {@code batchSize} examples, or what is left of an epoch. */
    int[] next() {
      if (order == null || next == order.length) {
        order =
            new CounterRandom(CounterRandom.deriveSeed(seed, epoch++), STREAM)
                .permutation(training.length);
        next = 0;
      }
      int end = Math.min(order.length, next + batchSize);
      int[] batch = Arrays.stream(order, next, end).map(position -> training[position]).toArray();
      next = end;
      return batch;
    }
  }
}
