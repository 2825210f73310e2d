package io.tributary.coordinator.scheduling;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.tributary.certs.CertificateAuthority;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.receipts.Ed25519ReceiptSigner;
import io.tributary.common.receipts.ReceiptSigner;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.wire.Caller;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.ChunkSource;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireConnection;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.WireListener;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Refusal;
import io.tributary.common.wire.v1.RefusalCode;
import io.tributary.coordinator.FakeTimer;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.Pace;
import io.tributary.coordinator.ledger.MemoryLedger;
import io.tributary.coordinator.sites.SiteView;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Who gets a site's place: on one queue, with a clock that moves when a test says so. */
class SiteAdmissionTest {
  private static final SiteName NORTH = new SiteName("north");
  private static final ByteString HERE = ByteString.copyFromUtf8("the first's home");
  private static final ByteString THERE = ByteString.copyFromUtf8("the other's home");

  private static ReceiptSigner signer; // one for all tests

  @TempDir Path home;
  private final Deque<Runnable> queue = new ArrayDeque<>();
  private final FakeTimer timer = new FakeTimer();
  private CoordinatorCore core;

  @BeforeEach
  void start() {
    core =
        new CoordinatorCore(
            home,
            new MemoryLedger(),
            WireLimits.DEFAULT,
            Pace.DEFAULT,
            CoordinatorCore.Options.DEFAULT,
            new CoordinatorCore.Ports(
                queue::add,
                timer,
                queue::add,
                Clock.systemUTC(),
                signer(),
                moment -> {},
                new Random(7),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty()));
    core.start();
    drain();
  }

  private ReceiptSigner signer() {
    if (signer == null) {
      CertificateAuthority.local(home.resolve("pki"));
      signer =
          new Ed25519ReceiptSigner(
              TlsMaterial.loadReceipts(home.resolve("pki"), Clock.systemUTC()));
    }
    return signer;
  }

  private void drain() {
    while (!queue.isEmpty()) {
      queue.remove().run();
    }
  }

  private void pass(long millis) {
    timer.advance(millis);
    drain();
  }

  private <T> T now(CompletableFuture<T> answer) {
    drain();
    assertThat(answer).isDone();
    try {
      return answer.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  private CompletableFuture<WireListener> hello(ByteString homeId) {
    CompletableFuture<WireListener> answer =
        core.admit(new Caller(NORTH, homeId, "10.0.0.2:9", Caller.CAPABILITIES));
    drain();
    return answer;
  }

  /** Connects from a home that has been admitted. */
  private Connection open(CompletableFuture<WireListener> admitted) {
    Connection connection = new Connection(now(admitted));
    connection.listener.opened(connection);
    drain();
    return connection;
  }

  private void refused(CompletableFuture<WireListener> answer, RefusalCode code, String words) {
    assertThatThrownBy(() -> now(answer))
        .isInstanceOfSatisfying(
            ProtocolException.class, refusal -> assertThat(refusal.code()).isEqualTo(code))
        .hasMessageContaining(words);
  }

  @Test
  void aSiteThatReturnsFromItsHomeGetsItsPlaceAtOnce() {
    Connection dead = open(hello(HERE));
    Connection back = open(hello(HERE));
    assertThat(dead.refusal).isEqualTo(RefusalCode.REFUSAL_CODE_REPLACED_BY_NEWER_CONNECTION);
    assertThat(back.isOpen()).isTrue();
  }

  @Test
  void aSecondHomeIsRefusedWhileTheFirstAnswers() {
    Connection first = open(hello(HERE));
    first.answers = true;
    for (int i = 0; i < 3; i++) {
      CompletableFuture<WireListener> second = hello(THERE);
      pass(100);
      refused(
          second,
          RefusalCode.REFUSAL_CODE_ALREADY_CONNECTED,
          "site north is connected from 10.0.0.1:4711 with another state directory: stop the agent there");
    }
    assertThat(first.isOpen()).isTrue();
  }

  @Test
  void aSecondHomeGetsThePlaceOfOneThatIsSilentForFiveSecondsAndAThirdIsRefusedMeanwhile() {
    Connection silent = open(hello(HERE));
    CompletableFuture<WireListener> second = hello(THERE);
    pass(4_900);
    assertThat(second).isNotDone();
    refused(
        hello(ByteString.copyFromUtf8("and a third home")),
        RefusalCode.REFUSAL_CODE_ALREADY_CONNECTED,
        "is connected from");
    pass(100);
    Connection taken = open(second);
    assertThat(silent.refusal).isEqualTo(RefusalCode.REFUSAL_CODE_REPLACED_BY_NEWER_CONNECTION);
    assertThat(taken.isOpen()).isTrue();
  }

  @Test
  void aHomeThatComesBackWhileAnotherIsBeingAdmittedKeepsItsPlace() {
    open(hello(HERE));
    CompletableFuture<WireListener> second = hello(THERE);
    Connection back = open(hello(HERE));
    pass(5_000);
    assertThat(open(second).refusal).isEqualTo(RefusalCode.REFUSAL_CODE_ALREADY_CONNECTED);
    assertThat(back.isOpen()).isTrue();
  }

  @Test
  void aClientThatSaysNoHomeIsReplacedAsBefore() {
    Connection older = open(hello(ByteString.EMPTY));
    Connection newer = open(hello(HERE));
    Connection newest = open(hello(ByteString.EMPTY));
    assertThat(older.isOpen()).isFalse();
    assertThat(newer.isOpen()).isFalse();
    assertThat(newest.isOpen()).isTrue();
  }

  @Test
  void anEjectedSiteIsOutAtOnceAndAfterARestartUntilItIsReadmitted() {
    Connection connection = open(hello(HERE));
    assertThat(now(core.sites().eject(NORTH)))
        .isEqualTo(new SiteView("north", true, true, "10.0.0.1:4711"));
    assertThat(connection.refusal).isEqualTo(RefusalCode.REFUSAL_CODE_EJECTED);
    refused(hello(HERE), RefusalCode.REFUSAL_CODE_EJECTED, "operator has ejected this site");

    start();
    refused(hello(HERE), RefusalCode.REFUSAL_CODE_EJECTED, "its next attempt succeeds");
    assertThat(now(core.sites().list())).containsExactly(new SiteView("north", false, true, null));

    assertThat(now(core.sites().readmit(NORTH)).ejected()).isFalse();
    assertThat(open(hello(HERE)).isOpen()).isTrue();
    start();
    assertThat(open(hello(HERE)).isOpen()).isTrue();
    assertThatThrownBy(() -> now(core.sites().readmit(NORTH)))
        .isInstanceOf(UserErrorException.class)
        .hasMessage("site north is not ejected; ejected are: []");
  }

  @Test
  void whoEjectsAMistypedNameIsToldWhichSiteIsStillIn() {
    Connection north = open(hello(HERE));
    assertThat(now(core.sites().eject(new SiteName("nrth"))))
        .isEqualTo(new SiteView("nrth", false, true, null, false, "north"));
    assertThat(north.isOpen()).isTrue();
    now(core.sites().eject(NORTH));
    assertThat(now(core.sites().eject(new SiteName("nrth"))).similar()).as("it is out").isNull();
  }

  @Test
  void aSiteThatIsEjectedBetweenHelloAndWelcomeIsOutAsWell() {
    CompletableFuture<WireListener> admitted = hello(HERE);
    assertThat(now(core.sites().eject(NORTH)).connected()).isFalse();
    assertThat(open(admitted).refusal).isEqualTo(RefusalCode.REFUSAL_CODE_EJECTED);
  }

  /** A site that may answer when it is asked for a sign of life. */
  private static final class Connection implements WireConnection {
    final WireListener listener;
    boolean answers;
    RefusalCode refusal;
    private long received;

    Connection(WireListener listener) {
      this.listener = listener;
    }

    @Override
    public PeerIdentity peer() {
      throw new UnsupportedOperationException();
    }

    @Override
    public void send(Envelope message) {
      if (message.getHeartbeat().getAnswer() && answers) {
        received += 7;
      }
    }

    @Override
    public CompletableFuture<Void> sendChunks(TaskId task, ChunkSource source, ChunkSet lacking) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close(Refusal why) {
      refusal = why.getCode();
      listener.closed(this, why.getReason());
    }

    @Override
    public void close(String reason) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void pauseReading() {}

    @Override
    public void resumeReading() {}

    @Override
    public boolean isOpen() {
      return refusal == null;
    }

    @Override
    public SocketAddress remoteAddress() {
      return new InetSocketAddress("10.0.0.1", 4711);
    }

    @Override
    public long bytesReceived() {
      return received;
    }

    @Override
    public long bytesSent() {
      return 0;
    }
  }

  @Test
  void aJobLeavesOutAnOldClientUntilItUpgrades() {
    now(
        core.jobs()
            .submit(
                JobSpec.fromYaml(
                    "{name: j, rounds: 1, model: {preset: gpt-tiny, layers: 1}, round: {cohort: 2},"
                        + " local: {learning-rate: 1, steps: 1}, privacy: {protect: record,"
                        + " epsilon: 1, delta: 1.0e-5}}")));
    open(core.admit(new Caller(NORTH, HERE, "10.0.0.2:9", List.of("private-records/1"))));
    assertThat(now(core.jobs().status()).sites())
        .containsExactly(
            new JobStatus.Site(
                "north",
                true,
                "idle",
                null,
                null,
                "its Tributary is older than 0.5.0: this site must upgrade",
                0));
    open(core.admit(new Caller(NORTH, HERE, "10.0.0.2:9", List.of(Caller.FOREIGN))));
    assertThat(now(core.jobs().status()).sites().get(0).reason()).contains("adds no noise");
    open(hello(HERE));
    assertThat(now(core.jobs().status()).sites())
        .singleElement()
        .extracting(JobStatus.Site::reason)
        .isNull();
  }
}
