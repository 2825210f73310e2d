package io.tributary.common.wire;

import static io.tributary.common.wire.TlsEndingProxy.forwarding;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.handler.ssl.SslContext;
import io.netty.util.ResourceLeakDetector;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsContexts;
import io.tributary.common.tls.TlsProvider;
import io.tributary.common.wire.v1.CertificateAnswer;
import io.tributary.common.wire.v1.CertificateRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Both ends of an ingress, with a proxy in this process. */
@ExtendWith(NoLeaks.class)
@Timeout(120)
@Tag("slow")
class IngressTest {
  private static final InetSocketAddress ANY_PORT =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
  private static final int CHUNK_BYTES = 64 << 10;

  /** With the key of the example in RFC 6455. */
  private static final String HANDSHAKE =
      """
      GET /any HTTP/1.1\r
      Host: a\r
      Upgrade: websocket\r
      Connection: keep-alive, Upgrade\r
      Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r
      Sec-WebSocket-Version: 13\r
      X-Forwarded-For: 192.0.2.1\r
      \r
      """;

  private static final Registrar REFUSES_GUESTS =
      new Registrar() {
        @Override
        public boolean invites() {
          return true;
        }

        @Override
        public CompletableFuture<CertificateAnswer> answer(
            Optional<PeerIdentity.Site> site, CertificateRequest request) {
          throw new ProtocolException("wrong secret");
        }
      };

  private final Federation federation = new Federation();
  private final WireClient client = new WireClient(Clock.systemUTC());
  private volatile RecordingListener atServer = new RecordingListener();
  @TempDir Path directory;
  private WireServer server;
  private TlsEndingProxy proxy;
  private int port;

  IngressTest() throws Exception {}

  private void serve(WireLimits limits, List<String> proxies) throws Exception {
    server =
        WireServer.start(
            ANY_PORT,
            federation.coordinator(),
            limits,
            "test 1",
            caller -> CompletableFuture.completedFuture(atServer),
            REFUSES_GUESTS,
            Clock.systemUTC());
    port = server.listenBehind(new TrustedProxies(proxies), ANY_PORT);
    proxy = new TlsEndingProxy(port, directory, UnaryOperator.identity());
  }

  private void serve() throws Exception {
    serve(WireLimits.DEFAULT, TrustedProxies.LOOPBACK);
  }

  @AfterEach
  void stop() throws IOException {
    client.close();
    proxy.close();
    server.close();
  }

  private WireConnection connect(Route route, WireListener listener) throws Exception {
    return client
        .connect(
            route,
            federation.site("north"),
            WireLimits.DEFAULT,
            new SiteName("north"),
            "test 1",
            ByteString.EMPTY,
            listener)
        .get();
  }

  private void assertRefused(Route route, String words) {
    assertThatThrownBy(() -> connect(route, new RecordingListener())).hasMessageContaining(words);
  }

  private Socket send(String request) throws IOException {
    Socket socket = new Socket(ANY_PORT.getAddress(), port);
    socket.setSoTimeout(10_000);
    socket.getOutputStream().write(request.getBytes(ISO_8859_1));
    return socket;
  }

  private String answerTo(String request) throws IOException {
    try (Socket socket = send(request)) {
      return TlsEndingProxy.head(socket.getInputStream());
    }
  }

  @Test
  void theCallerIsTheLastEntryThatTheProxyAdded() throws Exception {
    serve();
    proxy.edit =
        head -> forwarding("10.0.0.1, 192.0.2.7").apply(forwarding("127.0.0.1").apply(head));
    connect(proxy.route(), new RecordingListener());
    assertThat(atServer.awaitOpened().remoteAddress()).hasToString("192.0.2.7");
  }

  @Test
  void wrongSecretsLockOutOnlyTheirOwnAddress() throws Exception {
    serve();
    SslContext guest = TlsContexts.forGuest(any -> true, TlsProvider.preferred(), false);
    String refusal = "";
    for (int tries = 0; tries < 20 && !refusal.contains("too many enrolments"); tries++) {
      proxy.edit = forwarding("10.0.0." + tries + ", 192.0.2.7");
      refusal = enrol(guest);
    }
    assertThat(refusal).contains("too many enrolments");
    proxy.edit = forwarding("192.0.2.7, 192.0.2.8");
    assertThat(enrol(guest)).contains("wrong secret");
  }

  private String enrol(SslContext guest) {
    return client
        .ask(proxy.route(), guest, ClientMessages.enrolment(new byte[1], new byte[1]), tls -> {})
        .handle((answer, failure) -> failure.getMessage())
        .join();
  }

  @Test
  void aForwardedLoopbackAddressIsLimitedLikeAnyOther() throws Exception {
    serve(Limits.with(limits -> limits.handshakes = 2), TrustedProxies.LOOPBACK);
    String local = HANDSHAKE.replace("192.0.2.1", "127.0.0.1");
    try (Socket first = send(local)) {
      assertThat(TlsEndingProxy.head(first.getInputStream())).startsWith("HTTP/1.1 101");
      assertThat(answerTo(local)).startsWith("HTTP/1.1 101");
      first.getInputStream().readAllBytes(); // times out unless the second has pushed it out
    }
  }

  @Test
  void bothPortsShareTheLimitOfConnections() throws Exception {
    serve(Limits.with(limits -> limits.connections = 1), TrustedProxies.LOOPBACK);
    connect(new Route("localhost", server.port(), null), new RecordingListener());
    assertRefused(proxy.route(), "answered 429: the coordinator has no room");
  }

  @Test
  void aProxyThatOmitsAHeaderIsToldWhich() throws Exception {
    serve();
    proxy.edit = UnaryOperator.identity();
    assertRefused(proxy.route(), "last entry of X-Forwarded-For");
    proxy.edit = forwarding("192.0.2.1, unknown");
    assertRefused(proxy.route(), "last entry of X-Forwarded-For");
    proxy.edit = head -> head.replaceAll("(?im)^upgrade:.*\r\n", "");
    assertRefused(proxy.route(), "does not pass WebSockets");
    proxy.edit = head -> head.replaceAll("(?im)^(upgrade|sec-).*\r\n", "");
    assertRefused(proxy.route(), "does not pass WebSockets");
  }

  @Test
  void onlyAListedProxyIsHeard() throws Exception {
    serve(WireLimits.DEFAULT, List.of("192.0.2.0/24", "fd00::/8"));
    try (Socket socket = send("")) {
      assertThat(socket.getInputStream().read()).isEqualTo(-1);
    }
  }

  @Test
  void theProxysCertificateMustBeTrustedInDateAndForItsHost() throws Exception {
    serve();
    Route route = proxy.route();
    assertRefused(route.trusting(null), "its certificate is not from a trusted authority");
    assertRefused(route.trusting(directory.resolve("none.pem")), "none.pem cannot be read");
    assertRefused(
        Route.to("https://127.0.0.1:" + route.port()).trusting(route.httpsCa()),
        "its certificate is not for 127.0.0.1");
    assertRefused(Route.to("https://localhost:" + port), "does not speak TLS");
    assertRefused(Route.to("https://localhost:" + server.port()), "leave out https://");
    Instant past = Instant.now().minus(Duration.ofHours(1));
    try (TlsEndingProxy expired = new TlsEndingProxy(port, directory, own -> own.notAfter(past))) {
      assertRefused(expired.route(), "its certificate has expired");
      assertRefused(
          route.trusting(expired.route().httpsCa()),
          "not from a trusted authority. Only those in " + expired.route().httpsCa());
    }
  }

  @Test
  void aTrustedProxyCannotLeadToAnotherFederation() throws Exception {
    serve();
    SslContext pinned = TlsContexts.forGuest("0"::equals, TlsProvider.preferred(), false);
    assertThat(enrol(pinned)).contains("The secret was not sent");
  }

  @Test
  void requestsAreBoundedAndAHealthCheckGetsAnAnswer() throws Exception {
    serve(Limits.with(limits -> limits.handshakeMillis = 1_000), TrustedProxies.LOOPBACK);
    assertThat(answerTo("GET /healthz HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.1 200");
    assertThat(answerTo(HANDSHAKE)).contains(" 101 ", "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");
    for (String bad :
        List.of(
            HANDSHAKE.replace("Host: a", "Host: " + "a".repeat(17_000)),
            HANDSHAKE.replace("Host: a", "Host: a\r\nContent-Length: 1000000000"),
            HANDSHAKE.replace("Version: 13", "Version: 8"),
            HANDSHAKE.replace("GET", "POST"))) {
      assertThat(answerTo(bad)).startsWith("HTTP/1.1 400");
    }
    try (Socket unfinished = send("GET / HT")) {
      assertThat(unfinished.getInputStream().read()).isEqualTo(-1);
    }
  }

  @Test
  void aPingIsAnsweredAndATextOrAnOversizedFrameEndsTheConnection() throws Exception {
    serve();
    for (String bad : List.of("818100000000" + "41", "82ff0000000000010001" + "00000000")) {
      try (Socket socket = send(HANDSHAKE)) {
        TlsEndingProxy.head(socket.getInputStream());
        socket.getOutputStream().write(HexFormat.of().parseHex("898100000000" + "07"));
        assertThat(socket.getInputStream().readNBytes(3)).asHexString().isEqualTo("8A0107");
        socket.getOutputStream().write(HexFormat.of().parseHex(bad));
        socket.getInputStream().readAllBytes(); // times out unless the coordinator closes
      }
    }
    assertThat(connect(proxy.route(), new RecordingListener()).isOpen()).isTrue();
  }

  @Test
  void aReaderThatPausesHoldsTheSenderBackInBothDirections() throws Exception {
    serve();
    RecordingListener atSite = new RecordingListener();
    WireConnection toCoordinator = connect(proxy.route(), atSite);
    WireConnection toSite = atServer.awaitOpened();
    // The paranoid level takes a stack trace for every eight bytes that a WebSocket masks.
    ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
    try {
      assertHeldBack(toCoordinator, toSite, atServer);
      assertHeldBack(toSite, toCoordinator, atSite);
    } finally {
      ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.PARANOID);
    }
  }

  private static void assertHeldBack(
      WireConnection sender, WireConnection reader, RecordingListener heard) throws Exception {
    int chunks = 512; // more than the buffers of four sockets hold
    Manifest manifest = Manifest.of(ByteBuffer.allocate(CHUNK_BYTES * chunks), CHUNK_BYTES);
    AtomicLong maxWaitingBytes = new AtomicLong();
    long sentBefore = sender.bytesSent();
    reader.pauseReading();
    CompletableFuture<Void> sent =
        sender.sendChunks(
            new TaskId("run", 1, 1, TaskId.Kind.TRAIN),
            new ChunkSource() {
              @Override
              public Manifest manifest() {
                return manifest;
              }

              @Override
              public void read(int index, ByteBuf into) {
                into.writeZero(CHUNK_BYTES);
                long waiting = (long) index * CHUNK_BYTES - (sender.bytesSent() - sentBefore);
                maxWaitingBytes.accumulateAndGet(waiting, Math::max);
              }
            },
            ChunkSet.all(chunks));
    assertThatThrownBy(() -> sent.get(1, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
    assertThat(heard.chunks.get()).isLessThan(4);
    reader.resumeReading();
    sent.get();
    sender.send(ClientMessages.certificate(false));
    heard.awaitControl();
    assertThat(heard.chunks).hasValue(chunks);
    // A chunk counts as waiting until its last byte is sent.
    assertThat(maxWaitingBytes.get())
        .isLessThanOrEqualTo(WireLimits.DEFAULT.outboundHighWaterBytes() + CHUNK_BYTES);
  }
}
