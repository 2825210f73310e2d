package io.tributary.client.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.config.ReconnectBounds;
import io.tributary.client.config.SessionBounds;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.config.SiteSetup;
import io.tributary.client.config.SiteTraining;
import io.tributary.client.ports.ClientPorts;
import io.tributary.client.ports.TaskExecutor;
import io.tributary.common.receipts.StatementVerifier;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.WireConnection;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.WireListener;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Farewell;
import io.tributary.common.wire.v1.TaskOffer;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a coordinator says faster than the agent's thread takes it. */
class ClientCoreTest {
  private final Queue<Runnable> agentThread = new ArrayDeque<>();
  private final List<String> asked = new ArrayList<>();
  private final AtomicBoolean reading = new AtomicBoolean(true);
  private WireListener listener;

  @TempDir Path home;

  /** Is closed already. */
  private final WireConnection connection =
      (WireConnection)
          Proxy.newProxyInstance(
              WireConnection.class.getClassLoader(),
              new Class<?>[] {WireConnection.class},
              (proxy, method, arguments) -> {
                asked.add(method.getName());
                if (method.getName().equals("pauseReading")) {
                  reading.set(false);
                }
                return method.getReturnType() == boolean.class ? Boolean.FALSE : null;
              });

  private ClientCore connected(SessionBounds bounds) {
    ClientCore core =
        ClientCore.open(
            new SiteSetup(
                new SiteName("north"),
                SitePolicy.DEFAULT,
                SiteTraining.AS_THE_JOB_SAYS,
                ReconnectBounds.DEFAULT,
                WireLimits.DEFAULT,
                bounds,
                true,
                1,
                null),
            new FakeTrainer(),
            home,
            new ClientPorts(
                agentThread::add,
                (delayMillis, action) -> () -> {},
                dialed -> {
                  listener = dialed;
                  return new CompletableFuture<>();
                },
                new TaskExecutor() {
                  @Override
                  public <R> Ticket submit(
                      io.tributary.common.wire.TaskId task,
                      Work<R> work,
                      ProgressListener progress,
                      java.util.function.Consumer<Ending<R>> whenEnded) {
                    throw new AssertionError("nothing is to be done");
                  }
                },
                Clock.systemUTC(),
                (StatementVerifier)
                    Proxy.newProxyInstance(
                        StatementVerifier.class.getClassLoader(),
                        new Class<?>[] {StatementVerifier.class},
                        (proxy, method, arguments) -> null),
                CrashPoint.NONE,
                Optional.empty()));
    core.start();
    runAll();
    listener.opened(connection);
    return core;
  }

  private void runAll() {
    while (!agentThread.isEmpty()) {
      agentThread.remove().run();
    }
  }

  @Test
  void aFarewellCountsAlthoughTheConnectionIsGoneAlready() {
    ClientCore core = connected(SessionBounds.DEFAULT);
    listener.control(
        connection,
        Envelope.newBuilder()
            .setFarewell(Farewell.newBuilder().setRunId("run").setCompleted(true))
            .build());
    listener.closed(connection, "the peer closed the connection");
    runAll();
    assertThat(core.ending()).isCompleted();
    assertThat(core.ending().join().kind()).isEqualTo(AgentEnding.Kind.COMPLETED);
  }

  @Test
  void anOfferDoesNotSinceItIsMadeAgain() {
    ClientCore core = connected(SessionBounds.DEFAULT);
    listener.control(
        connection, Envelope.newBuilder().setTaskOffer(TaskOffer.getDefaultInstance()).build());
    listener.closed(connection, "the peer closed the connection");
    runAll();
    assertThat(asked).doesNotContain("send", "close");
    assertThat(core.ending()).isNotCompleted();
  }

  /** A resume may arrive after the pause that followed it; the next message must pause again. */
  @Test
  void readsNoFurtherThanItsBoundAlthoughAResumeComesLate() {
    ClientCore unusedCore = connected(new SessionBounds(1_000, 2));
    agentThread.remove().run();
    Envelope message = Envelope.newBuilder().setTaskOffer(TaskOffer.getDefaultInstance()).build();
    listener.control(connection, message);
    listener.control(connection, message);
    assertThat(reading).isFalse();
    agentThread.remove().run();
    listener.control(connection, message);
    assertThat(asked).containsOnlyOnce("resumeReading");
    reading.set(true); // the resume takes effect only now
    listener.control(connection, message);
    assertThat(reading).isFalse();
  }
}
