package io.tributary.client.process;

import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.job.JobSpec;
import io.tributary.common.tensor.Layout;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/**
 * What the site says to a trainer's process: one line of JSON with exactly one key, as
 * docs/design/trainer-protocol.md has it. Numbers that may exceed 2^53 never stand in it.
 *
 * @param key what is said
 * @param value a record of this class, or an empty group
 */
record ParentMessage(String key, Object value) {
  /** The task at hand is not wanted any more. */
  static final ParentMessage CANCEL = new ParentMessage("cancel", Map.of());

  /** The last line. */
  static final ParentMessage BYE = new ParentMessage("bye", Map.of());

  private static final int SEED_BITS = 53;

  /**
   * The first line of a process's life.
   *
   * @param version of the protocol
   * @param parameters path of the file from which parameters are read
   * @param update path of the file to which an update is written
   */
  record Hello(int version, String parameters, String update) {}

  /**
   * Which job the tasks from here on belong to.
   *
   * @param job the whole of it
   * @param tensors of the model, in the order of the parameters
   * @param parameterCount values of the parameter file
   * @param updateCount values of the update file: those of the trainable tensors
   * @param metrics names of the metrics that may leave the site
   * @param engine null unless the site sends the batches
   * @param secret the same throughout a run; null in a simulation, and where the site says so
   */
  record Plan(
      JobSpec job,
      List<Tensor> tensors,
      int parameterCount,
      int updateCount,
      List<String> metrics,
      ProcessTrainer.Site site,
      Batches.Plan engine,
      String secret) {}

  /**
   * One tensor.
   *
   * @param offset index of its first value among the parameters
   */
  record Tensor(String name, List<Integer> shape, long offset, boolean trainable) {}

  /**
   * A round's training.
   *
   * @param round from 1
   * @param seed of batches, 0 to 2^53 - 1: the same whenever this round is trained here
   * @param learningRate of this round
   * @param correction the file with what is added to every gradient; null for none
   * @param secret as of a plan; the seed is then a part of it
   * @param publicSeed true if a deployed site has chosen the seeds of a simulation; else null
   */
  record Train(
      int round,
      long seed,
      double learningRate,
      String correction,
      String secret,
      Boolean publicSeed) {}

  /**
   * An evaluation.
   *
   * @param round 0 for the initial parameters
   */
  record Evaluate(int round, String secret, Boolean publicSeed) {}

  static ParentMessage hello(int version, Path parameters, Path update) {
    return new ParentMessage("hello", new Hello(version, parameters.toString(), update.toString()));
  }

  static ParentMessage plan(
      JobSpec job, ProcessTrainer.Site site, Batches.Plan engine, String secret) {
    Layout layout = job.modelConfig().layout();
    List<Tensor> tensors =
        layout.tensors().stream()
            .map(t -> new Tensor(t.name(), t.shape(), t.offset(), t.trainable()))
            .toList();
    return new ParentMessage(
        "plan",
        new Plan(
            job,
            tensors,
            layout.parameterCount(),
            layout.trainableCount(),
            job.trainingMetrics(),
            site,
            engine,
            secret));
  }

  static ParentMessage train(
      TrainingTask task, String correction, String secret, Boolean publicSeed) {
    long bits = secret == null ? task.batchSeed() : HexFormat.fromHexDigitsToLong(secret, 0, 16);
    long seed = bits >>> (Long.SIZE - SEED_BITS);
    return new ParentMessage(
        "train",
        new Train(task.round(), seed, task.learningRate(), correction, secret, publicSeed));
  }

  static ParentMessage evaluate(EvaluationTask task, String secret, Boolean publicSeed) {
    return new ParentMessage("evaluate", new Evaluate(task.round(), secret, publicSeed));
  }

  /** Whether it begins a training or an evaluation. */
  boolean isTask() {
    return value instanceof Train || value instanceof Evaluate;
  }

  /** The line, with its end. */
  byte[] line() {
    byte[] json = ConfigReader.toCanonicalJson(Map.of(key, value));
    byte[] line = Arrays.copyOf(json, json.length + 1);
    line[json.length] = '\n';
    return line;
  }
}
