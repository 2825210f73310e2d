package io.tributary.coordinator;

import static io.tributary.coordinator.TlsFederation.now;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.job.RoundRules;
import io.tributary.common.tls.TlsContexts;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Hello;
import io.tributary.coordinator.job.RoundRecord;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Clock;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A site with a valid certificate that says hello and then only trickles, beside three that work.
 */
@Tag("slow")
class MuteSiteTest {
  private static final int ROUNDS = 6;
  private static final int CONTROL_FRAME = 1;
  private static final int NEVER_FINISHED_BYTES = 100_000;

  /** The protocol closes a connection that brings fewer bytes than this in 30 seconds. */
  private static final int LIFE_SIGN_BYTES = 256;

  @TempDir private Path directory;
  private TlsFederation federation;

  @AfterEach
  void close() throws Exception {
    federation.closeAll();
  }

  @Test
  void isGivenUpAndHoldsUpNoRoundAfterwards() throws Exception {
    List<RoundRecord> records = play(5_000L);
    assertThat(records.get(0).seconds()).isGreaterThanOrEqualTo(5);
  }

  /** {@code StalledSiteTest} holds the upper bounds, on a fake clock. */
  @Test
  @Tag("measures")
  void isGivenUpNoSoonerThanAfterAMinuteWhenTheJobSaysNothing() throws Exception {
    List<RoundRecord> records = play(null);
    System.out.printf(
        "BENCHMARK a mute site: given up after %.1f s; later rounds take up to %.2f s%n",
        records.get(0).seconds(),
        records.stream().skip(1).mapToDouble(RoundRecord::seconds).max().orElseThrow());
    assertThat(records.get(0).seconds()).isGreaterThanOrEqualTo(60);
  }

  private List<RoundRecord> play(Long stallMillis) throws Exception {
    federation = new TlsFederation(directory);
    CoordinatorServer server = federation.start("home", 0, 1);
    RoundRules rules =
        new RoundRules(4, null, 3, null, null, null, null, 1, stallMillis, null, null);
    var unused = now(server.jobs().submit(TlsFederation.job("mute", 1, 1).with(1, ROUNDS, rules)));
    for (String name : List.of("a", "b", "c")) {
      var unusedSite = federation.site(name, server.port(), 0.5f, task -> {});
    }
    ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor();
    try (SSLSocket mute = trickle(clock, server.port())) {
      assertThat(now(server.jobs().ended("mute")).outcome()).isEqualTo("completed");
      mute.setSoTimeout(1);
      assertThatThrownBy(() -> mute.getInputStream().readAllBytes())
          .as("its connection is left alone")
          .isInstanceOf(SocketTimeoutException.class);
    } finally {
      var unusedTasks = clock.shutdownNow();
    }

    List<RoundRecord> records = now(server.jobs().show("mute")).status().history();
    assertThat(records).hasSize(ROUNDS + 1);
    assertThat(records.get(0).heldOut().sites())
        .filteredOn(site -> site.site().equals("mute"))
        .singleElement()
        .satisfies(site -> assertThat(site.reason()).startsWith("it made no progress for "));
    assertThat(records.subList(1, records.size()))
        .flatExtracting(RoundRecord::sites)
        .filteredOn(site -> site.site().equals("mute"))
        .hasSize(ROUNDS)
        .allSatisfy(site ->
            assertThat(site.reason())
                .isEqualTo(
                    "it was still expected to answer when the round stopped waiting for stalled sites, and 3 of 4 updates had arrived"));
    return records;
  }

  /**
   * Says hello, and after the welcome a frame that never ends, just fast enough to stay connected.
   */
  private SSLSocket trickle(ScheduledExecutorService clock, int port) throws Exception {
    TlsMaterial material = TlsMaterial.loadSite(federation.certificates("mute"), Clock.systemUTC());
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setCertificateEntry("root", material.root());
    store.setKeyEntry(
        "site", material.key(), new char[0], material.chain().toArray(new Certificate[0]));
    KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(store, new char[0]);
    TrustManagerFactory trusted = TrustManagerFactory.getInstance("PKIX");
    trusted.init(store);
    SSLContext context = SSLContext.getInstance("TLSv1.3");
    context.init(keys.getKeyManagers(), trusted.getTrustManagers(), null);
    SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket("localhost", port);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setApplicationProtocols(new String[] {TlsContexts.PROTOCOL});
    socket.setSSLParameters(parameters);
    OutputStream out = socket.getOutputStream();
    byte[] hello =
        Envelope.newBuilder()
            .setHello(Hello.newBuilder().addProtocolVersions(1).setSiteName("mute"))
            .build()
            .toByteArray();
    out.write(prefix(hello.length));
    out.write(hello);
    assertThat(socket.getInputStream().read()).as("the welcome").isNotNegative();
    out.write(prefix(NEVER_FINISHED_BYTES));
    var unused =
        clock.scheduleAtFixedRate(
            () -> {
              try {
                out.write(new byte[LIFE_SIGN_BYTES]);
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            },
            2,
            2,
            TimeUnit.SECONDS);
    return socket;
  }

  private static byte[] prefix(int bytes) {
    return ByteBuffer.allocate(5).putInt(bytes).put((byte) CONTROL_FRAME).array();
  }
}
