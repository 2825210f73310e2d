package io.tributary.client.task;

import static io.tributary.client.task.ClientTasks.LOG;

import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.client.consent.SiteConsent;
import io.tributary.client.terms.ReadyUpdate;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireConnection;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.common.wire.v1.UploadStatus;
import java.time.Clock;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Sends a task's update or report over one connection, and knows what it waits for there. */
final class ResultUpload {
  private final SiteConsent consent;
  private final Clock clock;
  private final Executor agentThread;
  private final CrashPoint crash;

  private @Nullable String awaited; // as the complaint if it does not come
  private long awaitedSinceMillis;
  private long bytesSentAtLastCheck;
  private @Nullable CompletableFuture<Void> transfer; // of the update's chunks, while they go out

  ResultUpload(SiteConsent consent, Clock clock, Executor agentThread, CrashPoint crash) {
    this.consent = consent;
    this.clock = clock;
    this.agentThread = agentThread;
    this.crash = crash;
  }

  boolean hasBegun() {
    return awaited != null;
  }

  /** Whether the coordinator may say now which chunks it lacks. */
  boolean takesStatus() {
    return awaited != null && transfer == null;
  }

  void report(WireConnection connection, TaskId id, SiteReport report) {
    connection.send(report.message(id));
    await("no outcome of the task");
  }

  void offer(
      WireConnection connection,
      TaskId id,
      ReadyUpdate update,
      Supplier<Optional<SignedStatement>> siteKey) {
    // An earlier process may have left the update, under a policy that let more leave.
    SitePolicy policy = consent.policies().of(update.job());
    Map<String, Double> allowed = new LinkedHashMap<>(update.metrics());
    allowed.keySet().removeIf(name -> !PolicyChecks.lets(policy, name));
    Envelope offer = ClientMessages.uploadOffer(id, update.manifest(), update.weight(), allowed);
    connection.send(ClientMessages.masked(offer, siteKey.get(), update.context()));
    await("no answer to the upload offer");
    crash.reached(CrashMoment.UPLOAD_OFFERED);
  }

  /** Unless it is stopped, {@code whenSent} gets the failure or null, on the agent's thread. */
  @SuppressWarnings("ReferenceEquality") // a stopped transfer still completes
  void sendChunks(
      WireConnection connection,
      TaskId id,
      ReadyUpdate update,
      UploadStatus status,
      Consumer<@Nullable Throwable> whenSent) {
    ChunkSet lacking = ClientMessages.lackingOf(update.manifest(), status);
    LOG.info("task={} uploading {}", id, lacking);
    await("no chunk of the update went out");
    bytesSentAtLastCheck = connection.bytesSent();
    CompletableFuture<Void> sending = connection.sendChunks(id, update.bytes(), lacking);
    transfer = sending;
    var _ =
        sending.whenComplete((_, failure) ->
            agentThread.execute(() -> {
              if (transfer == sending) {
                transfer = null;
                whenSent.accept(failure);
              }
            }));
  }

  void commit(WireConnection connection, TaskId id) {
    crash.reached(CrashMoment.UPLOAD_SENT);
    connection.send(ClientMessages.uploadCommit(id));
    await("no outcome of the task");
  }

  /** Returns the complaint once a wait has passed its bound. Bytes that go out renew the wait. */
  Optional<String> overdue(WireConnection connection, long boundMillis) {
    long now = clock.millis();
    if (transfer != null && connection.bytesSent() != bytesSentAtLastCheck) {
      bytesSentAtLastCheck = connection.bytesSent();
      awaitedSinceMillis = now;
    }
    return Optional.ofNullable(now - awaitedSinceMillis > boundMillis ? awaited : null);
  }

  void stop() {
    awaited = null;
    if (transfer != null) {
      transfer.cancel(false);
      transfer = null;
    }
  }

  private void await(String complaint) {
    awaited = complaint;
    awaitedSinceMillis = clock.millis();
  }
}
