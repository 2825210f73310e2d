package io.tributary.lab.bench;

import io.tributary.cli.progress.Counted;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.MaskFormat;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivacyRules;
import io.tributary.common.job.Requirement;
import io.tributary.common.job.RoundRules;
import io.tributary.common.masks.MaskKey;
import io.tributary.common.masks.MaskedRound;
import io.tributary.common.masks.Members;
import io.tributary.common.masks.Ring;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.Sha256;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.v1.CommitteeMember;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.lab.swarm.Median;
import io.tributary.lab.swarm.SwarmJob;
import io.tributary.simulation.FederationHome;
import io.tributary.simulation.LoopbackPort;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.crypto.Cipher;
import javax.crypto.KeyAgreement;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Plays plain and masked rounds with the same real clients, and computes pairwise masks for as many
 * sites.
 */
public final class MasksBenchmark {
  private static final int WARM_ROUNDS = 3;
  private static final long LONGEST_MILLIS = 600_000;
  private static final int BYTES = MaskFormat.VALUE_BYTES;
  private static final VarHandle WORDS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  /**
   * One way to mask: a round's time, a site's upload and its time to mask, and the time to open and
   * fold.
   *
   * @param rounds seconds of each round
   * @param openings seconds of each opening
   */
  public record Line(
      String masks,
      int dropped,
      Double roundSeconds,
      double siteBytes,
      double siteSeconds,
      double openingSeconds,
      List<Double> rounds,
      List<Double> openings) {}

  private final int clients;
  private final int dropped;
  private final int rounds;
  private final JobSpec plain;
  private final int values;
  private final Map<CrashMoment, Long> nanos = new ConcurrentHashMap<>();
  private final BlockingQueue<double[]> played =
      new LinkedBlockingQueue<>(); // seconds of round and opening

  /** Measures nothing yet. */
  public MasksBenchmark(int clients, int parameters, int rounds) {
    this.clients = clients;
    this.dropped = Math.max(1, clients / 10);
    this.rounds = rounds;
    this.plain =
        Kinds.with(BenchJobs.oneRound(1, clients), "model", SwarmJob.model(parameters))
            .with(
                1,
                WARM_ROUNDS + rounds,
                new RoundRules(
                    clients,
                    null,
                    clients - dropped,
                    LONGEST_MILLIS,
                    0L,
                    LONGEST_MILLIS,
                    LONGEST_MILLIS,
                    1))
            .withAggregation(AggregationRules.UNBOUNDED);
    this.values = plain.modelConfig().layout().trainableCount();
  }

  /** The plain line comes first. */
  public List<Line> run(Path directory) throws Exception {
    LiveLine.show("starting the clients");
    Map<String, byte[]> texts = new TreeMap<>();
    IntStream.range(0, clients).forEach(i -> texts.put("site-%03d".formatted(i), new byte[] {'x'}));
    FederationHome home =
        FederationHome.create(directory, plain, texts, LoopbackPort.free(), Clock.systemUTC())
            .requiring(Requirement.NOTHING);
    List<String> members =
        home.sites()
            .subList(
                dropped - 1,
                Math.min(
                    clients, dropped - 1 + PrivacyRules.MOST_MEMBERS)); // one of them drops out
    JobSpec masked =
        Kinds.with(
                Kinds.with(plain, "name", "masked"),
                "privacy",
                new PrivacyRules(null, null, null, true, members, null, null, null))
            .with(1, WARM_ROUNDS + 2 * rounds + 1, plain.round());
    double siteSeconds = siteSeconds(masked);
    List<Line> lines = new ArrayList<>();
    List<ClientAgent> agents = new ArrayList<>();
    try (CoordinatorServer server =
        CoordinatorServer.start(
            CoordinatorConfig.read(home.coordinatorConfig()),
            new CoordinatorServer.StartOptions(false, this::reached),
            Clock.systemUTC())) {
      try {
        for (String site : home.sites()) {
          agents.add(
              ClientAgent.open(
                  SiteConfig.read(home.siteConfig(site)),
                  AgentOptions.with(config -> new InstantTrainer())));
        }
        agents.forEach(ClientAgent::start);
        server.jobs().submit(plain).join();
        lines.add(measure(server, plain, WARM_ROUNDS, 0, 0));
        server.jobs().submit(masked).join(); // Only now, or either job could run first.
        lines.add(measure(server, masked, WARM_ROUNDS, 0, siteSeconds));
        agents.subList(0, dropped).forEach(ClientAgent::close);
        lines.add(measure(server, masked, 1, dropped, siteSeconds));
      } finally {
        agents.forEach(ClientAgent::close);
      }
    }
    LiveLine.show("computing pairwise masks");
    lines.add(pairwise(0));
    lines.add(pairwise(dropped));
    return lines;
  }

  private synchronized void reached(CrashMoment moment) {
    long now = System.nanoTime();
    nanos.put(moment, now);
    if (moment == CrashMoment.ROUND_RECORDED && nanos.containsKey(CrashMoment.UPDATES_FOLDED)) {
      played.add(
          new double[] {
            (now - nanos.get(CrashMoment.ATTEMPT_OPENED)) / 1e9,
            (nanos.remove(CrashMoment.UPDATES_FOLDED) - nanos.get(CrashMoment.ATTEMPT_CLOSED)) / 1e9
          });
    }
  }

  private Line measure(
      CoordinatorServer server, JobSpec job, int skipped, int away, double siteSeconds)
      throws InterruptedException {
    List<double[]> all = new ArrayList<>();
    Counted shown = new Counted();
    LiveLine.show(shown);
    for (int i = 0; i < skipped + rounds; i++) {
      shown.at(job.name() + ": round", i, skipped + rounds);
      all.add(
          Objects.requireNonNull(
              played.poll(LONGEST_MILLIS, TimeUnit.MILLISECONDS), "a round did not end"));
    }
    List<RoundRecord> history = server.jobs().show(job.name()).join().status().history();
    RoundRecord last = history.get(history.size() - 1);
    List<Double> seconds = all.stream().skip(skipped).map(each -> each[0]).toList();
    List<Double> openings = all.stream().skip(skipped).map(each -> each[1]).toList();
    return new Line(
        job.masksUpdates() ? "ours" : "none",
        away,
        Median.of(seconds),
        (double) last.bytesUp()
            / last.sites().stream().filter(site -> site.state().equals("folded")).count(),
        siteSeconds,
        Median.of(openings),
        seconds,
        openings);
  }

  private double siteSeconds(JobSpec job) throws IOException {
    MaskKey key = new MaskKey(new byte[MaskKey.BYTES]);
    int members = job.privacy().members().size();
    Digest any = LogEntry.NOTHING;
    MaskedRound round =
        new MaskedRound(
            "bench",
            1,
            any,
            any,
            new Members(
                null,
                any,
                Members.threshold(members, job),
                Collections.nCopies(
                    members, CommitteeMember.newBuilder().setX25519(key.publicKey()).build())));
    float[] delta = new float[values];
    Random random = new Random(1);
    for (int i = 0; i < values; i++) {
      delta[i] = random.nextFloat() - 0.5f;
    }
    double[] seconds = new double[clients];
    for (int i = 0; i < clients; i++) {
      long began = System.nanoTime();
      round.mask(
          key,
          job.maskFormat(),
          job.maskFormat().count(delta, 100, 1, "site", i),
          values,
          random,
          OutputStream.nullOutputStream());
      seconds[i] = (System.nanoTime() - began) / 1e9;
    }
    return Median.of(seconds);
  }

  /**
   * SecAgg+ (Bell et al., CCS 2020) on a ring with about 3 log2 N neighbours, modulo 2^40. Some
   * sites drop out after the key exchange.
   */
  private Line pairwise(int away) throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("X25519");
    List<KeyPair> keys = Stream.generate(generator::generateKeyPair).limit(clients).toList();
    List<Integer> order = new ArrayList<>(IntStream.range(0, clients).boxed().toList());
    Collections.shuffle(order, new Random(1));
    long[] sum = new long[values];
    double[] seconds = new double[clients - away];
    for (int i = away; i < clients; i++) {
      long began = System.nanoTime();
      pairwise(keys, order.get(i), any -> true, 1, sum);
      seconds[i - away] = (System.nanoTime() - began) / 1e9;
    }
    long began = System.nanoTime();
    for (int site : order.subList(away, clients)) {
      pairwise(keys, site, order.subList(0, away)::contains, -1, sum);
    }
    double opening = (System.nanoTime() - began) / 1e9;
    if (Arrays.stream(sum).anyMatch(value -> value != 0)) {
      throw new IllegalStateException("the pairwise masks do not cancel");
    }
    return new Line(
        "pairwise",
        away,
        null,
        (double) BYTES * values,
        Median.of(seconds),
        opening,
        List.of(),
        List.of(opening));
  }

  /** Adds or removes a site's own mask, and those that it shares with some of its neighbours. */
  private void pairwise(List<KeyPair> keys, int site, IntPredicate with, int sign, long[] sum)
      throws GeneralSecurityException {
    int reach = Math.min((clients - 1) / 2, (int) Math.ceil(1.5 * Math.log(clients) / Math.log(2)));
    byte[] zeros = new byte[BYTES * Ring.N];
    byte[] stream = new byte[zeros.length + Long.BYTES];
    for (int step = -reach; step <= reach; step++) {
      int other = Math.floorMod(site + step, clients);
      if (step == 0 || with.test(other)) {
        KeyAgreement agreement = KeyAgreement.getInstance("X25519");
        agreement.init(keys.get(site).getPrivate());
        agreement.doPhase(keys.get(other).getPublic(), true);
        Cipher cipher = Cipher.getInstance("AES/CTR/NoPadding");
        cipher.init(
            Cipher.ENCRYPT_MODE,
            new SecretKeySpec(Sha256.begin().digest(agreement.generateSecret()), "AES"),
            new IvParameterSpec(new byte[16]));
        for (int at = 0; at < values; at += Ring.N) {
          cipher.update(zeros, 0, zeros.length, stream);
          add(stream, step < 0 ? -sign : sign, sum, at, Math.min(Ring.N, values - at));
        }
      }
    }
  }

  private static void add(byte[] stream, int sign, long[] sum, int at, int length) {
    for (int i = 0; i < length; i++) {
      sum[at + i] += sign * (long) WORDS.get(stream, BYTES * i);
    }
  }
}
