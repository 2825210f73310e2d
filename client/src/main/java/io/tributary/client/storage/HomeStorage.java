package io.tributary.client.storage;

import static io.tributary.common.config.UserErrorException.failed;

import io.tributary.client.analysis.FrozenRows;
import io.tributary.client.config.Budgets;
import io.tributary.client.config.SiteDatasets;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.JobRemarks;
import io.tributary.client.home.BaseCache;
import io.tributary.client.home.DiskRoom;
import io.tributary.client.home.LocalState;
import io.tributary.client.home.ModelCache;
import io.tributary.client.home.ModelDownload;
import io.tributary.client.home.Outbox;
import io.tributary.client.home.SiteHome;
import io.tributary.client.home.StoredResults;
import io.tributary.client.home.WorkDirectory;
import io.tributary.client.log.LogFollower;
import io.tributary.client.log.NewestEvidence;
import io.tributary.client.log.ReceiptStore;
import io.tributary.client.log.SiteLog;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.client.terms.ReadyUpdate;
import io.tributary.client.terms.TaskOrder;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.model.TableConfig;
import io.tributary.common.program.Stage;
import io.tributary.common.receipts.StatementBodies;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.receipts.StatementVerifier;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.v1.Evidence;
import io.tributary.common.wire.v1.SignedStatement;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A {@link SiteHome} at work: every part of it has its own rules of what survives a crash. */
public final class HomeStorage implements ClientStorage {
  private static final Logger LOG = LoggerFactory.getLogger(HomeStorage.class);

  private final SiteHome home;
  private final ModelCache models;
  private final Outbox outbox;
  private final ReceiptStore receipts;
  private final SiteLog log;
  private final WorkDirectory work;
  private final SpendAccount account;
  private final WireLimits limits;
  private final StatementVerifier verifier;
  private final OwnScores ownScores;
  private final Map<String, Outbox> privateOutboxes = new ConcurrentHashMap<>(); // by run
  private final Map<String, LocalState> states = new ConcurrentHashMap<>(); // by run
  private volatile @Nullable TaskId joining;

  public HomeStorage(
      SiteHome home,
      SiteName site,
      WireLimits limits,
      StatementVerifier verifier,
      Clock clock,
      Budgets budgets) {
    this.account = SpendAccount.open(home.outbox().getParent(), budgets, clock);
    this.limits = limits;
    this.verifier = verifier;
    this.home = home;
    this.ownScores = new OwnScores(home.scores());
    this.work = new WorkDirectory(home.work(), clock);
    this.models = new ModelCache(home.models(), clock);
    this.outbox = new Outbox(home.outbox(), limits);
    this.receipts = new ReceiptStore(home.receipts(), site, verifier);
    this.log = new SiteLog(home.log(), verifier);
  }

  @Override
  public Optional<ReadyUpdate> restore() {
    List<ReadyUpdate> all = new ArrayList<>(outbox.restore().stream().toList());
    try {
      for (Path run : SiteHome.newestFirst(home.outbox(), "*.*")) {
        if (Files.isDirectory(run)) {
          outboxOf(run.getFileName().toString()).restore(account::isCharged).ifPresent(all::add);
        }
      }
    } catch (IOException e) {
      throw failed(
          "the outbox %s cannot be read (%s): check the disk and its permissions"
              .formatted(home.outbox(), OneLine.of(e)),
          e);
    }
    return all.stream().filter(this::lacksReceipt).findFirst();
  }

  @Override
  public boolean lostAnUpdate() {
    return outbox.wasDamaged() || privateOutboxes.values().stream().anyMatch(Outbox::wasDamaged);
  }

  private boolean lacksReceipt(ReadyUpdate left) {
    try {
      if (receipts.holdsReceiptOf(left)) {
        LOG.info("task={} update leaves the outbox: its receipt is kept", left.task());
        outbox.erase(left);
        return false;
      }
    } catch (IOException e) {
      LOG.warn("task={} cannot look for its receipt: asking again", left.task(), e);
    }
    return true;
  }

  @Override
  public ModelDownload receive(Manifest model, boolean likeTheLast, Runnable whole)
      throws IOException {
    return models.receive(model, likeTheLast, whole);
  }

  @Override
  public ReadyUpdate put(TaskOrder order, DurableFiles.Content content, Map<String, Double> metrics)
      throws IOException {
    return outbox.put(order, content, metrics);
  }

  @Override
  public void erase(ReadyUpdate update) throws IOException {
    outbox.erase(update);
  }

  @Override
  public ReadyUpdate rename(ReadyUpdate update, TaskId task) throws IOException {
    return outbox.rename(update.under(task));
  }

  @Override
  public LocalState state(SiteName site, String run) throws IOException {
    Path directory = home.state(run);
    if (!Files.exists(directory) && Files.exists(directory.getParent())) {
      SiteHome.requireRoom(directory.getParent(), "states", "*");
    }
    return state(run);
  }

  private LocalState state(String run) {
    return states.computeIfAbsent(
        run, any -> new LocalState(home.state(run), round -> receipts.has(run, round), true));
  }

  @Override
  public void takeBack(TaskId task) throws IOException {
    if (Files.exists(home.state(task.runId()))) {
      state(task.runId()).takeBack(task.round());
    }
  }

  @Override
  public Optional<StoredResults> results(String run) {
    return Optional.of(run).filter(TaskId::isRunId).map(home::results).map(StoredResults::new);
  }

  @Override
  public Optional<WorkDirectory> work() {
    return Optional.of(work);
  }

  @Override
  public boolean hasRoom(long bytes) {
    return DiskRoom.has(home, bytes);
  }

  @Override
  public void forget(String run) throws IOException {
    if (!TaskId.isRunId(run)) {
      return;
    }
    ownScores.forget(run);
    if (Files.exists(home.state(run))) {
      state(run).delete();
      states.remove(run);
    }
  }

  @Override
  public ReceiptStore.Kept keepReceipt(SignedStatement receipt, TaskId task) throws IOException {
    return receipts.keep(receipt, task);
  }

  @Override
  public boolean hasForked(String run) {
    return log.hasForked(run);
  }

  @Override
  public Evidence evidence() {
    return NewestEvidence.of(receipts, home.log(), verifier, limits.maxHelloFrameBytes() * 3 / 4);
  }

  @Override
  public Optional<LogFollower> followLogs() {
    return Optional.of(new LogFollower(log, receipts));
  }

  @Override
  public Optional<FinishedModels> finishedModels(SiteDatasets datasets, LocalTrainer trainer) {
    return Optional.of(new FinishedModels(home, log, datasets, trainer, this::state, ownScores));
  }

  @Override
  public Optional<OwnScores> ownScores() {
    return Optional.of(ownScores);
  }

  @Override
  public void keepScaling(TaskId task, TableConfig scaled) throws IOException {
    Path file = home.scaling(task.runId());
    DurableFiles.createOwnerOnlyDirectories(file.getParent());
    if (!Files.exists(file)) {
      SiteHome.requireRoom(file.getParent(), "scalings", "*");
    }
    DurableFiles.writeOwnerOnly(file, ConfigReader.toCanonicalJson(scaled));
  }

  @Override
  public SpendAccount account(SiteName site) {
    return account;
  }

  @Override
  public ReadyUpdate putPrivate(
      SiteName site, TaskOrder order, DurableFiles.Content content, Outbox.Charge charge)
      throws IOException {
    return outboxOf(order.id().runId()).put(order, content, charge);
  }

  @Override
  public Optional<ReadyUpdate> again(SiteName site, TaskOrder order) throws IOException {
    return outboxOf(order.id().runId()).again(order, account::isCharged);
  }

  private Outbox outboxOf(String run) {
    return privateOutboxes.computeIfAbsent(
        run, any -> new Outbox(home.outbox().resolve(run), limits));
  }

  /** The site's pseudonym stands on its receipts: without one, the log tells it nothing. */
  @Override
  public long folded(String run) {
    long[] rounds = {0};
    try {
      String pseudonym = receipts.pseudonym(run).orElse(null);
      if (pseudonym != null && log.next(run) > 0) {
        log.read(
            run,
            entry ->
                rounds[0] +=
                    StatementBodies.entry(entry.getBody()).folded().stream()
                        .filter(update -> update.pseudonym().equals(pseudonym))
                        .count());
      }
    } catch (IOException | StatementException e) {
      LOG.warn("run={} cannot count its updates in the log: {}", run, e.toString());
    }
    return rounds[0];
  }

  @Override
  public void tidy(SiteName site, boolean counted, String sparedRun) {
    privateOutboxes.forEach((run, box) -> {
      try {
        if (!run.equals(sparedRun) && Files.exists(home.outbox().resolve(run))) {
          box.removeBefore(account.isOver(run) ? Integer.MAX_VALUE : log.next(run));
        }
      } catch (IOException e) {
        LOG.warn("run={} cannot empty its outbox: {}", run, e.toString());
      }
    });
  }

  @Override
  public Optional<BaseCache> bases() {
    return Optional.of(new BaseCache(home.bases()));
  }

  public ReceiptStore receipts() {
    return receipts;
  }

  public SiteLog log() {
    return log;
  }

  @Override
  public Optional<SiteLog> logs() {
    return Optional.of(log);
  }

  @Override
  public void freeze(TaskOrder order, long rows, SitePolicy policy) throws IOException {
    FrozenRows.require(home.analyses(), order, rows);
  }

  @Override
  public void joinsSolve(TaskId task) {
    joining = task;
  }

  @Override
  public void requireSameRecords(TaskOrder order, long fingerprint) throws IOException {
    Path file = home.summedRecords(order.id().runId());
    byte[] now = ByteBuffer.allocate(Long.BYTES).putLong(fingerprint).array();
    if ((order.id().round() == 1
            || order.stage().kind() == Stage.Kind.ROLL_CALL
            || order.id().equals(joining))
        && Files.notExists(file)) {
      DurableFiles.createOwnerOnlyDirectories(file.getParent());
      DurableFiles.writeOwnerOnly(file, now);
    } else if (Files.notExists(file) || !Arrays.equals(BoundedFile.read(file, Long.BYTES), now)) {
      throw new TaskRefusedException(
          "this site's records are not those of the job's first masked sum, and another sum would show the change: put the earlier data back");
    }
  }

  @Override
  public Optional<JobRemarks> remarks() {
    return Optional.of(new JobRemarks(home.outbox().getParent()));
  }
}
