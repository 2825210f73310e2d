package io.tributary.training;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.head.LastLayer;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.program.Exchanges;
import io.tributary.common.program.Payload;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.Trait;
import io.tributary.common.runtime.Derived;
import io.tributary.common.tensor.Layout;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.engine.ClassWeights;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.ForwardQueue;
import io.tributary.training.engine.HeadEncoder;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.Precision;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.Examples;
import io.tributary.training.examples.RecordExamples;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.frozen.FrozenHead;
import io.tributary.training.frozen.HeadVectors;
import io.tributary.training.frozen.OwnClasses;
import io.tributary.training.natives.PlatformSupport;
import java.lang.ref.SoftReference;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.LongConsumer;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;

/**
 * Trains and evaluates models of the family on examples, whatever their objective: the loop over
 * batches, on top of the {@link LanguageModelEngine} that computes a batch.
 *
 * <p>{@link #use} names the model; native arrays are kept from task to task as long as it is the
 * same. Nothing else of a task is left for the next, so that results depend on the task, its
 * examples and the number of threads alone, and trainers of several sites may share an engine.
 * Where only a classifier's head is trained, what the frozen encoder makes of each record may be
 * computed once and kept ({@link FrozenHead}), and the head is trained on that.
 *
 * <p>ND4J is loaded by the first {@link #use}. All methods but {@link #close} belong to one thread.
 */
public final class TrainingEngine implements AutoCloseable {
  /** Most sequences evaluated at once. */
  private static final int EVALUATION_BATCH = 16;

  /** Most logits of a batch that is evaluated: 64 MiB. */
  private static final long MAX_EVALUATION_LOGITS = 1L << 24;

  private static final Derived<OwnClasses> OWN_CLASSES = new Derived<>();

  private final int threads;
  private final int encodingThreads;
  private LanguageModelEngine.Factory engines;
  private Precision precision;
  private IntSupplier coreFactor = () -> 1;
  ParameterUpdate.Moments moments = ParameterUpdate.Moments.USUAL; // tests take others

  // Of the model in use.
  private TextModelConfig config;
  private JobSpec job; // null if only the model was named
  private LanguageModelEngine training;
  private int trainingBatch;
  private final Map<Integer, LanguageModelEngine> evaluating = new TreeMap<>(); // by batch size
  private FrozenHead frozen; // in the place of both, where only a classifier's head is trained

  private record Kept(Object key, Object arrays, Runnable free) {}

  private final Map<String, Kept> kept = new TreeMap<>(); // by purpose
  private final Map<String, SoftReference<float[]>> spare = new TreeMap<>(); // likewise

  /** One thread for everything. */
  public TrainingEngine() {
    this(1, 1);
  }

  /**
   * An engine on several cores.
   *
   * @param threads of the maths library; another number gives other bits
   * @param encodingThreads how many threads encode texts for a frozen encoder, each with a copy of
   *     the model; 1 for none but the caller's
   */
  public TrainingEngine(int threads, int encodingThreads) {
    this(threads, encodingThreads, Precision.FLOAT32);
  }

  /** The same with a choice of precision for models that have a base. */
  public TrainingEngine(int threads, int encodingThreads, Precision precision) {
    this.threads = threads;
    this.encodingThreads = encodingThreads;
    this.precision = precision;
    this.engines = (model, size, trains) -> ModelEngines.open(model, size, trains, precision);
  }

  /**
   * Lets a pretrained model use so many times the threads, which changes no bit. Call it before the
   * first task.
   */
  public void borrowIdleCores(IntSupplier factor) {
    coreFactor = factor;
  }

  /** Names what opens the engines, before the first task: a site chooses by its own file. */
  public void computeWith(LanguageModelEngine.Factory chosen) {
    engines = chosen;
  }

  /** The same between two tasks. Open engines are freed if they have another precision. */
  public void computeWith(LanguageModelEngine.Factory chosen, Precision ofChosen) {
    if (ofChosen != precision) {
      close();
      precision = ofChosen;
    }
    computeWith(chosen);
  }

  /** Takes up a job's model for the tasks to come, with the classes that its weights name. */
  public TrainingEngine use(JobSpec used) {
    use(used.model().textConfig());
    job = used;
    return this;
  }

  /** Takes up a model for the tasks to come, and frees what another one held. */
  public TrainingEngine use(TextModelConfig model) {
    // Another site of this process may have used another number.
    if (model.base() == null) {
      ComputeThreads.use(threads);
    } else {
      ComputeThreads.useInJava(threads);
    }
    ComputeThreads.borrowOnThisThread(model.base() == null ? () -> 1 : coreFactor);
    if (!model.equals(config)) {
      close();
      config = model;
    }
    job = null;
    return this;
  }

  /**
   * The arrays that earlier tasks have used for a purpose, if their key was equal; else new ones.
   */
  @SuppressWarnings("unchecked") // one purpose has one type
  public <T> T kept(String purpose, Object key, Supplier<T> make, Consumer<T> free) {
    if (kept.containsKey(purpose) && !kept.get(purpose).key().equals(key)) {
      kept.remove(purpose).free().run();
    }
    return (T)
        kept.computeIfAbsent(
                purpose,
                any -> {
                  T made = make.get();
                  return new Kept(key, made, () -> free.accept(made));
                })
            .arrays();
  }

  /**
   * New arrays of a whole model's size would cost each task a full garbage collection. These are
   * given up when the heap is short. They may still hold an earlier task's values.
   */
  private float[] spareArray(String purpose, int length) {
    float[] known = spare.containsKey(purpose) ? spare.get(purpose).get() : null;
    if (known != null && known.length == length) {
      return known;
    }
    float[] made = new float[length];
    spare.put(purpose, new SoftReference<>(made));
    return made;
  }

  /** Steps that a task takes on this data. */
  public static int stepCount(ExampleSource data, LocalTraining local) {
    return stepCount(data.trainingCount(), local);
  }

  /** Steps that a task takes on so many examples. */
  public static int stepCount(int trainingCount, LocalTraining local) {
    return Math.toIntExact(
        (examplesRead(trainingCount, local) + local.batchSize() - 1) / local.batchSize());
  }

  /** Examples in all batches of a task; the last batch of its epochs may be short. */
  public static long examplesRead(int trainingCount, LocalTraining local) {
    return local.steps() != null
        ? (long) local.steps() * local.batchSize()
        : (long) trainingCount * local.epochs();
  }

  /**
   * Runs one local task from fresh optimizer state.
   *
   * @param base flat vector of the model in use to start from, unchanged
   * @param local how the job trains
   * @param learningRate of the task's round
   * @param batchSeed the only source of which examples are read in which order
   * @param checkNotCancelled called before each step; leaves by exception
   * @throws TrainingDivergedException if the loss is no longer finite
   */
  public TrainingResult train(
      float[] base,
      ExampleSource data,
      LocalTraining local,
      double learningRate,
      long batchSeed,
      TrainingProgress progress,
      Runnable checkNotCancelled) {
    return train(base, data, local, learningRate, null, batchSeed, progress, checkNotCancelled);
  }

  /** The same with a correction of every gradient: see {@link ParameterUpdate#correctedBy}. */
  public TrainingResult train(
      float[] base,
      ExampleSource data,
      LocalTraining local,
      double learningRate,
      float[] correction,
      long batchSeed,
      TrainingProgress progress,
      Runnable checkNotCancelled) {
    requireFitting(base, data);
    Optional<LastLayer> solved =
        Optional.ofNullable(local.head()).flatMap(any -> LastLayer.of(config));
    Optional<OwnClasses> classes =
        solved.map(any ->
            OWN_CLASSES.get(
                data.whole(),
                config,
                () -> new OwnClasses(config, data.whole().training(batchSeed, 0))));
    // In a masked sum, zeros would count towards the quorum and hide nobody.
    if (classes.filter(OwnClasses::isOnlyOne).isPresent() && job != null && !job.masksUpdates()) {
      return new TrainingResult(base.clone(), data.trainingCount(), 0, Double.NaN);
    }
    Loaded model = load(base, local.batchSize(), true);
    encodeAhead(() -> data.training(batchSeed, 0), checkNotCancelled);
    float[] parameters = classes.map(own -> own.limit(base)).orElseGet(model.parameters()::clone);
    int steps = stepCount(data, local);
    long examplesLeft = examplesRead(data.trainingCount(), local);
    BatchStream batches = new BatchStream(data, batchSeed);
    TokenBatch batch = TokenBatch.of(config, local.batchSize());
    batch.setClassWeights(classWeights(local));
    float[] gradient = spareArray("gradient", parameters.length);
    ParameterUpdate update =
        new ParameterUpdate(
                solved.map(LastLayer::frozen).orElse(model.layout()),
                local,
                learningRate,
                model.parameters(),
                moments,
                this::spareArray)
            .correctedBy(correction);
    if (model.engine() instanceof FineTuningEngine) {
      update.useVectorNorm();
    }
    TrainingCheckpoint checkpoint =
        new TrainingCheckpoint(local, learningRate, batchSeed, steps, parameters, update::store);
    int done = checkpoint.resume();
    long read = Math.min(examplesLeft, (long) done * local.batchSize());
    batches.skip(read);
    examplesLeft -= read;
    for (int step = done + 1; step <= steps; step++) {
      checkNotCancelled.run();
      batches.fill(batch, examplesLeft);
      examplesLeft -= local.batchSize();
      double loss = model.engine().lossAndGradient(parameters, batch, gradient);
      if (!Double.isFinite(loss)) {
        throw new TrainingDivergedException(step, loss);
      }
      update.apply(parameters, gradient);
      checkpoint.stepDone(step, loss);
      progress.stepDone(step, steps, loss);
    }
    solved.ifPresent(last -> last.write(last.read(base), parameters, 0));
    return new TrainingResult(
        frozen == null ? parameters : config.layout().withTrainableValues(base, parameters),
        data.trainingCount(),
        steps,
        checkpoint.meanLoss());
  }

  /**
   * Cross-entropy on the held-out part. Each example starts without memory of the one before it, so
   * that early tokens of a text's window are predicted with little context.
   *
   * @param parameters flat vector, unchanged
   * @param progress is told after each batch how many predictions have been evaluated
   * @param checkNotCancelled called before each batch; leaves by exception
   */
  public Evaluation evaluate(
      float[] parameters, ExampleSource data, LongConsumer progress, Runnable checkNotCancelled) {
    requireFitting(parameters, data);
    Examples examples = data.heldOut();
    int batchSize = evaluationBatch(examples.count());
    AnswerEvaluator evaluator = new AnswerEvaluator(config, batchSize);
    if (examples.count() == 0) {
      return evaluator.evaluation();
    }
    Runnable told = () -> progress.accept(evaluator.targetCount());
    if (job != null && Trait.ENCODES_RECORDS.holdsFor(job)) {
      try (HeadVectors cached = headVectors(parameters);
          ForwardQueue queue = training.forwardQueue()) {
        inBatches(
            examples,
            0,
            batchSize,
            checkNotCancelled,
            (batch, index) -> {
              cached.logitsAtTargets(
                  queue,
                  batch,
                  logits -> evaluator.add((same, each) -> logits.accept(each), batch));
              queue.then(told);
            });
        queue.finish();
      }
    } else {
      Loaded model = load(parameters, batchSize, false);
      encodeAhead(() -> examples, checkNotCancelled);
      SavedEvaluation saved =
          new SavedEvaluation(
              config, parameters, evaluator, (examples.count() - 1) / batchSize + 1);
      try (ForwardQueue queue = model.engine().forwardQueue()) {
        inBatches(
            examples,
            saved.resume(),
            batchSize,
            checkNotCancelled,
            (batch, index) -> {
              saved.add(model.engine(), queue, model.parameters(), batch, index);
              queue.then(told);
            });
        queue.finish();
      }
    }
    return evaluator.evaluation();
  }

  private void inBatches(
      Examples examples,
      int skipped,
      int batchSize,
      Runnable checkNotCancelled,
      ObjIntConsumer<TokenBatch> each) {
    for (int first = skipped * batchSize; first < examples.count(); first += batchSize) {
      checkNotCancelled.run();
      TokenBatch batch = TokenBatch.of(config, batchSize);
      for (int i = 0; i < batchSize && first + i < examples.count(); i++) {
        examples.fill(first + i, batch, i);
      }
      each.accept(batch, first / batchSize);
    }
  }

  /**
   * Returns the sums of one exchange of the job in use, which solves its head.
   *
   * @param census whether it is the exchange that describes the vectors
   * @param progress is told how many examples are done, and may leave by exception
   */
  public long[] headSums(
      float[] parameters, ExampleSource data, boolean census, LongConsumer progress) {
    requireFitting(parameters, data);
    try (HeadVectors cached = headVectors(parameters)) {
      return cached.sums(data, classWeights(job().local()), census, progress).words();
    }
  }

  private HeadVectors headVectors(float[] parameters) {
    return new HeadVectors(config, (HeadEncoder) trainingEngine(EVALUATION_BATCH), parameters);
  }

  /** The model in use on one text at a time, until the engine's next task. */
  public RecordModel byRecord(float[] base, RecordExamples texts) {
    ClassWeights weights = classWeights(job().local());
    if (RoundProgram.of(job).sends(Payload.NOISY_HEAD_SUMS)) {
      HeadVectors cached =
          kept(
              "head vectors",
              new Object(),
              () ->
                  new HeadVectors(
                      config, (HeadEncoder) trainingEngine(EVALUATION_BATCH), base, true),
              HeadVectors::close);
      return new TextRecordModel(
          config,
          trainingEngine(EVALUATION_BATCH),
          Exchanges.layer(job).frozen(),
          base.clone(),
          texts,
          weights,
          Optional.of(cached));
    }
    Loaded model = load(base, 1, true);
    return new TextRecordModel(
        config,
        model.engine(),
        model.layout(),
        model.parameters().clone(),
        texts,
        weights,
        Optional.empty());
  }

  private ClassWeights classWeights(LocalTraining local) {
    return local.classWeights() == null
        ? ClassWeights.NONE
        : ClassWeights.of(local.classWeights(), job().data().classNames());
  }

  private JobSpec job() {
    return Objects.requireNonNull(job, "class weights and DP-SGD need use(job), not use(model)");
  }

  /** Scores so many examples at a time with the model in use, until the engine's next task. */
  public TextScorer scorer(float[] parameters, int examples) {
    int batchSize = examples == 1 || BatchPacker.mixesTexts(config) ? 1 : evaluationBatch(examples);
    Loaded model = load(parameters, batchSize, false);
    return new TextScorer(config, model.engine(), model.parameters(), batchSize);
  }

  /** An engine with the parameters that it takes: the caller's own array, or only its head. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Loaded(LanguageModelEngine engine, Layout layout, float[] parameters) {}

  private Loaded load(float[] parameters, int batchSize, boolean trains) {
    if (frozen == null && FrozenHead.serves(config)) {
      frozen = FrozenHead.open((TransformerConfig) config, () -> engines.open(config, 1, true));
    }
    if (frozen != null) {
      return new Loaded(frozen, frozen.layout(), frozen.use(parameters));
    }
    LanguageModelEngine engine =
        trains || config.base() != null
            ? trainingEngine(batchSize)
            : evaluating.computeIfAbsent(batchSize, size -> engines.open(config, size, false));
    return new Loaded(engine, config.layout(), parameters);
  }

  private void encodeAhead(Supplier<Examples> examples, Runnable checkNotCancelled) {
    if (frozen != null && encodingThreads > 1) {
      frozen.prepare(examples.get(), encodingThreads, checkNotCancelled);
    }
  }

  /**
   * How many sequences are evaluated at once: all of a batch are computed, whether they hold an
   * example or not. Of few sizes the one that computes least, so that a simulation of sites with
   * any number of examples opens few engines.
   */
  private int evaluationBatch(int examples) {
    if (config.base()
        != null) { // nothing is computed for what is absent; progress is told after each
      return config.head().languageModel() ? EVALUATION_BATCH / 2 : EVALUATION_BATCH;
    }
    long answers = (long) config.contextLength() * config.vocabularySize();
    int most = (int) Math.max(1, Math.min(EVALUATION_BATCH, MAX_EVALUATION_LOGITS / answers));
    int best = most;
    long least = Long.MAX_VALUE;
    for (int size = most; size >= 1; size /= 4) {
      // What a call costs beside its sequences is about one sequence more.
      long cost = (examples + size - 1L) / size * (size + 1L);
      if (cost < least) {
        least = cost;
        best = size;
      }
    }
    return best;
  }

  private LanguageModelEngine trainingEngine(int batchSize) {
    // That of a model with a base takes batches of any size, and evaluates too.
    if (training != null && trainingBatch != batchSize && config.base() == null) {
      training.close();
      training = null;
    }
    if (training == null) {
      training = engines.open(config, batchSize, true);
      trainingBatch = batchSize;
      if (training instanceof FineTuningEngine tuned) {
        tuned.borrowIdleCores(coreFactor);
      }
    }
    return training;
  }

  private void requireFitting(float[] parameters, ExampleSource data) {
    if (parameters.length != config.layout().parameterCount()) {
      throw new IllegalArgumentException(
          "parameters have %s values but the model has %s"
              .formatted(parameters.length, config.layout().parameterCount()));
    }
    if (data.contextLength() > config.contextLength()) {
      throw new IllegalArgumentException(
          "data has examples for a context of %s but the model's is %s"
              .formatted(data.contextLength(), config.contextLength()));
    }
  }

  @Override
  public void close() {
    if (frozen != null) {
      frozen.close();
      frozen = null;
    }
    if (training != null) {
      training.close();
      training = null;
    }
    evaluating.values().forEach(LanguageModelEngine::close);
    evaluating.clear();
    kept.values().forEach(each -> each.free().run());
    kept.clear();
    spare.clear();
  }

  /** Why models of texts and networks cannot be computed in this installation, if so. */
  public static Optional<String> missingLibrary() {
    return PlatformSupport.missingMaths();
  }

  /** Whether this installation has DL4J's backend for CUDA. Loads nothing. */
  public static boolean builtForCuda() {
    return BackendKind.builtForCuda();
  }

  /** Of the maths library. */
  public int threads() {
    return threads;
  }
}
