package io.tributary.client;

import io.tributary.client.train.LocalTrainer;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.model.TableConfig;
import io.tributary.common.receipts.StatementVerifier;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.v1.SignedStatement;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A {@link SiteHome} at work: every part of it has its own rules of what survives a crash. */
final class HomeStorage implements ClientStorage {
  private static final Logger LOG = LoggerFactory.getLogger(HomeStorage.class);

  private final SiteHome home;
  private final ModelCache models;
  private final Outbox outbox;
  private final ReceiptStore receipts;
  private final SiteLog log;

  HomeStorage(
      SiteHome home, SiteName site, WireLimits limits, StatementVerifier verifier, Clock clock) {
    this.home = home;
    this.models = new ModelCache(home.models(), clock);
    this.outbox = new Outbox(home.outbox(), limits);
    this.receipts = new ReceiptStore(home.receipts(), site, verifier);
    this.log = new SiteLog(home.log(), verifier);
  }

  @Override
  public Optional<ReadyUpdate> restore() {
    Optional<ReadyUpdate> left = outbox.restore();
    try {
      if (left.isPresent() && receipts.holdsReceiptOf(left.get())) {
        LOG.info("task={} update leaves the outbox: its receipt is kept", left.get().task());
        outbox.erase(left.get());
        return Optional.empty();
      }
    } catch (IOException e) {
      LOG.warn("task={} cannot look for its receipt: asking again", left.get().task(), e);
    }
    return left;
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
  public ReceiptStore.Kept keepReceipt(SignedStatement receipt, TaskId task) throws IOException {
    return receipts.keep(receipt, task);
  }

  @Override
  public boolean hasForked(String run) {
    return log.hasForked(run);
  }

  @Override
  public Optional<LogFollower> followLogs() {
    return Optional.of(new LogFollower(log, receipts));
  }

  @Override
  public Optional<FinishedModels> finishedModels(SitePolicy policy, LocalTrainer trainer) {
    return Optional.of(new FinishedModels(home, log, policy, trainer));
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
}
