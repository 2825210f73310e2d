package io.tributary.training.finetune;

import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.stated.TextWindows;
import io.tributary.training.backend.Backend;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.backend.GpuFullException;
import io.tributary.training.backend.TargetScores;
import io.tributary.training.backend.Tensor;
import io.tributary.training.backend.cpu.CpuBackend;
import io.tributary.training.backend.nd4j.Nd4jBackend;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.ForwardQueue;
import io.tributary.training.engine.HeadEncoder;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.PooledWindows;
import io.tributary.training.engine.Precision;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.pretrained.formats.StoredTypes;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.IntSupplier;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loss, gradient and logits of a model with a frozen base, for batches of any size. Padding is left
 * out, and the rest is split into micro-batches whose gradients add up.
 */
public final class FineTuningEngine implements HeadEncoder {
  private static final Logger LOG = LoggerFactory.getLogger(FineTuningEngine.class);

  private final Workspace space;
  private final Backbone backbone;
  private final HeadInputs inputs;
  private final Head head;
  private final SharedBeginnings beginnings;
  private final Replicas replicas = new Replicas(this::openReplica);
  private KeptActivations kept;
  private int providedTokens; // the longest sequence for which that was chosen
  private IntSupplier coreFactor = () -> 1;
  private boolean queueIsOpen;
  private int replicasThatFit; // 0 until the first queue

  /** Opens an engine on this process's back end, and loads the base unless another one has. */
  public FineTuningEngine(TransformerConfig config) {
    this(config, BackendKind.ofProcess(), Precision.FLOAT32);
  }

  /** The same with a choice of back end, and of precision. */
  public FineTuningEngine(TransformerConfig config, BackendKind kind, Precision precision) {
    this(config, open(config, kind, precision), KeptActivations.ALL);
    this.kept = GpuMemory.plan(config, kind);
    MemoryNeed need =
        MemoryNeed.of(config, StoredTypes.of(config), MemoryNeed.Engine.of(kind), Long.MAX_VALUE);
    space.keepsInt8Copy = !need.withInt8Copy(config, precision, engines()).equals(need);
  }

  /** How many engines may work in this process at once. */
  private static int engines() {
    return Math.max(1, Runtime.getRuntime().availableProcessors() / ComputeThreads.count());
  }

  /**
   * The same on a back end that the engine takes over.
   *
   * @param kept by a step that trains the blocks
   */
  public FineTuningEngine(TransformerConfig config, Backend backend, KeptActivations kept) {
    this.space = GpuMemory.explained(config, () -> new Workspace(config, backend));
    this.kept = config.tuning().kind() == TuningRules.Kind.HEAD_ONLY ? KeptActivations.NONE : kept;
    try {
      this.backbone = GpuMemory.explained(config, () -> new Backbone(space));
      this.inputs = GpuMemory.explained(config, () -> new HeadInputs(space, backbone));
    } catch (RuntimeException e) {
      space.close();
      throw e;
    }
    this.head = new Head(space);
    this.beginnings = new SharedBeginnings(space, backbone);
    this.providedTokens = space.sizes.microBatchRows();
  }

  private static Backend open(TransformerConfig config, BackendKind kind, Precision precision) {
    MemoryNeed.toAnswer(config, StoredTypes.of(config), MemoryNeed.Engine.of(kind)).require(1);

    return switch (kind) {
      case CPU -> CpuBackend.forTraining(config, precision);
      case ND4J ->
          GpuMemory.explained(config, () -> new Nd4jBackend(config, /* trains= */ true, precision));
    };
  }

  private LanguageModelEngine openReplica() {
    return new FineTuningEngine(
        space.config, ((CpuBackend) space.backend).replica(), KeptActivations.NONE);
  }

  /** Lets forward passes use so many times the engine's threads, which changes no bit. */
  public void borrowIdleCores(IntSupplier factor) {
    coreFactor = factor;
  }

  @Override
  public ForwardQueue forwardQueue() {
    int max = space.sizes.maxReplicas();
    if (max == 1) {
      queueIsOpen = true;
      return ForwardQueue.direct(
          this,
          () -> {
            queueIsOpen = false;
            beginnings.forget();
          });
    }
    if (replicasThatFit == 0) {
      replicasThatFit =
          Math.min(
              max,
              MemoryNeed.toAnswer(
                      space.config, StoredTypes.of(space.config), MemoryNeed.Engine.DL4J)
                  .enginesThatFit());
    }
    int threads = ComputeThreads.count();
    int each = (threads - 1) / max + 1;
    return replicas.queue(
        this, each, () -> Math.min(replicasThatFit, coreFactor.getAsInt() * threads / each));
  }

  /** The most tokens that one pass computes. */
  public int microBatchTokens() {
    return space.sizes.microBatchRows();
  }

  /** Where and in which type ND4J multiplies; empty on the CPU's own back end. */
  public Optional<String> describeNd4j() {
    return space.backend instanceof Nd4jBackend nd4j
        ? Optional.of(nd4j.describe())
        : Optional.empty();
  }

  /** Whether the memory of one pass stays for the next, so that no other program can take it. */
  public boolean keepsItsMemory() {
    return space.backend.kind() == BackendKind.CPU;
  }

  /** Whether a step computes activations again, because they would not all fit. */
  public boolean recomputes() {
    return kept == KeptActivations.BLOCK_INPUTS;
  }

  @Override
  public double lossAndGradient(float[] parameters, TokenBatch batch, float[] gradient) {
    if (batch.hasDocuments()) {
      return new PooledWindows(this, space.config, parameters, batch).lossAndGradient(gradient);
    }

    return withRoom(() -> step(parameters, batch, gradient));
  }

  /** If the GPU is full, frees all activations and tries once more, with gradient checkpointing. */
  private <T> T withRoom(Supplier<T> work) {
    return GpuMemory.explained(
        space.config,
        () -> {
          for (boolean retried = false; ; retried = true) {
            try {
              return work.get();
            } catch (GpuFullException e) {
              space.backend.freeScratch();
              if (retried) {
                throw e;
              }
              if (kept == KeptActivations.ALL) {
                kept = KeptActivations.BLOCK_INPUTS;
                LOG.info(
                    "the GPU is full, so each step computes its activations again (gradient checkpointing)");
              }
            }
          }
        });
  }

  /**
   * A conversation beyond the planned length keeps all its activations only if the memory has room
   * to spare. On a GPU, {@link #withRoom} finds that out.
   */
  private void provideFor(int tokens) {
    if (tokens <= providedTokens || kept != KeptActivations.ALL) {
      return;
    }
    providedTokens = Math.min(space.config.contextLength(), 2 * Integer.highestOneBit(tokens - 1));
    TransformerConfig longer = TextWindows.with(space.config, providedTokens);
    StoredTypes base = StoredTypes.of(longer);
    MemoryNeed need =
        MemoryNeed.of(longer, base, MemoryNeed.Engine.of(space.backend.kind()), Long.MAX_VALUE);
    if (need.recomputes(longer, base) || need.enginesThatFit() <= engines()) {
      space.backend.freeScratch();
      kept = KeptActivations.BLOCK_INPUTS;
      LOG.info(
          "the activations of {} tokens do not fit into memory, so each step computes them again (gradient checkpointing)",
          tokens);
    }
  }

  private double step(float[] parameters, TokenBatch batch, float[] gradient) {
    replicas.close(); // training needs their memory
    List<MicroBatch> micros = MicroBatch.of(space.sizes, batch, true);
    micros.forEach(micro -> provideFor(micro.rows()));
    space.load(parameters, kept);
    space.parameters.startGradient(gradient);
    int targets = Math.max(1, batch.targetCount());
    double loss = 0;
    for (MicroBatch micro : micros) {
      int[] slots = micro.slots();
      Tensor vectors = inputs.forward(micro); // (A, d)
      Tensor gradVectors = space.scratch("grad-vectors", vectors.rows(), vectors.columns());
      int slices = (slots.length - 1) / space.sizes.logitRows() + 1;
      int step = (slots.length - 1) / slices + 1;
      for (int first = 0; first < slots.length; first += step) {
        int count = Math.min(step, slots.length - first);
        Tensor logits = head.forward(vectors.rows(first, count));
        loss +=
            head.loss(logits, batch, Arrays.copyOfRange(slots, first, first + count), 1f / targets);
        head.backward(logits, gradVectors.rows(first, count));
      }
      if (kept != KeptActivations.NONE) {
        inputs.backward(micro, gradVectors, List.of());
      }
    }
    space.parameters.finishGradient();
    space.parameters.release();
    return loss / targets;
  }

  /**
   * What computes the gradients of several short records at once, if this model and back end allow
   * that.
   */
  public Optional<PackedRecords> packedRecords(float[] parameters) {
    return PackedRecords.serve(space)
        ? Optional.of(new PackedRecords(space, backbone, inputs, head, parameters, () -> kept))
        : Optional.empty();
  }

  /** Slots without a token have zeros. */
  @Override
  public float[] logits(float[] parameters, TokenBatch batch) {
    if (batch.hasDocuments()) {
      return new PooledWindows(this, space.config, parameters, batch).logits();
    }

    float[] all = new float[Math.multiplyExact(batch.slots(), head.answers())];
    answer(
        parameters,
        batch,
        false,
        (logits, slot) -> System.arraycopy(logits, 0, all, slot * logits.length, logits.length));
    return all;
  }

  /** The logits are never all in memory. */
  @Override
  public void logitsAtTargets(float[] parameters, TokenBatch batch, ObjIntConsumer<float[]> each) {
    if (batch.hasDocuments()) {
      HeadEncoder.super.logitsAtTargets(parameters, batch, each);
    } else {
      answer(parameters, batch, true, each);
    }
  }

  /** Scores each slot that has a target, and gives the slot in place of a row. */
  public void score(float[] parameters, TokenBatch batch, TargetScores each) {
    inSlices(
        parameters,
        batch,
        true,
        (logits, slots) ->
            space.backend.score(
                logits,
                IntStream.of(slots).map(batch::target).toArray(),
                (row, loss, right) -> each.accept(slots[row], loss, right)));
  }

  private void answer(
      float[] parameters, TokenBatch batch, boolean onlyTargets, ObjIntConsumer<float[]> each) {

    inSlices(
        parameters,
        batch,
        onlyTargets,
        (logits, slots) ->
            space.backend.read(logits, (values, row) -> each.accept(values, slots[row])));
  }

  /**
   * Gives some rows of logits at a time, with their slots. A second try leaves out those that are
   * done.
   */
  private void inSlices(
      float[] parameters, TokenBatch batch, boolean onlyTargets, BiConsumer<Tensor, int[]> each) {
    BitSet done = new BitSet();
    int step = Math.min(space.sizes.logitRows(), space.sizes.microBatchRows());
    forward(
        parameters,
        () -> {
          beginnings.inMicroBatches(
              Example.of(space.config, batch, onlyTargets),
              micro -> {
                int[] slots = micro.slots();
                Tensor vectors = inputs.forward(micro);
                for (int first = 0; first < slots.length; first += step) {
                  int[] own =
                      Arrays.copyOfRange(slots, first, Math.min(slots.length, first + step));
                  if (!done.get(own[0])) {
                    each.accept(head.forward(vectors.rows(first, own.length)), own);
                    done.set(own[0]);
                  }
                }
              });
        });
  }

  /** Runs passes that keep no activations. After a full GPU, they run again from their start. */
  private void forward(float[] parameters, Runnable passes) {
    Void unused =
        withRoom(() -> {
          space.load(parameters, KeptActivations.NONE);
          try {
            passes.run();
          } finally {
            if (!queueIsOpen) {
              beginnings.forget();
            }
          }
          space.parameters.release();
          return null;
        });
  }

  @Override
  public void encode(float[] parameters, TokenBatch one, float[] into) {
    forward(
        parameters,
        () -> {
          Tensor vector = inputs.forward(MicroBatch.of(space.sizes, one, false).get(0));
          FloatBuffer both = FloatBuffer.wrap(into);
          space.backend.read(vector, (values, row) -> both.put(values));
          space.backend.read(head.forward(vector), (logits, row) -> both.put(logits));
        });
  }

  @Override
  public List<float[]> vectors(float[] parameters, TokenBatch batch, int width) {
    if (batch.hasDocuments()) {
      return new PooledWindows(this, space.config, parameters, batch).vectors(width);
    }

    List<float[]> all = new ArrayList<>();
    forward(
        parameters,
        () -> {
          all.clear();
          for (MicroBatch micro : MicroBatch.of(space.sizes, batch, true)) {
            space.backend.read(
                head.lastInput(inputs.forward(micro)),
                (values, row) -> all.add(Arrays.copyOf(values, width)));
          }
        });
    return all;
  }

  /** Short texts share a pass, by the rules of {@link PackedRecords}. */
  @Override
  public List<float[]> vectorsApart(float[] parameters, List<TokenBatch> singles, int width) {
    List<float[]> all = new ArrayList<>();
    MicroBatch pack = new MicroBatch(space.sizes, false);
    for (TokenBatch one : singles) {
      for (Example example : Example.of(space.config, one, true)) {
        boolean packs =
            space.backend.recordPacking().isPresent()
                && !one.hasDocuments()
                && example.tokens().length <= PackedRecords.MOST_TOKENS;
        if (packs) {
          backbone.prepare(example.types());
        }
        if (packs && pack.add(example)) {
          continue;
        }
        all.addAll(vectorsOfPack(parameters, pack, width));
        pack = new MicroBatch(space.sizes, false);
        if (!(packs && pack.add(example))) {
          all.addAll(vectors(parameters, one, width));
        }
      }
    }
    all.addAll(vectorsOfPack(parameters, pack, width));
    return all;
  }

  private List<float[]> vectorsOfPack(float[] parameters, MicroBatch pack, int width) {
    List<float[]> all = new ArrayList<>();
    if (!pack.examples.isEmpty()) {
      Runnable read =
          () ->
              space.backend.read(
                  head.lastInput(inputs.forward(pack)),
                  (values, row) -> all.add(Arrays.copyOf(values, width)));
      space
          .backend
          .recordPacking()
          .orElseThrow()
          .withIndependentRows(() -> forward(parameters, read));
    }
    return all;
  }

  @Override
  public String arithmetic() {
    return space.backend.device() + ", " + ComputeThreads.count() + " threads";
  }

  @Override
  public void close() {
    replicas.close();
    beginnings.forget();
    space.close();
  }
}
