package io.tributary.client.process;

import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.Outlook;
import io.tributary.client.train.ProgramFile;
import io.tributary.client.train.TaskCancelledException;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.time.Durations;
import io.tributary.common.wire.SiteCheck;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A trainer in any language: a child process that reads and writes lines of JSON, and hands
 * parameters over in two files. docs/design/trainer-protocol.md has every message.
 *
 * <pre>
 *   (none) ──► started ──► greeted ──► planned ──► training | evaluating ──► planned ...
 *                 └──────────┴────────────┴────────────────┴──► killed ──► (none), with a wait
 * </pre>
 *
 * <p>The process starts with the first plan and stays for the tasks after it, one at a time, until
 * a new job begins. It is trusted with the site's data, as the site's owner chose it, but not to be
 * well: it may hang, die, flood or lie, and then it is killed with all that it started, the task is
 * refused, and the next task starts another. What it says goes to this site's log; a coordinator
 * hears which bound was broken, and what the process itself gives as the reason of a refusal.
 */
public final class ProcessTrainer implements LocalTrainer {
  /** The version of the protocol. */
  static final int VERSION = 1;

  private static final Logger LOG = LoggerFactory.getLogger(ProcessTrainer.class);
  private static final long TICK_MILLIS = 20;
  private static final long MEMORY_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int SECRET_BYTES = 32;
  private static final long LEAVE_MILLIS = 1_000;
  private static final String BUSY = "this site's trainer is at another task";

  /** A process that was started to answer a job so recently also does its first task. */
  private static final long JUST_STARTED_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final String name; // null: by its program or site
  private final ProgramFile program;
  private final ProcessCommand command;
  private final ProcessLimits limits;
  private final Path exchange;
  private final LongSupplier nanoTime;
  private final ExchangeFile parameters;
  private final ExchangeFile update;
  private final ReentrantLock turn = new ReentrantLock();
  private SecureRandom secrets; // null: the seeds follow from the job
  private Boolean publicSeed; // null unless a site has chosen it

  // Of whoever holds the turn.
  private final Restarts restarts = new Restarts();
  private final Map<String, String> runSecrets = new HashMap<>(); // of each job name's last task
  private JobSpec planned;
  private @Nullable String plannedRunSecret; // null after a check, which belongs to no run
  private JobSpec startedFor; // null once the process has refused or done a task
  private long startedNanos;
  private LocalPlan plan;
  private Site site; // null at a real site
  private Batches batches; // null unless the site sends them

  /**
   * The simulated site that a process stands for.
   *
   * @param index from 0, in the order of names
   * @param rows its share of the simulation's table, counted from 0; null without a table
   */
  @SuppressWarnings("ArrayRecordComponent") // written, never compared
  public record Site(String name, int index, int[] rows, Double noise) {}

  private volatile Child child; // null when there is none
  private volatile boolean closed;
  private volatile String reloadFor; // a job's name, which a site's own steps do not change

  /**
   * A trainer that starts nothing yet.
   *
   * @param program checked before each start; null in a simulation, whose job is its user's own
   * @param exchange a directory of this trainer alone, made when it is needed
   * @param nanoTime such as {@link System#nanoTime}
   */
  public ProcessTrainer(
      ProgramFile program,
      ProcessCommand command,
      ProcessLimits limits,
      Path exchange,
      LongSupplier nanoTime) {
    this(null, program, command, limits, exchange, nanoTime);
  }

  ProcessTrainer(
      String name,
      ProgramFile program,
      ProcessCommand command,
      ProcessLimits limits,
      Path exchange,
      LongSupplier nanoTime) {
    this.name = name;
    this.program = program;
    this.command = command;
    this.limits = limits;
    this.exchange = exchange.toAbsolutePath();
    this.nanoTime = nanoTime;
    this.parameters = new ExchangeFile(this.exchange.resolve("parameters.f32"));
    this.update = new ExchangeFile(this.exchange.resolve("update.f32"));
  }

  /**
   * Makes it a deployed site's trainer, whose seeds are secret unless the site chooses the job's.
   * Only before all tasks.
   */
  public ProcessTrainer deployed(boolean withPublicSeed) {
    secrets = withPublicSeed ? null : new SecureRandom();
    publicSeed = withPublicSeed ? true : null;
    if (withPublicSeed) {
      LOG.warn(
          "public-seed is true, so the coordinator can predict this trainer's batches and noise: leave it out if the trainer adds noise for privacy");
    }
    return this;
  }

  @Override
  public boolean drawsFreshNoise(JobSpec job) {
    return secrets != null;
  }

  /**
   * Draws the secret of one computation. If two shared their noise, their difference would show
   * exactly what has changed in the data.
   */
  private String freshSecret() {
    if (secrets == null) {
      return null;
    }
    byte[] secret = new byte[SECRET_BYTES];
    secrets.nextBytes(secret);
    return HexFormat.of().formatHex(secret);
  }

  /** {@inheritDoc} May wait for a task that was just cancelled, and for the process to start. */
  @Override
  public LocalPlan plan(JobSpec job) {
    return planInTurn(job, null);
  }

  @Override
  public LocalPlan planInRun(JobSpec job, String runSecret) {
    return planInTurn(job, runSecret);
  }

  private LocalPlan planInTurn(JobSpec job, @Nullable String runSecret) {
    try {
      if (!turn.tryLock(limits.cancelMillis() + LEAVE_MILLIS, TimeUnit.MILLISECONDS)) {
        throw new TaskRefusedException(BUSY, Outlook.PASSING.cause(null));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new TaskRefusedException("this site is stopping", Outlook.PASSING.cause(e));
    }
    try {
      if (runSecret != null) {
        runSecrets.put(job.name(), runSecret);
      }
      leaveIfStale(job);
      boolean starts = child == null;
      startedFor = null;
      LocalPlan made = planned(job, runSecret, Unhurried.CONTROL);
      if (starts) {
        startedFor = job;
        startedNanos = nanoTime.getAsLong();
      }
      return made;
    } finally {
      turn.unlock();
    }
  }

  /** {@inheritDoc} A process may have read its data when it started, so the job gets a new one. */
  @Override
  public void reload(JobSpec job) {
    reloadFor = job.name();
  }

  @Override
  public SiteCheck check(JobSpec job, Consumer<LocalPlan> policy) {
    if (turn.isLocked()) {
      throw new TaskRefusedException(BUSY, Outlook.PASSING.cause(null));
    }
    return LocalTrainer.super.check(job, policy);
  }

  private void leaveIfStale(JobSpec job) {
    if (!job.name().equals(reloadFor)) {
      return;
    }
    reloadFor = null;
    if (child != null
        && !(job.equals(startedFor) && nanoTime.getAsLong() - startedNanos < JUST_STARTED_NANOS)) {
      child.leave(LEAVE_MILLIS);
      forget();
    }
  }

  @Override
  public LocalUpdate train(TrainingTask task, TaskControl control) {
    return inTurn(
        control,
        () -> {
          LocalPlan expected = prepared(task.job(), task.weights(), control);
          int count = task.job().modelConfig().layout().trainableCount();
          update.spoil(count);
          ChildMessage.Trained trained =
              ask(
                  ParentMessage.train(task, correction(task), freshSecret(), publicSeed),
                  "trained",
                  ChildMessage::trained,
                  limits.taskMillis(),
                  silenceMillis(expected),
                  control);
          if (!expected.opaque() && trained.examples() != expected.exampleCount()) {
            throw new BrokenProtocolException(
                "it trained on %s examples but planned %s"
                    .formatted(trained.examples(), expected.exampleCount()));
          }
          // The weights are this trainer's own and on the disk: their place is warm and free.
          // An algorithm with state reads them again.
          boolean free =
              batches == null && !task.job().correctsExternally() && count == task.weights().length;
          float[] delta = free ? task.weights() : new float[count];
          update.read(delta);
          return new LocalUpdate(delta, trained.examples(), trained.metrics());
        });
  }

  @Override
  public LocalEvaluation evaluate(EvaluationTask task, TaskControl control) {
    return inTurn(
        control,
        () -> {
          LocalPlan expected = prepared(task.job(), task.weights(), control);
          ChildMessage.Evaluated evaluated =
              ask(
                  ParentMessage.evaluate(task, freshSecret(), publicSeed),
                  "evaluated",
                  ChildMessage::evaluated,
                  limits.taskMillis(),
                  silenceMillis(expected),
                  control);
          if (!expected.opaque() && evaluated.examples() != expected.evaluationExamples()) {
            throw new BrokenProtocolException(
                "it judged by %s examples but planned %s"
                    .formatted(evaluated.examples(), expected.evaluationExamples()));
          }
          return new LocalEvaluation(evaluated.lossTotal(), evaluated.examples());
        });
  }

  private long silenceMillis(LocalPlan of) {
    return of.opaque() ? Long.MAX_VALUE : limits.silenceMillis();
  }

  /** Names the simulated site of the next tasks. Only between tasks. */
  public void standFor(Site other) {
    site = other;
    planned = null;
  }

  /** Names the batches that the site sends in the next task. Only between tasks. */
  void feed(Batches next) {
    batches = next;
    planned = null;
  }

  /**
   * Starts a process, hears what it is, and ends it. Nothing is written. Only before all tasks.
   *
   * @throws TaskRefusedException if it refuses, or does not greet
   */
  String greeting() {
    try {
      return guarded(() -> greeted(Unhurried.CONTROL)).software();
    } finally {
      kill();
    }
  }

  /**
   * Whether the process has died or broken the protocol since its last good task. Only between
   * tasks.
   */
  public boolean hasFailed() {
    return restarts.failures() > 0;
  }

  /** Takes leave of the process, and kills it if it does not go. */
  @Override
  public void close() {
    closed = true;
    Child running = child;
    if (running == null) {
      return;
    }
    if (turn.tryLock()) {
      try {
        running.leave(LEAVE_MILLIS);
        forget();
      } finally {
        turn.unlock();
      }
    } else {
      running.kill();
    }
  }

  // ---- a task, from within the turn ----

  private interface Work<R> {
    R run() throws BrokenProtocolException, IOException, InterruptedException;
  }

  private <R> R inTurn(TaskControl control, Work<R> work) {
    try {
      while (!turn.tryLock(TICK_MILLIS, TimeUnit.MILLISECONDS)) {
        control.checkNotCancelled();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new TaskCancelledException("a task of a process");
    }
    try {
      startedFor = null;
      R result = guarded(work);
      restarts.succeeded();
      return result;
    } finally {
      turn.unlock();
    }
  }

  private <R> R guarded(Work<R> work) {
    try {
      return work.run();
    } catch (TaskRefusedException | TaskCancelledException e) {
      throw e;
    } catch (RuntimeException | Error e) {
      kill(); // it may be in the middle of the task
      throw e;
    } catch (BrokenProtocolException e) {
      throw failed(e.publicReason(), e.getMessage(), e);
    } catch (IOException e) {
      throw failed("cannot exchange parameters with its process", e.toString(), e);
    } catch (InterruptedException e) {
      kill();
      Thread.currentThread().interrupt();
      throw new TaskCancelledException("a task of a process");
    }
  }

  /** Puts the task's correction down, and names its file; null if it has none. */
  private String correction(TrainingTask task) throws IOException {
    if (task.correction() == null) {
      return null;
    }
    ExchangeFile file = new ExchangeFile(exchange.resolve("correction.f32"));
    file.write(task.correction());
    return file.path().toString();
  }

  /** Has the process plan the job, if it has not, and puts the parameters down. */
  private LocalPlan prepared(JobSpec job, float[] weights, TaskControl control) throws IOException {
    String runSecret = runSecrets.get(job.name());
    if (child == null
        || !child.alive()
        || !job.equals(planned)
        || !Objects.equals(runSecret, plannedRunSecret)) {
      var unused = planned(job, runSecret, control);
    }
    parameters.write(weights);
    return plan;
  }

  private LocalPlan planned(JobSpec job, @Nullable String runSecret, TaskControl control) {
    return guarded(() -> {
      running(control);
      planned = null; // a process that refuses may have replaced its data all the same
      ChildMessage.Planned said =
          ask(
              ParentMessage.plan(
                  job,
                  site,
                  batches == null ? null : batches.plan(exchange),
                  runSecret == null ? freshSecret() : runSecret),
              "planned",
              ChildMessage::planned,
              limits.startMillis(),
              Long.MAX_VALUE, // one limit, not two that race
              control);
      if (site != null && site.noise() != null && !Boolean.TRUE.equals(said.noisy())) {
        throw new TaskRefusedException(
            "its trainer does not add the noise of --partition noise:S, as docs/design/trainer-protocol.md asks");
      }
      if (job.correctsExternally() && !Boolean.TRUE.equals(said.corrects())) {
        throw new TaskRefusedException(
            "algorithm.name is %s but this site's trainer does not correct its gradients: use a PyTorch trainer with the installed Python package, or see docs/design/trainer-protocol.md"
                .formatted(job.algorithmUsed().name()));
      }
      planned = job;
      plannedRunSecret = runSecret;
      plan =
          new LocalPlan(
              said.examples(), said.steps(), said.heldOut(), Boolean.TRUE.equals(said.opaque()));
      return plan;
    });
  }

  /** A process that has greeted. */
  private void running(TaskControl control)
      throws BrokenProtocolException, IOException, InterruptedException {
    if (child != null && child.alive()) {
      return;
    }
    if (child != null) {
      throw failed("ended between two tasks", "its process is gone", null);
    }
    if (closed) {
      throw new TaskRefusedException("this site is stopping", Outlook.PASSING.cause(null));
    }
    long wait = restarts.waitMillis(nanoTime.getAsLong());
    if (wait > 0) {
      throw new TaskRefusedException(
          "this site's trainer failed %s times in a row: it starts again in %s at the earliest"
              .formatted(restarts.failures(), Durations.ofMillis(wait)),
          Outlook.PASSING.cause(null));
    }
    DurableFiles.createOwnerOnlyDirectories(exchange);
    try {
      String software = greeted(control).software();
      LOG.info("trainer={} started: {}", name(), software);
    } catch (TaskRefusedException | TaskCancelledException e) {
      kill(); // or the next task would take it for one that has greeted
      throw e;
    }
  }

  private ChildMessage.Hello greeted(TaskControl control)
      throws BrokenProtocolException, InterruptedException {
    if (program != null) {
      program.requireUnchanged();
    }
    start();
    ChildMessage.Hello hello =
        ask(
            ParentMessage.hello(VERSION, parameters.path(), update.path()),
            "hello",
            ChildMessage::hello,
            limits.startMillis(),
            Long.MAX_VALUE, // it may be silent until it greets
            control);
    if (hello.version() != VERSION) {
      throw new BrokenProtocolException(
          "it speaks version " + hello.version() + " but the site speaks " + VERSION);
    }
    return hello;
  }

  private void start() {
    try {
      child = Child.start(command.builder(limits.memoryBytes()), name(), nanoTime);
    } catch (IOException e) {
      throw failed("cannot be started", command.arguments() + ": " + e.getMessage(), e);
    }
    if (!MemoryBound.watches()) {
      LOG.warn("trainer={} limits.memory-bytes is not enforced on this system", name());
    }
  }

  /**
   * Asks and waits for the one answer, within all bounds.
   *
   * @param key of the answer, which {@code part} takes out of its message
   * @throws TaskRefusedException if the process refuses, or broke a bound and was killed
   * @throws TaskCancelledException once the process has stopped, or was killed for not stopping
   */
  private <R> R ask(
      ParentMessage request,
      String key,
      Function<ChildMessage, R> part,
      long millis,
      long silenceMillis,
      TaskControl control)
      throws BrokenProtocolException, InterruptedException {
    child.ask(request);
    long begun = nanoTime.getAsLong();
    long memoryChecked = begun;
    boolean counts = false;
    boolean feeds = batches != null && request.isTask();
    long done = 0;
    while (true) {
      if (feeds) {
        try {
          child.feed(batches, done);
        } catch (TaskRefusedException e) {
          cancel();
          throw e;
        }
      }
      ChildMessage answer = child.hear(TICK_MILLIS);
      if (answer != null) {
        if (answer.refused() != null) {
          throw ChildRefusal.of(answer.refused().reason());
        }
        if (part.apply(answer) == null) {
          throw new BrokenProtocolException("it said " + answer + " in place of " + key);
        }
        return part.apply(answer);
      }
      try {
        ChildMessage.Progress progress = child.newProgress();
        if (progress != null) {
          counts = true;
          done = progress.done();
          control.progress(progress.done(), progress.total());
        } else if (!counts) {
          control.progress(0, 0); // it lives
        }
        control.checkNotCancelled();
      } catch (TaskCancelledException e) {
        cancel();
        throw e;
      }
      long now = nanoTime.getAsLong();
      if (TimeUnit.NANOSECONDS.toMillis(now - begun) > millis) {
        throw failed("did not answer within " + Durations.ofMillis(millis), "killed", null);
      }
      if (child.silentMillis() > silenceMillis) {
        throw failed(
            "was silent for more than " + Durations.ofMillis(silenceMillis), "killed", null);
      }
      if (now - memoryChecked > MEMORY_CHECK_NANOS) {
        memoryChecked = now;
        long held = child.residentBytes();
        if (held > limits.memoryBytes()) {
          throw failed(
              "held more memory than its limit of " + limits.memoryBytes() + " bytes",
              "killed while it held " + held,
              null);
        }
      }
    }
  }

  /** Waits a bounded time for whatever ends the task at hand; then there is no process any more. */
  private void cancel() throws InterruptedException {
    try {
      child.say(ParentMessage.CANCEL);
      long begun = nanoTime.getAsLong();
      while (TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - begun) < limits.cancelMillis()) {
        if (child.hear(TICK_MILLIS) != null) {
          return;
        }
      }
      LOG.info("trainer={} did not leave a cancelled task: killed", name());
    } catch (BrokenProtocolException e) {
      LOG.info("trainer={} {} while it was cancelled: killed", name(), e.getMessage());
    }
    kill();
  }

  /**
   * Ends the process for good reason.
   *
   * @param publicReason without data: it travels to the coordinator
   * @param detail for this site's log
   */
  private TaskRefusedException failed(String publicReason, String detail, Exception cause) {
    restarts.failed(nanoTime.getAsLong());
    Child ended = child;
    kill();
    LOG.error(
        "trainer={} {}: {}; {}",
        name(),
        publicReason,
        detail,
        ended == null ? "it never started" : ended.obituary());
    return new TaskRefusedException(
        "this site's trainer " + publicReason, Outlook.PASSING.cause(cause));
  }

  private void kill() {
    Child running = child;
    if (running != null) {
      running.kill();
    }
    forget();
  }

  private void forget() {
    child = null;
    planned = null;
    plan = null;
  }

  /** As logs call it. */
  private String name() {
    if (name != null) {
      return name;
    }
    return program == null ? site.name() : program.digest().substring(0, 12);
  }

  /** Of a plan: it is never cancelled, and its bound is short. */
  enum Unhurried implements TaskControl {
    CONTROL;

    @Override
    public void progress(long done, long total) {}

    @Override
    public void checkNotCancelled() {}
  }
}
