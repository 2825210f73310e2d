package io.tributary.simulation.virtual;

import io.tributary.client.process.ProcessCommand;
import io.tributary.client.process.ProcessLimits;
import io.tributary.client.process.ProcessTrainer;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.tls.SiteName;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/**
 * Sites whose data and trainer are in another language. Each worker of the simulation gets one
 * process, which lives to the end and stands for one site after another. A process that fails ends
 * the simulation but not its job, so that the same command goes on.
 */
public final class TrainerProcesses implements SimulatedData, AutoCloseable {
  private static final long MINUTE_MILLIS = 60_000;
  private static final long DAY_MILLIS = 24 * 60 * MINUTE_MILLIS;

  /** Wide: the trainer is that of whoever simulates, and he may hold it in a debugger. */
  private static final ProcessLimits LIMITS =
      new ProcessLimits(10 * MINUTE_MILLIS, DAY_MILLIS, DAY_MILLIS, 10 * MINUTE_MILLIS, 1L << 50);

  private final ProcessCommand command;
  private final TableRows table;
  private final ScratchDirectory exchange;
  private final AtomicReference<UserErrorException> failure = new AtomicReference<>(); // the first
  private final List<ProcessTrainer> all = new ArrayList<>(); // guarded by this
  private final Deque<ProcessTrainer> idle = new ConcurrentLinkedDeque<>();

  /**
   * Starts nothing yet.
   *
   * @param words the trainer's command; it runs in this directory, with this environment
   * @param table whose rows are dealt; null if the trainer finds each site's data by itself
   */
  public TrainerProcesses(List<String> words, TableRows table) throws IOException {
    Path here = Path.of("").toAbsolutePath();
    this.command =
        new ProcessCommand(
            ProcessCommand.of(words, here, Map.of(), System.getenv()).arguments(),
            here,
            System.getenv());
    this.table = table;
    this.exchange = ScratchDirectory.create("trainers");
  }

  @Override
  public SortedMap<SiteName, Site> deal(JobSpec job, Partition partition, int sites, int threads) {
    if (job.protectsRecords()) {
      throw UserErrorException.usage(
          "privacy.protect is record, but nobody can check the gradients of a trainer in another process: leave it out, or take a model of Tributary's");
    }

    SortedMap<SiteName, int[]> shares =
        table == null ? new TreeMap<>() : table.shares(job, partition, sites);
    for (int i = shares.size(); i < sites; i++) {
      shares.put(Partition.siteName(i, sites), null);
    }
    SortedMap<SiteName, Site> dealt = new TreeMap<>();
    shares.forEach((name, rows) -> {
      double noise = partition.noise(dealt.size(), sites);
      LocalTrainer trainer =
          new AtSite(
              new ProcessTrainer.Site(name.value(), dealt.size(), rows, noise > 0 ? noise : null));
      dealt.put(name, new Site(rows == null ? 1 : rows.length, engine -> trainer, null));
    });
    return dealt;
  }

  @Override
  public Optional<String> objectionToCluster() {
    return Optional.of(
        "a cluster starts no trainer in another language: take a model of Tributary's, or --network");
  }

  @Override
  public String unit() {
    return table == null ? "share of the trainer's data" : table.unit();
  }

  @Override
  public String digest() throws IOException {
    return table == null ? "" : table.digest();
  }

  private synchronized ProcessTrainer another() {
    all.add(
        new ProcessTrainer(
            null,
            command,
            LIMITS,
            exchange.path().resolve("worker-" + all.size()),
            System::nanoTime));
    return all.get(all.size() - 1);
  }

  @Override
  public synchronized void close() {
    all.forEach(ProcessTrainer::close);
    exchange.close();
  }

  private final class AtSite implements LocalTrainer {
    private final ProcessTrainer.Site site;

    AtSite(ProcessTrainer.Site site) {
      this.site = site;
    }

    @Override
    public LocalPlan plan(JobSpec job) {
      return ask(0, process -> process.plan(job));
    }

    @Override
    public LocalUpdate train(TrainingTask task, TaskControl control) {
      // All sites share the round's weights, and ProcessTrainer reads the update into its array.
      TrainingTask own =
          new TrainingTask(
              task.job(), task.round(), task.site(), task.weights().clone(), task.correction());
      return ask(task.round(), process -> process.train(own, control));
    }

    @Override
    public LocalEvaluation evaluate(EvaluationTask task, TaskControl control) {
      return ask(task.round(), process -> process.evaluate(task, control));
    }

    private <R> R ask(int round, Function<ProcessTrainer, R> question) {
      ProcessTrainer process =
          Objects.requireNonNullElseGet(idle.poll(), TrainerProcesses.this::another);
      try {
        if (failure.get() == null) {
          process.standFor(site);
          return question.apply(process);
        }
      } catch (TaskRefusedException e) {
        if (!process.hasFailed()) {
          throw e;
        }
        failure.compareAndSet(
            null,
            UserErrorException.failed(
                "site %s failed in round %d: %s. With --out, the same command goes on when that is mended"
                    .formatted(site.name(), round, e.getMessage()),
                e));
      } finally {
        idle.push(process);
      }
      throw failure.get();
    }
  }
}
