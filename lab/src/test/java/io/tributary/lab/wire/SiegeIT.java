package io.tributary.lab.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.netty.util.ResourceLeakDetector;
import io.tributary.certs.CertificateAuthority;
import io.tributary.certs.HostNames;
import io.tributary.certs.SigningRequest;
import io.tributary.certs.SiteRegister;
import io.tributary.certs.Validity;
import io.tributary.common.job.JobSpec;
import io.tributary.common.tls.CertificateRole;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsContexts;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.wire.Caller;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Heartbeat;
import io.tributary.common.wire.v1.Hello;
import io.tributary.simulation.FederationHome;
import io.tributary.simulation.Launcher;
import io.tributary.simulation.LocalFederation;
import io.tributary.simulation.LoopbackPort;
import io.tributary.simulation.ManagedProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A real coordinator and eight real clients at work, while this process is at their port from many
 * loopback addresses.
 */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
@org.junit.jupiter.api.condition.EnabledOnOs(org.junit.jupiter.api.condition.OS.LINUX)
@Tag("slow")
class SiegeIT {
  private static final Clock CLOCK = Clock.systemUTC();
  private static final Duration MONTH = Duration.ofDays(30);
  private static final TaskId PROBE = new TaskId("probe", 1, 1, TaskId.Kind.TRAIN);
  private static final Envelope GONE = Envelope.getDefaultInstance();
  private static final List<String> CLIENTS =
      IntStream.range(0, 8).mapToObj(i -> "honest-" + i).toList();

  /** The attacker shares two cores with its victims: faster, it would measure itself. */
  private static final int ATTACKS_A_SECOND = Integer.getInteger("tributary.siege.rate", 100);

  @TempDir Path directory;
  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final List<Callable<Peer>> intrusions = new ArrayList<>();
  private final List<SslContext> insiders = new ArrayList<>();
  private FederationHome home;
  private LocalFederation federation;
  private SiteRegister register;
  private FrameFuzzer fuzzer;
  private int port;
  private int connections;
  private int attacks;
  private int returns;
  private final ResourceLeakDetector.Level leakDetection = ResourceLeakDetector.getLevel();

  @BeforeEach
  void prepare(org.junit.jupiter.api.TestInfo test) throws IOException {
    // Only the test's own peers run here. Tracing their buffers takes time from the coordinator.
    ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
    Path example = Path.of("../examples/patients");
    JobSpec job =
        JobSpec.fromYaml(
            Files.readString(example.resolve("job.yaml"))
                .replace("rounds: 15", "rounds: 10000")
                .replace("cohort: 2", "cohort: 8, quorum: 8")
                .replace(
                    "steps: 20",
                    test.getTags().contains("measures") ? "steps: 2000" : "steps: 20"));
    var table =
        new FederationHome.SiteFiles(
            "a.csv",
            Files.readAllBytes(example.resolve("north.csv")),
            Map.of("format", "csv"),
            null);
    port = LoopbackPort.free();
    home =
        FederationHome.createWith(
            directory,
            job,
            CLIENTS.stream().collect(Collectors.toMap(name -> name, name -> table)),
            port,
            CLOCK);
    register = new SiteRegister(home.certificates(), CLOCK);
    federation =
        new LocalFederation(home, Launcher.of(Path.of(System.getProperty("tributary.dist"))));
    federation.startCoordinator();
  }

  @AfterEach
  void end() {
    ResourceLeakDetector.setLevel(leakDetection);
    federation.close();
    loop.shutdownGracefully(0, 5, TimeUnit.SECONDS).syncUninterruptibly();
  }

  @Test
  void noIntruderGetsInAndNoClientIsDropped() throws Exception {
    arm();
    attack(108);
    nobodyWasHarmed();
  }

  @Test
  @Tag("measures")
  void thirtyThousandAttacksHarmNobody() throws Exception {
    arm();
    awaitRounds(200);
    long before = megabytes("VmRSS");
    double[] seconds = new double[2];
    int[] rounds = new int[2];
    for (int turn = 0; turn < 20; turn++) { // by turns: the machine's speed drifts
      int first = round();
      long began = System.nanoTime();
      if (turn % 2 == 0) {
        awaitRounds(40);
      } else {
        attack(3_000);
      }
      seconds[turn % 2] += (System.nanoTime() - began) / 1e9;
      rounds[turn % 2] += round() - first;
    }
    double ratio = seconds[1] / rounds[1] / (seconds[0] / rounds[0]);
    long grown = megabytes("VmHWM") - before;
    System.out.printf(
        "BENCHMARK siege: 20,000 frames and 10,000 handshakes on %d connections in %.0f s;"
            + " a round takes %.2f x the calm %.3f s; memory + %d MB%n",
        connections, seconds[1], ratio, seconds[0] / rounds[0], grown);
    nobodyWasHarmed();
  }

  @Test
  @Tag("measures")
  void twoThousandSitesStayConnectedAndARevokedOneIsCutOff() throws Exception {
    List<SslContext> sites = new ArrayList<>();
    for (int i = 0; i < 2_000; i++) {
      sites.add(context(issue("idle-" + i, CLOCK, MONTH)));
    }
    await(() -> log().contains("job=patients submitted"));
    federation.admin().pause("patients");
    List<Peer> peers = new ArrayList<>();
    long began = 0;
    for (int i = 0;
        i < sites.size();
        i += 20) { // the second half is timed; no certificate was seen before
      began = i == 1_000 ? System.nanoTime() : began;
      for (int k = i; k < i + 20; k++) {
        peers.add(new Peer(sites.get(k)).hello("idle-" + k).beating());
      }
      for (Peer peer : peers.subList(i, i + 20)) {
        Envelope answer = peer.next();
        assertThat(answer.hasWelcome()).as("%s", answer).isTrue();
      }
    }
    double rate = 1_000 * 1e9 / (System.nanoTime() - began);
    for (int beat = 0; beat < 4; beat++) {
      assertThat(peers.get(1_999).next().hasHeartbeat()).isTrue();
    }
    assertThat(federation.admin().sites()).hasSize(2_000);
    began = System.nanoTime();
    register.revoke(new SiteName("idle-7"), false);
    // This peer never closes by itself.
    assertThat(peers.get(7).channel.closeFuture().await(1, TimeUnit.MINUTES)).isTrue();
    double cut = (System.nanoTime() - began) / 1e9;
    System.out.printf(
        "BENCHMARK 2,000 connections: %d MB resident, %.0f full handshakes a second,"
            + " revocation to closed socket %.2f s%n",
        megabytes("VmHWM"), rate, cut);
  }

  /** Its certificates last nine seconds, so it needs the idle machine of the benchmarks. */
  @Test
  @Tag("measures")
  void aHundredRenewalsUnderLoadCostNoRound() throws Exception {
    await(() -> log().contains("listening on"));
    CLIENTS.forEach(name -> issue(name, CLOCK, Duration.ofSeconds(9)));
    federation.startHost("clients", CLIENTS);
    await(
        () -> Files.readString(home.log("clients")).split("certificate renewed", -1).length > 100);
    nobodyWasHarmed();
    System.out.printf("BENCHMARK 100 renewals of certificates: %d rounds meanwhile%n", round());
  }

  private void arm() throws Exception {
    federation.startHost("clients", CLIENTS);
    Path pki = home.certificates();
    for (int i = 0; i < 16; i++) {
      insiders.add(context(issue("insider-" + i, CLOCK, MONTH)));
    }
    CertificateAuthority foreign = CertificateAuthority.local(directory.resolve("foreign"));
    foreign.issueSite(new SiteName("intruder"), false);
    TlsMaterial other = issue("another-name", CLOCK, MONTH);
    foreign.renewCoordinator(
        new HostNames(IntStream.range(0, 64).mapToObj(i -> "huge.".repeat(50) + i).toList()));
    Map.of(
            "expired",
            context(issue("expired", Clock.offset(CLOCK, MONTH.multipliedBy(-2)), MONTH)),
            "intruder",
            context(TlsMaterial.loadSite(foreign.siteDirectory(new SiteName("intruder")), CLOCK)),
            "coordinator",
            context(TlsMaterial.loadCoordinator(pki, CLOCK)),
            "honest-0",
            context(other),
            "another-name",
            context(TlsMaterial.loadCoordinator(directory.resolve("foreign"), CLOCK)),
            "revoked",
            context(issue("revoked", CLOCK, MONTH)),
            "invited",
            context(null))
        .forEach((name, tls) -> intrusions.add(() -> new Peer(tls).hello(name)));
    register.revoke(new SiteName("revoked"), false);
    SiteName invited = new SiteName("invited");
    byte[] secret = register.invite(invited, "localhost:1", MONTH, MONTH).secretBytes();
    register.enrol(SigningRequest.in(directory.resolve("invited"), invited), secret);
    assertThat(register.invites()).as("TLS lets guests through").isTrue();
    Envelope replay =
        ClientMessages.enrolment(
            SigningRequest.in(directory.resolve("thief"), invited).der(), secret);
    SslContext guest = context(null);
    intrusions.add(() -> new Peer(guest).send(replay));
    SSLEngine engine = guest.newEngine(ByteBufAllocator.DEFAULT);
    ByteBuffer greeting = ByteBuffer.allocate(1 << 15);
    int length = engine.wrap(ByteBuffer.allocate(0), greeting).bytesProduced();
    intrusions.add(
        () -> new Peer(null).send(Arrays.copyOf(greeting.array(), attacks % length)).hangUp());
    await(() -> log().contains("listening on") && Files.exists(home.run().resolve("rounds.jsonl")));
    awaitRounds(2);
    fuzzer =
        new FrameFuzzer(
            1,
            Pattern.compile("patients\\.[0-9a-f]{8}")
                .matcher(log())
                .results()
                .findFirst()
                .orElseThrow()
                .group());
  }

  /**
   * Two fuzzed frames of a site with a good certificate for each bad handshake. Each is read, as
   * its answer shows.
   */
  private void attack(int count) throws Exception {
    long began = System.nanoTime();
    Peer insider = null;
    for (int i = 0; i < count; i++, attacks++) {
      LockSupport.parkNanos(
          began
              + i * 1_000_000_000L / ATTACKS_A_SECOND
              - System.nanoTime()); // the pace, not a wait
      if (attacks % 3 == 0) {
        Peer intruder = intrusions.get(attacks / 3 % intrusions.size()).call();
        Envelope answer = intruder.next();
        assertThat(answer.hasRefusal() || answer.equals(GONE)).as("%s", answer).isTrue();
        intruder.channel.close().sync();
        continue;
      }
      if (insider == null) {
        int who = returns++ / 8 % insiders.size();
        // It never consents. A site that is selected and then leaves costs an attempt, by design.
        insider = new Peer(insiders.get(who)).hello("insider-" + who, Caller.CONSENT);
        assertThat(insider.next().hasWelcome()).isTrue();
      }
      byte[] frame = fuzzer.next();
      insider.send(frame);
      if (ByteBuffer.wrap(frame).getInt() != frame.length - 5) {
        insider.hangUp();
      } else { // answered by the job's thread, behind the frame
        insider.send(ClientMessages.uploadCommit(PROBE));
      }
      Envelope answer = insider.next();
      while (!answer.getTaskOutcome().getKey().equals(PROBE.toProto())
          && !answer.hasRefusal()
          && !answer.equals(GONE)) {
        answer = insider.next();
      }
      if (!answer.hasTaskOutcome()) {
        insider.channel.close().sync();
        insider = null;
      }
    }
    if (insider != null) {
      insider.send(FrameFuzzer.frame(9, new byte[0]));
    }
  }

  private void nobodyWasHarmed() throws Exception {
    awaitRounds(2);
    assertThat(
            log()
                .lines()
                .filter(line ->
                    line.matches(
                        ".*( ERROR |LEAK|site=honest-. disconnected|site=(?!honest|insider)\\S+"
                            + " (connected|enrolled)).*"))
                .limit(5))
        .isEmpty();
    assertThat(
            Files.readAllLines(home.run().resolve("rounds.jsonl")).stream()
                .filter(line -> line.contains("\"aborted\""))
                .limit(2))
        .isEmpty();
  }

  private TlsMaterial issue(String name, Clock clock, Duration life) {
    CertificateAuthority authority =
        new CertificateAuthority(home.certificates(), clock, new Validity(MONTH, MONTH, life));
    authority.issueSite(new SiteName(name), true);
    Path own = authority.siteDirectory(new SiteName(name));
    return new TlsMaterial(
        CertificateRole.SITE,
        TlsMaterial.loadRoot(own.resolve("ca.pem")),
        PemFiles.certificates(own.resolve("site.pem")),
        PemFiles.privateKey(own.resolve("site-key.pem"), "EC"));
  }

  private static SslContext context(TlsMaterial material) throws SSLException {
    SslContextBuilder builder =
        SslContextBuilder.forClient()
            .keyStoreType("JKS") // the default stretches a password for each context
            .endpointIdentificationAlgorithm(null)
            .trustManager(InsecureTrustManagerFactory.INSTANCE)
            .option(OpenSslContextOption.GROUPS, new String[] {TlsContexts.POST_QUANTUM_GROUP})
            .applicationProtocolConfig(
                new ApplicationProtocolConfig(
                    ApplicationProtocolConfig.Protocol.ALPN,
                    ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                    ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                    TlsContexts.PROTOCOL));
    return (material == null ? builder : builder.keyManager(material.key(), material.chain()))
        .build();
  }

  private String log() throws IOException {
    return new String(
        Files.readAllBytes(home.log(LocalFederation.COORDINATOR)), StandardCharsets.UTF_8);
  }

  private int round() {
    return federation.admin().jobs().get(0).round();
  }

  private void awaitRounds(int more) throws Exception {
    int last = round() + more;
    await(() -> round() >= last);
  }

  private void await(Callable<Boolean> condition) throws Exception {
    ManagedProcess coordinator = federation.process(LocalFederation.COORDINATOR);
    for (int i = 0; !condition.call(); i++) {
      assertThat(coordinator.await(Duration.ofMillis(200)) || i > 750)
          .as(coordinator::endOfLog)
          .isFalse();
    }
  }

  private long megabytes(String field) throws IOException {
    String status =
        Files.readString(
            Path.of("/proc/" + federation.process(LocalFederation.COORDINATOR).pid(), "status"));
    return Long.parseLong(status.replaceFirst("(?s).*" + field + ":\\s*(\\d+).*", "$1"))
        * 1024
        / 1_000_000;
  }

  /** A connection that never resumes a session, each from the next of 200 addresses. */
  private final class Peer extends ChannelInboundHandlerAdapter {
    final Channel channel;
    private final BlockingQueue<Envelope> heard = new LinkedBlockingQueue<>();
    private final ByteBuf unread = Unpooled.buffer();

    Peer(SslContext tls) throws InterruptedException {
      channel =
          new Bootstrap()
              .group(loop)
              .channel(NioSocketChannel.class)
              .handler(this)
              .connect(
                  new InetSocketAddress(InetAddress.getLoopbackAddress(), port),
                  new InetSocketAddress("127.0.1." + (1 + connections++ % 200), 0))
              .sync()
              .channel();
      if (tls != null) {
        loop.submit(() -> channel.pipeline().addFirst(tls.newHandler(channel.alloc()))).sync();
      }
    }

    Peer hello(String name, String... capabilities) {
      Hello.Builder hello = Hello.newBuilder().setSiteName(name).addProtocolVersions(1);
      return send(
          Envelope.newBuilder().setHello(hello.addAllCapabilities(List.of(capabilities))).build());
    }

    Peer beating() {
      var unused =
          loop.scheduleAtFixedRate(
              () ->
                  send(Envelope.newBuilder().setHeartbeat(Heartbeat.getDefaultInstance()).build()),
              5,
              5,
              TimeUnit.SECONDS);
      return this;
    }

    Peer send(Envelope message) {
      return send(FrameFuzzer.frame(1, message.toByteArray()));
    }

    Peer send(byte[] bytes) {
      var unused = channel.writeAndFlush(Unpooled.wrappedBuffer(bytes));
      return this;
    }

    Peer hangUp() {
      var unused = ((NioSocketChannel) channel).shutdownOutput();
      return this;
    }

    Envelope next() throws InterruptedException {
      return Objects.requireNonNull(heard.poll(60, TimeUnit.SECONDS), "silence");
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) throws IOException {
      unread.writeBytes((ByteBuf) bytes);
      ((ByteBuf) bytes).release();
      while (unread.readableBytes() >= 5
          && unread.readableBytes() - 5 >= unread.getInt(unread.readerIndex())) {
        int length = unread.readInt();
        if (unread.readByte() == 1) {
          heard.add(Envelope.parseFrom(unread.nioBuffer(unread.readerIndex(), length)));
        }
        unread.skipBytes(length).discardReadBytes();
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      heard.add(GONE);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      var unused = context.close();
    }
  }
}
