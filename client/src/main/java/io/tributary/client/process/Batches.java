package io.tributary.client.process;

import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.TrainingTask;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ImageSize;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.BatchStream;
import io.tributary.training.Evaluation;
import io.tributary.training.TrainingEngine;
import io.tributary.training.engine.ClassWeights;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.Examples;
import io.tributary.training.table.RowOrder;
import io.tributary.training.table.ScaledRows;
import io.tributary.training.table.Scores;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * The batches of one task, as the PyTorch engine gets them. They are drawn by the classes that draw
 * them for the site's own engine, and go through a pipe: no example is written to a disk.
 */
final class Batches {

  private static final String ANSWERS = "answers.f32";

  /** Most batches, and most bytes, that wait in the process; two batches always may. */
  private static final int AHEAD = 256;

  private static final int AHEAD_BYTES = 16 << 20;

  /** Of one batch: the site's heap may hold four. */
  private static final int MAX_BATCH_BYTES = 128 << 20;

  /** Most outputs of a classifier's evaluation: 256 MiB. */
  private static final int MAX_ANSWERS = 1 << 26;

  /**
   * What the process is told of a task.
   *
   * @param frequencies of rotary positions; empty without them
   * @param classWeights of the training loss, by class; empty without them
   * @param examples what its answer must count
   * @param answers the file to which an evaluation writes, or null
   */
  record Plan(
      ModelConfig model,
      List<Double> frequencies,
      List<Double> classWeights,
      long examples,
      long batches,
      String answers) {}

  /** Makes the next batch, of so many examples. */
  private interface Source {
    ByteBuffer next(int count);
  }

  private final ModelConfig model;
  private final int size;

  private final boolean evaluates;
  private final ClassWeights classWeights;
  private final Source source;
  private final long examples;
  private final long toRead;
  private float[] labels; // of an evaluation that the site scores
  private long read;
  private long sent;
  private int ahead = 2;

  /** Of a training. */
  Batches(ModelTrainer data, TrainingTask task) {
    LocalTraining local = task.job().local();
    model = task.job().modelConfig();
    size = local.batchSize();

    evaluates = false;
    classWeights = ClassWeights.of(local.classWeights(), task.job().data().classNames());
    if (model instanceof TableConfig pictures) {
      ScaledRows rows = data.trainingRows(task);
      RowOrder order = new RowOrder(rows.count(), task.batchSeed());
      RandomGenerator dropout = RowOrder.dropout(task.batchSeed());
      examples = rows.count();
      source =
          count -> {
            int[] chosen = new int[count];
            order.draw(chosen);
            return pictures(pictures, rows, chosen, dropout);
          };
    } else {
      ExampleSource texts = data.examples(task);
      BatchStream stream = new BatchStream(texts, task.batchSeed());
      TokenBatch batch = TokenBatch.of((TransformerConfig) model, size);
      examples = texts.trainingCount();
      source =
          count -> {
            stream.fill(batch, count);
            return texts(batch, count);
          };
    }
    toRead = TrainingEngine.examplesRead((int) examples, local);
  }

  /** Of an evaluation. A batch that can be trained also fits here. */
  Batches(ModelTrainer data, JobSpec job) {
    model = job.modelConfig();
    size = job.local().batchSize();

    evaluates = true;
    classWeights = ClassWeights.NONE;
    if (model instanceof TableConfig pictures) {
      ScaledRows rows = data.heldOutRows(job);
      examples = rows.count();
      toRead = rows.count();
      source =
          count -> {
            int[] next = IntStream.range((int) read, (int) read + count).toArray();
            return pictures(pictures, rows, next, null);
          };
    } else {
      ExampleSource texts = data.examples(job);
      Examples heldOut = texts.heldOut();
      TokenBatch batch = TokenBatch.of((TransformerConfig) model, size);
      examples = texts.heldOutTargets();
      toRead = heldOut.count();
      source =
          count -> {
            batch.clear();
            for (int i = 0; i < count; i++) {
              heldOut.fill((int) read + i, batch, i);
            }
            return texts(batch, count);
          };
    }
    if (toRead * outputs() > MAX_ANSWERS) {
      throw new TaskRefusedException(
          ("an evaluation has %s outputs here but the PyTorch engine returns at most %s: lower"
                  + " data.held-out-share")
              .formatted(toRead * outputs(), MAX_ANSWERS));
    }
    labels = outputs() == 0 ? null : new float[(int) toRead];
  }

  /** Of one example; 0 for a language model, which is scored in the process. */
  private int outputs() {
    if (model instanceof TransformerConfig text) {
      return text.head().languageModel() ? 0 : text.head().classes();
    }
    return ((TableConfig) model).outputs();
  }

  long examples() {
    return examples;
  }

  private long count() {
    return (toRead + size - 1) / size;
  }

  /** Puts the files of this task down, and names them. */
  Plan plan(Path exchange) throws IOException {

    if (evaluates) {
      new ExchangeFile(exchange.resolve(ANSWERS)).spoil(answerCount());
    }
    List<Double> frequencies = new ArrayList<>();
    if (model instanceof TransformerConfig text) {
      for (int i = 0; i < text.rotaryWidth() / 2; i++) {
        frequencies.add(text.position().rotaryAngle(1, i, text.rotaryWidth()));
      }
    }
    return new Plan(
        model,
        frequencies,
        classWeights.byClass(),
        examples,
        count(),
        evaluates ? exchange.resolve(ANSWERS).toString() : null);
  }

  /** The messages of the batches that may wait in a process which has worked off so many. */
  List<byte[]> after(long done) {
    List<byte[]> messages = new ArrayList<>();
    for (; read < toRead && sent < Math.min(done, sent) + ahead; sent++) {
      int count = (int) Math.min(size, toRead - read);
      byte[] values = source.next(count).array();
      read += count;
      ahead = Math.max(2, Math.min(AHEAD, AHEAD_BYTES / values.length));
      messages.add(
          new ParentMessage("batch", Map.of("examples", count, "bytes", values.length)).line());
      messages.add(values);
    }
    return messages;
  }

  private ByteBuffer ofBytes(long bytes) {
    if (bytes > MAX_BATCH_BYTES) {
      throw new TaskRefusedException(
          "a batch has %s bytes but the PyTorch engine takes at most %s: lower local.batch-size"
              .formatted(bytes, MAX_BATCH_BYTES));
    }
    return ByteBuffer.allocate((int) bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  /** Whole numbers: all tokens, −1 where there is none; then all targets. */
  private ByteBuffer texts(TokenBatch batch, int count) {
    int rows = count * batch.length();
    int slots = batch.slots() / batch.sequences() * count;
    ByteBuffer values = ofBytes(4L * (rows + slots));
    for (int row = 0; row < rows; row++) {
      values.putInt(batch.present(row) ? batch.input(row) : -1);
    }
    for (int slot = 0; slot < slots; slot++) {
      values.putInt(batch.target(slot));
      if (labels != null) {
        labels[(int) read + slot] = batch.target(slot);
      }
    }
    return values;
  }

  /** Floats: each picture with its label; then a byte for each value of each dropout. */
  private ByteBuffer pictures(
      TableConfig config, ScaledRows rows, int[] chosen, RandomGenerator dropout) {

    long drawn = dropout == null ? 0 : dropouts(config).stream().mapToLong(Dropout::width).sum();
    ByteBuffer values = ofBytes(chosen.length * (4 * (config.inputs() + 1L) + drawn));
    var floats = values.asFloatBuffer();
    float[] row = new float[config.inputs() + 1];
    for (int r = 0; r < chosen.length; r++) {
      rows.source().read(chosen[r], row);
      floats.put(row);
      if (labels != null) {
        labels[(int) read + r] = row[config.inputs()];
      }
    }
    values.position(4 * floats.position());
    for (Dropout layer : dropout == null ? List.<Dropout>of() : dropouts(config)) {
      for (long i = 0; i < (long) chosen.length * layer.width(); i++) {
        values.put((byte) (dropout.nextDouble() < layer.rate() ? 0 : 1));
      }
    }
    return values;
  }

  private record Dropout(int width, double rate) {}

  private static List<Dropout> dropouts(TableConfig config) {
    List<Dropout> dropouts = new ArrayList<>();
    ImageSize picture = config.image();
    int width = config.inputs();
    for (TableConfig.Layer layer : config.network()) {
      picture = layer.after(picture);
      if (picture != null || layer.kind() == TableConfig.Kind.DENSE) {
        width = picture == null ? layer.width() : picture.values();
      }
      if (layer.kind() == TableConfig.Kind.DROPOUT) {
        dropouts.add(new Dropout(width, layer.rate()));
      }
    }
    return dropouts;
  }

  /** A classifier's outputs; of a language model, the right tokens of each batch. */
  private int answerCount() {
    return (int) (labels == null ? count() : toRead * outputs());
  }

  /** The evaluation, from what the process has written. */
  Evaluation scored(Path exchange, double lossTotal) throws IOException, BrokenProtocolException {
    float[] answers = new float[answerCount()];
    new ExchangeFile(exchange.resolve(ANSWERS)).read(answers);
    if (labels == null) {
      long right = IntStream.range(0, answers.length).mapToLong(i -> (long) answers[i]).sum();
      return new Evaluation(lossTotal, examples, right, AnswerSums.NONE);
    }
    int outputs = outputs();
    boolean ofTwo = outputs == 1 && ((TableConfig) model).label().classes() != null;
    Scores scores = new Scores(ofTwo ? 2 : outputs);
    for (int i = 0; i < labels.length; i++) {
      scores.add(Arrays.copyOfRange(answers, i * outputs, (i + 1) * outputs), labels[i]);
    }
    return scores.evaluation();
  }
}
