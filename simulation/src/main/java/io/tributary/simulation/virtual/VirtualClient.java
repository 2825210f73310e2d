package io.tributary.simulation.virtual;

import io.tributary.client.agent.ClientCore;
import io.tributary.client.config.ReconnectBounds;
import io.tributary.client.config.SessionBounds;
import io.tributary.client.config.SiteSetup;
import io.tributary.client.config.SiteTraining;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.tables.TableColumns;
import io.tributary.client.ports.ClientPorts;
import io.tributary.client.ports.TaskExecutor;
import io.tributary.client.task.PrivateWork;
import io.tributary.client.task.SiteClasses;
import io.tributary.client.terms.PrivateTerms;
import io.tributary.client.train.ComparisonTask;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.PrivateData;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.program.NoisySchedule;
import io.tributary.common.scores.ComparisonCounts;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireConnection;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.WireListener;
import io.tributary.training.RecordModel;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A client without a process of its own: the deployed program's {@link ClientCore} with virtual
 * time, a connection in memory, {@link io.tributary.client.agent.SharedMemory} for a disk, and
 * training on the simulation's workers.
 *
 * <pre>
 *   start ─► (the core at work) ─(drops out: its process is gone)─► away ─(its attempt is over)─► start …
 * </pre>
 *
 * <p>On the simulation's thread only, but for training and evaluation.
 */
final class VirtualClient implements LocalTrainer, SiteClasses.Holder {

  private final SiteName name;
  private final SimulatedData.Site site;
  private final LocalPlan plan;
  private final boolean lies;
  private final VirtualFleet fleet;
  private Life life; // null while it is away

  VirtualClient(
      SiteName name, SimulatedData.Site site, LocalPlan plan, boolean lies, VirtualFleet fleet) {
    this.name = name;
    this.site = site;
    this.plan = lies ? fleet.liars.claim(plan) : plan;
    this.lies = lies;
    this.fleet = fleet;
  }

  /** Starts, unless it runs. */
  void start() {
    if (life == null) {
      life = new Life();
      life.core.start();
    }
  }

  // ---- its trainer ----

  @Override
  public LocalPlan plan(JobSpec job) {
    return plan;
  }

  @Override
  public Optional<SiteData> data() {
    return Optional.ofNullable(site.data()).map(Supplier::get);
  }

  @Override
  public PrivateData records(JobSpec job) {
    PrivateData data = site.trainer().apply(null).records(job);
    return new PrivateData(data.records(), data.missingColumns(), List::of, new PrivateModel(job));
  }

  /** Computes on a worker's engine, or on the cluster. */
  private final class PrivateModel implements PrivateWork.Delegate {
    private final JobSpec job;

    PrivateModel(JobSpec job) {
      this.job = job;
    }

    @Override
    public void with(float[] weights, Consumer<RecordModel> work) {
      fleet.workers.train(engine -> {
        site.trainer().apply(engine).records(job).model().with(weights, work);
        return null;
      });
    }

    @Override
    public double[] run(
        PrivateWork work, PrivateTerms terms, float[] weights, TaskControl control) {
      TaskControl told = work.sequence() == 0 ? fleet.timing(name, control) : control;
      if (work.stage() != null && !work.trains()) {
        told =
            encoding(
                new EvaluationTask(job, work.sequence(), weights),
                NoisySchedule.of(job).encodes(work.sequence()),
                control);
        told.progress(0, 0);
      }
      return fleet.cluster.isPresent()
          ? fleet.cluster.get().privately(name, work, weights)
          : work.runHere(terms, weights, told);
    }
  }

  @Override
  public TableColumns columns(JobSpec job) {
    return site.trainer().apply(null).columns(job);
  }

  /** An exchange counts records, and those are no steps of training. */
  private TaskControl encoding(EvaluationTask task, boolean census, TaskControl control) {
    return new TaskControl() {
      private long told;

      @Override
      public void progress(long done, long total) {
        checkNotCancelled();
        fleet.audience.solving(task.round(), census, done - told, fleet.records);
        told = done;
      }

      @Override
      public void checkNotCancelled() {
        control.checkNotCancelled();
      }
    };
  }

  private TaskControl heard(TaskControl control) {
    return new TaskControl() {
      @Override
      public void progress(long done, long total) {
        control.progress(done, total);
        // A joint step counts its records.
        if (fleet.job.method() == Method.JOINT_STEPS ? done == total && done > 0 : done > 0) {
          fleet.audience.stepDone();
        }
      }

      @Override
      public void checkNotCancelled() {
        control.checkNotCancelled();
      }
    };
  }

  @Override
  public LocalUpdate train(TrainingTask task, TaskControl control) {
    LocalUpdate update =
        fleet.workers.train(engine -> site.trainer().apply(engine).train(task, control));
    return lies ? fleet.liars.falsify(update) : update;
  }

  @Override
  public boolean solvesHeads() {
    return true;
  }

  @Override
  public long[] personsByClass(JobSpec job) {
    return site.trainer().apply(null).personsByClass(job);
  }

  @Override
  public long[] headSums(EvaluationTask task, boolean census, TaskControl control) {
    fleet.audience.solving(task.round(), census, 0, fleet.records);
    long[] words =
        fleet.cluster.isPresent()
            ? fleet.cluster.get().headSums(name, task, census)
            : fleet.workers.train(engine ->
                site.trainer()
                    .apply(engine)
                    .headSums(task, census, encoding(task, census, control)));
    return lies ? fleet.liars.falsify(task.job(), census, words) : words;
  }

  @Override
  public LocalEvaluation evaluate(EvaluationTask task, TaskControl control) {
    if (fleet.cluster.isPresent()) {
      return fleet.cluster.get().evaluate(name, task);
    }
    return fleet.workers.train(engine ->
        site.trainer()
            .apply(engine)
            .evaluate(task, task.round() == 0 ? fleet.timing(name, control) : control));
  }

  @Override
  public ComparisonCounts compare(ComparisonTask task, TaskControl control) {
    TaskControl heard =
        new TaskControl() {
          @Override
          public void progress(long done, long total) {
            control.progress(done, total);
            fleet.audience.comparing(name.value(), (double) done / Math.max(1, total));
          }

          @Override
          public void checkNotCancelled() {
            control.checkNotCancelled();
          }
        };
    return fleet.workers.train(engine -> site.trainer().apply(engine).compare(task, heard));
  }

  /** One process of the client: what is gone when it drops out. */
  private final class Life implements TaskExecutor {
    private final ClientCore core;
    private MemoryConnection connection;

    Life() {
      core =
          ClientCore.open(
              new SiteSetup(
                  name,
                  fleet.policy,
                  SiteTraining.AS_THE_JOB_SAYS,
                  ReconnectBounds.DEFAULT,
                  WireLimits.DEFAULT,
                  SessionBounds.PATIENT,
                  false,
                  0,
                  null),
              VirtualClient.this,
              fleet.memory,
              new ClientPorts(
                  action -> fleet.time.execute(() -> run(action)),
                  (delayMillis, action) -> fleet.time.after(delayMillis, () -> run(action)),
                  this::dial,
                  this,
                  fleet.clock,
                  fleet.verifier,
                  CrashPoint.NONE,
                  fleet.masks.apply(name)));
    }

    private void run(Runnable action) {
      if (life == this) {
        action.run();
      }
    }

    private CompletableFuture<WireConnection> dial(WireListener listener) {
      CompletableFuture<WireConnection> dialed = new CompletableFuture<>();
      fleet.time.execute(() ->
          run(() -> {
            connection =
                MemoryConnection.open(fleet.time, name, listener, fleet.coordinator.apply(name));
            boolean unusedFirst = dialed.complete(connection);
          }));
      return dialed;
    }

    private void dropOut() {
      life = null;
      connection.drop("dropped out while it trained");
      fleet.away.add(VirtualClient.this);
      fleet.audience.taskOver();
    }

    /** The work is done on a worker; how long it takes in virtual time, chance decides. */
    @Override
    public <R> Ticket submit(
        TaskId task, Work<R> work, ProgressListener progress, Consumer<Ending<R>> whenEnded) {
      boolean training = task.kind() == TaskId.Kind.TRAIN;
      long amount = training ? plan.steps() : plan.evaluationExamples();
      progress.progress(0, amount);
      return new Assignment<>(
          task, amount, training ? control -> work.run(heard(control)) : work, whenEnded);
    }

    /** A piece of work: done on a worker, or never, if the client drops out over it. */
    private final class Assignment<R> implements Ticket {
      private final TaskId task;
      private final Consumer<Ending<R>> whenEnded;
      private final WorkerPool.Piece<R> piece; // null if it drops out
      private final Runnable cancelTimer;
      private boolean over;

      Assignment(TaskId task, long amount, Work<R> work, Consumer<Ending<R>> whenEnded) {
        this.task = task;
        this.whenEnded = whenEnded;
        DropoutModel.Lot lot = fleet.fate.of(name, task, amount);
        this.piece = lot.drops() ? null : fleet.submit(task, amount, lot.millis(), work);
        fleet.cluster.ifPresent(cluster -> cluster.works(name, !lot.drops()));
        this.cancelTimer =
            fleet.time.after(lot.millis(), lot.drops() ? Life.this::dropOut : this::finish);
      }

      private void finish() {
        over = true;
        Ending<R> ending = result();
        fleet.cluster.ifPresent(cluster -> cluster.works(name, false));
        end(ending);
      }

      @Override
      public void cancel() {
        if (!over) {
          over = true;
          cancelTimer.run();
          fleet.cluster.ifPresent(cluster -> cluster.works(name, false));
          if (piece != null) {
            piece.cancel();
          }
          fleet.time.execute(() -> end(new Ending.Cancelled<>()));
        }
      }

      private void end(Ending<R> ending) {
        whenEnded.accept(ending);
        fleet.audience.taskOver();
      }

      /** Waits for real work; whatever fails but the trainer's refusal ends the simulation. */
      private Ending<R> result() {
        try {
          return new Ending.Finished<>(piece.take());
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          throw new IllegalStateException("interrupted while a virtual site worked", e);
        } catch (ExecutionException e) {
          if (e.getCause() instanceof TaskRefusedException refused) {
            return new Ending.Refused<>(refused.getMessage());
          }
          if (e.getCause() instanceof UncheckedIOException
              || e.getCause() instanceof UserErrorException) {
            throw (RuntimeException) e.getCause(); // of a cluster, or a trainer's process
          }
          throw new IllegalStateException("site " + name + " failed in " + task, e.getCause());
        }
      }
    }
  }
}
